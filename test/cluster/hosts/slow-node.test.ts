/** A node that only answers late must never count as off: its guests would be started twice, or its power be cut. */
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, type TestContext, test } from 'vitest'
import { askNode } from '../../../src/cluster/hosts/node-probe.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'

/** Longer than a node that may be off is waited for. */
const slowMs = 3500

/** pve3 is cut off from the others, and still runs its VM. Only its own status comes late. */
async function openWithSlowPve3({ onTestFinished }: TestContext): Promise<CommandHarness> {
  const harness = await CommandHarness.open({ speed: 0 })
  onTestFinished(() => harness.close())

  const { cluster } = harness.sim
  const keys = { scsi0: 'Storage:vm-100-disk-0,size=1G' }
  addGuest(cluster, { vmid: 100, name: 'web', node: 'pve3', state: 'running', keys })
  await harness.proxmox.learnNodes()
  Object.assign(cluster.nodes[2]!, { member: false, isolated: true })

  cluster.intercept = async ({ path }, carryOut) => {
    const reply = await carryOut()
    const members = path === '/cluster/status' ? (reply.data as { name: string; local?: number }[]) : []
    const isFromPve3 = path === '/nodes/pve3/status' || members.some(({ name, local }) => local && name === 'pve3')
    if (isFromPve3) await sleep(slowMs)
    return reply
  }
  return harness
}

test.concurrent('the guests of a slow node are not rescued', async (context) => {
  const harness = await openWithSlowPve3(context)

  expect((await harness.say('node rescue pve3', 'admin')).error?.code).toBe('node-still-answers')
})

test.concurrent('quorum is not forced beside a slow node', async (context) => {
  const harness = await openWithSlowPve3(context)
  const { cluster } = harness.sim
  cutPower(cluster, cluster.nodes[1]!)
  await cluster.clock.advance(40)

  expect((await harness.say('cluster expect', 'admin')).error?.code).toBe('node-still-answers')
})

test.concurrent('a slow node is silent only once it has no power', async (context) => {
  const { proxmox, sim } = await openWithSlowPve3(context)
  const probe = async () => (await askNode(proxmox, 'pve3', { onlyNode: 'pve3', wait: 'probe' })).api
  expect(await probe()).toBe('answers')

  cutPower(sim.cluster, sim.cluster.nodes[2]!)
  await context.expect.poll(probe).toBe('silent')
})
