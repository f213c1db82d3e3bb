import { expect, onTestFinished, test } from 'vitest'
import { openNodes, openQuorumCheckedReaders } from '../../src/app/clusters.ts'
import { loadConfig } from '../../src/config.ts'
import { TestInstallation, until } from '../fixtures/test-installation.ts'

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
