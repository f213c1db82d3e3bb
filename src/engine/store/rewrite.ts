/** Changes for migrations. Each is atomic and applies only to the value that was read, so processes can migrate side by side. */
import type { Redis } from './redis.ts'

/** KEYS hash; ARGV guardField guardValue removeCount, the fields to remove, then pairs of field and value. */
const hashScript = `
if redis.call('HGET', KEYS[1], ARGV[1]) ~= ARGV[2] then return 0 end
local firstPair = 4 + ARGV[3]
for i = firstPair, #ARGV, 2 do redis.call('HSET', KEYS[1], ARGV[i], ARGV[i + 1]) end
for i = 4, firstPair - 1 do redis.call('HDEL', KEYS[1], ARGV[i]) end
return 1`

/** KEYS key; ARGV before after. */
const stringScript = `
if (redis.call('MGET', KEYS[1])[1] or '') ~= ARGV[1] then return 0 end
redis.call('SET', KEYS[1], ARGV[2], 'KEEPTTL')
return 1`

interface HashChange {
  onlyIf: [field: string, value: string]
  set: Record<string, string>
  remove?: string[]
}

export async function rewriteHash(redis: Redis, key: string, { onlyIf, set, remove = [] }: HashChange): Promise<void> {
  const removed = remove.filter((field) => !(field in set))
  await redis.eval(hashScript, 1, key, ...onlyIf, removed.length, ...removed, ...Object.entries(set).flat())
}

/** `before` is empty for a key that does not exist. Returns false if another process was faster. */
export async function rewriteString(redis: Redis, key: string, before: string, after: string): Promise<boolean> {
  return (await redis.eval(stringScript, 1, key, before, after)) === 1
}
