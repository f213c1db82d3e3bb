/** The log in Redis that holds a cluster's events, the watcher's state and its lease. */
import { randomBytes } from 'node:crypto'
import { afterAll, afterEach, assert, beforeAll, describe, expect, test, vi } from 'vitest'
import type { ClusterEvent } from '../../../src/core/cluster-events.ts'
import { RecordCrypto } from '../../../src/engine/store/record-crypto.ts'
import { EventLog } from '../../../src/features/watch/event-log.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'

let testRedis: TestRedis

beforeAll(async () => {
  testRedis = await TestRedis.start()
})
afterAll(() => testRedis.close())

const event = (key: string): ClusterEvent => ({
  kind: 'node.lost',
  cluster: 'main',
  key,
  severity: 'critical',
  at: '2026-01-01T00:00:00.000Z',
  node: 'pve1',
})

function opened() {
  const keyspace = testRedis.newKeyspace()
  const log = () => new EventLog<{ n: number }>({ ...keyspace, subscriber: testRedis.connection(), cluster: 'main' })
  return { ...keyspace, log }
}

async function leading(log: EventLog<{ n: number }>, holder: string) {
  const lease = await log.acquireLease(holder, 60_000)
  if (!lease) throw new Error(`${holder} did not get the lease`)
  return { lease, stored: await log.loadState() }
}

describe('the log of a cluster', () => {
  test('stores memory and events together and gives them back in order', async () => {
    const log = opened().log()
    const { lease, stored } = await leading(log, 'a')
    expect(stored).toEqual({ revision: 0, lastCursor: 0 })
    const next = await log.append(lease, stored, { n: 1 }, [event('one'), event('two')])
    assert(next !== 'conflict')
    await log.append(lease, next, { n: 2 }, [])
    expect(await log.loadState()).toEqual({ state: { n: 2 }, revision: 2, lastCursor: 2 })
    expect(await log.read(0)).toEqual([
      { cursor: 1, event: event('one') },
      { cursor: 2, event: event('two') },
    ])
    expect((await log.read(1)).map(({ cursor }) => cursor)).toEqual([2])
    expect(await log.read(2)).toEqual([])
  })

  test('has one watcher at a time; one that lost the lease stores nothing', async () => {
    const { log, redis, prefix } = opened()
    const [first, second] = [log(), log()]
    const { lease, stored } = await leading(first, 'a')
    expect(await second.acquireLease('b', 60_000)).toBeUndefined()
    expect(await first.acquireLease('a', 60_000)).toEqual(lease)
    await redis.del(`${prefix}:watch:main:lease`) // as if it had run out
    const other = await leading(second, 'b')
    expect(await first.append(lease, stored, { n: 1 }, [event('late')])).toBe('conflict')
    expect(await first.recordPoll(lease, { at: 1, watchedMs: 0, view: { state: 'fresh', since: '' } })).toBe('conflict')
    await first.releaseLease(lease)
    expect(await first.acquireLease('a', 60_000)).toBeUndefined()
    await second.append(other.lease, other.stored, { n: 2 }, [event('right')])
    expect((await first.read(0)).map(({ event }) => event.key)).toEqual(['right'])
  })

  test('renews a lease only for its holder, and gives each new lease a new token', async () => {
    const { log, redis, prefix } = opened()
    const ours = log()
    const readTtlMs = () => redis.pttl(`${prefix}:watch:main:lease`)
    const lease = await ours.acquireLease('worker-11', 60_000)
    expect(await readTtlMs()).toSatisfy((ms: number) => ms > 0 && ms <= 60_000)
    expect(await ours.acquireLease('1', 600_000)).toBeUndefined()
    await ours.acquireLease('worker-11', 600_000)
    expect(await readTtlMs()).toSatisfy((ms: number) => ms > 60_000 && ms <= 600_000)

    await ours.releaseLease(lease!)
    expect([lease, await ours.acquireLease('worker-11', 60_000)]).toEqual([
      { token: '1:worker-11' },
      { token: '2:worker-11' },
    ])
  })

  test('is read page by page, also past a whole page of forged events', async () => {
    const { log, redis, prefix } = opened()
    const ours = log()
    const { lease, stored } = await leading(ours, 'a')
    for (const id of ['1-0', '2-0']) await redis.xadd(`${prefix}:watch:main:stream`, id, 'sealed', '{}')
    await ours.append(lease, { ...stored, lastCursor: 2 }, { n: 1 }, ['three', 'four', 'five'].map(event))
    expect((await ours.read(0, 2)).map(({ event }) => event.key)).toEqual(['three', 'four'])
  })

  test('is separate from that of another cluster', async () => {
    const { log, ...keyspace } = opened()
    const [ours, other] = [log(), new EventLog({ ...keyspace, subscriber: testRedis.connection(), cluster: 'other' })]
    const { lease, stored } = await leading(ours, 'a')
    await ours.append(lease, stored, { n: 1 }, [event('one')])
    expect(await other.read(0)).toEqual([])
    expect(await other.acquireLease('b', 60_000)).toBeDefined()
  })

  test('takes nothing that was worked out from an older memory', async () => {
    const log = opened().log()
    const { lease, stored } = await leading(log, 'a')
    await log.append(lease, stored, { n: 1 }, [event('one')])
    // Again from the same memory: the answer to the first was lost.
    expect(await log.append(lease, stored, { n: 1 }, [event('one')])).toBe('conflict')
    expect(await log.read(0)).toHaveLength(1)
  })

  test('passes over what was written by somebody without the key', async () => {
    const { log, redis, prefix } = opened()
    const ours = log()
    const { lease, stored } = await leading(ours, 'a')
    const next = await ours.append(lease, stored, { n: 1 }, [event('one')])
    assert(next !== 'conflict')
    const [, [, sealed]] = (await redis.xrange(`${prefix}:watch:main:stream`, '-', '+'))[0]!
    await redis.xadd(`${prefix}:watch:main:stream`, '2-0', 'sealed', sealed!) // moved to another place
    await redis.xadd(`${prefix}:watch:main:stream`, '3-0', 'sealed', JSON.stringify(event('invented')))
    const theirs = new RecordCrypto(randomBytes(32)).wrap('watch-memory', `${prefix}:watch:main#1.1`, { n: 9 })
    await redis.hset(`${prefix}:watch:main:kept`, 'memory', theirs)
    expect((await ours.read(0, 1)).map(({ event }) => event.key)).toEqual(['one'])
    expect(await ours.read(1, 1)).toEqual([])
    expect(await ours.loadState()).toEqual({ revision: next.revision, lastCursor: 1, isForged: true })
  })

  describe('wakes', () => {
    afterEach(() => void vi.useRealTimers())

    /** Opens a log that is subscribed to its notifications. The timeout of its `wait` only passes on request. */
    async function openSubscribed() {
      const keyspace = testRedis.newKeyspace()
      const subscriber = testRedis.connection()
      const log = new EventLog<{ n: number }>({ ...keyspace, subscriber, cluster: 'main' })
      const { lease, stored } = await leading(log, 'a')
      await subscriber.ping()
      vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })

      const stop = new AbortController()
      const results: string[] = []
      /** Returns the results of `wait` once both connections have delivered all that was sent before. */
      async function readResults() {
        await keyspace.redis.ping()
        await subscriber.ping()
        await keyspace.redis.ping()
        return results
      }
      const wait = (after: number) => void log.wait(after, stop.signal).then((result) => results.push(result))
      const append = (...events: ClusterEvent[]) => log.append(lease, stored, { n: 1 }, events)
      return { log, subscriber, stop, wait, append, readResults }
    }

    type Subscribed = Awaited<ReturnType<typeof openSubscribed>>

    test.each<[string, (opened: Subscribed) => unknown, string[]]>([
      ['an event', ({ append }) => append(event('one')), ['event']],
      ['a reconnect', ({ subscriber }) => subscriber.emit('ready'), ['event']],
      ['a state without events', ({ append }) => append(), []],
      ['a webhook', ({ log }) => log.wake(), []],
      ['1999 ms', () => vi.advanceTimersByTime(1999), []],
      ['2000 ms', () => vi.advanceTimersByTime(2000), ['none']],
      ['a stop', ({ stop }) => stop.abort(), ['none']],
    ])('a waiting reader or not, after %s', async (_, cause, expected) => {
      const subscribed = await openSubscribed()
      subscribed.wait(0)
      await subscribed.readResults()
      await cause(subscribed)
      expect(await subscribed.readResults()).toEqual(expected)
    })

    test('a reader at once if it is behind or has been stopped', async () => {
      const { append, wait, stop, readResults } = await openSubscribed()
      await append(event('one'))
      await readResults()
      wait(0)
      wait(1)
      expect(await readResults()).toEqual(['event'])
      stop.abort()
      wait(0)
      expect(await readResults()).toEqual(['event', 'none', 'none'])
    })

    test('the watcher for a webhook only, until it unsubscribes', async () => {
      const { log, append, readResults } = await openSubscribed()
      const onWake = vi.fn()
      const unsubscribe = log.onWake(onWake)
      await append(event('one'))
      await log.wake()
      await readResults()
      unsubscribe()
      await log.wake()
      await readResults()
      expect(onWake).toHaveBeenCalledOnce()
    })
  })

  test('knows when and how well the cluster was last seen', async () => {
    const log = opened().log()
    expect([await log.lastPolledAt(), await log.view()]).toEqual([undefined, undefined])
    const { lease } = await leading(log, 'a')
    const view = { state: 'stale', since: '2026-01-01T00:00:00.000Z', answeredBy: 'pve1' } as const
    expect(await log.recordPoll(lease, { at: 1234, watchedMs: 5, view })).toBe('stored')
    expect(await log.lastPoll()).toEqual({ at: 1234, watchedMs: 5, view })
    expect([await log.lastPolledAt(), await log.view()]).toEqual([1234, view])
  })
})
