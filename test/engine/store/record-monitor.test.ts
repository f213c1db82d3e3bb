import { randomBytes } from 'node:crypto'
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { RedisDrafts } from '../../../src/cluster/ha/drafts.ts'
import type { PendingOrder } from '../../../src/core/cards/pending-order.ts'
import { RedisPendingOrders } from '../../../src/engine/jobs/pending-orders.ts'
import { RecordCrypto } from '../../../src/engine/store/record-crypto.ts'
import { monitorForMs, RecordMonitor } from '../../../src/engine/store/record-monitor.ts'
import { SealedHash } from '../../../src/engine/store/sealed-hash.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { toyInstallation } from '../../fixtures/toy-installation.ts'
import { startGuestWorker } from '../../fixtures/toy-workers.ts'

let testRedis: TestRedis

beforeAll(async () => {
  testRedis = await TestRedis.start()
})

afterAll(() => testRedis.close())

/** The stores of two processes of one installation. */
function openProcesses() {
  const { redis, prefix } = testRedis.newKeyspace()
  const secret = randomBytes(32)
  const key = `${prefix}:expiries`
  const open = (redis = testRedis.connection(), recordCrypto = new RecordCrypto(secret)) => ({
    recordCrypto,
    monitor: recordCrypto.monitor,
    hash: new SealedHash<{ days: number }>({
      redis,
      recordCrypto,
      key,
      kind: 'expiry',
      purpose: 'expiry',
      cluster: 'main',
    }),
    orders: new RedisPendingOrders(redis, prefix, recordCrypto),
  })
  return { redis, prefix, key, bot: open(), worker: open() }
}

describe('a record in a sealed hash', () => {
  const lost = (problem: string) => [{ kind: 'expiry', id: 'main/a', problem }]

  test('is reported missing once, by the process that wrote it and by one that read it', async () => {
    const { redis, key, bot, worker } = openProcesses()
    await bot.hash.set('a', { days: 1 })
    await worker.hash.values()
    await redis.hdel(key, 'a')
    expect(await bot.monitor.check()).toEqual(lost('missing'))
    expect(await worker.monitor.check()).toEqual(lost('missing'))
    expect(await bot.monitor.check()).toEqual([])
  })

  test.each([
    ['changed', { days: 2 }],
    ['deleted', undefined],
  ])('is reported if it is put back after it was %s', async (_, next) => {
    const { redis, key, bot } = openProcesses()
    await bot.hash.set('a', { days: 1 })
    const older = await redis.hgetall(key)
    await bot.hash.update('a', () => next)
    await redis.hset(key, older)
    expect(await bot.monitor.check()).toEqual(lost('rolled-back'))
  })

  test('cannot be deleted unnoticed behind the tombstone of an earlier record', async () => {
    const { redis, key, bot } = openProcesses()
    for (const value of [{ days: 1 }, undefined, { days: 2 }]) await bot.hash.update('a', () => value)
    await redis.hdel(key, 'a')
    expect(await bot.monitor.check()).toEqual(lost('rolled-back'))
  })

  test('is not reported when another process changes, deletes and creates it', async () => {
    const { bot, worker } = openProcesses()
    await bot.hash.set('a', { days: 1 })
    for (const value of [{ days: 2 }, undefined, { days: 1 }]) {
      await worker.hash.update('a', () => value)
      expect(await bot.monitor.check()).toEqual([])
    }
  })

  test('gets every one of many concurrent updates, and checks between them report nothing', async () => {
    const { bot, worker } = openProcesses()
    const updates = Array.from({ length: 20 }, async (_, i) => {
      const { hash, monitor } = i % 2 ? bot : worker
      await hash.update('a', (current) => ({ days: (current?.days ?? 0) + 1 }))
      return monitor.check()
    })
    expect((await Promise.all(updates)).flat()).toEqual([])
    expect(await bot.hash.get('a')).toEqual({ days: 20 })
  })

  test('is read if an earlier version stored it, and overwritten if it is garbage', async () => {
    const { redis, key, bot } = openProcesses()
    await redis.hset(key, 'a', bot.recordCrypto.wrap('expiry', 'main/a', { days: 1 }), 'b', Buffer.from([0xff, 0xfe]))
    expect(await bot.hash.values()).toEqual([{ days: 1 }])
    await bot.hash.set('b', { days: 2 })
    expect(await bot.hash.get('b')).toEqual({ days: 2 })
  })
})

test('an HA group without guests is still there after a month', async () => {
  const { redis, prefix, recordCrypto } = testRedis.newKeyspace()
  const drafts = new RedisDrafts(redis, prefix, recordCrypto)
  await drafts.keep('main', { name: 'spare', nodes: [], strict: false })
  const later = Date.now() + 31 * 24 * 3600_000
  const clock = vi.spyOn(Date, 'now').mockReturnValue(later)
  onTestFinished(() => clock.mockRestore())
  expect(await drafts.list('main')).toMatchObject([{ name: 'spare' }])
  expect(await recordCrypto.monitor.check()).toEqual([])
})

const question = (expiresAt: number, version = 1) => ({ order: { card: 'c-1' }, version, expiresAt }) as PendingOrder

test('an order that is put back to before its confirmation is reported', async () => {
  const { redis, prefix, bot, worker } = openProcesses()
  await worker.orders.save(question(1000))
  const older = await redis.hgetall(`${prefix}:pending:c-1`)
  await bot.orders.save(question(2000, 2))
  await redis.hset(`${prefix}:pending:c-1`, older)
  expect(await bot.monitor.check()).toMatchObject([{ kind: 'pending-order', problem: 'rolled-back' }])
})

test('a card may ask a second question, but that question may not disappear', async () => {
  const { redis, prefix, bot, worker } = openProcesses()
  await bot.orders.save(question(1000))
  await worker.orders.remove(question(1000))
  expect(await bot.monitor.check()).toEqual([])
  await bot.orders.save(question(2000))
  expect(await bot.monitor.check()).toEqual([])
  await redis.del(`${prefix}:pending:c-1`)
  expect(await bot.monitor.check()).toMatchObject([{ kind: 'pending-order', problem: 'missing' }])
})

test('a job that is removed from the queue is reported, unless a person has cancelled it', async () => {
  const { order, jobService, jobStore, redis, prefix } = toyInstallation(testRedis, {
    workers: { start: startGuestWorker({}) },
  })
  const cancelled = await order({ worker: 'start', payload: { vmid: 100 } })
  const removed = await order({ worker: 'start', payload: { vmid: 101 } })
  await jobService.cancel(cancelled, 'web:ana')
  await redis.lrem(`${prefix}:jobs:wait`, 0, removed)
  expect(await jobStore.monitor.check()).toEqual([{ kind: 'queue-entry', id: removed, problem: 'missing' }])
})

describe('the monitor', () => {
  test('reads the newest 1,000 records of a kind in turn, 25 in each check', async () => {
    const monitor = new RecordMonitor()
    const read: string[] = []
    const track = monitor.register('card', async (id) => ({ revision: read.push(id) }))
    const ids = Array.from({ length: 1500 }, (_, i) => String(i))
    for (const id of ids) track(id, { revision: 1 })
    for (let i = 0; i < 40; i++) await monitor.check()
    expect(read).toEqual(ids.slice(500))
  })

  test('reports nothing while Redis does not answer, and the loss afterwards', async () => {
    const monitor = new RecordMonitor()
    let isDown = true
    const track = monitor.register('card', async () => (isDown ? Promise.reject(new Error('timed out')) : undefined))
    track('a', { revision: 1 })
    expect(await monitor.check()).toEqual([])
    isDown = false
    expect(await monitor.check()).toHaveLength(1)
  })

  test('forgets a record before it expires in Redis', async () => {
    let now = 0
    const monitor = new RecordMonitor(() => now)
    monitor.register('card', async () => undefined)('a', { revision: 1 })
    now = monitorForMs + 1
    expect(await monitor.check()).toEqual([])
  })
})
