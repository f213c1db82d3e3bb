/**
 * Stores one cluster's events in a Redis stream, together with the watcher's state from which they were derived, and
 * the lease that decides which process may watch. The watcher writes; incidents, drills and commands read.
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
import type { Keyspace } from '../../engine/store/record-crypto.ts'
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

/** The watcher's heartbeat: its newest poll, stored even if nothing changed. */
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

/** Older events are deleted, so a reader that falls further behind misses them. */
const maxEvents = 20_000
/** A shared snapshot, and the request for it, expire after this time. */
const sharedSnapshotTtlMs = 20_000
/** A notification can be lost with the connection, so waiting readers also check this often. */
const checkIntervalMs = 2000

/**
 * KEYS lease counter; ARGV holder ttlMs. Returns the token, `COUNT:HOLDER`, or nil while another process holds the lease.
 * The count lets a holder notice that its lease had expired. `capLeaseLua` shortens a lease that a clock step prolonged.
 */
const acquireScript = `
${capLeaseLua}
local lease = redis.call('GET', KEYS[1])
if lease then
  if string.sub(lease, -#ARGV[1] - 1) ~= ':' .. ARGV[1] then return nil end
  redis.call('PEXPIRE', KEYS[1], ARGV[2])
  return lease
end
lease = redis.call('INCR', KEYS[2]) .. ':' .. ARGV[1]
redis.call('SET', KEYS[1], lease, 'PX', ARGV[2])
return lease`

/** KEYS lease; ARGV token. A holder whose lease has expired must not delete its successor's. */
const releaseScript = `
if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end
return 0`

/** The revision makes a retry safe: if the reply to an append was lost, the same events are not added again. */
const appendScript = `
local leaseKey, stateKey, streamKey, channel = unpack(KEYS)
local token, revision, state, cursor, maxEvents = unpack(ARGV, 1, 5) -- The events follow.
if redis.call('GET', leaseKey) ~= token then return 0 end
if (redis.call('HGET', stateKey, 'revision') or '0') ~= revision then return 0 end
for i = 6, #ARGV do
  cursor = cursor + 1
  redis.call('XADD', streamKey, 'MAXLEN', '~', maxEvents, cursor .. '-0', 'sealed', ARGV[i])
end
redis.call('HSET', stateKey, 'revision', revision + 1, 'memory', state, 'last', cursor)
if #ARGV > 5 then redis.call('PUBLISH', channel, cursor) end
return 1`

/** KEYS lease poll; ARGV token poll. */
const pollScript = `
if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
redis.call('SET', KEYS[2], ARGV[2])
return 1`

type Options = Keyspace & { cluster: string }

/** These names, like the purposes of the seals (`watch-…`), are in the stored data of earlier releases and must stay. */
function buildKeys({ prefix, cluster }: Options) {
  const base = `${prefix}:watch:${cluster}`
  return {
    base,
    lease: `${base}:lease`,
    leaseCounter: `${base}:leases`,
    state: `${base}:kept`,
    stream: `${base}:stream`,
    lastPoll: `${base}:beat`,
    snapshot: `${base}:look`,
    snapshotWanted: `${base}:wanted`,
    eventChannel: `${base}:events`,
    wakeChannel: `${base}:wake`,
    /** What an entry is sealed with, so that a copy is invalid at another position or in another cluster. */
    position: (...numbers: number[]) => `${base}#${numbers.join('.')}`,
  }
}

/** `S` is the type of the watcher's state. Processes that only read events can leave it out. */
export class EventLog<S extends object = object> {
  readonly #options: Options
  readonly #keys: ReturnType<typeof buildKeys>
  /** Tells the record monitor which revision exists, so that it raises an alarm if Redis loses that revision. */
  readonly #trackRecord: TrackRecord
  readonly #eventListeners = new Set<() => void>()
  readonly #wakeListeners = new Set<() => void>()

  /** `subscriber` is a separate connection, because Redis accepts no other commands on one that subscribes. */
  constructor({ subscriber, ...options }: Options & { subscriber: Redis }) {
    this.#options = options
    this.#keys = buildKeys(options)
    this.#trackRecord = options.recordCrypto.monitor.register('cluster-events', () => this.#readRevision())

    const { eventChannel, wakeChannel } = this.#keys
    const notify = (channel: string): void => {
      if (channel === eventChannel) for (const listener of this.#eventListeners) listener()
      if (channel === wakeChannel) for (const listener of this.#wakeListeners) listener()
    }
    // A failed subscription only costs time: readers and the watcher also run on timers.
    subscriber.subscribe(eventChannel, wakeChannel).catch(() => {})
    subscriber.on('message', notify)
    // After a reconnect, readers must look for events whose notification they have missed.
    subscriber.on('ready', () => notify(eventChannel))
  }

  /** Acquires or renews the lease. There is none to return while another process holds it. */
  async acquireLease(holder: string, ttlMs: number): Promise<Lease | undefined> {
    const { lease, leaseCounter } = this.#keys
    const token = await this.#options.redis.eval(acquireScript, 2, lease, leaseCounter, holder, ttlMs)
    return typeof token === 'string' ? { token } : undefined
  }

  async releaseLease(lease: Lease): Promise<void> {
    await this.#options.redis.eval(releaseScript, 1, this.#keys.lease, lease.token)
  }

  async loadState(): Promise<StoredState<S>> {
    const stored = await readStoredState<S>(this.#options)
    if (stored.state) this.#trackRecord(this.#keys.base, { revision: stored.revision })
    return stored
  }

  /** Returns the next `stored`. On a `conflict` nothing is stored: the lease is lost, or `stored` is stale. */
  async append(
    lease: Lease,
    stored: StoredState<S>,
    state: S,
    events: readonly ClusterEvent[],
  ): Promise<StoredState<S> | 'conflict'> {
    const { redis, recordCrypto } = this.#options
    const { position } = this.#keys
    const { revision, lastCursor } = stored
    const next = { state, revision: revision + 1, lastCursor: lastCursor + events.length }
    const sealedState = recordCrypto.wrap('watch-memory', position(next.revision, next.lastCursor), state)
    const sealedEvents = events.map((event, i) => recordCrypto.wrap('watch-event', position(lastCursor + i + 1), event))

    const keys = [this.#keys.lease, this.#keys.state, this.#keys.stream, this.#keys.eventChannel]
    const values = [lease.token, revision, sealedState, lastCursor, maxEvents, ...sealedEvents]
    const reply = await redis.eval(appendScript, keys.length, ...keys, ...values)
    if (reply !== 1) return 'conflict'

    this.#trackRecord(this.#keys.base, { revision: next.revision })
    return next
  }

  /** The events after a cursor (0: all that are stored), oldest first. Forged ones are skipped. */
  async read(after: number, limit = 100): Promise<LoggedEvent[]> {
    const { redis, recordCrypto } = this.#options
    let afterId = `${after}-0`
    for (;;) {
      const rows = await redis.xrange(this.#keys.stream, `(${afterId}`, '+', 'COUNT', limit)
      const events = rows.flatMap(([id, fields]) => {
        const cursor = Number(id.split('-')[0])
        const event = recordCrypto.unwrap<ClusterEvent>('watch-event', this.#keys.position(cursor), fields[1])
        return event ? [{ cursor, event }] : []
      })
      if (events.length > 0 || rows.length < limit) return events

      // The whole page was forged, and an empty result would keep the reader from the genuine events after it.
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
      // The listener is added before this read, or an event that is appended in between would wake nobody.
      const lastCursor = await this.#options.redis.hget(this.#keys.state, 'last')
      if (signal.aborted) return 'none'
      return Number(lastCursor ?? 0) > after ? 'event' : await woken
    } finally {
      clearTimeout(timer)
      this.#eventListeners.delete(onEvent)
      signal.removeEventListener('abort', giveUp)
    }
  }

  /** On a `conflict` the lease is lost, and the successor's newer poll is not overwritten. */
  async recordPoll(lease: Lease, poll: Poll): Promise<'stored' | 'conflict'> {
    const { redis, recordCrypto } = this.#options
    const sealed = recordCrypto.wrap('watch-beat', this.#keys.base, poll)
    const reply = await redis.eval(pollScript, 2, this.#keys.lease, this.#keys.lastPoll, lease.token, sealed)
    return reply === 1 ? 'stored' : 'conflict'
  }

  async lastPoll(): Promise<Poll | undefined> {
    return readLastPoll(this.#options)
  }

  /** Milliseconds, wall clock. If this time grows old, open incidents turn stale and the heartbeat of on-call stops. */
  async lastPolledAt(): Promise<number | undefined> {
    return (await this.lastPoll())?.at
  }

  async view(): Promise<ClusterView | undefined> {
    return (await this.lastPoll())?.view
  }

  /** Makes the watcher poll early, as after a webhook from Proxmox, in whichever process it runs. */
  async wake(): Promise<void> {
    await this.#options.redis.publish(this.#keys.wakeChannel, '')
  }

  /** Returns the function that unsubscribes. */
  onWake(callback: () => void): () => void {
    this.#wakeListeners.add(callback)
    return () => this.#wakeListeners.delete(callback)
  }

  /**
   * The watcher's newest snapshot, so that a drill need not send the same requests. Snapshots are large, so the watcher
   * shares them only while somebody calls this, and the first calls find none.
   */
  async sharedSnapshot<T>(): Promise<T | undefined> {
    const { redis, recordCrypto } = this.#options
    const { base, snapshot, snapshotWanted } = this.#keys
    const [sealed] = await Promise.all([redis.get(snapshot), redis.set(snapshotWanted, '1', 'PX', sharedSnapshotTtlMs)])
    return recordCrypto.unwrap<T>('watch-look', base, sealed)
  }

  async shareSnapshotIfWanted(snapshot: object): Promise<void> {
    const { redis, recordCrypto } = this.#options
    if (!(await redis.exists(this.#keys.snapshotWanted))) return

    const sealed = recordCrypto.wrap('watch-look', this.#keys.base, snapshot)
    await redis.set(this.#keys.snapshot, sealed, 'PX', sharedSnapshotTtlMs)
  }

  /** Lets the record monitor notice lost data: there is no revision if the state or the newest event is missing. */
  async #readRevision(): Promise<RecordState | undefined> {
    const [revision, last] = await this.#options.redis.hmget(this.#keys.state, 'revision', 'last')
    if (!revision) return undefined

    const hasNewest = last === '0' || (await this.read(Number(last) - 1, 1)).length > 0
    return hasNewest ? { revision: Number(revision) } : undefined
  }
}

/** This and `readStoredState` also serve readers that need no events, and so no subscription. */
export async function readLastPoll(options: Options): Promise<Poll | undefined> {
  const keys = buildKeys(options)
  return options.recordCrypto.unwrap('watch-beat', keys.base, await options.redis.get(keys.lastPoll))
}

export async function readStoredState<S extends object>(options: Options): Promise<StoredState<S>> {
  const keys = buildKeys(options)
  const [revision, sealed, last] = await options.redis.hmget(keys.state, 'revision', 'memory', 'last')
  const stored = { revision: Number(revision ?? 0), lastCursor: Number(last ?? 0) }
  if (!sealed) return stored

  // A forged state keeps its revision and cursor, without which no `append` could replace it.
  const position = keys.position(stored.revision, stored.lastCursor)
  const state = options.recordCrypto.unwrap<S>('watch-memory', position, sealed)
  return state ? { ...stored, state } : { ...stored, isForged: true }
}
