/**
 * A base class for stores that keep a set of named records per cluster. It is a thin layer over `SealedHash`, which
 * signs the records and handles concurrent writes, and adds a Redis key per cluster and sorting by name.
 */
import type { RecordCrypto } from './record-crypto.ts'
import type { RecordKind } from './record-monitor.ts'
import type { Redis } from './redis.ts'
import { SealedHash } from './sealed-hash.ts'

interface Options<T> {
  redis: Redis
  recordCrypto: RecordCrypto
  /** Each cluster's hash is stored under the key `KEY_PREFIX:CLUSTER`. */
  keyPrefix: string
  kind: RecordKind
  /** A label for this type of record, which is included in each signature. See `RecordCrypto`. */
  purpose: string
  /** Returns the name of a record, which is unique within its cluster. */
  getName(record: T): string
}

/** Signed, named records in one Redis hash per cluster. They do not expire. */
export class ClusterRecords<T extends object> {
  readonly #options: Options<T>

  constructor(options: Options<T>) {
    this.#options = options
  }

  /** Lists the records of a cluster, sorted by name. */
  async list(cluster: string): Promise<T[]> {
    const { getName } = this.#options
    const records = await this.#openHash(cluster).values()
    return records.sort((a, b) => getName(a).localeCompare(getName(b)))
  }

  save(cluster: string, record: T): Promise<void> {
    return this.#openHash(cluster).set(this.#options.getName(record), record)
  }

  delete(cluster: string, name: string): Promise<void> {
    return this.#openHash(cluster).delete(name)
  }

  #openHash(cluster: string): SealedHash<T> {
    const { redis, recordCrypto, kind, purpose } = this.#options
    return new SealedHash({ redis, recordCrypto, key: this.#hashKey(cluster), cluster, kind, purpose })
  }

  #hashKey(cluster: string): string {
    return `${this.#options.keyPrefix}:${cluster}`
  }
}
