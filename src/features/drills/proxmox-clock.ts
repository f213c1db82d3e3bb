/** Two readings of a simulated clock must be this far apart to tell its speed. */
const minIntervalMs = 1500
/** A simulated clock that is slower than this runs at normal speed; the rest is measuring error. */
const minSpeed = 3

/** Proxmox's clock in seconds, estimated between two readings. Only the clock of the simulator can run faster than ours. */
export class ProxmoxClock {
  readonly #isReal: boolean
  readonly #readings: { readAt: number; time: number }[] = []

  constructor(isReal: boolean) {
    this.#isReal = isReal
  }

  /** Records that Proxmox's clock showed `time` (seconds) at `readAt` (milliseconds of `performance.now()`). */
  read(time: number, readAt = performance.now()): void {
    this.#readings.push({ readAt, time })

    // Keep just enough readings to span the interval, because older ones would hide a change of speed.
    while (this.#readings.length > 2 && readAt - this.#readings[1]!.readAt > minIntervalMs) this.#readings.shift()
  }

  /** The estimated time in seconds, or 0 before the first reading. */
  now(at = performance.now()): number {
    const last = this.#readings.at(-1)
    if (last === undefined) return 0

    const elapsedSeconds = (at - last.readAt) / 1000
    return last.time + elapsedSeconds * this.#estimateSpeed()
  }

  #estimateSpeed(): number {
    const first = this.#readings[0]
    const last = this.#readings.at(-1)
    if (this.#isReal || !first || !last) return 1

    const intervalMs = last.readAt - first.readAt
    if (intervalMs < minIntervalMs) return 1

    const speed = ((last.time - first.time) * 1000) / intervalMs
    return speed < minSpeed ? 1 : speed
  }
}
