/** Stores the state of each cluster's UPS in Redis, where all workers and the handler of the Abort button share it. */
import type { RecordCrypto } from '../../../engine/store/record-crypto.ts'
import type { Redis } from '../../../engine/store/redis.ts'
import { SealedHash } from '../../../engine/store/sealed-hash.ts'
import type { Outage, UpsState } from './outage.ts'

/** The UPS state, plus the fields that are only needed to report an outage as an incident. */
export interface UpsRecord extends UpsState {
  /** When mains power last failed during the current outage. */
  failedAtMs?: number
  /** A finished outage, kept until its incident shows that it is over. `outage` drops it right after it finishes. */
  endedOutage?: Outage
}

const emptyState: UpsRecord = { version: 0 }

/** Reads and atomically updates the UPS state of each cluster. */
export class UpsStore {
  readonly #states: SealedHash<UpsRecord>

  constructor(redis: Redis, prefix: string, recordCrypto: RecordCrypto) {
    this.#states = new SealedHash({ redis, recordCrypto, key: `${prefix}:ups`, kind: 'ups', purpose: 'ups' })
  }

  async read(cluster: string): Promise<UpsRecord> {
    return (await this.#states.get(cluster)) ?? emptyState
  }

  /**
   * Stores and returns the result of `change`, with an incremented version. If another process writes first, `change`
   * is called again. To leave the state untouched, return `current` itself.
   */
  async update(cluster: string, change: (current: UpsRecord) => UpsRecord): Promise<UpsRecord> {
    const updated = await this.#states.update(cluster, (stored) => {
      const current = stored ?? emptyState
      const next = change(current)
      return next === current ? stored : { ...next, version: current.version + 1 }
    })
    return updated ?? emptyState
  }
}
