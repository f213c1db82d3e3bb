import { expect, test } from 'vitest'
import { waitForBoot } from '../../../src/cluster/nodes/boot.ts'
import { bootLimitMs } from '../../../src/core/evidence/node-boot.ts'
import { cutAndAcknowledge, expectPowerCutToPageOnce, listAlerts, openSite } from './booting-site.ts'
import type { OutageLab } from './outage-lab.ts'

const never = Number.POSITIVE_INFINITY

test.each([0, 2])('a power cut pages once, and the guests end as they began (seed %i)', expectPowerCutToPageOnce)

test.each(['api', 'ha', 'startall'])('a boot that never reaches its stage %s pages again', async (stage) => {
  const lab = await openSite('pve3', 15)
  lab.sim.bootGaps = { [stage]: never }
  await cutAndAcknowledge(lab, 'pve3')
  lab.apply('powerOn', 'pve3')

  await lab.pass(bootLimitMs / 1000)
  expect(listAlerts(lab)).toEqual(['node pve3: acknowledged, 1'])
  expect(JSON.stringify(lab.card())).toContain('pve3 is still booting.')

  await lab.pass(120)
  expect(listAlerts(lab)).toEqual(['node pve3: open, 2'])
  expect(JSON.stringify(lab.card())).toContain('pve3 has not finished booting')

  lab.sim.bootGaps = {}
  await lab.pass(300)
  expect(listAlerts(lab)).toEqual(['node pve3: resolved, 2'])
})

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

test('a VM that fails back to a node whose API is not up yet is not called down', async () => {
  const lab = await openSite('pve3')
  await cutAndAcknowledge(lab, 'pve3')
  await lab.pass(300)

  const states = new Set<string | undefined>()
  lab.afterPoll = () => void states.add(lab.incidents[0]!.affected.find(({ guest }) => guest === 'vm:100')?.state)
  lab.sim.bootGaps = { api: 180 }
  lab.apply('powerOn', 'pve3')
  await lab.pass(400)

  expect(lab.runningOn(100)?.name).toBe('pve3')
  expect([...states]).toEqual(['running'])
})
