/** Names the Redis keys of the web chat's messages, for `ChannelLog` and for the migrations. */
import type { MessageEntry } from '../../core/message.ts'

/** The signed part of a stored message. */
export type MessageBody = Omit<MessageEntry, 'id'>

/** Returns the Redis keys of a channel's messages. */
export function channelKeys(prefix: string, channel: string) {
  const base = `${prefix}:chan:${channel}`
  return {
    counter: `${base}:seq`,
    order: `${base}:order`,
    bodies: `${base}:bodies`,
    revisions: `${base}:revisions`,
    times: `${base}:times`,
  }
}

/** Returns the key of the hash that maps each channel to the time of its newest message. */
export const channelListKey = (prefix: string): string => `${prefix}:channel-times`

/** Returns the Redis keys of a channel's index, which `ChannelLog` derives from its messages. */
export function channelIndexKeys(prefix: string, channel: string) {
  const base = `${prefix}:chan:${channel}`
  return { posted: `${base}:posted`, links: `${base}:links` }
}
