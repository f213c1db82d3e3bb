/** A snapshot of the lab's simulated clock, from which another process can extrapolate the simulated time. */
export interface ClockSample {
  /** The real time of the snapshot, in milliseconds. */
  at: number
  /** The simulated time at that moment, in milliseconds. */
  shows: number
  /** How many times faster than real time the simulated clock runs. */
  speed: number
}

/**
 * Computes the simulated time, in milliseconds, in the lab's bot and worker processes.
 *
 * When the simulator slows down, we hear about it slightly late and have already run ahead. Time must never go
 * backwards, so it then stands still until the simulated clock catches up.
 */
export class LabTime {
  #sample: ClockSample
  #latest = 0
  readonly #realTime: () => number

  constructor(sample: ClockSample, realTime: () => number = Date.now) {
    this.#sample = sample
    this.#realTime = realTime
  }

  /** Replaces the snapshot, such as after the simulator's speed has changed. */
  follow(sample: ClockSample): void {
    this.#sample = sample
  }

  now = (): number => {
    const { at, shows, speed } = this.#sample
    this.#latest = Math.max(this.#latest, Math.round(shows + (this.#realTime() - at) * speed))
    return this.#latest
  }
}
