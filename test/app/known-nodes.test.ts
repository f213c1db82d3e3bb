import { expect, onTestFinished, test } from 'vitest'
import { openNodes, openQuorumCheckedReaders, openReaders } from '../../src/app/clusters.ts'
import { loadConfig } from '../../src/config.ts'
import type { Unreachable } from '../../src/proxmox/errors/errors.ts'
import { cutPower } from '../../src/simulator/endpoints/nodes/node-power.ts'
import { TestInstallation, until } from '../fixtures/test-installation.ts'
import { failureOf } from '../proxmox/server.ts'

test('the bot learns the address of a node as soon as the status shows that it has joined', async () => {
  const installation = await TestInstallation.start()
  onTestFinished(() => installation.close())
  const config = loadConfig({ role: 'bot', env: await installation.environment('nodes') })
  const nodes = openNodes(config, installation.folder)
  const proxmox = openQuorumCheckedReaders({ config, nodes }).get('main')
  const knownNames = () => nodes.get('main')!.members.map(({ name }) => name)

  const corosync = installation.sim.cluster.nodes[0]!.config.corosync!
  const pve3 = corosync.nodes.pop()!
  await proxmox.learnNodes()
  await proxmox.clusterStatus({ prefer: 'pve1' })
  expect(knownNames()).toEqual(['pve1', 'pve2'])

  corosync.nodes.push(pve3)
  await proxmox.clusterStatus({ prefer: 'pve1' })

  await until(() => knownNames().length === 3, 'the new member')
  expect(knownNames()).toEqual(['pve1', 'pve2', 'pve3'])
})

test.for([
  { isSimulated: true, refusal: 'not a member' },
  { isSimulated: false, refusal: 'tests stay on this machine' },
])('no connection is made to the addresses of a simulated cluster: $refusal', async ({ isSimulated, refusal }) => {
  const installation = await TestInstallation.start()
  onTestFinished(() => installation.close())
  const { cluster, endpoints } = installation.sim
  const loaded = loadConfig({ role: 'bot', env: await installation.environment('nodes') })
  const config = { ...loaded, clusters: [{ ...loaded.clusters[0]!, endpoints: endpoints.slice(0, 1) }] }
  const proxmox = openReaders({ config, nodes: openNodes(config, installation.folder, { isSimulated }) }).get('main')
  await proxmox.learnNodes()
  cutPower(cluster, cluster.nodes[0]!)

  const { attempts } = (await failureOf(proxmox.version())) as Unreachable

  const causes = attempts.filter(({ endpoint }) => endpoint.includes('172.16.1.')).map(({ cause }) => String(cause))
  expect([...new Set(causes.map((cause) => cause.includes(refusal)))], causes.join()).toEqual([true])
})
