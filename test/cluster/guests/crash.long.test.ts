import { expect, onTestFinished, test } from 'vitest'
import { createProxmoxWriter } from '../../../src/proxmox/client.ts'
import { addVm } from '../../commands/fixtures/example-cluster.ts'
import { TestInstallation, until } from '../../fixtures/test-installation.ts'
import { Channel, guestsOf, tasksOf } from './installation.ts'

test('kill -9 during a migration, a restore, a snapshot and a bulk stop: each is found again and ends once', async () => {
  const installation = await TestInstallation.start({ speed: 100 })
  onTestFinished(() => installation.close())
  const { endpoints, token, ca, cluster } = installation.sim
  const proxmox = createProxmoxWriter({ cluster: 'main', endpoints, auth: { token }, tls: { ca } })
  for (let i = 0; i < 7; i++)
    await addVm(proxmox, 100 + i, `vm${i}`, { running: true, config: i < 3 ? {} : { tags: 'lab' } })
  await proxmox.close()
  const [chat, worker] = await Promise.all([installation.bot('crash'), installation.worker('crash')])
  await new Channel(chat).done('backup run vm1')

  // Proxmox starts each task, and the worker dies before it has the answer.
  cluster.clock.setSpeed(0)
  let isKilled = false
  cluster.intercept = async ({ method }, carryOut) => {
    const reply = await carryOut()
    if (method === 'POST') await until(() => isKilled, 'the kill')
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
  const countTasks = () =>
    ['qmigrate', 'qmrestore', 'qmsnapshot', 'qmstop'].map((type) => tasksOf(installation, type).length)
  await until(() => countTasks().join() === '1,1,1,2', 'all tasks to run')
  await worker.kill9()
  isKilled = true

  await installation.expireLocks('crash')
  await installation.localWorker('crash')
  await Promise.all(channels.map((channel) => channel.card(({ text }) => text?.includes('already running') === true)))
  cluster.clock.setSpeed(100)
  await ends
  expect(countTasks()).toEqual([1, 1, 1, 4])
  for (const channel of channels) expect(await channel.cards()).toHaveLength(1)
  expect(guestsOf(installation).flatMap(({ name, node, process }) => (process ? `${name} ${node}` : []))).toEqual([
    'vm0 pve2',
    'vm1 pve1',
    'vm2 pve1',
  ])
  expect(guestsOf(installation).filter(({ name }) => name === 'vm1-restored')).toHaveLength(1)
})
