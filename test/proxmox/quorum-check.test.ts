import { setImmediate } from 'node:timers/promises'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { createProxmox } from '../../src/proxmox/client.ts'
import { Unreachable } from '../../src/proxmox/errors/errors.ts'
import type { CallOptions } from '../../src/proxmox/http/call-options.ts'
import { Endpoints } from '../../src/proxmox/http/endpoints.ts'
import { KnownNodes } from '../../src/proxmox/http/known-nodes.ts'
import { withQuorumCheck } from '../../src/proxmox/quorum-check.ts'
import { cutNetwork, cutPower, healNetwork } from '../../src/simulator/endpoints/nodes/node-power.ts'
import type { RunningSim } from '../../src/simulator/sim.ts'
import { removeMember } from '../../src/simulator/system/join.ts'
import { pasteLine } from '../../src/simulator/system/paste.ts'
import { Player } from '../simulator/replay.ts'
import { startTestSim } from '../simulator/test-sim.ts'

let sim: RunningSim
beforeAll(async () => {
  sim = await startTestSim({ port: 0, seed: 3, speed: 1, transport: 'tls' })
})
afterAll(() => sim.close())

const node = (name: string) => sim.cluster.nodes.find((one) => one.name === name)!
function reader(nodes = new KnownNodes()) {
  const client = createProxmox({
    cluster: 'lab',
    endpoints: sim.endpoints,
    auth: { token: sim.readToken },
    nodes,
    tls: { ca: sim.ca },
  })
  let at = 0
  const proxmox = withQuorumCheck(client, () => at)
  const later = () => {
    at += 2_000
  }
  return { client, proxmox, later }
}

test('a node that is cut off is not asked for the cluster; where none has quorum, its answer stands', async () => {
  const { client, proxmox, later } = reader()
  expect((await proxmox.clusterStatus()).members.find(({ local }) => local)?.name).toBe('pve1')
  cutNetwork(sim.cluster, node('pve1'))
  await sim.cluster.clock.advance(10)
  later()
  const [status, { nodes }, manager] = await Promise.all([
    proxmox.clusterStatus(),
    proxmox.resources(),
    proxmox.managerStatus(),
  ])
  expect(status.cluster?.quorate).toBe(true)
  expect(nodes.filter((one) => one.status === 'online').map(({ name }) => name)).toEqual(['pve2', 'pve3'])
  expect(manager.quorate).toBe(true)
  cutNetwork(sim.cluster, node('pve2'))
  await sim.cluster.clock.advance(10)
  later()
  expect((await proxmox.clusterStatus()).cluster?.quorate).toBe(false)
  for (const name of ['pve1', 'pve2']) healNetwork(sim.cluster, node(name))
  await client.close()
})

test('a real single node is believed, and its corosync.conf is not asked for each time', async () => {
  const single = await startTestSim({ port: 0, speed: 0, scenario: 'single', transport: 'tls' })
  onTestFinished(() => single.close())
  const paths: string[] = []
  single.cluster.intercept = ({ path }, carryOut) => {
    paths.push(path)
    return carryOut()
  }
  const { endpoints, readToken, ca } = single
  const client = createProxmox({ cluster: 'lab', endpoints, auth: { token: readToken }, tls: { ca } })
  onTestFinished(() => client.close())
  const proxmox = withQuorumCheck(client, () => 0)

  await client.clusterStatus()
  expect(await proxmox.clusterStatus()).toEqual({ members: [expect.objectContaining({ local: true, online: true })] })
  expect((await proxmox.resources()).nodes).toHaveLength(1)
  expect(proxmox.nodeReadWithoutQuorum?.(0)).toBeUndefined()
  expect(paths.filter((path) => path.startsWith('/cluster/config'))).toEqual(['/cluster/config/nodes'])
})

test('a host that has been taken out of the cluster is not believed against the nodes with quorum', async () => {
  const lab = await startTestSim({ port: 0, speed: 0, transport: 'tls' })
  onTestFinished(() => lab.close())
  const [pve1, pve2] = lab.cluster.nodes
  removeMember(lab.cluster, pve2!, 'pve1')
  delete pve1!.config.corosync
  const { endpoints, readToken, ca } = lab
  const client = createProxmox({ cluster: 'lab', endpoints, auth: { token: readToken }, tls: { ca } })
  onTestFinished(() => client.close())

  const { nodes } = await withQuorumCheck(client, () => 0).resources()
  expect(nodes.map(({ name }) => name)).toEqual(['pve2', 'pve3'])
})

test('without quorum anywhere the same node is asked, whichever has answered last', async () => {
  await sim.cluster.clock.advance(60)
  const { client, proxmox, later } = reader()
  await client.reachableNodes()
  for (const name of ['pve2', 'pve3']) cutNetwork(sim.cluster, node(name))
  await sim.cluster.clock.advance(10)

  for (const prefer of ['pve2', 'pve1', 'pve3']) {
    await client.clusterStatus({ prefer })
    later()
    const { members } = await proxmox.clusterStatus()
    expect(members.filter(({ online }) => online).map(({ name }) => name)).toEqual(['pve1'])
    expect(proxmox.nodeReadWithoutQuorum?.(0)).toBe('pve1')
  }

  for (const name of ['pve2', 'pve3']) healNetwork(sim.cluster, node(name))
  await sim.cluster.clock.advance(60)
  later()
  await proxmox.clusterStatus()
  expect(proxmox.nodeReadWithoutQuorum?.(0)).toBeUndefined()
  await client.close()
})

test('a job reaches a healthy node although the node that its client used last is cut off', async () => {
  await sim.cluster.clock.advance(60)
  const nodes = new KnownNodes()
  const [planner, job] = [reader(nodes), reader(nodes)]
  await job.client.hostStatus('pve3')
  cutNetwork(sim.cluster, node('pve1'))
  await sim.cluster.clock.advance(10)
  await planner.proxmox.resources()
  expect((await job.client.hostStatus('pve3')).uptime).toBeGreaterThan(0)
  await Promise.all([planner.client.close(), job.client.close()])
  healNetwork(sim.cluster, node('pve1'))
})

test('the quorum that pvecm expected gives is seen, although /cluster/status still denies it', async () => {
  await sim.cluster.clock.advance(60)
  const { client } = reader()
  for (const name of ['pve1', 'pve3']) cutPower(sim.cluster, node(name))
  await sim.cluster.clock.advance(10)
  expect((await client.clusterStatus()).cluster?.quorate).toBe(false)

  pasteLine(sim.cluster, node('pve2'), 'pvecm expected 1')
  const player = new Player(sim)
  const { body } = await player.call('pve2', { auth: 'ticket', method: 'GET', path: '/cluster/status' })
  expect((body as { data: object[] }).data).toContainEqual(expect.objectContaining({ type: 'cluster', quorate: 0 }))
  expect((await client.clusterStatus()).cluster?.quorate).toBe(true)
  player.close()
  await client.close()
})

test('nodes that are known to be dead are not waited for again', async () => {
  const status = { cluster: { quorate: false }, members: [{ name: 'pve2', local: true, online: true }] }
  const otherStatuses = vi
    .fn()
    .mockResolvedValueOnce([])
    .mockReturnValue(new Promise(() => {}))
  let at = 0
  const proxmox = withQuorumCheck({ clusterStatus: async () => status, otherStatuses } as never, () => at)
  await proxmox.clusterStatus()
  at += 20_000
  expect(await proxmox.clusterStatus()).toBe(status)
  expect(otherStatuses).toHaveBeenCalledTimes(2)
})

test.each([
  { firstAnswerFrom: 'pve2', counts: 'first' },
  { firstAnswerFrom: 'pve1', counts: 'second' },
  { firstAnswerFrom: 'nobody', counts: 'second' },
])(
  'when pve2 answers the check and $firstAnswerFrom the read beside it, the $counts read counts',
  async ({ firstAnswerFrom, counts }) => {
    const resources = vi
      .fn()
      .mockResolvedValue('second')
      .mockImplementationOnce(async ({ onAnswer }: CallOptions) => {
        if (firstAnswerFrom === 'nobody')
          throw new Unreachable({ method: 'GET', path: '/cluster/resources' }, 'lab', [])
        onAnswer?.(firstAnswerFrom)
        return 'first'
      })
    const clusterStatus = async ({ onAnswer }: CallOptions) => {
      await setImmediate()
      onAnswer?.('pve2')
      return { cluster: { quorate: true }, members: [] }
    }

    const answer = withQuorumCheck({ clusterStatus, resources } as never, () => 0).resources()
    expect(resources).toHaveBeenCalledOnce()
    expect(await answer).toBe(counts)
  },
)

test('a client that has been idle does not begin with a node that another one found dead', () => {
  const nodes = new KnownNodes()
  const [watcher, job] = [0, 1].map(() => new Endpoints(['pve1', 'pve2'], Date.now, { nodes }))
  job!.recordAnswer('https://pve1:8006')
  watcher!.recordFailure('https://pve1:8006')
  expect(job!.order()).toEqual(['https://pve2:8006', 'https://pve1:8006'])
})
