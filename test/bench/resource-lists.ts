import type { Reply } from '../../src/simulator/base/reply.ts'
import type { SimCluster } from '../../src/simulator/model/model.ts'
import { until } from '../until.ts'

/** As long as the figures of pvestatd last. */
const maxAgeMs = 10_000

/**
 * The simulator needs about a second to make up the figures of 10,000 running guests, and answers nothing else meanwhile.
 * So each list is sent again for as long as its figures would last. Quorum still receives and parses it in full.
 */
export class ResourceLists {
  readonly #byType = new Map<unknown, { reply: Promise<Reply>; atMs: number }>()
  #renewedAtMs = 0
  #isHeld = false

  constructor(sim: SimCluster) {
    sim.intercept = (call, carryOut) => {
      if (call.path !== '/cluster/resources') return carryOut()

      const known = this.#byType.get(call.params.type)
      if (known && (this.#isHeld || Date.now() - known.atMs < maxAgeMs)) return known.reply

      const reply = carryOut()
      this.#renewedAtMs = Date.now()
      this.#byType.set(call.params.type, { reply, atMs: this.#renewedAtMs })
      return reply
    }
  }

  /** Waits for a list that is not out of date, and makes no new one while `work` is timed. A watcher must be polling. */
  async hold<T>(work: () => Promise<T>): Promise<T> {
    await until(() => Date.now() - this.#renewedAtMs < maxAgeMs, 'a new list of resources')
    this.#isHeld = true
    try {
      return await work()
    } finally {
      this.#isHeld = false
    }
  }
}
