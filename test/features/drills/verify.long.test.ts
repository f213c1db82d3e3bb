/** What the shutdown of a node may claim in the end. The job runner is real, and there is no watcher. */
import { expect, test } from 'vitest'
import { cutNetwork } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { haltVm } from '../../../src/simulator/faults/guest-faults.ts'
import { nodeByName } from '../../../src/simulator/model/model.ts'
import { visibleText } from '../../card-text.ts'
import { Caller } from '../../simulator/calls.ts'
import { openSimulator } from '../power/shutdown/site.ts'

/** On pve3, HA runs web. */
async function openCluster() {
  const { harness, cluster, installation } = await openSimulator({})

  const pve3 = nodeByName(cluster, 'pve3')!
  const caller = new Caller(harness.sim)
  await caller.begin('POST', '/nodes/pve3/qemu', { vmid: 200, name: 'web', agent: 1 })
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
    return { card }
  }

  const haltWebAtStart = () =>
    cluster.listeners.add((event) => {
      if (event.kind === 'guest' && event.vmid === 200 && event.change === 'started') haltVm(cluster, 200)
    })

  return { cluster, run, haltWebAtStart }
}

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
