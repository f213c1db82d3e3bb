/**
 * Estimates the time on Proxmox's clock without a request for each moment.
 *
 * A drill compares its own observations with the times of Proxmox tasks, so both must be on the same clock. A real
 * clock is extrapolated from its last reading. The clock of Quorum's simulated cluster can be sped up, so its speed is
 * estimated from two readings: 60 s of progress in 2 s of real time is a speed of 30.
 */

/** Two readings of a simulated clock must be this far apart to tell its speed. */
const minIntervalMs = 1500
/** A simulated clock that is slower than this runs at normal speed; the rest is measuring error. */
const minSpeed = 3

interface Reading {
  readAt: number
  time: number
}

export class ProxmoxClock {
  readonly #isReal: boolean
  readonly #readings: Reading[] = []

  constructor(isReal: boolean) {
    this.#isReal = isReal
  }

  /** Records that Proxmox's clock showed `time` (seconds) at `readAt` (milliseconds of `performance.now()`). */
  read(time: number, readAt = performance.now()): void {
    this.#readings.push({ readAt, time })
  }

  /** The estimated time in seconds, or 0 before the first reading. */
  now(at = performance.now()): number {
    const last = this.#readings.at(-1)
    if (last === undefined) return 0

    const elapsedSeconds = (at - last.readAt) / 1000
    return last.time + elapsedSeconds * this.#estimateSpeed(last)
  }

  /**
   * The time of a past moment. For a simulated clock this is better than what `now` said at that moment, because the
   * readings before and after it show how fast the clock ran.
   */
  timeAt(at: number): number {
    const afterIndex = this.#readings.findIndex(({ readAt }) => readAt > at)
    const before = this.#readings[afterIndex - 1]
    const after = this.#readings[afterIndex]
    if (this.#isReal || !before || !after) return this.now(at)

    return before.time + ((at - before.readAt) / 1000) * measureSpeed(before, after)
  }

  #estimateSpeed(last: Reading): number {
    // The newest reading that is old enough is used, because older ones would hide a change of speed.
    const earlier = this.#readings.findLast(({ readAt }) => last.readAt - readAt >= minIntervalMs)
    if (this.#isReal || !earlier) return 1

    const speed = measureSpeed(earlier, last)
    return speed < minSpeed ? 1 : speed
  }
}

const measureSpeed = (first: Reading, last: Reading): number =>
  ((last.time - first.time) * 1000) / (last.readAt - first.readAt)
