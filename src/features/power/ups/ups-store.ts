import type { RecordCrypto } from '../../../engine/store/record-crypto.ts'
import type { Redis } from '../../../engine/store/redis.ts'
import { SealedHash } from '../../../engine/store/sealed-hash.ts'
import type { Outage, UpsState } from './outage.ts'

/** The state of the rule, and what only the incident needs. */
export interface UpsRecord extends UpsState {
  /** When the mains last failed in the present outage. */
  failedAtMs?: number
  /** The rule forgets an outage right after its end. It is kept here until its incident shows that end. */
  endedOutage?: Outage
}

const emptyState: UpsRecord = { version: 0 }

/** The state of each cluster's UPS, which all workers and the button Abort share. */
export class UpsStore {
  readonly #states: SealedHash<UpsRecord>

  constructor(redis: Redis, prefix: string, recordCrypto: RecordCrypto) {
    this.#states = new SealedHash({ redis, recordCrypto, key: `${prefix}:ups`, kind: 'ups', purpose: 'ups' })
  }

  async read(cluster: string): Promise<UpsRecord> {
    return (await this.#states.get(cluster)) ?? emptyState
  }

  /** Stores and returns the result of `change`, which is called again if another process was faster. */
  async update(cluster: string, change: (current: UpsRecord) => UpsRecord): Promise<UpsRecord> {
    const updated = await this.#states.update(cluster, (stored) => {
      const current = stored ?? emptyState
      const next = change(current)
      return next === current ? stored : { ...next, version: current.version + 1 }
    })
    return updated ?? emptyState
  }
}
