import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { upsRule } from '../../../src/core/roles.ts'
import { Locks } from '../../../src/engine/jobs/locks.ts'
import { gate, TestRedis } from '../../fixtures/test-redis.ts'
import { toyInstallation } from '../../fixtures/toy-installation.ts'
import { startGuestWorker } from '../../fixtures/toy-workers.ts'
import { until } from '../../until.ts'

let testRedis: TestRedis

beforeAll(async () => {
  testRedis = await TestRedis.start()
})

afterAll(() => testRedis.close())

function lockOnly() {
  const { redis, prefix } = testRedis.newKeyspace()
  return { redis, prefix, locks: new Locks(redis, prefix) }
}

describe.concurrent('a lock', () => {
  test('goes to the jobs in the order in which they were ordered', async () => {
    const { locks } = lockOnly()
    await locks.joinLine('guest:1', 'second', 2)
    await locks.joinLine('guest:1', 'first', 1)
    await locks.joinLine('guest:1', 'third', 3)
    expect(await locks.acquire('guest:1', 'third')).toBe(false)
    expect(await locks.acquire('guest:1', 'second')).toBe(false)
    for (const job of ['first', 'second', 'third']) {
      expect(await locks.firstInLine('guest:1')).toBe(job)
      expect(await locks.acquire('guest:1', job)).toBe(true)
      expect(await locks.holderOf('guest:1')).toBe(job)
      await locks.release('guest:1', job)
    }
    expect(await locks.firstInLine('guest:1')).toBeUndefined()
    expect(await locks.holderOf('guest:1')).toBeUndefined()
  })

  test('belongs to the job, not to the process: after a crash the next process already holds it', async () => {
    const { locks } = lockOnly()
    await locks.joinLine('guest:1', 'job', 1)
    expect(await locks.acquire('guest:1', 'job')).toBe(true)
    await locks.joinLine('guest:1', 'other', 0)
    expect(await locks.acquire('guest:1', 'other')).toBe(false)
    await locks.joinLine('guest:1', 'job', 1)
    expect(await locks.acquire('guest:1', 'job')).toBe(true)
  })

  test('ends after 30 seconds unless its job extends it', async () => {
    const { locks, redis, prefix } = lockOnly()
    const key = `${prefix}:lock:guest:1`
    await locks.joinLine('guest:1', 'crashed', 1)
    await locks.acquire('guest:1', 'crashed')
    expect(await redis.pttl(key)).toBeGreaterThan(20_000)
    await redis.pexpire(key, 20_000)
    expect(await locks.extend('guest:1', 'other')).toBe(false)
    expect(await locks.extend('guest:1', 'crashed')).toBe(true)
    expect(await redis.pttl(key)).toBeGreaterThan(20_000)
    await redis.pexpire(key, 1)
    await locks.joinLine('guest:1', 'other', 2)
    await until(() => locks.acquire('guest:1', 'other'), 'the other job to get the lock')
    expect(await locks.extend('guest:1', 'crashed')).toBe(false)
    await locks.release('guest:1', 'crashed')
    expect(await locks.holderOf('guest:1')).toBe('other')
  })
})

/** An installation whose jobs stop in the middle until their gate is opened, and tell who runs when. */
function gated() {
  const gates = new Map<string, ReturnType<typeof gate>>()
  const of = (vmid: number) => {
    const made = gates.get(`${vmid}`) ?? gate()
    gates.set(`${vmid}`, made)
    return made
  }
  const events: string[] = []
  const start = startGuestWorker({
    look: async (vmid) => {
      events.push(`begin ${vmid}`)
      await of(vmid).pass()
    },
    check: (vmid) => void events.push(`end ${vmid}`),
  })
  return { ...toyInstallation(testRedis, { workers: { start } }), events, of }
}

describe.concurrent('jobs', () => {
  test('on one guest run one after another in the order asked, while those on other guests run beside them', async () => {
    const { worker, order, ended, events, of, waitForCardText, locks } = gated()
    worker()
    worker()
    // One guest, named by its lock; the vmid tells the jobs apart.
    const locked = { locks: ['guest:100'] }
    const ids: string[] = []
    for (const vmid of [1, 2, 3, 4]) ids.push(await order({ worker: 'start', payload: { vmid, ...locked } }))
    const beside = await order({ worker: 'start', payload: { vmid: 9 } })
    await Promise.all([of(1).arrived, of(9).arrived])
    await waitForCardText(ids[1]!, `waiting for job ${ids[0]}, which holds guest:100`)
    expect(await locks.holderOf('main:guest:100')).toBe(ids[0])
    of(9).open()
    expect(await ended(beside)).toMatchObject({ state: 'ok' })
    expect(events.filter((event) => !event.endsWith('9'))).toEqual(['begin 1'])
    for (const vmid of [4, 3, 2, 1]) of(vmid).open()
    for (const id of ids) expect(await ended(id)).toMatchObject({ state: 'ok' })
    expect(events.filter((event) => !event.endsWith('9'))).toEqual(
      [1, 2, 3, 4].flatMap((vmid) => [`begin ${vmid}`, `end ${vmid}`]),
    )
  })

  test('that name the same two locks in opposite order never wait for each other', async () => {
    const { worker, order, ended, of, waitForCardText, openJobService } = gated()
    worker()
    const first = await order({ worker: 'start', payload: { vmid: 1, locks: ['a'] } })
    await of(1).arrived
    const late = await order({ worker: 'start', payload: { vmid: 2, locks: ['b', 'a'] } })
    await waitForCardText(late, `waiting for job ${first}`)
    // Its bot's clock is behind: it asked before the one that already waits.
    const early = await order({ worker: 'start', payload: { vmid: 3, locks: ['a', 'b'] } }, openJobService(60_000))
    await waitForCardText(early, `waiting for job ${first}`)
    for (const vmid of [1, 2, 3]) of(vmid).open()
    for (const id of [first, early, late]) expect(await ended(id)).toMatchObject({ state: 'ok' })
  })

  test('are not held up by one that left the queue, or by an owner that ended without giving back', async () => {
    const { worker, order, ended, of, locks, jobService, jobStore } = gated()
    of(1).open()
    of(2).open()
    const first = await order({ worker: 'start', payload: { vmid: 1, locks: ['guest:7'] } })
    const second = await order({ worker: 'start', payload: { vmid: 2, locks: ['guest:7'] } })
    // Announced by a bot that died before it queued the job.
    await locks.joinLine('main:guest:7', 'never queued', 1)
    expect(await jobService.cancel(first, 'web:ana')).toBe('left-queue')
    await locks.acquire('main:guest:7', 'never queued')
    await jobStore.setStatus('never queued', { state: 'ok', endedAt: 1 })
    worker()
    expect(await ended(second)).toMatchObject({ state: 'ok' })
    expect(await jobStore.status(first)).toMatchObject({ state: 'cancelled' })
    expect(await locks.holderOf('main:guest:7')).toBeUndefined()
  })

  test('give back their locks when they fail, and the next in line does not wait for its second', async () => {
    const { worker, order, jobStore, cluster, of, locks } = gated()
    worker()
    cluster.endsAtOnce = false
    const failing = await order({ worker: 'start', payload: { vmid: 1, locks: ['guest:7'] } })
    const next = await order({ worker: 'start', payload: { vmid: 2, locks: ['guest:7'] } })
    await of(1).arrived
    of(1).open()
    const task = await until(() => cluster.taskList[0], 'the task')
    cluster.end(task, 'no space left on device')
    await until(async () => (await jobStore.status(failing)).state === 'failed', 'the failure')
    await of(2).arrived
    expect(await locks.holderOf('main:guest:7')).toBe(next)
    of(2).open()
    cluster.endsAtOnce = true
    await until(async () => (await jobStore.status(next)).state === 'ok', 'the next')
  })
})

test('a job of the UPS rule goes before those that wait, in the queue and for its lock', async () => {
  const { order, jobService, locks } = toyInstallation(testRedis, { workers: { start: startGuestWorker() } })
  const job = { worker: 'start', payload: { vmid: 100 } }
  const earlier = await order(job)
  const urgent = await order({ ...job, requester: upsRule.identity })

  const nextFirst = await jobService.queue.getJobs(['waiting'], 0, -1, true)
  expect(nextFirst.map(({ id }) => id)).toEqual([urgent, earlier])
  expect(await locks.firstInLine('main:guest:100')).toBe(urgent)
})
