import { Redis } from 'ioredis'
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { BullOutbox } from '../../../src/engine/messaging/outbox.ts'
import { openQueue } from '../../../src/engine/store/queues.ts'
import { checkInBackground } from '../../../src/features/health/background.ts'
import { briefQueue } from '../../../src/features/health/health-store.ts'
import { listReadings } from '../../../src/features/health/report.ts'
import { createProxmoxWriter } from '../../../src/proxmox/client.ts'
import { Channel } from '../../cluster/guests/installation.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { readerOf } from '../../commands/fixtures/readers.ts'
import { TestInstallation, until } from '../../fixtures/test-installation.ts'
import type { Chat } from '../../fixtures/web-chat.ts'
import { isWholeRun } from '../../sample.ts'
import { faults } from './faults.ts'
import { addBareVm, addSoundVm, addVmWithAgent, configOf, day, linesOf, makeHealthy } from './healthy-cluster.ts'

const dayCount = isWholeRun ? 7 : 1

test('healthy days with nightly backups, a snapshot and replication have no finding', async () => {
  const harness = await CommandHarness.open({ speed: 0 })
  onTestFinished(() => harness.close())
  const { services, proxmox } = harness
  const sim = harness.sim.cluster
  makeHealthy(sim)
  addVmWithAgent(sim, 100, { state: 'ha' })
  addSoundVm(sim, 101, { state: 'running', keys: { scsi0: 'local-lvm:vm-101-disk-0,size=64G' } })
  configOf(sim).replication = new Map([['101-0', { guest: 101, target: 'pve2' }]])
  const vm = { node: 'pve1', kind: 'qemu', vmid: 101 } as const
  await proxmox.createSnapshot(vm, { snapname: 'monday' })
  const channels = [{ target: 'web:general', language: 'en', tz: 'UTC' } as const]
  const checkAfter = async (seconds: number) => {
    await sim.clock.advance(seconds)
    await checkInBackground(services, {
      cluster: 'main',
      proxmox: readerOf(services),
      channels,
      signal: new AbortController().signal,
      wait: async () => {},
    })
    const readings = listReadings((await services.health.report('main'))!)
    expect(readings.flatMap(({ findings, unknowns }) => [...findings, ...unknowns])).toEqual([])
  }
  for (let days = 0; days < dayCount; days++) {
    for (let quarter = 0; quarter < 4; quarter++) await checkAfter(day / 4)
    await proxmox.backUp(vm, { vmid: '100,101', storage: 'NASAccess' })
    await checkAfter(1)
    expect([...configOf(sim).guests.values()].some(({ lock }) => lock === 'backup')).toBe(true)
    await checkAfter(15)
  }
  expect(harness.outbox.cards.size).toBe(0)
})

test('two workers post a finding once', async () => {
  const installation = await TestInstallation.start({ speed: 1 })
  onTestFinished(() => installation.close())
  const settings = { health: { every: '10s' }, channels: [{ post: ['web:ops'], language: 'es' }] }
  let readCount = 0
  installation.sim.cluster.intercept = (call, carryOut) => {
    if (call.path === '/nodes/pve1/disks/zfs') readCount++
    return carryOut()
  }
  const chat = await installation.bot('posts', settings)
  for (let count = 0; count < 2; count++) await installation.localWorker('posts', settings, { tempo: 10 })
  await chat.card(({ title }) => title === 'Nuevo: Repositorios en main: 1 hallazgo', 'the post', 'ops', 200_000)
  expect(readCount).toBe(1)
  expect((await chat.messages('ops')).filter(({ id }) => id.startsWith('h-'))).toHaveLength(1)
})

describe('through the chat, with a root worker', () => {
  let installation: TestInstallation
  let chat: Chat
  let proxmox: ReturnType<typeof createProxmoxWriter>

  async function startQuorum(): Promise<void> {
    installation = await TestInstallation.start({ speed: 30 })
    const { endpoints, token, readToken, ca, root, cluster } = installation.sim
    makeHealthy(cluster)
    proxmox = createProxmoxWriter({ cluster: 'main', endpoints, auth: { token }, tls: { ca } })
    const tls = { ca: `${installation.folder}/ca.pem` }
    const settings = {
      clusters: [{ name: 'main', endpoints, tokens: { read: readToken, act: token }, tls, root }],
      roles: [{ role: 'admin', who: ['web:admin', 'web:operator'] }],
    }
    await installation.localWorker('health', settings, { root: true, tempo: 5 })
    chat = await installation.bot('health', settings)
  }

  async function closeQuorum(): Promise<void> {
    await proxmox.close()
    await installation.close()
  }

  beforeAll(startQuorum)
  afterAll(closeQuorum)

  // A case that fails leaves its fault in the cluster, where the next ones would find it.
  afterEach(async ({ task }) => {
    if (task.result?.state !== 'fail') return
    await closeQuorum()
    await startQuorum()
  })

  test('the first check after the start finds the cluster healthy', async () => {
    expect(linesOf(await new Channel(chat).done('health'))).toEqual([])
  })

  const several = {
    kind: 'several missing backups',
    says: /app200, app201, app202, and app203 have no backup/,
    plant: () => [200, 201, 202, 203].map((vmid) => addBareVm(installation.sim.cluster, vmid)),
  }

  // The other buttons order the same kinds of job, or jobs that take minutes and have stories of their own.
  const regularKinds = ['backup-damaged', 'container-root-full', 'replication-failed', 'disk-unused', 'ha-blocked']
  const fixable = faults
    .filter(({ fix, needsWorkInside }) => fix && !needsWorkInside)
    .filter(({ kind }) => isWholeRun || regularKinds.includes(kind))

  test.each([several, ...fixable])('the button fixes $kind', async ({ says, plant }) => {
    const channel = new Channel(chat)
    await plant(installation.sim.cluster, proxmox)
    await installation.sim.cluster.clock.advance(40)
    const card = await channel.type('health')
    expect(linesOf(card), JSON.stringify(card)).toEqual([expect.stringMatching(says)])
    const ended = await channel.press(card, card.actions![0]!.label)
    expect(ended.state, JSON.stringify(ended)).toBe('ok')
    expect(linesOf(await channel.type('health'))).toEqual([])
  })

  test('one button fixes the repositories of all nodes', async () => {
    const channel = new Channel(chat)
    for (const node of installation.sim.cluster.nodes) node.repositories = { enterprise: true }
    const card = await channel.type('health')
    const ended = await channel.press(card, '1. Use no-subscription')
    expect(ended).toMatchObject({ state: 'ok', title: 'Settings of nodes pve1, pve2, pve3 changed' })
    expect(linesOf(await channel.type('health'))).toEqual([])
  })

  test('a snooze that the bot has stored hides the finding', async () => {
    const channel = new Channel(chat)
    installation.sim.cluster.nodes[0]!.hardware.disks[0]!.wearout = 3
    await channel.press(await channel.type('health disks'), 'Snooze 7 days')
    expect(await channel.done('health disks')).toMatchObject({ fields: [{ name: 'Snoozed' }] })
  })

  test('a brief comes when its scheduler fires, even if its first post fails, until it is switched off', async () => {
    const channel = new Channel(chat)
    const redis = new Redis(installation.redis.url)
    const queue = openQueue(briefQueue, { redis, prefix: 'health' }, {})
    onTestFinished(() => redis.disconnect())
    await channel.done('brief 07:00')
    await channel.done('brief 08:00')
    expect(await queue.getJobSchedulers()).toMatchObject([{ pattern: '0 8 * * *', tz: 'UTC' }])

    const { put } = BullOutbox.prototype
    let attempts = 0
    const spy = vi.spyOn(BullOutbox.prototype, 'put').mockImplementation(function (this: BullOutbox, card) {
      const isFirstBrief = card.message.title.startsWith('Brief for') && ++attempts === 1
      return isFirstBrief ? Promise.reject(new Error('planted')) : put.call(this, card)
    })
    onTestFinished(() => spy.mockRestore())
    await queue.promoteJobs()
    const { message } = await channel.card(({ title }) => title.startsWith('Brief for main: '))
    expect(attempts).toBe(2)
    expect(message.text).toContain('Nodes online: 3 of 3')
    // BullMQ would also retry the failed job, but only after a minute.
    for (const job of await queue.getDelayed()) if (job.attemptsMade > 0) await job.promote()
    await until(async () => (await queue.getDelayedCount()) === 1, 'the next brief to be scheduled')
    await channel.done('brief off')
    expect([await queue.getJobSchedulersCount(), await queue.getDelayedCount()]).toEqual([0, 0])
  })
})
