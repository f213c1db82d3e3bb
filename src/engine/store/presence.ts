/**
 * Tells whether any bot or worker is running on the data in Redis. Each subscribes to a Pub/Sub channel, and Redis
 * lists only channels that have a subscriber.
 */
import type { Redis } from './redis.ts'

/** Channels are shared by all databases of a server, so the name includes the database. */
const getChannelName = (redis: Redis, prefix: string): string => `${prefix}:running:${redis.options.db ?? 0}`

/** Shows that a bot or worker uses the data. Unlike a key, a subscription ends with its process, also after a crash. */
export function showPresence(subscriber: Redis, prefix: string): void {
  subscriber.subscribe(getChannelName(subscriber, prefix)).catch(() => {})
}

export async function isInUse(redis: Redis, prefix: string): Promise<boolean> {
  return (await redis.pubsub('CHANNELS', getChannelName(redis, prefix))).length > 0
}
