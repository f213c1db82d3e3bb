/** How the watchers of several workers share one cluster: who polls and when, and what is stored in Redis. */
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest'
import type { Round } from '../../../src/engine/loops/loop.ts'
import { compareSnapshot } from '../../../src/features/watch/compare.ts'
import { EventLog } from '../../../src/features/watch/event-log.ts'
import type { ClusterSnapshot, PollTime } from '../../../src/features/watch/snapshot.ts'
import type { WatchState } from '../../../src/features/watch/state.ts'
import { Watcher } from '../../../src/features/watch/watcher.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { membersOf } from './scripted-cluster.ts'

let testRedis: TestRedis
beforeAll(async () => {
  testRedis = await TestRedis.start()
})
afterAll(() => testRedis.close())

const beganMs = 1.8e12
const withOffline = (node: string) => ({
  status: { cluster: { name: 'main', quorate: true }, members: membersOf((name) => name !== node) },
})

/** Opens a cluster's log. `start` creates a worker's watcher, and `host` sets its clocks and what its polls find. */
function open() {
  const keyspace = testRedis.newKeyspace()
  const log = new EventLog<WatchState>({ ...keyspace, subscriber: testRedis.connection(), cluster: 'main' })
  const host = { steadyMs: 0, jumpMs: 0, isFailing: false, answers: withOffline('') as Partial<ClusterSnapshot> }
  const durationsMs: number[] = []
  const polls: PollTime[] = []
  const onForged = vi.fn()
  const start = (holder: string, more: Partial<ConstructorParameters<typeof Watcher>[0]> = {}) =>
    new Watcher({
      log,
      holder,
      pollMs: 2000,
      clock: { now: () => beganMs + host.steadyMs + host.jumpMs, steady: () => host.steadyMs },
      async poll(_, time) {
        if (host.isFailing) throw new Error('failed')
        polls.push(time)
        return { ...time, ...host.answers }
      },
      compare: (state, snapshot, earlierEvents) => compareSnapshot('main', state, snapshot, earlierEvents),
      onMonitoringGap: async ({ fromMs, untilMs }) => void durationsMs.push(untilMs - fromMs),
      onForged,
      ...more,
    })
  /** Lets time pass, and then runs one round. */
  const pollAfter = (ms: number, watcher: Watcher, answers = host.answers) => {
    Object.assign(host, { steadyMs: host.steadyMs + ms, answers })
    return watcher.pollOnce()
  }
  const readKeys = async () => (await log.read(0)).map(({ event }) => event.key)
  const toKey = (name: string) => `${keyspace.prefix}:watch:main:${name}`
  return { redis: keyspace.redis, toKey, log, host, durationsMs, polls, onForged, start, pollAfter, readKeys }
}

describe('two workers', () => {
  test('only one polls, and the other continues from its state and its time when it stops', async () => {
    const { start, pollAfter, polls, readKeys } = open()
    const [first, second] = [start('first'), start('second')]
    expect([await pollAfter(0, first), await pollAfter(0, second)]).toEqual(['polled', 'standby'])
    await pollAfter(1500, first, withOffline('pve2'))
    await pollAfter(3000, first)
    await first.stop()
    await pollAfter(7000, second)
    await pollAfter(2500, second, withOffline(''))

    expect(await readKeys()).toEqual(['node.lost:pve2:1', 'node.back:pve2:1'])
    // The 7 s without a watcher are a gap, but don't count as time watched.
    expect(polls.map(({ gapMs }) => gapMs)).toEqual([2000, 1500, 3000, 7000, 2500])
    expect(polls.map(({ watchedMs }) => watchedMs)).toEqual([0, 1500, 4500, 4500, 7000])
  })

  test('one that gets the lease back does not repeat what the other has reported in between', async () => {
    const { start, pollAfter, redis, toKey, readKeys } = open()
    const [first, second] = [start('first'), start('second')]
    await pollAfter(0, first)
    await redis.del(toKey('lease'))
    await pollAfter(2000, second, withOffline('pve2'))
    await second.stop()
    await pollAfter(2000, first, withOffline(''))
    expect(await readKeys()).toEqual(['node.lost:pve2:1', 'node.back:pve2:1'])
  })
})

describe('a poll', () => {
  test('is always recorded, but the state is only written if it has changed', async () => {
    const { start, pollAfter, log } = open()
    const watcher = start('only')
    await pollAfter(0, watcher)
    await pollAfter(2000, watcher)
    expect(await log.loadState()).toMatchObject({ revision: 1 })
    expect(await log.lastPoll()).toMatchObject({ at: beganMs + 2000, watchedMs: 2000, view: { state: 'fresh' } })

    await pollAfter(2000, watcher, withOffline('pve3'))
    expect(await log.read(0)).toMatchObject([{ event: { kind: 'node.lost', seenAt: beganMs + 4000 } }])
  })

  test('whose events were stored without a reply is not recorded, and the next one reads the state again', async () => {
    const { start, pollAfter, log, readKeys } = open()
    const watcher = start('only')
    await pollAfter(0, watcher)
    const append = log.append.bind(log)
    vi.spyOn(log, 'append').mockImplementationOnce((...args) => append(...args).then(() => 'conflict'))
    await pollAfter(2000, watcher, withOffline('pve2'))
    expect(await log.lastPolledAt()).toBe(beganMs)

    await pollAfter(2000, watcher, withOffline(''))
    expect(await readKeys()).toEqual(['node.lost:pve2:1', 'node.back:pve2:1'])
  })

  test('starts over from a forged state, with keys that the log does not have yet', async () => {
    const { start, pollAfter, redis, toKey, onForged, polls, readKeys } = open()
    const [first, second] = [start('first'), start('second')]
    await pollAfter(0, first)
    await pollAfter(2000, first, withOffline('pve2'))
    await first.stop()
    expect(onForged).not.toHaveBeenCalled()

    await redis.hset(toKey('kept'), 'memory', '{}')
    await pollAfter(2000, second, withOffline(''))
    await pollAfter(2000, second, withOffline('pve2'))
    expect(onForged).toHaveBeenCalledOnce()
    expect(await readKeys()).toEqual(['node.lost:pve2:1', 'node.lost:pve2:1.1'])
    expect(polls.at(-1)?.watchedMs).toBe(2000)
  })

  test('remembers the templates of a failed node, also for the next worker', async () => {
    const { start, pollAfter, log } = open()
    const [first, second] = [start('first'), start('second')]
    const row = { vmid: 9000, kind: 'qemu', node: 'pve2', status: 'unknown', uptime: 0 } as const
    const listing = (more: object) => ({ resources: { guests: [{ ...row, ...more }], storages: [] } })
    await pollAfter(0, first, listing({ status: 'stopped', template: true }))
    await pollAfter(2000, first, listing({}))
    await first.stop()
    await pollAfter(2000, second)
    expect((await log.lastPoll())?.templateVmids).toEqual([9000])
  })

  test('shares its snapshot for 20 s, and only if a drill has asked for it', async () => {
    const { start, pollAfter, log, redis, toKey } = open()
    const watcher = start('only')
    await pollAfter(0, watcher)
    expect(await log.sharedSnapshot()).toBeUndefined()
    await pollAfter(2000, watcher)
    expect(await log.sharedSnapshot()).toMatchObject({ at: beganMs + 2000, ...withOffline('') })
    for (const name of ['look', 'wanted']) {
      expect(await redis.pttl(toKey(name))).toSatisfy((ms: number) => ms > 2000 && ms <= 20_000)
    }
  })
})

describe('what counts as an unwatched time', () => {
  const hourMs = 3600_000

  test.each([
    [182_000, []],
    [182_001, [182_001]],
    [hourMs, [hourMs]],
  ])('a restart after %d ms gives %j, also while the old lease is left', async (awayMs, expected) => {
    const { host, durationsMs, start } = open()
    const [first, second] = [start('first'), start('second')]
    await first.pollOnce()
    host.steadyMs += awayMs
    await second.pollOnce()
    await first.stop()
    await second.pollOnce()
    expect(durationsMs).toEqual(expected)
  })

  test.each(['first', 'second'] as const)('a clock jump is none if the %s worker gets the next lease', async (next) => {
    const { host, durationsMs, start } = open()
    const workers = { first: start('first'), second: start('second') }
    await workers.first.pollOnce()
    await workers.second.pollOnce()
    host.steadyMs += 2000
    await workers.first.pollOnce()

    host.jumpMs = hourMs
    await workers.first.stop()
    await workers[next].pollOnce()
    expect(durationsMs).toEqual([])
  })

  test('rounds that stored nothing count', async () => {
    const { host, durationsMs, start } = open()
    const watcher = start('only')
    await watcher.pollOnce()
    Object.assign(host, { isFailing: true, steadyMs: hourMs - 2000 })
    await expect(watcher.pollOnce()).rejects.toThrow('failed')
    Object.assign(host, { isFailing: false, steadyMs: hourMs })
    await watcher.pollOnce()
    expect(durationsMs).toEqual([hourMs])
  })

  test('each is reported once, and again if the report fails', async () => {
    const { start, pollAfter } = open()
    const onMonitoringGap = vi.fn(async () => {}).mockRejectedValueOnce(new Error('Redis is down'))
    const watcher = start('only', { onMonitoringGap })
    await pollAfter(0, watcher)
    await expect(pollAfter(hourMs, watcher)).rejects.toThrow('Redis is down')
    await pollAfter(2000, watcher)
    await pollAfter(2000, watcher)
    expect(onMonitoringGap).toHaveBeenCalledTimes(2)
  })

  test('a short one is not reported, but still makes the times uncertain, which a slow poll does not', async () => {
    const { host, durationsMs, log, start, pollAfter } = open()
    let pollTakesMs = 20_000
    const watcher = start('only', {
      async poll(_, time) {
        host.steadyMs += pollTakesMs
        return { ...time, ...host.answers }
      },
    })
    await pollAfter(0, watcher)
    pollTakesMs = 0
    await pollAfter(0, watcher, withOffline('pve2'))
    await pollAfter(10_000, watcher, withOffline(''))

    const marks = (await log.read(0)).map(({ event }) => event.values?.unwatchedSinceMs)
    expect([marks, durationsMs]).toEqual([[undefined, beganMs + 20_000], []])
  })

  test('what is found after one is marked as possibly that old, except in a lab', async () => {
    const markedSince = async (more: { onMonitoringGap?: undefined }) => {
      const { start, pollAfter, log } = open()
      const watcher = start('only', more)
      await pollAfter(0, watcher)
      await pollAfter(hourMs, watcher, withOffline('pve2'))
      return (await log.read(0)).map(({ event }) => event.values?.unwatchedSinceMs)
    }
    expect([await markedSince({}), await markedSince({ onMonitoringGap: undefined })]).toEqual([[beganMs], [undefined]])
  })
})

describe('the loop', () => {
  afterEach(() => void vi.useRealTimers())

  /** Starts a loop on fake timers, with a log that needs no Redis. The lists hold times since the start, in ms. */
  function startLoop({ pollMs = 2000, pollTakesMs = 0, hasLease = true }) {
    vi.useFakeTimers({ now: 0, toFake: ['Date', 'setTimeout', 'clearTimeout', 'setInterval', 'clearInterval'] })
    const polledAt: number[] = []
    const leasedAt: number[] = []
    const log = {
      wake: () => {},
      onWake(callback: () => void) {
        log.wake = callback
        return () => {}
      },
      acquireLease: vi.fn(async () => {
        leasedAt.push(Date.now())
        return hasLease ? { token: '1:only' } : undefined
      }),
      releaseLease: vi.fn(async () => {}),
      loadState: async () => ({ revision: 0, lastCursor: 0 }),
      lastPoll: async () => undefined,
      lastPolledAt: async () => undefined,
      shareSnapshotIfWanted: async () => {},
      append: async () => ({ revision: 0, lastCursor: 0 }),
      recordPoll: async () => 'stored',
    }
    const watcher = new Watcher({
      log: log as unknown as EventLog<WatchState>,
      holder: 'only',
      pollMs,
      clock: { now: Date.now, steady: Date.now },
      async poll(_, time) {
        polledAt.push(Date.now())
        if (pollTakesMs > 0) await new Promise((resolve) => setTimeout(resolve, pollTakesMs))
        return time
      },
      compare: (state, snapshot) => compareSnapshot('main', state, snapshot),
      onForged: () => {},
    }).start((work) => work({} as Round))
    return { watcher, log, polledAt, leasedAt }
  }

  /** Fake timers add a millisecond to a timeout of 0. */
  const toTenths = (times: number[]) => times.map((ms) => Math.round(ms / 100) / 10)

  test.each([
    [{ pollMs: 2000, pollTakesMs: 500 }, 5000, [0, 2, 4]],
    [{ pollMs: 300 }, 1000, [0, 0.3, 0.6, 0.9]],
  ])('with %o, polls at that interval', async (options, forMs, expected) => {
    const { polledAt } = startLoop(options)
    await vi.advanceTimersByTimeAsync(forMs)
    expect(toTenths(polledAt)).toEqual(expected)
  })

  test.each([
    [1500, [0, 1.5]],
    [700, [0, 1]],
    [200, [0, 1]],
  ])('woken by a webhook after %i ms, polls early but at most once a second', async (afterMs, expected) => {
    const { log, polledAt } = startLoop({ pollMs: 60_000, pollTakesMs: 500 })
    await vi.advanceTimersByTimeAsync(afterMs)
    log.wake()
    await vi.advanceTimersByTimeAsync(5000)
    expect(toTenths(polledAt)).toEqual(expected)
  })

  test.each([
    ['another worker holds it', { hasLease: false }, [0, 3.3, 6.7, 10]],
    ['a slow poll lasts', { pollTakesMs: 8000 }, [0, 3.3, 6.7]],
  ])('asks for a lease of 10 s three times as often while %s', async (_, options, expected) => {
    const { log, leasedAt } = startLoop({ pollMs: 60_000, ...options })
    await vi.advanceTimersByTimeAsync(11_000)
    expect(toTenths(leasedAt)).toEqual(expected)
    expect(log.acquireLease.mock.calls).toEqual(expected.map(() => ['only', 10_000]))
  })

  test('when stopped, finishes its poll and then releases the lease without waiting for the next', async () => {
    const { watcher, log, polledAt } = startLoop({ pollMs: 60_000, pollTakesMs: 500 })
    await vi.advanceTimersByTimeAsync(100)
    void watcher.stop()
    await vi.advanceTimersByTimeAsync(300)
    expect(log.releaseLease).not.toHaveBeenCalled()
    await vi.advanceTimersByTimeAsync(200)
    expect(log.releaseLease).toHaveBeenCalledWith({ token: '1:only' })
    expect(polledAt).toEqual([0])
  })
})
