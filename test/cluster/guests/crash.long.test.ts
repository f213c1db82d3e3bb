import { expect, onTestFinished, test } from 'vitest'
import { createProxmoxWriter } from '../../../src/proxmox/client.ts'
import { addVm } from '../../commands/fixtures/example-cluster.ts'
import { TestInstallation, until } from '../../fixtures/test-installation.ts'
import { Channel, guestsOf, tasksOf } from './installation.ts'

test('kill -9 during a migration, a restore, a snapshot, a bulk stop and a change of pool: each ends once', async () => {
  const installation = await TestInstallation.start({ speed: 100 })
  onTestFinished(() => installation.close())
  const { endpoints, token, ca, cluster } = installation.sim
  const proxmox = createProxmoxWriter({ cluster: 'main', endpoints, auth: { token }, tls: { ca } })
  for (let i = 0; i < 7; i++)
    await addVm(proxmox, 100 + i, `vm${i}`, { running: true, config: i < 3 ? {} : { tags: 'lab' } })
  await addVm(proxmox, 107, 'pooled')
  await proxmox.close()
  const { pools } = cluster.nodes[0]!.config.access
  pools.set('old', { poolid: 'old', vmids: new Set([107]), storages: new Set() })
  pools.set('new', { poolid: 'new', vmids: new Set(), storages: new Set() })
  const [chat, worker] = await Promise.all([installation.bot('crash'), installation.worker('crash')])
  await new Channel(chat).done('backup run vm1')

  // Proxmox starts each task, and the worker dies before it has the answer.
  cluster.clock.setSpeed(0)
  let isKilled = false
  let poolWriteCount = 0
  cluster.intercept = async ({ method }, carryOut) => {
    if (method === 'PUT') poolWriteCount += 1
    const reply = await carryOut()
    if (method !== 'GET') await until(() => isKilled, 'the kill')
    return reply
  }
  const lines = [
    'vm migrate vm0 pve2 local:true',
    'backup restore vm1',
    'vm snapshot vm2 s1 memory:true',
    'vm stop tag:lab parallel:2',
  ]
  const channels = lines.map(() => new Channel(chat))
  const ends = Promise.all(lines.map((line, i) => channels[i]!.done(line)))
  const move = new Channel(chat).done('vm set pooled pool:new')
  const countTasks = () =>
    ['qmigrate', 'qmrestore', 'qmsnapshot', 'qmstop'].map((type) => tasksOf(installation, type).length)
  await until(() => countTasks().join() === '1,1,1,2', 'all tasks to run')
  await until(() => pools.get('new')!.vmids.has(107), 'the change of pool')
  await worker.kill9()
  isKilled = true

  await installation.expireLocks('crash')
  await installation.localWorker('crash')
  await Promise.all(channels.map((channel) => channel.card(({ text }) => text?.includes('already running') === true)))
  cluster.clock.setSpeed(100)
  await Promise.all([ends, move])
  expect(poolWriteCount).toBe(1)
  expect(countTasks()).toEqual([1, 1, 1, 4])
  for (const channel of channels) expect(await channel.cards()).toHaveLength(1)
  expect(guestsOf(installation).flatMap(({ name, node, process }) => (process ? `${name} ${node}` : []))).toEqual([
    'vm0 pve2',
    'vm1 pve1',
    'vm2 pve1',
  ])
  expect(guestsOf(installation).filter(({ name }) => name === 'vm1-restored')).toHaveLength(1)
})
