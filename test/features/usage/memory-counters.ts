/** An in-memory `CounterStore` for tests that run without Redis. */
import type { CounterReading, CounterStore } from '../../../src/features/usage/counters.ts'

export class MemoryCounters implements CounterStore {
  readonly #readings = new Map<string, CounterReading>()

  async read(cluster: string): Promise<CounterReading | undefined> {
    return this.#readings.get(cluster)
  }

  async save(cluster: string, reading: CounterReading): Promise<void> {
    this.#readings.set(cluster, reading)
  }
}
