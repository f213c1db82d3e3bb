/**
 * Stores one cluster's events in a Redis stream, together with the watcher's state from which they were derived, and
 * the lease that decides which process may watch.
 *
 * One Lua script writes state and events, after checking the lease and the state's revision. So a crash stores both or
 * neither. If a process freezes, loses its lease and wakes up, its `append` is rejected and cannot duplicate the events
 * of its successor. Each reader keeps its own cursor, the number of the last event that it has handled.
 *
 * Every entry is sealed (signed with Quorum's key) together with its position, so write access to Redis is not enough
 * to add or reorder events.
 */
import type { ClusterEvent } from '../../core/cluster-events.ts'
import { capLeaseLua } from '../../engine/store/clock-steps.ts'
import type { RecordCrypto } from '../../engine/store/record-crypto.ts'
import type { RecordState, TrackRecord } from '../../engine/store/record-monitor.ts'
import type { Redis } from '../../engine/store/redis.ts'
import type { ClusterView } from './freshness.ts'

/** The right to watch one cluster. It expires unless it is renewed; the next holder gets another token. */
export interface Lease {
  token: string
}

/** The watcher's state as it was stored last. `append` accepts only changes to the newest revision. */
export interface StoredState<S> {
  /** Missing if none was stored yet or if the stored one is forged. */
  state?: S
  revision: number
  /** Cursor of the newest event. */
  lastCursor: number
  /** The stored state does not carry our seal: somebody else wrote to Redis. */
  isForged?: true
}

/** The newest poll, stored even if nothing changed. */
export interface Poll {
  /** Milliseconds, wall clock. */
  at: number
  /** Milliseconds that the cluster has been watched in total. */
  watchedMs: number
  view: ClusterView
  /** The lost storages that Proxmox may still list as available, as `storage/node`. */
  lostStorages?: readonly string[]
  templateVmids?: readonly number[]
}

export interface LoggedEvent {
  /** Position in the log: 1, 2, 3… without gaps. */
  cursor: number
  event: ClusterEvent
}

/** Older events are deleted. */
const maxEvents = 20_000
/** A shared snapshot, and the request for it, expire after this time. */
const sharedSnapshotTtlMs = 20_000
/** A notification can be lost with the connection, so waiting readers also check this often. */
const checkIntervalMs = 2000

/** KEYS lease counter; ARGV holder ttlMs. Returns the lease's token, or '' when another process holds it. */
const acquireScript = `
${capLeaseLua}
local lease = redis.call('GET', KEYS[1])
if lease then
  if string.sub(lease, -#ARGV[1] - 1) ~= ':' .. ARGV[1] then return '' end
  redis.call('PEXPIRE', KEYS[1], ARGV[2])
  return lease
end
lease = redis.call('INCR', KEYS[2]) .. ':' .. ARGV[1]
redis.call('SET', KEYS[1], lease, 'PX', ARGV[2])
return lease`

const releaseScript = `
if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end
return 0`

/**
 * Stores state and events together. Returns 0 and stores nothing if the lease or the revision is no longer the current one.
 * KEYS lease state events channel; ARGV lease revision state lastCursor maxEvents event…
 */
const appendScript = `
if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
local revision = redis.call('HGET', KEYS[2], 'revision') or '0'
if revision ~= ARGV[2] then return 0 end
local last = tonumber(ARGV[4])
for i = 6, #ARGV do
  last = last + 1
  redis.call('XADD', KEYS[3], 'MAXLEN', '~', ARGV[5], last .. '-0', 'sealed', ARGV[i])
end
redis.call('HSET', KEYS[2], 'revision', revision + 1, 'memory', ARGV[3], 'last', last)
if #ARGV > 5 then redis.call('PUBLISH', KEYS[4], last) end
return 1`

/** KEYS lease poll; ARGV lease poll. */
const pollScript = `
if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
redis.call('SET', KEYS[2], ARGV[2])
return 1`

interface Options {
  redis: Redis
  /** A separate connection, because Redis accepts no other commands on one that subscribes. */
  subscriber: Redis
  prefix: string
  cluster: string
  recordCrypto: RecordCrypto
}

const getKeyPrefix = (prefix: string, cluster: string): string => `${prefix}:watch:${cluster}`

async function readPoll(redis: Redis, recordCrypto: RecordCrypto, keyPrefix: string): Promise<Poll | undefined> {
  return recordCrypto.unwrap('watch-beat', keyPrefix, await redis.get(`${keyPrefix}:beat`))
}

/** The position that an entry is sealed with, so that its seal is invalid anywhere else. */
const toSealContext = (keyPrefix: string, numbers: readonly number[]): string => `${keyPrefix}#${numbers.join('.')}`

async function readState<S extends object>(
  redis: Redis,
  recordCrypto: RecordCrypto,
  keyPrefix: string,
): Promise<StoredState<S>> {
  const [revision, sealed, last] = await redis.hmget(`${keyPrefix}:kept`, 'revision', 'memory', 'last')
  const position = { revision: Number(revision ?? 0), lastCursor: Number(last ?? 0) }
  if (!sealed) return position

  const sealContext = toSealContext(keyPrefix, [position.revision, position.lastCursor])
  const state = recordCrypto.unwrap<S>('watch-memory', sealContext, sealed)
  return state ? { ...position, state } : { ...position, isForged: true }
}

/** For a reader that needs no events, and so no subscription. */
export const readLastPoll = ({
  redis,
  recordCrypto,
  prefix,
  cluster,
}: Omit<Options, 'subscriber'>): Promise<Poll | undefined> =>
  readPoll(redis, recordCrypto, getKeyPrefix(prefix, cluster))

/** Like `readLastPoll`, for the watcher's state. */
export async function readLastState<S extends object>(options: Omit<Options, 'subscriber'>): Promise<S | undefined> {
  const { redis, recordCrypto, prefix, cluster } = options
  return (await readState<S>(redis, recordCrypto, getKeyPrefix(prefix, cluster))).state
}

/** `S` is the type of the watcher's state. Processes that only read events can leave it out. */
export class EventLog<S extends object = object> {
  readonly #redis: Redis
  readonly #recordCrypto: RecordCrypto
  readonly #trackRecord: TrackRecord
  readonly #keyPrefix: string
  readonly #eventListeners = new Set<() => void>()
  readonly #wakeListeners = new Set<() => void>()

  constructor({ redis, subscriber, prefix, cluster, recordCrypto }: Options) {
    this.#redis = redis
    this.#recordCrypto = recordCrypto
    this.#trackRecord = recordCrypto.monitor.register('cluster-events', () => this.#readRevision())
    this.#keyPrefix = getKeyPrefix(prefix, cluster)

    const listeners = new Map([
      [this.#key('events'), this.#eventListeners],
      [this.#key('wake'), this.#wakeListeners],
    ])
    subscriber.subscribe(...listeners.keys()).catch(() => {})
    subscriber.on('message', (channel: string) => {
      for (const callback of listeners.get(channel) ?? []) callback()
    })

    // Notifications were missed while the connection was down.
    subscriber.on('ready', () => {
      for (const callback of this.#eventListeners) callback()
    })
  }

  #key = (name: string) => `${this.#keyPrefix}:${name}`

  /** Acquires or renews the lease; undefined while another process holds it. */
  async acquireLease(holder: string, ttlMs: number): Promise<Lease | undefined> {
    const lease = await this.#redis.eval(acquireScript, 2, this.#key('lease'), this.#key('leases'), holder, ttlMs)
    return lease === '' ? undefined : { token: lease as string }
  }

  async releaseLease(lease: Lease): Promise<void> {
    await this.#redis.eval(releaseScript, 1, this.#key('lease'), lease.token)
  }

  async loadState(): Promise<StoredState<S>> {
    const stored = await readState<S>(this.#redis, this.#recordCrypto, this.#keyPrefix)
    if (stored.state) this.#trackRecord(this.#keyPrefix, { revision: stored.revision })
    return stored
  }

  /**
   * Stores the state and its events atomically, and returns what to pass as `stored` next time.
   * Stores nothing and returns undefined if the lease is lost or `stored` is not the newest revision.
   */
  async append(
    lease: Lease,
    stored: StoredState<S>,
    state: S,
    events: readonly ClusterEvent[],
  ): Promise<StoredState<S> | undefined> {
    const { revision, lastCursor } = stored
    const next = { state, revision: revision + 1, lastCursor: lastCursor + events.length }
    const sealedState = this.#recordCrypto.wrap(
      'watch-memory',
      this.#sealContext(next.revision, next.lastCursor),
      state,
    )
    const sealedEvents = events.map((event, i) =>
      this.#recordCrypto.wrap('watch-event', this.#sealContext(lastCursor + i + 1), event),
    )

    const keys = ['lease', 'kept', 'stream', 'events'].map(this.#key)
    const values = [lease.token, revision, sealedState, lastCursor, maxEvents, ...sealedEvents]
    const reply = await this.#redis.eval(appendScript, keys.length, ...keys, ...values)
    if (reply !== 1) return undefined

    this.#trackRecord(this.#keyPrefix, { revision: next.revision })
    return next
  }

  /** Lets the record monitor notice lost data: there is no revision if the state or the newest event is missing. */
  async #readRevision(): Promise<RecordState | undefined> {
    const [revision, last] = await this.#redis.hmget(this.#key('kept'), 'revision', 'last')
    if (!revision) return undefined

    const hasNewest = last === '0' || (await this.read(Number(last) - 1, 1)).length > 0
    return hasNewest ? { revision: Number(revision) } : undefined
  }

  /** Whether another process asked for snapshots lately. */
  async isSnapshotWanted(): Promise<boolean> {
    return (await this.#redis.exists(this.#key('wanted'))) === 1
  }

  async shareSnapshot(snapshot: object): Promise<void> {
    await this.#redis.set(
      this.#key('look'),
      this.#recordCrypto.wrap('watch-look', this.#keyPrefix, snapshot),
      'PX',
      sharedSnapshotTtlMs,
    )
  }

  /**
   * The watcher's newest snapshot, so that no other process has to send the same requests. The watcher shares snapshots
   * only while this is called, so the first calls return undefined.
   */
  async sharedSnapshot<T>(): Promise<T | undefined> {
    const [sealed] = await Promise.all([
      this.#redis.get(this.#key('look')),
      this.#redis.set(this.#key('wanted'), '1', 'PX', sharedSnapshotTtlMs),
    ])
    return this.#recordCrypto.unwrap<T>('watch-look', this.#keyPrefix, sealed)
  }

  /** The events after a cursor (0: all that are stored), oldest first. Forged ones are skipped. */
  async read(after: number, limit = 100): Promise<LoggedEvent[]> {
    let afterId = `${after}-0`
    for (;;) {
      const rows = await this.#redis.xrange(this.#key('stream'), `(${afterId}`, '+', 'COUNT', limit)
      const events = rows.flatMap(([id, fields]) => {
        const cursor = Number(id.split('-')[0])
        const event = this.#recordCrypto.unwrap<ClusterEvent>('watch-event', this.#sealContext(cursor), fields[1])
        return event ? [{ cursor, event }] : []
      })
      if (events.length > 0 || rows.length < limit) return events

      // The whole page was forged, so genuine events may follow it.
      afterId = rows.at(-1)![0]
    }
  }

  /** Waits up to two seconds for an event after the cursor, or until the signal aborts. */
  async wait(after: number, signal: AbortSignal): Promise<'event' | 'none'> {
    let wakeUp = (_result: 'event' | 'none'): void => {}
    const woken = new Promise<'event' | 'none'>((resolve) => {
      wakeUp = resolve
    })
    const onEvent = (): void => wakeUp('event')
    const giveUp = (): void => wakeUp('none')
    const timer = setTimeout(giveUp, checkIntervalMs)
    this.#eventListeners.add(onEvent)
    signal.addEventListener('abort', giveUp)

    try {
      const lastCursor = await this.#redis.hget(this.#key('kept'), 'last')
      if (signal.aborted) return 'none'
      return Number(lastCursor ?? 0) > after ? 'event' : await woken
    } finally {
      clearTimeout(timer)
      this.#eventListeners.delete(onEvent)
      signal.removeEventListener('abort', giveUp)
    }
  }

  /** Stores the poll unless another process holds the lease, and returns whether it did. */
  async recordPoll(lease: Lease, poll: Poll): Promise<boolean> {
    const sealed = this.#recordCrypto.wrap('watch-beat', this.#keyPrefix, poll)
    const reply = await this.#redis.eval(pollScript, 2, this.#key('lease'), this.#key('beat'), lease.token, sealed)
    return reply === 1
  }

  async lastPoll(): Promise<Poll | undefined> {
    return readPoll(this.#redis, this.#recordCrypto, this.#keyPrefix)
  }

  /** Milliseconds, wall clock. */
  async lastPolledAt(): Promise<number | undefined> {
    return (await this.lastPoll())?.at
  }

  async view(): Promise<ClusterView | undefined> {
    return (await this.lastPoll())?.view
  }

  /** Makes the watcher poll early, in whichever process it runs. */
  async wake(): Promise<void> {
    await this.#redis.publish(this.#key('wake'), '')
  }

  /** Returns the function that unsubscribes. */
  onWake(callback: () => void): () => void {
    this.#wakeListeners.add(callback)
    return () => this.#wakeListeners.delete(callback)
  }

  #sealContext = (...numbers: number[]) => toSealContext(this.#keyPrefix, numbers)
}
