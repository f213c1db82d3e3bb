import type { RecordCrypto } from './record-crypto.ts'
import type { Redis } from './redis.ts'

/** The base of a class that keeps signed or encrypted records in Redis, under the key prefix of one installation. */
export abstract class KeyspaceStore<Commands = Redis> {
  protected readonly redis: Commands
  protected readonly prefix: string
  protected readonly recordCrypto: RecordCrypto

  constructor(redis: Commands, prefix: string, recordCrypto: RecordCrypto) {
    this.redis = redis
    this.prefix = prefix
    this.recordCrypto = recordCrypto
  }
}
