/** Provides the constructor and fields that several of the Redis-backed stores have in common. */
import type { RecordCrypto } from './record-crypto.ts'
import type { Redis } from './redis.ts'

/** A base class for stores that keep signed or encrypted records in Redis, under one installation's key prefix. */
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
