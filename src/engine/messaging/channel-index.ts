/**
 * Finds messages of a web chat channel without reading them. Used by `ChannelLog`, whose write script keeps the index
 * up to date:
 *
 *     chan:NAME:posted   sorted set: the ID of each message, by the time of its first post
 *     chan:NAME:links    hash: the `MessageLinks` of each message that has any
 *
 * The index isn't signed, because it only yields IDs. Each message is verified when it is read. The index is derived
 * from the messages, so it is rebuilt whenever it doesn't have all of them.
 */
import { linksOf, type MessageLinks } from '../../core/cards/message-links.ts'
import type { MessageEntry, StoredMessage } from '../../core/message.ts'
import { channelIndexKeys, channelKeys } from '../store/channel-keys.ts'
import type { Redis } from '../store/redis.ts'

/** How many of the latest changes an outline lists. */
const recentCount = 300

/**
 * Returns the sequence counter, the links as a flat list, the IDs that changed last, and 1 if the index has every
 * message. KEYS: counter, order, posted, links. ARGV: recentCount.
 */
const outlineScript = `
local isComplete = redis.call('ZCARD', KEYS[2]) == redis.call('ZCARD', KEYS[3])
local recent = redis.call('ZREVRANGE', KEYS[2], 0, ARGV[1] - 1)
return {redis.call('GET', KEYS[1]) or '0', redis.call('HGETALL', KEYS[4]), recent, isComplete and 1 or 0}`

/**
 * Returns the IDs of the last `count` messages that were posted before a time, and the time of the oldest of them if
 * there are earlier ones. Messages with the same time are never split. KEYS: posted. ARGV: upper bound, count.
 */
const postedScript = `
local from = redis.call('ZREVRANGEBYSCORE', KEYS[1], ARGV[1], '-inf', 'WITHSCORES', 'LIMIT', ARGV[2] - 1, 1)[2]
local ids = redis.call('ZRANGEBYSCORE', KEYS[1], from or '-inf', ARGV[1])
if from and redis.call('ZCOUNT', KEYS[1], '-inf', '(' .. from) > 0 then return {ids, from} end
return {ids}`

/**
 * Rebuilds the index. A message that has changed since it was read keeps the links that its change has written.
 * KEYS: order, times, posted, links. ARGV: `id, seq, links` for each message that has links.
 */
const rebuildScript = `
redis.call('DEL', KEYS[3])
for _, id in ipairs(redis.call('ZRANGE', KEYS[1], 0, -1)) do
  redis.call('ZADD', KEYS[3], redis.call('HGET', KEYS[2], id) or 0, id)
end
for i = 1, #ARGV, 3 do
  local isUnchanged = tonumber(redis.call('ZSCORE', KEYS[1], ARGV[i]) or 0) == tonumber(ARGV[i + 1])
  if isUnchanged then redis.call('HSET', KEYS[4], ARGV[i], ARGV[i + 2]) end
end
local lifeMs = redis.call('PTTL', KEYS[1])
if lifeMs > 0 then for i = 3, 4 do redis.call('PEXPIRE', KEYS[i], lifeMs) end end`

/** What is known about a channel without reading its messages. */
export interface ChannelOutline {
  /** The sequence number of the newest change. */
  seq: number
  /** The links of each message that has any, by its ID. */
  links: ReadonlyMap<string, MessageLinks>
  /** The IDs of the messages that changed last, newest first. */
  recentIds: string[]
}

export interface PostedIds {
  ids: string[]
  /** The post time of the oldest of these messages, or `undefined` if the channel has no earlier ones. */
  fromMs: number | undefined
}

export class ChannelIndex {
  readonly #redis: Redis
  readonly #prefix: string

  constructor(redis: Redis, prefix: string) {
    this.#redis = redis
    this.#prefix = prefix
  }

  /** Returns the channel's outline. It lacks messages unless `isComplete` is set. */
  async readOutline(channel: string): Promise<ChannelOutline & { isComplete: boolean }> {
    const { counter, order } = channelKeys(this.#prefix, channel)
    const index = channelIndexKeys(this.#prefix, channel)
    const reply = await this.#redis.eval(outlineScript, 4, counter, order, index.posted, index.links, recentCount)
    const [seq, flatLinks, recentIds, isComplete] = reply as [string, string[], string[], 0 | 1]

    const links = new Map<string, MessageLinks>()
    for (let i = 0; i < flatLinks.length; i += 2) links.set(flatLinks[i]!, decodeLinks(flatLinks[i + 1]!))
    return { seq: Number(seq), links, recentIds, isComplete: isComplete === 1 }
  }

  async listPosted(channel: string, beforeMs: number | undefined, count: number): Promise<PostedIds> {
    const { posted } = channelIndexKeys(this.#prefix, channel)
    const upperBound = beforeMs === undefined ? '+inf' : `(${beforeMs}`
    const [ids, from] = (await this.#redis.eval(postedScript, 1, posted, upperBound, count)) as [string[], string?]
    return { ids, fromMs: from === undefined ? undefined : Number(from) }
  }

  /** @param messages all of the channel's messages */
  async rebuild(channel: string, messages: readonly StoredMessage[]): Promise<void> {
    const { order, times } = channelKeys(this.#prefix, channel)
    const { posted, links } = channelIndexKeys(this.#prefix, channel)
    const rows = messages.map((message) => [message.id, message.seq, encodeLinks(message)])
    const linkedRows = rows.filter(([, , encoded]) => encoded !== '')
    await this.#redis.eval(rebuildScript, 4, order, times, posted, links, ...linkedRows.flat())
  }
}

/** Returns a message's links, separated by spaces, or an empty string if it has none. */
export function encodeLinks(entry: MessageEntry): string {
  const { open, incident, replacedBy, threadId } = linksOf(entry)
  return [open, incident, replacedBy, threadId].join(' ').trimEnd()
}

function decodeLinks(encoded: string): MessageLinks {
  const [open, incident, replacedBy, threadId] = encoded.split(' ').map((part) => part || undefined)
  return { open: open === 'incident' || open === 'question' ? open : undefined, incident, replacedBy, threadId }
}
