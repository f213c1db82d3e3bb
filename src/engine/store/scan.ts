/** Iterates over keys with `SCAN`, which unlike `KEYS` doesn't block Redis, but can return a key more than once. */
import type { Redis } from './redis.ts'

export type KeyType = 'string' | 'hash' | 'list' | 'set' | 'zset' | 'stream'

/** Yields each key of the given type that begins with `start`, without duplicates. `id` is the rest of the key. */
export async function* scanKeys(
  redis: Redis,
  start: string,
  type: KeyType,
): AsyncGenerator<{ key: string; id: string }> {
  // Escape the characters that are special in a `MATCH` pattern.
  const pattern = `${start.replaceAll(/[\\*?[\]]/g, '\\$&')}*`
  const seen = new Set<string>()
  let cursor = '0'
  do {
    const [next, keys] = await redis.scan(cursor, 'MATCH', pattern, 'COUNT', 1000, 'TYPE', type)
    cursor = next
    for (const key of keys) {
      if (seen.has(key)) continue
      seen.add(key)
      yield { key, id: key.slice(start.length) }
    }
  } while (cursor !== '0')
}
