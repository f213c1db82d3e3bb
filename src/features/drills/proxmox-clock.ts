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

  read(time: number, readAt = performance.now()): void {
    this.#readings.push({ readAt, time })
    while (this.#readings.length > 2 && readAt - this.#readings[1]!.readAt > minIntervalMs) this.#readings.shift()
  }

  /** 0 if it was never read. */
  now(at = performance.now()): number {
    const last = this.#readings.at(-1)
    return last === undefined ? 0 : last.time + ((at - last.readAt) / 1000) * this.#speed()
  }

  #speed(): number {
    const [first, last] = [this.#readings[0], this.#readings.at(-1)]
    if (this.#isReal || !first || !last || last.readAt - first.readAt < minIntervalMs) return 1
    const speed = ((last.time - first.time) * 1000) / (last.readAt - first.readAt)
    return speed < minSpeed ? 1 : speed
  }
}
