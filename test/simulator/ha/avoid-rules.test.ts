/** Node affinity rules with `affinity: negative`, which Proxmox's dialog calls "Avoid Nodes", in the simulated API. */
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { Caller } from '../calls.ts'
import { startTestSim } from '../test-sim.ts'

const RULES = '/cluster/ha/rules'
const AVOID = { rule: 'avoid', type: 'node-affinity', affinity: 'negative', resources: 'vm:100' }

let lab: Caller
const wait = (seconds: number) => lab.sim.cluster.clock.advance(seconds)

beforeAll(async () => {
  lab = new Caller(await startTestSim({ port: 0, speed: 0 }))
})
afterAll(() => lab.close())

beforeEach(async () => {
  await lab.sim.reset('cluster')
  await lab.begin('POST', '/nodes/pve1/qemu', { vmid: 100, scsi0: 'Storage:8' })
  await wait(30)
  await lab.call('POST', '/cluster/ha/resources', { sid: 'vm:100' })
  await wait(40)
})

test('a guest leaves the nodes that its rule avoids', async () => {
  await lab.call('POST', RULES, { ...AVOID, nodes: 'pve1,pve2' })
  await wait(90)

  expect(lab.sim.cluster.nodes[0]?.config.guests.get(100)?.node).toBe('pve3')
})

test('a rule still avoids its nodes after a change that does not mention the affinity', async () => {
  await lab.call('POST', RULES, { ...AVOID, nodes: 'pve3' })
  await lab.call('PUT', `${RULES}/avoid`, { type: 'node-affinity', nodes: 'pve2' })

  expect((await lab.call('GET', RULES)).data).toMatchObject([{ affinity: 'negative', nodes: 'pve2' }])
})

test('a change can make the rule prefer its nodes', async () => {
  await lab.call('POST', RULES, { ...AVOID, nodes: 'pve3' })
  await lab.call('PUT', `${RULES}/avoid`, { type: 'node-affinity', affinity: 'positive' })

  expect((await lab.call('GET', RULES)).data).toMatchObject([{ affinity: 'positive', nodes: 'pve3' }])
})

test.each(['pve1,pve2,pve3', 'pve2:1'])('a rule that avoids %s is refused', async (nodes) => {
  const { reason } = await lab.call('POST', RULES, { ...AVOID, nodes })

  expect(reason).toBe("create ha rule failed: 400 Rule 'avoid' is invalid.")
})
