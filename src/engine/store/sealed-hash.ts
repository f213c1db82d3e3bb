/**
 * A Redis hash of signed ("sealed") records that several processes can update safely.
 *
 * Updates use optimistic locking: we read the record, compute the new value, and a Lua script writes it only if the
 * stored text still has the same checksum. For example, if two workers change a record at the same time, the slower one
 * reads the other's result and applies its change again.
 *
 * Every write increases the record's revision, and a deletion leaves a signed tombstone for a day. `RecordMonitor` uses
 * both to distinguish Quorum's own changes from a deletion or rollback by someone else.
 */
import type { RecordCrypto } from './record-crypto.ts'
import { monitorForMs, type RecordKind, type RecordState, type TrackRecord } from './record-monitor.ts'
import type { Redis } from './redis.ts'

/**
 * Replaces a record, or deletes it and stores a tombstone if the new record is empty. Returns 0 if another process has
 * changed the record since it was read.
 *
 * - KEYS: hash, tombstone
 * - ARGV: field, expected checksum, new signed record, signed tombstone, tombstone TTL in milliseconds
 */
const writeScript = `
if redis.sha1hex(redis.call('HGET', KEYS[1], ARGV[1]) or '') ~= ARGV[2] then return 0 end
if ARGV[3] ~= '' then
  redis.call('HSET', KEYS[1], ARGV[1], ARGV[3])
else
  redis.call('HDEL', KEYS[1], ARGV[1])
  redis.call('SET', KEYS[2], ARGV[4], 'PX', ARGV[5])
end
return 1`

/**
 * Returns a record, its checksum and its tombstone. The checksum is computed in Redis because a forged value may not be
 * valid UTF-8. KEYS: hash, tombstone. ARGV: field.
 */
const readScript = `
local sealed = redis.call('HGET', KEYS[1], ARGV[1]) or ''
return {sealed, redis.sha1hex(sealed), redis.call('MGET', KEYS[2])[1] or ''}`

interface Options {
  redis: Redis
  recordCrypto: RecordCrypto
  key: string
  kind: RecordKind
  /** A label for this type of record, which is included in each signature. See `RecordCrypto`. */
  purpose: string
  /** Set this if each cluster has its own hash. It is signed too, so a record can't be copied to another cluster. */
  cluster?: string
}

/** Stores signed records by field name. A record with an invalid signature is treated as missing. */
export class SealedHash<T extends object> {
  readonly #options: Options
  readonly #idPrefix: string
  readonly #track: TrackRecord

  constructor(options: Options) {
    const { recordCrypto, kind, cluster } = options
    this.#options = options
    this.#idPrefix = cluster === undefined ? '' : `${cluster}/`
    this.#track = recordCrypto.monitor.register(
      kind,
      async (id) => (await this.#read(id.slice(this.#idPrefix.length))).state,
    )
  }

  #toRecordId = (field: string) => this.#idPrefix + field
  #tombstoneKey = (field: string) => `${this.#options.key}:deleted:${field}`

  async get(field: string): Promise<T | undefined> {
    return (await this.#read(field)).value
  }

  async values(): Promise<T[]> {
    const { redis, key } = this.#options
    return Object.entries(await redis.hgetall(key)).flatMap(([field, sealed]) => {
      const record = this.#unwrap(field, sealed)
      if (!record) return []

      this.#track(this.#toRecordId(field), record.state)
      return [record.value]
    })
  }

  async set(field: string, value: T): Promise<void> {
    await this.update(field, () => value)
  }

  async delete(...fields: string[]): Promise<void> {
    await Promise.all(fields.map((field) => this.update(field, () => undefined)))
  }

  /**
   * Stores and returns the result of `change`, or deletes the record if that is `undefined`. If another process changes
   * the record first, `change` is called again with the new value.
   */
  async update(field: string, change: (current: T | undefined) => T | undefined): Promise<T | undefined> {
    const { redis, recordCrypto, key, purpose } = this.#options
    const id = this.#toRecordId(field)
    const tombstoneKey = this.#tombstoneKey(field)

    for (;;) {
      const current = await this.#read(field)
      const value = change(current.value)
      // Returning the same object means that there is nothing to change.
      if (value === current.value) return value

      // Use at least the current time as the revision, so that it still increases if a record is recreated after its
      // tombstone has expired.
      const revision = Math.max((current.state?.revision ?? 0) + 1, Date.now())
      const sealed = value ? recordCrypto.wrap(purpose, id, { ...value, revision }) : ''
      const tombstone = value ? '' : recordCrypto.wrap('tombstone', tombstoneKey, revision)

      const args = [field, current.checksum, sealed, tombstone, monitorForMs]
      const hasConflict = (await redis.eval(writeScript, 2, key, tombstoneKey, ...args)) === 0
      if (hasConflict) continue

      this.#track(id, { revision, mayBeDeleted: !value })
      return value
    }
  }

  async #read(field: string): Promise<{ checksum: string; value?: T; state?: RecordState }> {
    const { redis, recordCrypto, key } = this.#options
    const tombstoneKey = this.#tombstoneKey(field)
    const reply = await redis.eval(readScript, 2, key, tombstoneKey, field)
    const [sealed, checksum, tombstone] = reply as [string, string, string]

    const record = this.#unwrap(field, sealed)
    if (record) return { checksum, ...record }

    const revision = recordCrypto.unwrap<number>('tombstone', tombstoneKey, tombstone)
    return revision === undefined ? { checksum } : { checksum, state: { revision, mayBeDeleted: true } }
  }

  #unwrap(field: string, sealed: string): { value: T; state: RecordState } | undefined {
    const { recordCrypto, purpose } = this.#options
    const stored = recordCrypto.unwrap<{ revision?: number }>(purpose, this.#toRecordId(field), sealed)
    if (!stored) return undefined

    // A record without a revision counts as older than any write that has one.
    const { revision = 0, ...value } = stored
    return { value: value as T, state: { revision } }
  }
}
