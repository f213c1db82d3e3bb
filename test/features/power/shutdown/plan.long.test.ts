import { expect, test } from 'vitest'
import { cutPower } from '../../../../src/simulator/endpoints/nodes/node-power.ts'
import { nodeByName } from '../../../../src/simulator/model/model.ts'
import { onBattery, openSite, textOf } from './site.ts'

test('the plan says what is unknown, what becomes of HA, and what happens to Quorum', async () => {
  const { harness } = await openSite('8.4')

  const plan = textOf(await harness.say('cluster shutdown', 'admin'))
  expect(plan).toContain('Never measured')
  expect(plan).toContain('set runsQuorumOn')
  expect(plan).toContain('Its started guests are to be set to ignored')
  expect(await harness.say('cluster shutdown', 'operator')).toMatchObject({ state: 'refused' })

  harness.power.ownPlace = { kind: 'guest', vmid: 101 }
  const withOwnGuest = textOf(await harness.say('cluster shutdown', 'admin'))
  expect(withOwnGuest).toContain('Its guest ldap stays on and goes down with pve2')
  expect(withOwnGuest).toMatch(/does not start with its node[\s\S]*HA manages Quorum's guest[\s\S]*has a disk on Ceph/)
})

test('the plan warns of a battery that is shorter than the last shutdown, and stays the same plan', async () => {
  const { harness, order } = await openSite()
  const { plan: firstHash, card, target } = await order()
  await harness.power.saveShutdown('main', {
    id: 'earlier',
    phase: 'started',
    orderedBy: 'person',
    beganAtMs: 0,
    seenAtSeconds: 0,
    shown: { job: 'earlier', card, target, language: 'en', tz: 'UTC' },
    guests: [],
    offVmids: [],
    nodes: [],
    haChange: 'none',
    cephFlags: [],
    lastMeasured: { durationMs: 240_000, guestCount: 10, endedAtMs: 0 },
  })
  harness.power.ups = onBattery({ runtimeSeconds: 180 })

  const plan = textOf(await harness.say('cluster shutdown', 'admin'))
  expect(plan).toContain('The battery lasts 3 min, and the last shutdown took 4 min.')
  expect(plan).toContain('stopped by force after 2 min')
  expect((await order()).plan).toEqual(firstHash)
})

test('the refusal of a second Ceph node points to cluster shutdown', async () => {
  const { harness, cluster } = await openSite()
  cutPower(cluster, nodeByName(cluster, 'pve3')!)
  await cluster.clock.advance(60)

  const { error } = await harness.say('node shutdown pve2', 'admin')

  expect(error).toMatchObject({ code: 'ceph-unsafe', commands: ['ceph status', 'cluster shutdown'] })
})
