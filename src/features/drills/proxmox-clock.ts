/**
 * Estimates the time on Proxmox's clock, so that we don't need a request every time we want to know it.
 *
 * A drill (a node failure caused on purpose) compares its own observations with the times of Proxmox tasks, so both
 * must use the same clock. For a real cluster, we extrapolate from the last reading. The clock of Quorum's simulated
 * cluster can be sped up, so we also estimate its speed from two readings: if it advances by 60 s in 2 s of real time,
 * the speed is 30.
 */

/** How far apart two readings of a simulated clock must be for us to estimate its speed from them. */
const minIntervalMs = 1500
/** An estimated speed below this is put down to measurement error, and we assume normal speed. */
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

  /** Returns the estimated time in seconds, or 0 before the first reading. `at` is a value of `performance.now()`. */
  now(at = performance.now()): number {
    const last = this.#readings.at(-1)
    if (last === undefined) return 0

    const elapsedSeconds = (at - last.readAt) / 1000
    return last.time + elapsedSeconds * this.#estimateSpeed(last)
  }

  /**
   * Returns Proxmox's time at a past moment. For a simulated clock, this is more accurate than `now` was at that
   * moment, because we can interpolate between the readings before and after it.
   */
  timeAt(at: number): number {
    const afterIndex = this.#readings.findIndex(({ readAt }) => readAt > at)
    const before = this.#readings[afterIndex - 1]
    const after = this.#readings[afterIndex]
    if (this.#isReal || !before || !after) return this.now(at)

    return before.time + ((at - before.readAt) / 1000) * measureSpeed(before, after)
  }

  #estimateSpeed(last: Reading): number {
    // Use the newest reading that is old enough, because older ones would hide a recent change of speed.
    const earlier = this.#readings.findLast(({ readAt }) => last.readAt - readAt >= minIntervalMs)
    if (this.#isReal || !earlier) return 1

    const speed = measureSpeed(earlier, last)
    return speed < minSpeed ? 1 : speed
  }
}

const measureSpeed = (first: Reading, last: Reading): number =>
  ((last.time - first.time) * 1000) / (last.readAt - first.readAt)
