/** Sequences that once went wrong. A seed would draw other lines as soon as the examples change. */
import { afterAll, expect, test } from 'vitest'
import { playSequence } from './play.ts'
import { openSite } from './trial.ts'

const site = await openSite()
afterAll(() => site.installation.close())

const addStorage = 'storage add isos type:nfs server:172.16.1.20 export:/volume1/NASAccess content:iso'

test.for([
  `${addStorage}; vm cdrom web1 isos:iso/debian-12.iso; storage delete isos:iso/ubuntu-24.04.iso`,
  'storage delete NASAccess:iso/ubuntu-24.04.iso; storage remove NASAccess',
  'node reboot pve2; vm migrate db1; node drain pve2 local:true',
  'ha group create web pve3 guests:ha1; vm shutdown node:pve3',
  'vm stop ha3; ha migrate ha3 pve2',
])('typed ahead, these end as they do one by one: %s', async (lines) => {
  const candidates = lines.split('; ')
  const cancel = { index: 0, afterTicks: 0 }
  expect(await playSequence(site, { manner: 'typed ahead', candidates, length: candidates.length, cancel })).toEqual([])
})
