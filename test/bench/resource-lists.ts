/**
 * Caches the simulator's responses to `/cluster/resources`, so that a benchmark measures Quorum and not the simulator.
 *
 * The simulator takes about a second to generate the statistics of 10,000 running guests, and can't respond to anything
 * else in the meantime. With the cache, Quorum still receives and parses the full list each time.
 */
import type { Reply } from '../../src/simulator/base/reply.ts'
import type { SimCluster } from '../../src/simulator/model/model.ts'
import { until } from '../until.ts'

/** How often Proxmox's `pvestatd` refreshes these statistics on a real cluster. */
const maxAgeMs = 10_000

/** Installs the cache in a simulated cluster, replacing any previous `intercept` hook. */
export class ResourceLists {
  readonly #byType = new Map<unknown, { reply: Promise<Reply>; atMs: number }>()
  #renewedAtMs = 0
  #isHeld = false

  constructor(sim: SimCluster) {
    sim.intercept = (call, carryOut) => {
      if (call.path !== '/cluster/resources') return carryOut()

      const cached = this.#byType.get(call.params.type)
      if (cached && (this.#isHeld || Date.now() - cached.atMs < maxAgeMs)) return cached.reply

      const reply = carryOut()
      this.#renewedAtMs = Date.now()
      this.#byType.set(call.params.type, { reply, atMs: this.#renewedAtMs })
      return reply
    }
  }

  /**
   * Waits until a fresh list is cached, and then keeps the cached lists from expiring while `work` runs. Quorum's
   * watcher must be polling, since only a request refreshes the cache.
   */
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
