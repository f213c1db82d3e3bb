/**
 * The loop that watches one Proxmox cluster for changes. Every worker process runs it, but only the one that holds a
 * lease in Redis polls. If that process dies, its lease expires and another continues from the stored state.
 *
 * Each round acquires or renews the lease, takes a snapshot of the cluster, compares it with the stored state, and
 * appends the differences to the event log, from which incidents are built. We don't use a repeating BullMQ job,
 * because a poll needs the previous poll's connections and state, and a crashed watcher must be replaced within
 * seconds.
 *
 * The state and the events are stored atomically. For example, if a process sees pve2 go offline and dies before
 * `append`, its successor still has pve2 as online and reports the failure itself. If it dies after `append`, the
 * successor doesn't report it again.
 */
import { pause } from '../../core/pause.ts'
import type { Supervise } from '../../engine/loops/loops.ts'
import type { Comparison } from './compare.ts'
import type { EventLog, Lease, StoredState } from './event-log.ts'
import { listTemplateVmids } from './inventory.ts'
import { type Clock, PollClock } from './poll-clock.ts'
import type { ClusterSnapshot, PollTime } from './snapshot.ts'
import type { WatchState } from './state.ts'
import { listStaleStorages } from './storages.ts'
import type { UnwatchedPeriod } from './unwatched.ts'

interface WatcherOptions {
  log: EventLog<WatchState>
  /** Identifies this process as the holder of the lease. */
  holder: string
  pollMs: number
  clock: Clock
  poll(state: WatchState | undefined, time: PollTime): Promise<ClusterSnapshot>
  compare(state: WatchState | undefined, snapshot: ClusterSnapshot, earlierEvents: number): Comparison
  /** Reports a long period in which no watcher ran. Omitted in the lab, whose cluster pauses in the meantime. */
  onUnwatched?: ((period: UnwatchedPeriod) => Promise<void>) | undefined
  /** Called to log that the state in Redis has an invalid signature. The watcher continues with a fresh state. */
  onForged(): void
}

/** How long the lease lasts without renewal. After a crash, another process can take over after this time. */
const leaseMs = 10_000
/** How often the holder renews the lease during a poll, and how often the other processes try to acquire it. */
const leaseRetryMs = leaseMs / 3
/** The minimum time between polls, however many webhooks wake the watcher. */
const minPollIntervalMs = 1_000
/** How late a poll may begin before the time counts as unwatched. Events are this imprecise anyway. */
const unwatchedAfterMs = 3_000
/** How long such a gap must be before we report it. A restart or takeover is shorter and not worth a message. */
const reportedAfterMs = 3 * 60_000

/** The data that this process caches from Redis for as long as it holds the same lease. */
interface Session {
  lease: Lease
  stored: StoredState<WatchState>
  templateVmids: readonly number[]
  /** How long the last stored poll waited for the cluster. */
  lastPollMs?: number
}

export class Watcher {
  readonly #options: WatcherOptions
  readonly #pollClock: PollClock
  readonly #stop = new AbortController()
  /** Aborting this ends the sleep that follows the current round. */
  #wake = new AbortController()
  #loop: Promise<void> | undefined
  #session: Session | undefined

  constructor(options: WatcherOptions) {
    this.#options = options
    this.#pollClock = new PollClock(options.clock)
  }

  start(supervise: Supervise): this {
    this.#loop ??= this.#runLoop(supervise)
    return this
  }

  /** Finishes the current poll, then releases the lease so that a successor doesn't have to wait for its expiry. */
  async stop(): Promise<void> {
    this.#stop.abort()
    this.#wake.abort()
    await this.#loop

    const session = this.#session
    this.#session = undefined
    if (session) await this.#options.log.releaseLease(session.lease).catch(() => {})
  }

  async #runLoop(supervise: Supervise): Promise<void> {
    const { clock, log, pollMs } = this.#options
    // Poll early when a webhook arrives from Proxmox.
    const unsubscribe = log.onWake(() => this.#wake.abort())

    while (!this.#stop.signal.aborted) {
      // Replace the controller before polling, so that a webhook that arrives during the poll also skips the next
      // sleep.
      this.#wake = new AbortController()
      const startedAt = clock.steady()
      let intervalMs = pollMs
      // `supervise` never rejects, so the loop continues if a round throws, such as when Redis is down.
      await supervise(async () => {
        if ((await this.pollOnce()) === 'standby') intervalMs = leaseRetryMs
      })

      const remainingMs = (ms: number) => Math.max(0, ms - (clock.steady() - startedAt))
      // Sleep until the next poll is due or a webhook wakes us, then wait out the rest of the minimum interval.
      await pause(remainingMs(intervalMs), this.#wake.signal)
      await pause(remainingMs(Math.min(minPollIntervalMs, pollMs)), this.#stop.signal)
    }
    unsubscribe()
  }

  /** Runs one round. Returns `standby` without polling if another process holds the lease. */
  async pollOnce(): Promise<'polled' | 'standby'> {
    const { log, holder } = this.#options
    const lease = await log.acquireLease(holder, leaseMs)
    if (!lease) {
      this.#session = undefined
      // Track the holder's polls, so that if we take over we know how long the cluster has gone unwatched.
      this.#pollClock.trackStoredPoll(await log.lastPolledAt())
      return 'standby'
    }

    // Reload the state if the lease token has changed, because another process may have held the lease in between.
    if (this.#session?.lease.token !== lease.token) this.#session = await this.#loadSession(lease)

    // Keep renewing the lease, since a poll can outlast it if nodes time out. Ignoring a failed renewal is safe,
    // because Redis rejects our writes once the lease is lost.
    const renewal = setInterval(() => void log.acquireLease(holder, leaseMs).catch(() => {}), leaseRetryMs)
    try {
      // A conflict means that Redis has a newer state or another holder, so make the next round reload the state.
      if ((await this.#pollAndStore(this.#session)) === 'conflict') this.#session = undefined
      return 'polled'
    } finally {
      clearInterval(renewal)
    }
  }

  async #loadSession(lease: Lease): Promise<Session> {
    const { log, pollMs, onForged } = this.#options
    const [stored, lastPoll] = await Promise.all([log.loadState(), log.lastPoll()])
    if (stored.isForged) onForged()

    // Resume the total time watched, on which timeouts are based. The last poll's total can be newer than the state's,
    // because a poll without changes doesn't store the state.
    const watchedMs = stored.state ? Math.max(stored.state.watchedMs, lastPoll?.watchedMs ?? 0) : 0
    this.#pollClock.trackStoredPoll(lastPoll?.at)
    this.#pollClock.resume(watchedMs, pollMs)
    return { lease, stored, templateVmids: lastPoll?.templateVmids ?? [] }
  }

  async #pollAndStore(session: Session): Promise<'stored' | 'conflict'> {
    const { log, poll, compare, clock, pollMs, onUnwatched } = this.#options
    const { stored, lease } = session
    const steadyAt = clock.steady()
    const time = this.#pollClock.measure(steadyAt)
    const { at, watchedMs, gapMs } = time
    // After a gap, tell `compare` to set `state.unwatched` and look for anything that restarted in the meantime. We
    // were watching while the last poll waited for slow nodes, so don't count that time.
    const idleMs = gapMs - (session.lastPollMs ?? 0)
    if (onUnwatched && idleMs > pollMs + unwatchedAfterMs) time.followsUnwatchedTime = true

    const snapshot = await poll(stored.state, time)
    const pollDurationMs = clock.steady() - steadyAt
    const { state, events, view } = compare(stored.state, snapshot, stored.lastCursor)

    // Share the snapshot with any running drill, so that the drill doesn't have to send the same requests.
    await log.shareSnapshotIfWanted(snapshot)
    // Report the gap before `append`, so that a crash repeats the report instead of losing it.
    const { unwatched } = state
    const isLongGap = unwatched !== undefined && unwatched.untilMs - unwatched.fromMs > pollMs + reportedAfterMs
    if (isLongGap && unwatched !== stored.state?.unwatched) await onUnwatched?.(unwatched)

    // Skip writing the large state if nothing changed, in which case `compare` returns the same object.
    if (state !== stored.state || events.length > 0) {
      const datedEvents = events.map((event) => ({ ...event, seenAt: at }))
      const appended = await log.append(lease, stored, state, datedEvents)
      if (appended === 'conflict') return 'conflict'
      session.stored = appended
    }

    // Record these for commands, because Proxmox may list a lost storage as available, and a failed node's template as
    // a regular guest.
    const lostStorages = listStaleStorages(state)
    const templateVmids = listTemplateVmids(snapshot, session.templateVmids)
    session.templateVmids = templateVmids
    // Record every poll, even without changes. Otherwise open incidents would assume the watcher has stopped and go
    // stale.
    const result = await log.recordPoll(lease, { at, watchedMs, view, lostStorages, templateVmids })
    // Only count the poll if it was stored. Otherwise nobody learned anything from it, so its time counts as unwatched.
    if (result !== 'stored') return result

    this.#pollClock.recordOwnPoll(at, steadyAt)
    session.lastPollMs = pollDurationMs
    return result
  }
}
