import type { Redis } from './redis.ts'

/** Channels are shared by all databases of a server, so the name includes the database. */
const channelOf = (redis: Redis, prefix: string): string => `${prefix}:running:${redis.options.db ?? 0}`

/** Shows that a bot or worker uses the data. Unlike a key, a subscription ends with its process, also after a crash. */
export function showPresence(subscriber: Redis, prefix: string): void {
  subscriber.subscribe(channelOf(subscriber, prefix)).catch(() => {})
}

export async function isInUse(redis: Redis, prefix: string): Promise<boolean> {
  return (await redis.pubsub('CHANNELS', channelOf(redis, prefix))).length > 0
}
