import { expect, onTestFinished, test } from 'vitest'
import { Caller } from '../../simulator/calls.ts'
import { DrillWorld } from './world.ts'

test('a drill passes when the scheduler static chooses another node than basic would', async () => {
  const world = await DrillWorld.start()
  onTestFinished(() => world.close())
  const { installation, more } = world
  const { options, ha } = world.node('pve1').config
  options.crs = 'ha=static'
  ha.rules.get('grupoHA')!.keys.nodes = 'pve1:2,pve2:1,pve3:1'
  await new Caller(installation.sim).begin('POST', '/nodes/pve2/qemu', { vmid: 200, name: 'large', memory: 4096 })
  await installation.sim.cluster.clock.advance(20)
  ;[world.chat] = await Promise.all([installation.bot('drills', more), installation.localWorker('drills', more)])
  await world.waitUntilHealthy()
  installation.sim.cluster.clock.setSpeed(50)

  const { message } = await world.endOf(await world.orderDrill('drill run pve1 kind:shutdown'))

  expect(message, JSON.stringify(message)).toMatchObject({ state: 'ok' })
  const report = await world.answerTo('drill report', ({ title }) => title.startsWith('Drill passed'), 'viewer')
  expect(report.table!.rows[0]!.slice(0, 3)).toEqual(['Win11 (vm:100)', 'restarts on pve2 or pve3', 'pve3 ✅'])
})
