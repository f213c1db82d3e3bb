/** What a drill, or the shutdown of a node, may claim in the end. The job runner is real, and there is no watcher. */
import { expect, test } from 'vitest'
import type { DrillReport } from '../../../src/features/drills/report/report.ts'
import { PveFault } from '../../../src/simulator/base/fault.ts'
import { cutNetwork, powerOn } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { haltVm } from '../../../src/simulator/faults/guest-faults.ts'
import { nodeByName } from '../../../src/simulator/model/model.ts'
import { visibleText } from '../../card-text.ts'
import { Caller } from '../../simulator/calls.ts'
import { openSimulator } from '../power/shutdown/site.ts'

/** On pve3, HA runs web, and off1 is stopped although it has `onboot`. */
async function openCluster() {
  const reports: DrillReport[] = []
  const { harness, cluster, installation } = await openSimulator(
    {},
    {
      powerControl: () => ({ canCutPower: true, canCutNetwork: true, canCutStorage: true, restore: 'lab' }),
      switchPower: async (node): Promise<void> => powerOn(cluster, nodeByName(cluster, node)!),
    },
    {
      polling: { intervalMs: 20, hasRealClock: false },
      tz: 'UTC',
      watcherSnapshot: async () => undefined,
      probe: async () => ({}),
      saveReport: async (report) => void reports.push(report),
      list: async () => [],
      draw: async () => undefined,
      restoreWithoutRedis: () => {},
      postEvent: async () => {},
      reportEvents: async () => {},
      incidentsOf: async () => [],
      noteHelpAsked: async () => {},
      handledBy: async () => undefined,
    },
  )

  const pve3 = nodeByName(cluster, 'pve3')!
  const caller = new Caller(harness.sim)
  await caller.begin('POST', '/nodes/pve3/qemu', { vmid: 200, name: 'web', agent: 1 })
  await caller.begin('POST', '/nodes/pve3/qemu', { vmid: 201, name: 'off1', agent: 1, onboot: 1 })
  await cluster.clock.advance(30)
  pve3.config.ha.resources.set('vm:200', { sid: 'vm:200', type: 'vm', keys: { state: 'started' } })
  await cluster.clock.advance(90)

  async function run(line: string, beforeJob = async () => {}) {
    const plan = await harness.say(line, 'admin')
    expect(plan.error).toBeUndefined()
    await harness.click(plan.key, 'confirm', 'admin')
    if (harness.enqueued.length === 0) await harness.click(plan.key, 'approve', 'second-admin')

    await beforeJob()
    const { card } = await installation.runToEnd(harness.enqueued[0]!, { crashes: false })
    return { plan, card, report: reports[0] }
  }

  const haltWebAtStart = () =>
    cluster.listeners.add((event) => {
      if (event.kind === 'guest' && event.vmid === 200 && event.change === 'started') haltVm(cluster, 200)
    })

  return { cluster, pve3, run, haltWebAtStart }
}

test('a guest that was off is named in the plan, and shut down again after the boot', async () => {
  const { pve3, run } = await openCluster()

  const { plan, card, report } = await run('drill run pve3')

  expect(visibleText(plan)).toMatch(/with onboot .*off1/)
  expect(visibleText(card)).toContain('Shut down again (off before, started at boot): off1')
  expect(report).toMatchObject({ verdict: 'passed', settled: true })
  expect(pve3.processes.has(201)).toBe(false)
})

test('a VM that halts on its new node has not recovered in a drill', async () => {
  const { run, haltWebAtStart } = await openCluster()
  haltWebAtStart()

  const { card, report } = await run('drill run pve3')

  expect(card.title).toBe('Drill failed: node pve3 shut down')
  expect(report).toMatchObject({ settled: false, guests: [{ verdict: 'not-back' }] })
})

test('a cluster that cannot be read in the end is not "as before"', async () => {
  const { cluster, run } = await openCluster()
  cluster.listeners.add((event) => {
    if (event.kind !== 'guest' || event.vmid !== 201 || event.change !== 'shut-down') return
    cluster.intercept = (call, carryOut) => {
      if (call.path.includes('/tasks')) return carryOut()
      throw new PveFault(500, 'ipcc_send_rec failed')
    }
  })

  const { card, report } = await run('drill run pve3')

  expect(visibleText(card)).toContain('It is unknown whether everything is as before: Proxmox answered "ipcc_send_rec')
  expect(report).toMatchObject({ verdict: 'stopped', settled: false })
})

test('node shutdown warns of a VM that HA calls started and that has halted', async () => {
  const { run, haltWebAtStart } = await openCluster()
  haltWebAtStart()

  const { card } = await run('node shutdown pve3')

  expect(visibleText(card)).toContain('HA has not recovered web')
})

test('node shutdown does not call a node off that has lost only corosync', async () => {
  const { cluster, run } = await openCluster()

  const { card } = await run('node shutdown pve2', async () => {
    cutNetwork(cluster, nodeByName(cluster, 'pve2')!)
    await cluster.clock.advance(20)
  })

  expect(card).toMatchObject({ state: 'warning', title: 'Node pve2: offline, but still on' })
})
