/**
 * The loop that watches one Proxmox cluster: it takes a snapshot, compares it with the stored state, and appends the
 * differences to the event log, from which incidents are made.
 *
 * Every worker process runs a watcher, but only the holder of a lease in Redis polls. When the holder dies, its lease
 * expires and another process continues from the stored state.
 *
 * State and events are stored atomically, and only under the current lease. For example, if a process notices that pve2
 * is offline and dies before `append`, its successor still has pve2 as online and reports the loss itself. After
 * `append`, it has pve2 as offline and reports nothing. Sharing the snapshot and `onUnwatched` come before `append`, so
 * they can happen twice.
 */

import { pause } from '../../core/pause.ts'
import type { Supervise } from '../../engine/loops/loops.ts'
import type { Comparison } from './compare.ts'
import type { EventLog, Lease, StoredState } from './event-log.ts'
import type { ClusterSnapshot, PollTime } from './snapshot.ts'
import type { WatchState } from './state.ts'
import { listStaleStorages } from './storages.ts'
import { listTemplateVmids } from './templates.ts'
import type { UnwatchedPeriod } from './unwatched.ts'

interface WatcherOptions {
  log: EventLog<WatchState>
  /** Identifies this process as the holder of the lease. */
  holder: string
  pollMs: number
  /** Milliseconds: the wall clock, and a monotonic one. */
  clock: { now(): number; steady(): number }
  poll(state: WatchState | undefined, time: PollTime): Promise<ClusterSnapshot>
  compare(state: WatchState | undefined, snapshot: ClusterSnapshot, earlierEvents: number): Comparison
  /**
   * Called when a period without a watcher is found or updated. It runs before the state is stored, so a crash can
   * repeat it. Without this callback, such periods are not reported.
   */
  onUnwatched?: ((period: UnwatchedPeriod) => Promise<void>) | undefined
  /** Somebody else has written the state in Redis: the watcher starts with a new one. */
  onForged(): void
}

/** After a crash of the watcher, another process takes over within this time. */
const leaseMs = 10_000
/** How often the holder renews the lease during a poll, and how often the other processes try to get it. */
const leaseRetryMs = leaseMs / 3
/** The shortest time between two polls, however often the watcher is woken. */
const minPollIntervalMs = 1_000
/** A restart or a takeover delays a poll by less than this. */
const unwatchedAfterMs = 3 * 60_000

/** What is valid while this process holds the lease. */
interface Session {
  lease: Lease
  stored: StoredState<WatchState>
  /** `clock.steady()` and `watchedMs` at the same moment. */
  start: { clock: number; watchedMs: number }
  hasPolled: boolean
  templateVmids: readonly number[]
}

/** The newest poll that any process has stored: its time on the wall clock, and on this process's monotonic one. */
interface LastPoll {
  at: number
  steadyAt: number
}

/**
 * Uses a lease instead of a repeating BullMQ job, because a poll needs the connections and the state of the previous
 * one, and a crashed watcher must be replaced within seconds.
 */
export class Watcher {
  readonly #options: WatcherOptions
  #session: Session | undefined
  #lastPoll: LastPoll | undefined
  /** `clock.steady()` when `#lastPoll` was last known to be the newest. */
  #lastPollCheckedAt = Number.NEGATIVE_INFINITY
  #running: { stop: AbortController; ended: Promise<void> } | undefined

  constructor(options: WatcherOptions) {
    this.#options = options
  }

  start(supervise: Supervise): this {
    if (this.#running) return this
    const stop = new AbortController()
    this.#running = { stop, ended: this.#runLoop(supervise, stop.signal) }
    return this
  }

  /** Finishes the current poll and releases the lease. */
  async stop(): Promise<void> {
    const running = this.#running
    this.#running = undefined
    running?.stop.abort()
    await running?.ended

    const session = this.#session
    this.#session = undefined
    if (session) await this.#options.log.releaseLease(session.lease).catch(() => {})
  }

  /** Polls once and stores the result, if this process gets the lease. Returns whether it did. */
  async pollOnce(): Promise<boolean> {
    const session = await this.#openSession()
    if (!session) return false

    const renewal = setInterval(() => void this.#acquireLease().catch(() => {}), leaseRetryMs)
    try {
      await this.#pollAndStore(session)
    } finally {
      clearInterval(renewal)
    }
    return true
  }

  async #pollAndStore(session: Session): Promise<void> {
    const { log, poll, compare, clock, onUnwatched } = this.#options
    const steadyAt = clock.steady()
    const time = this.#measurePollTime(session, steadyAt)
    const { stored, lease } = session

    const snapshot = await poll(stored.state, time)
    const { state, events, view } = compare(stored.state, snapshot, stored.lastCursor)
    if (await log.isSnapshotWanted()) await log.shareSnapshot(snapshot)
    if (state.unwatched && state.unwatched !== stored.state?.unwatched) await onUnwatched?.(state.unwatched)

    if (state !== stored.state || events.length > 0) {
      const datedEvents = events.map((event) => ({ ...event, seenAt: time.at }))
      const next = await log.append(lease, stored, state, datedEvents)
      if (!next) return this.#closeSession()
      session.stored = next
    }

    const lostStorages = listStaleStorages(state)
    const templateVmids = listTemplateVmids(snapshot, session.templateVmids)
    session.templateVmids = templateVmids
    const holdsLease = await log.recordPoll(lease, {
      at: time.at,
      watchedMs: time.watchedMs,
      view,
      lostStorages,
      templateVmids,
    })
    if (!holdsLease) return this.#closeSession()

    session.hasPolled = true
    this.#lastPoll = { at: time.at, steadyAt }
    this.#lastPollCheckedAt = steadyAt
  }

  /**
   * Converts the time of the newest stored poll to the monotonic clock. A wall clock that jumps ahead would make that
   * poll seem old, so it is converted only once, and never to a time before the previous check.
   */
  #trackLastPoll(at: number | undefined): void {
    const { clock } = this.#options
    const now = clock.steady()
    if (at === undefined) {
      this.#lastPoll = undefined
    } else if (at !== this.#lastPoll?.at) {
      const ageMs = Math.max(0, clock.now() - at)
      this.#lastPoll = { at, steadyAt: Math.max(now - ageMs, this.#lastPollCheckedAt) }
    }
    this.#lastPollCheckedAt = now
  }

  /** Another process has taken over. The next session begins with the state that it stored. */
  #closeSession(): void {
    this.#session = undefined
  }

  #acquireLease(): Promise<Lease | undefined> {
    return this.#options.log.acquireLease(this.#options.holder, leaseMs)
  }

  async #openSession(): Promise<Session | undefined> {
    const lease = await this.#acquireLease()
    if (!lease) {
      this.#closeSession()
      this.#trackLastPoll(await this.#options.log.lastPolledAt())
      return undefined
    }
    if (this.#session?.lease.token === lease.token) return this.#session

    const { log, clock, onForged } = this.#options
    const [stored, lastPoll] = await Promise.all([log.loadState(), log.lastPoll()])
    if (stored.isForged) onForged()

    this.#trackLastPoll(lastPoll?.at)
    // Polls without changes store no state but count as watched.
    const watchedMs = stored.state ? Math.max(stored.state.watchedMs, lastPoll?.watchedMs ?? 0) : 0
    const templateVmids = lastPoll?.templateVmids ?? []
    this.#session = { lease, stored, start: { clock: clock.steady(), watchedMs }, hasPolled: false, templateVmids }
    return this.#session
  }

  #measurePollTime({ start, hasPolled }: Session, now: number): PollTime {
    const { clock, pollMs, onUnwatched } = this.#options
    const elapsedMs = now - (this.#lastPoll?.steadyAt ?? now)
    const gapMs = Math.round(hasPolled ? elapsedMs : Math.max(elapsedMs, pollMs))

    const time: PollTime = { at: clock.now(), watchedMs: Math.round(start.watchedMs + now - start.clock), gapMs }
    if (onUnwatched && gapMs > pollMs + unwatchedAfterMs) time.followsUnwatchedTime = true
    return time
  }

  async #runLoop(supervise: Supervise, stop: AbortSignal): Promise<void> {
    const { clock, log, pollMs } = this.#options

    // A webhook from Proxmox wakes the watcher, which then polls before its regular time.
    let sleep = new AbortController()
    let isWoken = false
    const wake = () => {
      isWoken = true
      sleep.abort()
    }
    const unsubscribe = log.onWake(wake)
    stop.addEventListener('abort', wake, { once: true })

    while (!stop.aborted) {
      const startedAt = clock.steady()
      isWoken = false
      let isWatching = true
      await supervise(async () => {
        isWatching = await this.pollOnce()
      })

      const remainingMs = (ms: number) => Math.max(0, ms - (clock.steady() - startedAt))
      sleep = new AbortController()
      if (isWoken) sleep.abort()
      await pause(remainingMs(isWatching ? pollMs : leaseRetryMs), sleep.signal)
      if (!stop.aborted) await pause(remainingMs(Math.min(minPollIntervalMs, pollMs)), stop)
    }
    unsubscribe()
  }
}
