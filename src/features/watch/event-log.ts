/**
 * Stores one cluster's events in a Redis stream, along with the watcher state that they were derived from and a lease
 * that decides which process may watch the cluster. The watcher writes to the log, and incidents, drills and commands
 * read from it. Each reader keeps its own cursor, which is the number of the last event that it has handled.
 *
 * A single Lua script checks the lease and the state's revision, and then writes both the state and the events, so a
 * crash stores either both or neither. If a process freezes, loses its lease and then resumes, its `append` is rejected
 * and can't duplicate the events of the process that took over.
 *
 * Every entry is signed with Quorum's key: `recordCrypto.wrap` signs a value, and `unwrap` verifies it. The signature
 * also covers the entry's position, so write access to Redis isn't enough to add or reorder events.
 */
import type { ClusterEvent } from '../../core/cluster-events.ts'
import { capLeaseLua } from '../../engine/store/clock-steps.ts'
import type { Keyspace } from '../../engine/store/record-crypto.ts'
import type { RecordState, TrackRecord } from '../../engine/store/record-monitor.ts'
import type { Redis } from '../../engine/store/redis.ts'
import { releaseLease } from '../../engine/store/release-lease.ts'
import type { ClusterView } from './freshness.ts'

/** The exclusive right to watch one cluster. It expires unless it is renewed, and each new lease has a new token. */
export interface Lease {
  token: string
}

/** The watcher's state as last stored. `append` only succeeds if it is given the latest revision. */
export interface StoredState<S> {
  /** Undefined if no state has been stored yet, or if the stored state is forged. */
  state?: S
  revision: number
  /** The cursor of the newest event, or 0 if there are no events yet. */
  lastCursor: number
  /** Set if the stored state has an invalid signature, which means that someone other than Quorum wrote to Redis. */
  isForged?: true
}

/** The watcher's latest poll. It is stored even if nothing changed, so it also serves as a heartbeat. */
export interface Poll {
  /** The wall-clock time of the poll, in milliseconds. */
  at: number
  /** The time of the poll on a clock that never goes backwards, and that stands still while no watcher runs. */
  watchedMs: number
  view: ClusterView
  /** Storages that are lost although Proxmox may still list them as available, each as `storage/node`. */
  lostStorages?: readonly string[]
  templateVmids?: readonly number[]
}

export interface LoggedEvent {
  /** The event's position in the log. Cursors start at 1 and have no gaps. */
  cursor: number
  event: ClusterEvent
}

/** Roughly how many events the stream keeps. A reader that falls further behind misses the oldest ones. */
const maxEvents = 20_000
/** How long a shared snapshot, and a reader's request to share snapshots, stay in Redis. */
const sharedSnapshotTtlMs = 20_000
/** How long the mark of `markIncidentsUpToDate` stays in Redis. It only matters just after a start. */
const upToDateMarkTtlMs = 60_000
/**
 * The longest that `wait` blocks. Readers must check again this often, because a disconnect can lose a notification.
 */
const checkIntervalMs = 2000

/**
 * Acquires or renews the lease. Returns its token, `COUNT:HOLDER`, or nil if another process holds it. The count goes
 * up with each new lease, so a holder can tell when its lease expired in between. `capLeaseLua` shortens a lease that
 * was extended by a jump of the clock.
 */
const acquireScript = `
${capLeaseLua}
local leaseKey, counterKey = unpack(KEYS)
local holder, ttlMs = unpack(ARGV)
local lease = redis.call('GET', leaseKey)
if lease then
  local isOurs = string.sub(lease, -#holder - 1) == ':' .. holder
  if not isOurs then return nil end
  redis.call('PEXPIRE', leaseKey, ttlMs)
  return lease
end
lease = redis.call('INCR', counterKey) .. ':' .. holder
redis.call('SET', leaseKey, lease, 'PX', ttlMs)
return lease`

/**
 * Atomically appends the events, stores the new state and notifies readers of new events. Returns 0 without writing if
 * the lease token or the revision doesn't match. The revision check makes retries safe: if the reply to an append gets
 * lost, the same events aren't added twice.
 */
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

/** Stores the latest poll, or returns 0 if the caller has lost the lease. */
const pollScript = `
local leaseKey, pollKey = unpack(KEYS)
local token, poll = unpack(ARGV)
if redis.call('GET', leaseKey) ~= token then return 0 end
redis.call('SET', pollKey, poll)
return 1`

type Options = Keyspace & { cluster: string }

/** The label that is signed with each kind of value. These labels are stored, so they can't be renamed. */
const signedAs = {
  state: 'watch-memory',
  event: 'watch-event',
  lastPoll: 'watch-beat',
  snapshot: 'watch-look',
  incidentsUpToDate: 'watch-looked',
} as const

/** Builds the Redis keys and channel names for a cluster. They can't be renamed either. */
function buildKeys({ prefix, cluster }: Options) {
  const base = `${prefix}:watch:${cluster}`
  return {
    base,
    lease: `${base}:lease`,
    leaseCounter: `${base}:leases`,
    /** A hash with the signed state (`memory`), its `revision`, and the cursor of the newest event (`last`). */
    state: `${base}:kept`,
    stream: `${base}:stream`,
    lastPoll: `${base}:beat`,
    incidentsUpToDate: `${base}:looked`,
    snapshot: `${base}:look`,
    snapshotWanted: `${base}:wanted`,
    eventChannel: `${base}:events`,
    wakeChannel: `${base}:wake`,
    /** Builds the position that is signed with an entry, so that a copy is invalid elsewhere or in another cluster. */
    position: (...numbers: number[]) => `${base}#${numbers.join('.')}`,
  }
}

/** The event log of one cluster. `S` is the watcher's state type, which code that only reads events can omit. */
export class EventLog<S extends object = object> {
  readonly #options: Options
  readonly #keys: ReturnType<typeof buildKeys>
  /** Tells the record monitor which revision exists, so that it can raise an alarm if Redis loses that data. */
  readonly #trackRecord: TrackRecord
  readonly #eventListeners = new Set<() => void>()
  readonly #wakeListeners = new Set<() => void>()

  /** `subscriber` must be a separate connection, because Redis accepts no other commands on a subscribed connection. */
  constructor({ subscriber, ...options }: Options & { subscriber: Redis }) {
    this.#options = options
    this.#keys = buildKeys(options)
    this.#trackRecord = options.recordCrypto.monitor.register('cluster-events', () => this.#readRevision())

    // Ignore a failed subscription. It only causes delays, because readers and the watcher also run on timers.
    subscriber.subscribe(this.#keys.eventChannel, this.#keys.wakeChannel).catch(() => {})
    subscriber.on('message', (channel: string) => this.#notifyListeners(channel))
    // Wake the readers after a reconnect, since they may have missed notifications while we were disconnected.
    subscriber.on('ready', () => this.#notifyListeners(this.#keys.eventChannel))
  }

  #notifyListeners(channel: string): void {
    if (channel === this.#keys.eventChannel) for (const listener of this.#eventListeners) listener()
    if (channel === this.#keys.wakeChannel) for (const listener of this.#wakeListeners) listener()
  }

  /** Acquires or renews the lease. Returns `undefined` if another process holds it. */
  async acquireLease(holder: string, ttlMs: number): Promise<Lease | undefined> {
    const { lease, leaseCounter } = this.#keys
    const token = await this.#options.redis.eval(acquireScript, 2, lease, leaseCounter, holder, ttlMs)
    return typeof token === 'string' ? { token } : undefined
  }

  async releaseLease(lease: Lease): Promise<void> {
    await releaseLease(this.#options.redis, this.#keys.lease, lease.token)
  }

  async loadState(): Promise<StoredState<S>> {
    const stored = await readStoredState<S>(this.#options)
    if (stored.state) this.#trackRecord(this.#keys.base, { revision: stored.revision })
    return stored
  }

  /**
   * Stores the new state and appends its events atomically. Returns the value to pass as `stored` in the next call.
   * Returns `conflict` and stores nothing if we have lost the lease or `stored` is out of date.
   */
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
    const signedState = recordCrypto.wrap(signedAs.state, position(next.revision, next.lastCursor), state)
    const signedEvents = events.map((event, i) =>
      recordCrypto.wrap(signedAs.event, position(lastCursor + i + 1), event),
    )

    const keys = [this.#keys.lease, this.#keys.state, this.#keys.stream, this.#keys.eventChannel]
    const values = [lease.token, revision, signedState, lastCursor, maxEvents, ...signedEvents]
    const reply = await redis.eval(appendScript, keys.length, ...keys, ...values)
    if (reply !== 1) return 'conflict'

    this.#trackRecord(this.#keys.base, { revision: next.revision })
    return next
  }

  /** Returns up to `limit` events after a cursor (0 to read from the start), oldest first. Skips forged events. */
  async read(after: number, limit = 100): Promise<LoggedEvent[]> {
    let afterId = `${after}-0`
    while (true) {
      // The `(` makes the range exclusive, so that it starts after `afterId`.
      const rows = await this.#options.redis.xrange(this.#keys.stream, `(${afterId}`, '+', 'COUNT', limit)
      const events = rows.map((row) => this.#verifyRow(row)).filter((logged) => logged !== undefined)
      const lastId = rows.at(-1)?.[0]
      if (events.length > 0 || rows.length < limit || lastId === undefined) return events

      // The whole page was forged, so read on. An empty result would keep the reader from the genuine events after it.
      afterId = lastId
    }
  }

  /** Returns the event in a row of the stream, or `undefined` if it is forged. The row's ID is `CURSOR-0`. */
  #verifyRow([id, [_fieldName, signed]]: [id: string, fields: string[]]): LoggedEvent | undefined {
    const cursor = Number(id.split('-')[0])
    const event = this.#options.recordCrypto.unwrap<ClusterEvent>(signedAs.event, this.#keys.position(cursor), signed)
    return event ? { cursor, event } : undefined
  }

  /** Waits for an event after the given cursor. Returns `none` after two seconds, or when the signal aborts. */
  async wait(after: number, signal: AbortSignal): Promise<'event' | 'none'> {
    const result = Promise.withResolvers<'event' | 'none'>()
    const onEvent = (): void => result.resolve('event')
    const giveUp = (): void => result.resolve('none')
    const timer = setTimeout(giveUp, checkIntervalMs)
    this.#eventListeners.add(onEvent)
    signal.addEventListener('abort', giveUp)

    try {
      // Check for existing events only after adding the listener, or we could miss an event appended in between.
      const lastCursor = await this.#options.redis.hget(this.#keys.state, 'last')
      if (signal.aborted) return 'none'
      if (Number(lastCursor ?? 0) > after) return 'event'
      return await result.promise
    } finally {
      clearTimeout(timer)
      this.#eventListeners.delete(onEvent)
      signal.removeEventListener('abort', giveUp)
    }
  }

  /** Stores the latest poll. Returns `conflict` if we have lost the lease, leaving the new holder's poll in place. */
  async recordPoll(lease: Lease, poll: Poll): Promise<'stored' | 'conflict'> {
    const { redis, recordCrypto } = this.#options
    const signed = recordCrypto.wrap(signedAs.lastPoll, this.#keys.base, poll)
    const reply = await redis.eval(pollScript, 2, this.#keys.lease, this.#keys.lastPoll, lease.token, signed)
    return reply === 1 ? 'stored' : 'conflict'
  }

  async lastPoll(): Promise<Poll | undefined> {
    return readLastPoll(this.#options)
  }

  /**
   * Returns the wall-clock time of the last poll in milliseconds, or `undefined` if there is none. If this gets too
   * old, open incidents are marked as stale and the on-call heartbeat stops.
   */
  async lastPolledAt(): Promise<number | undefined> {
    return (await this.lastPoll())?.at
  }

  async view(): Promise<ClusterView | undefined> {
    return (await this.lastPoll())?.view
  }

  /**
   * Records that the open incidents reflect the poll that began at `polledAt`, and the state of their guests. After a
   * start, on-call notifications wait for this, so that nobody is woken for a failure that is over.
   */
  async markIncidentsUpToDate(polledAt: number): Promise<void> {
    const { redis, recordCrypto } = this.#options
    const signed = recordCrypto.wrap(signedAs.incidentsUpToDate, this.#keys.base, { polledAt })
    await redis.set(this.#keys.incidentsUpToDate, signed, 'PX', upToDateMarkTtlMs)
  }

  /** Asks the watcher to poll early, whichever process it runs in. Used after a webhook from Proxmox, for example. */
  async wake(): Promise<void> {
    await this.#options.redis.publish(this.#keys.wakeChannel, '')
  }

  /** Calls `callback` whenever any process calls `wake`. Returns a function that unsubscribes. */
  onWake(callback: () => void): () => void {
    this.#wakeListeners.add(callback)
    return () => this.#wakeListeners.delete(callback)
  }

  /**
   * Returns the watcher's latest snapshot, so that a drill doesn't have to send the same requests to Proxmox. Snapshots
   * are large, so the watcher only shares them while someone keeps calling this method. The first calls therefore
   * return `undefined`.
   */
  async sharedSnapshot<T>(): Promise<T | undefined> {
    const { redis, recordCrypto } = this.#options
    const { base, snapshot, snapshotWanted } = this.#keys
    const [signed] = await Promise.all([redis.get(snapshot), redis.set(snapshotWanted, '1', 'PX', sharedSnapshotTtlMs)])
    return recordCrypto.unwrap<T>(signedAs.snapshot, base, signed)
  }

  /** Stores the snapshot in Redis if any process has called `sharedSnapshot` recently. */
  async shareSnapshotIfWanted(snapshot: object): Promise<void> {
    const { redis, recordCrypto } = this.#options
    if (!(await redis.exists(this.#keys.snapshotWanted))) return

    const signed = recordCrypto.wrap(signedAs.snapshot, this.#keys.base, snapshot)
    await redis.set(this.#keys.snapshot, signed, 'PX', sharedSnapshotTtlMs)
  }

  /** Returns the revision for the record monitor, or `undefined` if Redis is missing the state or the newest event. */
  async #readRevision(): Promise<RecordState | undefined> {
    const [revision, last] = await this.#options.redis.hmget(this.#keys.state, 'revision', 'last')
    if (!revision) return undefined

    const hasNewest = last === '0' || (await this.read(Number(last) - 1, 1)).length > 0
    return hasNewest ? { revision: Number(revision) } : undefined
  }
}

/** Returns the watcher's latest poll. This and `readStoredState` can be used without subscribing to events. */
export async function readLastPoll(options: Options): Promise<Poll | undefined> {
  const keys = buildKeys(options)
  return options.recordCrypto.unwrap(signedAs.lastPoll, keys.base, await options.redis.get(keys.lastPoll))
}

/** Returns the time that was last passed to `markIncidentsUpToDate`, if that was within the last minute. */
export async function readIncidentsUpToDateAt(options: Options): Promise<number | undefined> {
  const keys = buildKeys(options)
  const signed = await options.redis.get(keys.incidentsUpToDate)
  return options.recordCrypto.unwrap<{ polledAt: number }>(signedAs.incidentsUpToDate, keys.base, signed)?.polledAt
}

/** Reads the watcher's stored state and verifies its signature. */
export async function readStoredState<S extends object>(options: Options): Promise<StoredState<S>> {
  const keys = buildKeys(options)
  const [revision, signed, last] = await options.redis.hmget(keys.state, 'revision', 'memory', 'last')
  const stored = { revision: Number(revision ?? 0), lastCursor: Number(last ?? 0) }
  if (!signed) return stored

  // Return the revision and cursor even if the state is forged, because `append` needs them to replace it.
  const position = keys.position(stored.revision, stored.lastCursor)
  const state = options.recordCrypto.unwrap<S>(signedAs.state, position, signed)
  return state ? { ...stored, state } : { ...stored, isForged: true }
}
