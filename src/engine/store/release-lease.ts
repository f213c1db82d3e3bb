/** Gives up a lease, which is a Redis key that lets one process at a time do some work, such as polling a cluster. */
import type { Redis } from './redis.ts'

const releaseScript = `
if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('DEL', KEYS[1]) end`

/** Deletes the lease only if it still has our token, so that an expired holder can't delete the next holder's lease. */
export async function releaseLease(redis: Redis, key: string, token: string): Promise<void> {
  await redis.eval(releaseScript, 1, key, token)
}
