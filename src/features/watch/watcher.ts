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
import type { EventLog, Lease, Poll, StoredState } from './event-log.ts'
import { listTemplateVmids } from './inventory.ts'
import type { MonitoringGap } from './monitoring-gap.ts'
import { type Clock, PollClock } from './poll-clock.ts'
import type { ClusterSnapshot, PollTime } from './snapshot.ts'
import type { WatchState } from './state.ts'
import { listStaleStorages } from './storages.ts'

interface WatcherOptions {
  log: EventLog<WatchState>
  /** Identifies this process as the holder of the lease. */
  holder: string
  pollMs: number
  clock: Clock
  /** Takes a snapshot of the cluster. See cluster-poller.ts. */
  poll(state: WatchState | undefined, time: PollTime): Promise<ClusterSnapshot>
  /** Finds the events between the stored state and the snapshot. See compare.ts. */
  compare(state: WatchState | undefined, snapshot: ClusterSnapshot, earlierEvents: number): Comparison
  /** Reports a long period in which no watcher ran. Omitted in the lab, whose cluster pauses in the meantime. */
  onMonitoringGap?: ((gap: MonitoringGap) => Promise<void>) | undefined
  /** Called to log that the state in Redis has an invalid signature. The watcher continues with a fresh state. */
  onForged(): void
}

/** How long the lease lasts without renewal. After a crash, another process can take over after this time. */
const leaseMs = 10_000
/** How often the holder renews the lease during a poll, and how often the other processes try to acquire it. */
const leaseRetryMs = leaseMs / 3
/** The minimum time between polls, however many webhooks wake the watcher. */
const minPollIntervalMs = 1_000
/** How late a poll may begin before that counts as a gap in monitoring. Events are this imprecise anyway. */
const toleratedDelayMs = 3_000
/** How long a gap must be before we report it. A restart or takeover is shorter and not worth a message. */
const minReportedGapMs = 3 * 60_000

/** The data that this process caches from Redis for as long as it holds the same lease. */
interface Session {
  lease: Lease
  stored: StoredState<WatchState>
  templateVmids: readonly number[]
  /** How long the last stored poll waited for the cluster. */
  lastPollDurationMs: number
}

type RoundResult = 'polled' | 'standby'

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
      const result = await this.#pollSupervised(supervise)

      // Sleep until the next round is due or a webhook wakes us, then wait out the rest of the minimum interval.
      const intervalMs = result === 'standby' ? leaseRetryMs : pollMs
      await this.#sleepUntil(startedAt + intervalMs, this.#wake.signal)
      await this.#sleepUntil(startedAt + Math.min(minPollIntervalMs, pollMs), this.#stop.signal)
    }
    unsubscribe()
  }

  /** Runs one round and never throws. `supervise` records an error, such as when Redis is down. */
  async #pollSupervised(supervise: Supervise): Promise<RoundResult | 'failed'> {
    let result: RoundResult | 'failed' = 'failed'
    await supervise(async () => {
      result = await this.pollOnce()
    })
    return result
  }

  /** Sleeps until a time on the monotonic clock, or until the signal aborts. */
  async #sleepUntil(steadyAt: number, signal: AbortSignal): Promise<void> {
    await pause(Math.max(0, steadyAt - this.#options.clock.steady()), signal)
  }

  /** Runs one round. Returns `standby` without polling if another process holds the lease. */
  async pollOnce(): Promise<RoundResult> {
    const { log, holder } = this.#options
    const lease = await log.acquireLease(holder, leaseMs)
    if (!lease) {
      this.#session = undefined
      // Track the holder's polls, so that if we take over we know how long ago the last one was.
      this.#pollClock.trackStoredPoll(await log.lastPolledAt())
      return 'standby'
    }

    // Reload the state if the lease token has changed, because another process may have held the lease in between.
    if (this.#session?.lease.token !== lease.token) this.#session = await this.#loadSession(lease)

    // Keep renewing the lease, since a poll can outlast it if nodes time out. Ignoring a failed renewal is safe,
    // because Redis rejects our writes once the lease is lost.
    const renewal = setInterval(() => void log.acquireLease(holder, leaseMs).catch(() => {}), leaseRetryMs)
    try {
      const result = await this.#pollAndStore(this.#session)
      // A conflict means that Redis has a newer state or another holder, so make the next round reload the state.
      if (result === 'conflict') this.#session = undefined
      return 'polled'
    } finally {
      clearInterval(renewal)
    }
  }

  async #loadSession(lease: Lease): Promise<Session> {
    const { log, pollMs, onForged } = this.#options
    const [stored, lastPoll] = await Promise.all([log.loadState(), log.lastPoll()])
    if (stored.isForged) onForged()

    this.#pollClock.takeOver(stored.state, lastPoll, pollMs)
    return { lease, stored, templateVmids: lastPoll?.templateVmids ?? [], lastPollDurationMs: 0 }
  }

  async #pollAndStore(session: Session): Promise<'stored' | 'conflict'> {
    const { log, poll, compare, clock } = this.#options
    const { state: previousState, lastCursor } = session.stored

    const startedAt = clock.steady()
    const time = this.#measurePollTime(session, startedAt)
    const snapshot = await poll(previousState, time)
    const durationMs = clock.steady() - startedAt
    const comparison = compare(previousState, snapshot, lastCursor)

    // Share the snapshot with any running drill, so that the drill doesn't have to send the same requests.
    await log.shareSnapshotIfWanted(snapshot)
    // Report a gap before storing the state, so that a crash repeats the report instead of losing it.
    await this.#reportLongGap(previousState, comparison.state)
    if ((await this.#storeChanges(session, comparison, time)) === 'conflict') return 'conflict'

    // Record every poll, even without changes. Otherwise open incidents would assume the watcher has stopped and go
    // stale.
    session.templateVmids = listTemplateVmids(snapshot, session.templateVmids)
    const summary = summarizePoll(time, comparison, session.templateVmids)
    if ((await log.recordPoll(session.lease, summary)) === 'conflict') return 'conflict'

    // Only count the poll now that it is stored. Otherwise nobody learned anything from it, so its time is a gap.
    this.#pollClock.recordOwnPoll(time.at, startedAt)
    session.lastPollDurationMs = durationMs
    return 'stored'
  }

  /** Returns the timestamps of a poll. After a gap, they tell `compare` to look for what restarted in the meantime. */
  #measurePollTime(session: Session, startedAt: number): PollTime {
    const { pollMs, onMonitoringGap } = this.#options
    const time = this.#pollClock.measure(startedAt)
    if (!onMonitoringGap) return time

    // We were monitoring the cluster while the last poll waited for slow nodes, so don't count that time.
    const idleMs = time.gapMs - session.lastPollDurationMs
    return idleMs > pollMs + toleratedDelayMs ? { ...time, followsMonitoringGap: true } : time
  }

  /** Reports the latest gap in monitoring if it is long, and if this poll has found it or learned more about it. */
  async #reportLongGap(previousState: WatchState | undefined, state: WatchState): Promise<void> {
    const { pollMs, onMonitoringGap } = this.#options
    const gap = state.unwatched
    const previousGap = previousState?.unwatched
    if (gap === undefined || gap === previousGap) return

    if (gap.untilMs - gap.fromMs > pollMs + minReportedGapMs) await onMonitoringGap?.(gap)
  }

  /** Stores the new state together with its events. */
  async #storeChanges(
    session: Session,
    { state, events }: Comparison,
    time: PollTime,
  ): Promise<'stored' | 'unchanged' | 'conflict'> {
    // Skip writing the large state if nothing changed, in which case `compare` returns the same object.
    if (state === session.stored.state && events.length === 0) return 'unchanged'

    const datedEvents = events.map((event) => ({ ...event, seenAt: time.at }))
    const appended = await this.#options.log.append(session.lease, session.stored, state, datedEvents)
    if (appended === 'conflict') return 'conflict'

    session.stored = appended
    return 'stored'
  }
}

/**
 * Returns what other processes need to know about a poll. Commands need the storages and templates, because Proxmox may
 * list a lost storage as available, and a failed node's template as a regular guest.
 */
function summarizePoll(time: PollTime, { state, view }: Comparison, templateVmids: readonly number[]): Poll {
  return { at: time.at, watchedMs: time.watchedMs, view, lostStorages: listStaleStorages(state), templateVmids }
}
