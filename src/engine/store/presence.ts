/**
 * Detects whether any bot or worker is currently using the data in Redis. Each of them subscribes to a Pub/Sub channel,
 * and Redis only lists channels that have at least one subscriber.
 */
import type { Redis } from './redis.ts'

/**
 * Returns the channel's name. It includes the database number, because all databases on a server share their channels.
 */
const getChannelName = (redis: Redis, prefix: string): string => `${prefix}:running:${redis.options.db ?? 0}`

/**
 * Announces that this process is using the data. We use a subscription rather than a key because it ends with the
 * process, even after a crash.
 */
export function showPresence(subscriber: Redis, prefix: string): void {
  subscriber.subscribe(getChannelName(subscriber, prefix)).catch(() => {})
}

export async function isInUse(redis: Redis, prefix: string): Promise<boolean> {
  return (await redis.pubsub('CHANNELS', getChannelName(redis, prefix))).length > 0
}
