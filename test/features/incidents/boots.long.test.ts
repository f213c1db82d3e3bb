import { expect, test } from 'vitest'
import { waitForBoot } from '../../../src/cluster/nodes/boot.ts'
import { openSite } from './booting-site.ts'
import type { OutageLab } from './outage-lab.ts'

const never = Number.POSITIVE_INFINITY

/** Reboots pve3 by its power, and waits as a job does. */
async function rebootAndWait(lab: OutageLab) {
  async function pollUntil(read: () => Promise<unknown>, { timeoutMs }: { timeoutMs: number }) {
    for (let ms = 0; ms < timeoutMs && !(await read()); ms += 20_000) await lab.sim.clock.advance(20)
  }

  lab.apply('cutPower', 'pve3')
  await lab.sim.clock.advance(60)
  lab.apply('powerOn', 'pve3')
  return waitForBoot({ proxmox: lab.proxmox, pollUntil }, 'pve3')
}

test('a job waits for the longest gaps, the longest delay and a slow start of the guests', async () => {
  const lab = await openSite('pve3')
  lab.sim.bootGaps = { vote: 180, api: 180, ha: 180, startall: 180 }
  await lab.call('PUT', '/nodes/pve3/config', { 'startall-onboot-delay': 300 })
  for (const vmid of [101, 102]) lab.configOf(vmid).keys.startup = 'up=600'

  expect(await rebootAndWait(lab)).toEqual({ verdict: 'booted' })
  expect(lab.runningOn(102)?.name).toBe('pve3')
})

test.each([
  ['vote', 'vote'],
  ['api', 'api'],
  ['ha', 'ha'],
  ['startall', 'guests'],
])('a job names the stage of a boot that stays before %s', async (stage, awaits) => {
  const lab = await openSite('pve3')
  lab.sim.bootGaps = { [stage]: never }

  expect(await rebootAndWait(lab)).toEqual({ verdict: 'stalled', awaits })
})
