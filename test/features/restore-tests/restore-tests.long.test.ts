import { expect, onTestFinished, test } from 'vitest'
import { openScheduleStore } from '../../../src/app/features/scheduled-runs.ts'
import { localMembership } from '../../../src/app/membership.ts'
import { openRuntime } from '../../../src/app/runtime.ts'
import { loadConfig, parseRedisUrl, readEnvironment } from '../../../src/config.ts'
import { type TestSchedule, testScheduleKind } from '../../../src/features/restore-tests/restore-tests.ts'
import { PveFault } from '../../../src/simulator/base/fault.ts'
import type { SimCluster } from '../../../src/simulator/model/model.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { Channel, fieldOf } from '../../cluster/guests/installation.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { simInstallation } from '../../fixtures/sim-installation.ts'
import { TestInstallation } from '../../fixtures/test-installation.ts'
import { addBackup, configOf, day } from '../health/healthy-cluster.ts'

function addVm(cluster: SimCluster, vmid: number, name: string, keys: object = {}) {
  const allKeys = { scsi0: `Storage:vm-${vmid}-disk-0,size=1G`, agent: '1', memory: 64, ...keys }
  const guest = addGuest(cluster, { vmid, name, node: 'pve1', state: 'running', keys: allKeys })
  return { guest, backup: addBackup(cluster, vmid) }
}

/** The guests with their settings and processes. */
const describeCluster = (cluster: SimCluster): string =>
  JSON.stringify([
    [...configOf(cluster).guests.values()].map(({ vmid, keys }) => [vmid, keys]),
    cluster.nodes.map(({ processes }) => [...processes].map(([vmid, { pid }]) => [vmid, pid])),
  ])

test('a worker that is killed at each step leaves no copy, and the originals untouched', async () => {
  const harness = await CommandHarness.open({ speed: 200 })
  const installation = await simInstallation(harness)
  onTestFinished(async () => {
    await installation.close()
    await harness.close()
  })
  const { cluster } = harness.sim
  addVm(cluster, 200, 'web', { net0: 'virtio=BC:24:11:00:00:01,bridge=vmbr0', protection: 1, onboot: 1 })
  addVm(cluster, 201, 'broken').backup.isCorrupt = true
  await cluster.clock.advance(20)
  const before = describeCluster(cluster)
  await harness.say('backup verify web')

  // The second part of a run is the same code as `backup verify`.
  const queue = [
    { vmid: 201, kind: 'qemu', name: 'broken' },
    { vmid: 200, kind: 'qemu', name: 'web' },
  ]
  const payload = { queue, guestCount: 2, unread: [], windowEndsAtMs: Number.MAX_SAFE_INTEGER, timeoutSeconds: 1800 }
  const job = { ...harness.enqueued[0]!, worker: 'restore-test-run', payload }
  const { card, calls, processCount } = await installation.runToEnd(job, { crashes: true })

  expect(
    card.table?.rows.map((row) => row[1]),
    JSON.stringify(card),
  ).toEqual(['the restore failed', 'booted'])
  expect(processCount).toBeGreaterThan(40)
  expect(calls.filter((call) => call !== 'guestScreen').join(' ')).toBe(
    'createGuest deleteGuest createGuest updateGuest guestPower guestPower deleteGuest',
  )
  expect(describeCluster(cluster)).toBe(before)
  expect(await harness.proxmox.storageContents('pve1', 'Storage')).not.toContainEqual(
    expect.objectContaining({ vmid: 100 }),
  )
  expect(await harness.restoreTests.store.copies('main')).toEqual([])
  expect(installation.faults).toEqual([])
})

test('a schedule runs through the real bot and worker, and a copy that was left is deleted later', async () => {
  const installation = await TestInstallation.start({ speed: 50, grant: 'setup-with-screens' })
  onTestFinished(() => installation.close())
  const { cluster } = installation.sim
  addVm(cluster, 200, 'web')
  addVm(cluster, 201, 'dead', { tags: 'no-boot' })
  const [chat] = await Promise.all([
    installation.bot('restores'),
    installation.localWorker('restores', {}, { tempo: 4 }),
  ])
  const channel = new Channel(chat, 'operator')
  const before = describeCluster(cluster)

  const env = await installation.environment('restores', {})
  const runtime = await openRuntime({
    config: loadConfig({ role: 'worker', env }),
    environment: { ...readEnvironment({ ...env, LOG_LEVEL: 'silent' }), redis: parseRedisUrl(installation.redis.url) },
    key: Buffer.from(env.QUORUM_KEY!, 'hex'),
    membership: localMembership(true),
    name: 'test',
  })
  onTestFinished(() => runtime.close())

  // A schedule that is a day older has a run that is due now.
  const time = new Date(Date.now() - 60_000).toISOString().slice(11, 16)
  await channel.done(`backup test schedule web,dead every day ${time} tz:UTC timeout:5`)
  const schedules = openScheduleStore<TestSchedule>(runtime, testScheduleKind)
  const [schedule] = await schedules.list('main')
  await schedules.delete(schedule!)
  await schedules.add({ ...schedule!, createdAt: schedule!.createdAt - day * 1000 })

  const run = await channel.card(({ title, state }) => title.startsWith('Restore tests:') && state !== 'running')
  expect(run.message).toMatchObject({ title: 'Restore tests: 1 of 2 backups booted', state: 'warning' })
  expect((await channel.cards()).filter(({ threadId }) => !threadId)).toHaveLength(2)
  expect(describeCluster(cluster)).toBe(before)
  expect(fieldOf(await channel.type('backup test list'), `Schedule ${schedule!.id}`)).toContain('Last run: started')

  // Another run is cancelled while it waits for an agent.
  await schedules.delete(schedule!)
  const slow = { id: 'slow', filter: { vmids: '201' }, timeoutSeconds: 600 }
  await schedules.add({ ...schedule!, ...slow, createdAt: schedule!.createdAt - day * 1000 })
  const waiting = await channel.card(({ progress }) => progress?.label === 'Wait for its guest agent')
  await chat.click('operator', waiting.id, 'cancel')
  const cancelled = await channel.card((message) => fieldOf(message, 'Left on the cluster') !== undefined)
  expect(fieldOf(cancelled.message, 'Left on the cluster')).toMatch(/^nothing/i)
  expect(describeCluster(cluster)).toBe(before)
  await channel.done('backup test unschedule')

  // Both the job and its own clean-up are refused.
  let refusalCount = 0
  cluster.intercept = ({ method }, carryOut) => {
    if (method === 'DELETE' && ++refusalCount <= 2)
      throw new PveFault(403, 'Permission check failed (/vms/100, VM.Allocate)')
    return carryOut()
  }
  expect(fieldOf(await channel.type('backup verify web'), 'Left on the cluster')).toContain('web-verify')
  await channel.card(({ title, state }) => title.includes('of a restore test no longer exists') && state === 'ok')
  expect(describeCluster(cluster)).toBe(before)
})
