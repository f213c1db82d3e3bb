/**
 * Compare-and-set writes for data migrations. Each write is atomic and only applies if the stored value is still the
 * one that the caller read, so several processes can migrate at the same time.
 */
import type { Redis } from './redis.ts'

/** KEYS: hash. ARGV: guard field, its expected value, number of fields to remove, those fields, field-value pairs. */
const hashScript = `
if redis.call('HGET', KEYS[1], ARGV[1]) ~= ARGV[2] then return 0 end
local firstPair = 4 + ARGV[3]
for i = firstPair, #ARGV, 2 do redis.call('HSET', KEYS[1], ARGV[i], ARGV[i + 1]) end
for i = 4, firstPair - 1 do redis.call('HDEL', KEYS[1], ARGV[i]) end
return 1`

/** KEYS: key. ARGV: expected value, new value. */
const stringScript = `
if (redis.call('MGET', KEYS[1])[1] or '') ~= ARGV[1] then return 0 end
redis.call('SET', KEYS[1], ARGV[2], 'KEEPTTL')
return 1`

interface HashChange {
  /** The change is only applied if this field still has this value. */
  onlyIf: [field: string, value: string]
  set: Record<string, string>
  remove?: string[]
}

export async function rewriteHash(redis: Redis, key: string, { onlyIf, set, remove = [] }: HashChange): Promise<void> {
  // The script deletes after it writes, so leave out the fields that are also being set.
  const removed = remove.filter((field) => !(field in set))
  await redis.eval(hashScript, 1, key, ...onlyIf, removed.length, ...removed, ...Object.entries(set).flat())
}

/** Replaces a string if it still equals `before` (`''` for a missing key). Returns `false` if it has changed. */
export async function rewriteString(redis: Redis, key: string, before: string, after: string): Promise<boolean> {
  return (await redis.eval(stringScript, 1, key, before, after)) === 1
}
