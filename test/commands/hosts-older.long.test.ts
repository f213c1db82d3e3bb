import { afterAll, beforeAll, expect, test } from 'vitest'
import { done, fieldOf, openHaHarness } from './fixtures/ha-harness.ts'
import type { CommandHarness } from './fixtures/harness.ts'

let harness: CommandHarness

/** Before 9.0 a group says where machines go home to, not a rule. */
beforeAll(async () => {
  harness = await openHaHarness({ pve: '8.4' })
  const { ha } = harness.sim.cluster.nodes[0]!.config
  await harness.proxmox.createHaGroup({ group: 'home', nodes: 'pve1:2,pve2:1', comment: 'shop' })
  await harness.proxmox.createHaResource({ sid: 'vm:100', group: 'home', state: 'started' })
  for (let seconds = 0; ha.manager.service_status?.['vm:100']?.state !== 'started'; seconds += 5) {
    if (seconds > 600) throw new Error('HA has not taken the machine')
    await harness.sim.cluster.clock.advance(5)
  }
})
afterAll(() => harness.close())

const group = async () => (await harness.proxmox.haGroups())[0]

test('node drain on 8.4 disables the failback of the HA group, and undrain enables it', async () => {
  const card = await harness.say('node drain pve1')
  expect(fieldOf(card, 'Failback disabled')).toContain('home')
  const { outcome } = await done(harness, 'node drain pve1')
  expect(outcome?.values).toMatchObject({ node: 'pve1', moved: 3 })
  expect(await group()).toMatchObject({ nofailback: true, comment: expect.stringContaining('shop [quorum') })
  await harness.sim.cluster.clock.advance(60)
  expect(harness.sim.cluster.nodes[0]!.config.guests.get(100)?.node).toBe('pve2')
  expect((await done(harness, 'node undrain pve1')).outcome?.values).toEqual({ node: 'pve1' })
  expect(await group()).toMatchObject({ nofailback: false, comment: 'shop' })
})
