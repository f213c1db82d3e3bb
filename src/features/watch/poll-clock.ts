/**
 * Timestamps the cluster watcher's polls and measures the gap before each one, even if another process made the
 * previous poll.
 *
 * Gaps are measured on a monotonic clock. If NTP sets the wall clock forward by an hour, that must not look like an
 * hour in which nobody was watching.
 */
import type { Poll } from './event-log.ts'
import type { PollTime } from './snapshot.ts'

/** The wall clock (`now`) and a monotonic clock (`steady`), both in milliseconds. */
export type Clock = { now(): number; steady(): number }

export class PollClock {
  readonly #clock: Clock
  /** The time of the newest poll that any process has stored, on both clocks. */
  #lastPoll: { at: number; steadyAt: number } | undefined
  /** The `clock.steady()` time at which we last knew `#lastPoll` to be the newest. */
  #checkedAt = Number.NEGATIVE_INFINITY
  #start = { steadyAt: 0, watchedMs: 0 }
  #minGapMs = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /**
   * Continues from what the previous holder of the lease has stored. The first gap is at least one polling interval.
   */
  takeOver(state: Pick<PollTime, 'watchedMs'> | undefined, lastPoll: Poll | undefined, pollMs: number): void {
    this.trackStoredPoll(lastPoll?.at)

    // Resume the total time watched, on which timeouts are based. The last poll's total can be newer than the state's,
    // because a poll without changes doesn't store the state.
    const watchedMs = state ? Math.max(state.watchedMs, lastPoll?.watchedMs ?? 0) : 0
    this.#start = { steadyAt: this.#clock.steady(), watchedMs }
    this.#minGapMs = pollMs
  }

  /** Returns the timestamps for a poll at the monotonic time `steadyAt`. */
  measure(steadyAt: number): PollTime {
    const elapsedMs = steadyAt - (this.#lastPoll?.steadyAt ?? steadyAt)
    const watchedMs = Math.round(this.#start.watchedMs + steadyAt - this.#start.steadyAt)
    return { at: this.#clock.now(), watchedMs, gapMs: Math.round(Math.max(elapsedMs, this.#minGapMs)) }
  }

  recordOwnPoll(at: number, steadyAt: number): void {
    this.#lastPoll = { at, steadyAt }
    this.#checkedAt = steadyAt
    this.#minGapMs = 0
  }

  /**
   * Converts the time of the newest stored poll to the monotonic clock. A forward jump of the wall clock would make
   * that poll look old, so we convert each poll only once, and never to a time before our previous check.
   */
  trackStoredPoll(at: number | undefined): void {
    const now = this.#clock.steady()
    if (at === undefined) {
      this.#lastPoll = undefined
    } else if (at !== this.#lastPoll?.at) {
      const ageMs = Math.max(0, this.#clock.now() - at)
      this.#lastPoll = { at, steadyAt: Math.max(now - ageMs, this.#checkedAt) }
    }
    this.#checkedAt = now
  }
}
