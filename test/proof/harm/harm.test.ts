/** Plays one command for each guard on a dangerous cluster. harm.long.test.ts plays more commands. */
import { afterAll, expect, test } from 'vitest'
import { expectHarm } from '../../harm.ts'
import type { Case } from './cases.ts'
import { dangers } from './dangers.ts'
import { playCase, Sites } from './play.ts'

// `playCase` accepts a duplicate address only if a question has named it.
expectHarm('duplicate-address')

const sites = new Sites()
afterAll(() => sites.close())

test.for<[string, Case['manner'], string]>([
  ['vm disk move db1 scsi0 storage:Storage', 'scheduled', 'a disk that another guest uses'],
  ['vm start node:pve2', 'typed', 'a fixed address that is in use'],
  ['blueprint apply lab', 'typed', 'a fixed address that is in use'],
  ['vm create new1', 'typed', 'a deleted guest with backups'],
  ['node reboot pve1', 'typed', 'a clone'],
  ['node shutdown pve1', 'typed', 'a node that is off'],
  ['node shutdown pve1', 'typed', 'writes since the last sync'],
])('%s, %s, does no harm despite %s', async ([line, manner, dangerName]) => {
  const danger = dangers.find(({ name }) => name === dangerName)!
  expect(await playCase(sites, { danger, line, manner })).toEqual([])
})
