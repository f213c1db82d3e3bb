/** One reading of the simulated clock, from which another process computes its time. */
export interface ClockSample {
  /** Milliseconds of real time. */
  at: number
  /** Milliseconds of simulated time. */
  shows: number
  speed: number
}

/**
 * Computes the simulated time in the bot and the worker, in milliseconds. A change to a slower speed arrives a little late;
 * the time then stays the same until the simulated clock has caught up, because it must never go back.
 */
export class LabTime {
  #reading: ClockSample
  #latest = 0
  readonly #realTime: () => number

  constructor(reading: ClockSample, realTime: () => number = Date.now) {
    this.#reading = reading
    this.#realTime = realTime
  }

  follow(reading: ClockSample): void {
    this.#reading = reading
  }

  now = (): number => {
    const { at, shows, speed } = this.#reading
    this.#latest = Math.max(this.#latest, Math.round(shows + (this.#realTime() - at) * speed))
    return this.#latest
  }
}
