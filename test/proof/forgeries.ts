/**
 * Helpers for tampering with the contents of a test Redis, to check that Quorum doesn't trust records that it didn't
 * write.
 */
import type { Redis } from '../../src/engine/store/redis.ts'

/** The marker that we put into forged records. It must never be shown to a user. */
export const forgedText = 'Mallory'

/** Maps each key to its `DUMP` and its remaining lifetime in milliseconds, where 0 means that it never expires. */
export type Snapshot = Map<string, { dump: Buffer; ttl: number }>

export async function takeSnapshot(redis: Redis): Promise<Snapshot> {
  const keys: string[] = (await redis.scanStream({ count: 1000 }).toArray()).flat().sort()
  const values = await Promise.all(keys.map((key) => Promise.all([key, redis.dumpBuffer(key), redis.pttl(key)])))
  return new Map(values.flatMap(([key, dump, ttl]) => (dump ? [[key, { dump, ttl: Math.max(0, ttl) }]] : [])))
}

/** Sets `key` to the value that `from` has in the snapshot, or deletes `key` if the snapshot doesn't have `from`. */
export function restore(redis: Redis, snapshot: Snapshot, key: string, from = key): Promise<unknown> {
  const value = snapshot.get(from)
  return value ? redis.restore(key, value.ttl, value.dump, 'REPLACE') : redis.del(key)
}

/**
 * Applies `change` to a key's values. Strings and hash fields are changed in place, and all collections, including
 * hashes, get additional entries.
 */
export async function rewrite(redis: Redis, key: string, change: (value: string) => string): Promise<void> {
  const type = await redis.type(key)
  if (type === 'string') await redis.set(key, change((await redis.get(key)) ?? ''), 'KEEPTTL')
  if (type === 'hash')
    for (const [field, value] of Object.entries(await redis.hgetall(key)))
      await redis.hset(key, field, change(value), forgedText, value)
  if (type === 'list') for (const value of await redis.lrange(key, 0, -1)) await redis.rpush(key, change(value))
  if (type === 'set') for (const value of await redis.smembers(key)) await redis.sadd(key, change(value))
  if (type === 'zset') for (const value of await redis.zrange(key, '0', '-1')) await redis.zadd(key, 1, change(value))
  if (type !== 'stream') return
  for (const [, fields] of await redis.xrevrange(key, '+', '-', 'COUNT', 5)) {
    // The fields alternate between names and values, so change every second one.
    await redis.xadd(key, '*', ...fields.map((value, i) => (i % 2 ? change(value) : value)))
  }
}

/**
 * Alters a stored value. If it contains JSON, that stays valid but gets a different user and `forgedText` in its texts.
 * Any other value gets a suffix.
 */
export const alter = (value: string): string =>
  value.includes('{')
    ? value.replaceAll('web:admin', 'web:second').replace(/"(?:title|text|line|why|node)\\?":\\?"/g, `$&${forgedText} `)
    : `${value}1`
