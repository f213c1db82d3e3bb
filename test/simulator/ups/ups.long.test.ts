import { expect, onTestFinished, test } from 'vitest'
import { readNutUps } from '../../../src/features/power/nut/client.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import type { UpsSettings } from '../../../src/simulator/model/ups.ts'
import { startUps } from '../../../src/simulator/ups/nut-server.ts'
import { startTestSim } from '../test-sim.ts'

async function startCluster(settings: Partial<UpsSettings> = {}) {
  const sim = await startTestSim({ port: 0, seed: 1, speed: 0 })
  const battery = { fullRuntimeSeconds: 100, lowRuntimeSeconds: 20, rechargeSeconds: 50 }
  const ups = await startUps(sim.cluster, { ...battery, ...settings })
  onTestFinished(async () => {
    await ups.close()
    await sim.close()
  })

  const post = (path: string, body: object) =>
    fetch(`${sim.control}/api/lab/${path}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body),
    })
  const listPower = () => sim.cluster.nodes.map(({ power }) => power)
  return { sim, ups, clock: sim.cluster.clock, post, listPower }
}

test('the battery drains without the mains, becomes low, and charges with them', async () => {
  const { ups, clock, post } = await startCluster()
  expect(await readNutUps(ups)).toMatchObject({ source: 'mains', chargePercent: 100, runtimeSeconds: 100 })

  await post('ups', { mains: 'off' })
  await clock.advance(40)
  expect(await readNutUps(ups)).toMatchObject({ source: 'battery', isBatteryLow: false, runtimeSeconds: 60 })

  await clock.advance(50)
  expect(await readNutUps(ups)).toMatchObject({ source: 'battery', isBatteryLow: true, chargePercent: 10 })

  await post('ups', { mains: 'on' })
  await clock.advance(20)
  expect(await readNutUps(ups)).toMatchObject({ source: 'mains', isBatteryLow: false, chargePercent: 50 })
})

test('the battery lasts longer with fewer nodes', async () => {
  const { sim, ups } = await startCluster()
  cutPower(sim.cluster, sim.cluster.nodes[0]!)
  expect(await readNutUps(ups)).toMatchObject({ runtimeSeconds: 150 })
})

test('an empty battery cuts the power of every node, and none starts until the mains are back', async () => {
  const { ups, clock, post, listPower } = await startCluster()
  ups.change({ mains: 'off', runtimeSeconds: 5 })

  await clock.advance(4)
  expect(listPower()).toEqual(['on', 'on', 'on'])
  await clock.advance(2)
  expect(listPower()).toEqual(['off', 'off', 'off'])
  expect(await readNutUps(ups)).toMatchObject({ source: 'battery', isBatteryLow: true, runtimeSeconds: 0 })

  await post('nodes/pve1', { power: 'on' })
  expect(listPower()).toEqual(['off', 'off', 'off'])
  expect(await (await post('ups', { mains: 'on' })).json()).toMatchObject({ ups: { mains: 'on', chargePercent: 0 } })
  await post('nodes/pve1', { power: 'on' })
  expect(listPower()).toEqual(['booting', 'off', 'off'])
})

test('a battery at the real pace outlasts a fast clock', async () => {
  const { ups, clock } = await startCluster({ pace: 'real', fullRuntimeSeconds: 600 })
  clock.setSpeed(50)
  ups.change({ mains: 'off' })

  await clock.advance(700)
  expect(await readNutUps(ups)).toMatchObject({ source: 'battery', isBatteryLow: false })
})

test('the UPS can go stale or silent, and a reset brings back a full one that drains again', async () => {
  const { sim, ups, clock, post } = await startCluster()

  await post('ups', { replies: 'stale', mains: 'off', runtimeSeconds: 30 })
  expect(await readNutUps(ups)).toEqual({ state: 'unknown', fault: 'stale' })
  await post('ups', { replies: 'silent' })
  expect(await readNutUps(ups, { timeoutMs: 200 })).toEqual({ state: 'unknown', fault: 'unreachable' })

  await sim.reset('cluster')
  expect(await readNutUps(ups)).toMatchObject({ source: 'mains', chargePercent: 100 })
  ups.change({ mains: 'off', runtimeSeconds: 1 })
  await clock.advance(3)
  expect(sim.cluster.nodes[0]?.power).toBe('off')
})

test('the control API refuses an empty change, and a change without a UPS', async () => {
  const { sim, post } = await startCluster()
  expect((await post('ups', {})).status).toBe(400)

  sim.cluster.clock.clear()
  delete sim.cluster.ups
  expect(await (await post('ups', { mains: 'off' })).json()).toMatchObject({ error: { code: 'no-ups' } })
})
