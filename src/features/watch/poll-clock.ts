/**
 * Dates the watcher's polls, and measures the gap before each, also when another process made the previous one.
 * Gaps are measured on a monotonic clock: if NTP sets the wall clock an hour ahead, no hour has gone unwatched.
 */
import type { PollTime } from './snapshot.ts'

/** Milliseconds: the wall clock, and a monotonic one. */
export type Clock = { now(): number; steady(): number }

export class PollClock {
  readonly #clock: Clock
  /** The newest poll that any process has stored, on both clocks. */
  #lastPoll: { at: number; steadyAt: number } | undefined
  /** `clock.steady()` when `#lastPoll` was last known to be the newest. */
  #checkedAt = Number.NEGATIVE_INFINITY
  #start = { steadyAt: 0, watchedMs: 0 }
  #minGapMs = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** After a takeover: continues the total `watchedMs`. The first gap counts as at least one polling interval. */
  resume(watchedMs: number, pollMs: number): void {
    this.#start = { steadyAt: this.#clock.steady(), watchedMs }
    this.#minGapMs = pollMs
  }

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
   * Converts the time of the newest stored poll to the monotonic clock. A wall clock that jumps ahead would make that
   * poll seem old, so each poll is converted only once, and never to a time before the previous check.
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
