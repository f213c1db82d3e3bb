import type { Redis } from '../../../engine/store/redis.ts'
import type { Seal } from '../../../engine/store/seal.ts'
import { SealedHash } from '../../../engine/store/sealed-hash.ts'
import type { UpsState } from './outage.ts'

const emptyState: UpsState = { version: 0 }

/** The state of each cluster's UPS, which all workers and the button Abort share. */
export class UpsStore {
  readonly #states: SealedHash<UpsState>

  constructor(redis: Redis, prefix: string, seal: Seal) {
    this.#states = new SealedHash({ redis, seal, key: `${prefix}:ups`, kind: 'ups', purpose: 'ups' })
  }

  async read(cluster: string): Promise<UpsState> {
    return (await this.#states.get(cluster)) ?? emptyState
  }

  /** Stores and returns the result of `change`, which is called again if another process was faster. */
  async update(cluster: string, change: (current: UpsState) => UpsState): Promise<UpsState> {
    const updated = await this.#states.update(cluster, (stored) => {
      const current = stored ?? emptyState
      const next = change(current)
      return next === current ? stored : { ...next, version: current.version + 1 }
    })
    return updated ?? emptyState
  }
}
