/**
 * The loop that watches one Proxmox cluster. Every worker process runs it, but only the holder of a lease in Redis
 * polls. When the holder dies, its lease expires and another process continues from the stored state.
 *
 * Each round acquires or renews the lease, takes a snapshot of the cluster, compares it with the stored state, and
 * appends the differences to the event log, from which incidents are made. It is no repeating BullMQ job, because a
 * poll needs the connections and the state of the previous one, and a crashed watcher must be replaced within seconds.
 *
 * State and events are stored atomically. If a process sees pve2 go offline and dies before `append`, its successor
 * still has pve2 as online and reports the loss itself. After `append`, the successor reports nothing.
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
  /** Tells people of a period in which no watcher ran. Unset in the lab, whose cluster stands still meanwhile. */
  onUnwatched?: ((period: UnwatchedPeriod) => Promise<void>) | undefined
  /** Logs that the state in Redis has an invalid signature. The watcher goes on with a new state. */
  onForged(): void
}

/** After a crash of the watcher, another process takes over within this time. */
const leaseMs = 10_000
/** How often the holder renews the lease during a poll, and how often the other processes try to get it. */
const leaseRetryMs = leaseMs / 3
/** The rate limit for polls, however many webhooks wake the watcher. */
const minPollIntervalMs = 1_000
/** A restart or a takeover delays a poll by less than this, and is not worth a message. */
const unwatchedAfterMs = 3 * 60_000

/** What this process caches from Redis for as long as it holds the same lease. */
interface Session {
  lease: Lease
  stored: StoredState<WatchState>
  templateVmids: readonly number[]
}

export class Watcher {
  readonly #options: WatcherOptions
  readonly #pollClock: PollClock
  readonly #stop = new AbortController()
  /** Aborted to end the sleep after the current round. */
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

  /** Finishes the current poll, then releases the lease so that a successor need not wait for its expiry. */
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
    // A webhook from Proxmox wakes the watcher, which then polls before its regular time.
    const unsubscribe = log.onWake(() => this.#wake.abort())

    while (!this.#stop.signal.aborted) {
      // Replaced before the poll and not after it: a webhook that arrives during the poll must skip the sleep too.
      this.#wake = new AbortController()
      const startedAt = clock.steady()
      let intervalMs = pollMs
      // `supervise` never rejects: a round that throws, as when Redis is down, does not end the loop.
      await supervise(async () => {
        if ((await this.pollOnce()) === 'standby') intervalMs = leaseRetryMs
      })

      const remainingMs = (ms: number) => Math.max(0, ms - (clock.steady() - startedAt))
      await pause(remainingMs(intervalMs), this.#wake.signal)
      await pause(remainingMs(Math.min(minPollIntervalMs, pollMs)), this.#stop.signal)
    }
    unsubscribe()
  }

  /** One round. The result is `standby` while another process holds the lease. */
  async pollOnce(): Promise<'polled' | 'standby'> {
    const { log, holder } = this.#options
    const lease = await log.acquireLease(holder, leaseMs)
    if (!lease) {
      this.#session = undefined
      // Follow the holder's polls, to know at a takeover how long the cluster has gone unwatched.
      this.#pollClock.trackStoredPoll(await log.lastPolledAt())
      return 'standby'
    }

    // With a new token, another process may have held the lease in between, so the cached state is stale.
    if (this.#session?.lease.token !== lease.token) this.#session = await this.#loadSession(lease)

    // A poll of nodes that time out can outlast the lease. A failed renewal is safe: Redis then rejects the writes.
    const renewal = setInterval(() => void log.acquireLease(holder, leaseMs).catch(() => {}), leaseRetryMs)
    try {
      // After a conflict, Redis has a newer state or another holder, so the next round must load the state again.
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

    // Timeouts run on the total time watched. A poll without changes stores no state, so its total can be the newer one.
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
    // With this flag, `compare` sets `state.unwatched` and looks for what has restarted during the gap.
    if (onUnwatched && gapMs > pollMs + unwatchedAfterMs) time.followsUnwatchedTime = true

    const snapshot = await poll(stored.state, time)
    const { state, events, view } = compare(stored.state, snapshot, stored.lastCursor)

    // A running drill reads this snapshot instead of sending the same requests.
    await log.shareSnapshotIfWanted(snapshot)
    // This comes before `append`, so that a crash repeats the report instead of losing it.
    if (state.unwatched && state.unwatched !== stored.state?.unwatched) await onUnwatched?.(state.unwatched)

    // `compare` returns the same object if nothing changed, which saves writing a large state with every poll.
    if (state !== stored.state || events.length > 0) {
      const datedEvents = events.map((event) => ({ ...event, seenAt: at }))
      const appended = await log.append(lease, stored, state, datedEvents)
      if (appended === 'conflict') return 'conflict'
      session.stored = appended
    }

    // Commands need these two, because Proxmox may list a lost storage as available, and a failed node's template as a guest.
    const lostStorages = listStaleStorages(state)
    const templateVmids = listTemplateVmids(snapshot, session.templateVmids)
    session.templateVmids = templateVmids
    // Even a poll without changes is recorded, or open incidents would take the watcher for stopped and turn stale.
    const result = await log.recordPoll(lease, { at, watchedMs, view, lostStorages, templateVmids })
    // A poll that was not stored has told nobody anything, so its time counts as unwatched.
    if (result === 'stored') this.#pollClock.recordOwnPoll(at, steadyAt)
    return result
  }
}
