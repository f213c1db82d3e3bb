/**
 * Stores the web chat's messages in Redis. The messages are signed, and each channel keeps the newest 2,000. A channel
 * is only deleted once nobody has written in it for 90 days.
 *
 * Every new message and every edit gets the channel's next sequence number (`seq`). The browser remembers the highest
 * number that it has seen and requests everything after it, so an edited message arrives again in its latest state.
 * Sequence numbers must therefore never decrease, even if Redis loses data.
 *
 * While Redis isn't accepting writes, the messages about that failure are held in memory (`HeldMessages`) and listed
 * along with the stored ones.
 */

import type { MessageEntry, StoredMessage } from '../../core/message.ts'
import { bestEffort } from '../../core/observed.ts'
import { channelIndexKeys, channelKeys, channelListKey, type MessageBody } from '../store/channel-keys.ts'
import { lossKey, lossTimeLua } from '../store/data-loss.ts'
import type { RecordCrypto } from '../store/record-crypto.ts'
import type { RecordState, TrackRecord } from '../store/record-monitor.ts'
import type { Redis } from '../store/redis.ts'
import { ChannelIndex, type ChannelOutline, encodeLinks } from './channel-index.ts'
import { HeldMessages } from './held-messages.ts'

const maxMessages = 2000
/** How long a channel is kept after its last message. */
const keepForSeconds = 90 * 24 * 3600

/**
 * Stores a new or edited message, trims the channel, and returns the message's sequence number. Returns 0 if the
 * message is unchanged and no messages are held, and -1 if the channel is new and `maxListed` channels exist.
 *
 * After a data loss, the numbers continue from the timestamp of the loss, because readers have seen higher numbers than
 * Redis remembers. `lowestSeq` does the same for readers who have seen held messages.
 *
 * KEYS: counter, order, bodies, revisions, times, channels, loss, posted, links. ARGV: id, body, maxMessages, now,
 * channel, signedNow, keepForSeconds, lowestSeq, maxListed (empty for no limit), links (empty for none).
 */
const writeScript = `${lossTimeLua}
local isListed = redis.call('HEXISTS', KEYS[6], ARGV[5]) == 1
if not isListed and ARGV[9] ~= '' and redis.call('HLEN', KEYS[6]) >= tonumber(ARGV[9]) then return -1 end
if ARGV[8] == '0' and redis.call('HGET', KEYS[3], ARGV[1]) == ARGV[2] then return 0 end
local seq = math.max(redis.call('INCR', KEYS[1]), readLossTime(KEYS[7]), tonumber(ARGV[8]))
redis.call('SET', KEYS[1], string.format('%.0f', seq))
redis.call('HSET', KEYS[3], ARGV[1], ARGV[2])
redis.call('HINCRBY', KEYS[4], ARGV[1], 1)
redis.call('ZADD', KEYS[2], seq, ARGV[1])
local isNew = redis.call('HSETNX', KEYS[5], ARGV[1], ARGV[4]) == 1
if isNew or not isListed then redis.call('HSET', KEYS[6], ARGV[5], ARGV[6]) end
redis.call('ZADD', KEYS[8], redis.call('HGET', KEYS[5], ARGV[1]), ARGV[1])
if ARGV[10] == '' then redis.call('HDEL', KEYS[9], ARGV[1]) else redis.call('HSET', KEYS[9], ARGV[1], ARGV[10]) end
local old = redis.call('ZRANGE', KEYS[2], 0, -1 - tonumber(ARGV[3]))
for _, id in ipairs(old) do
  redis.call('ZREM', KEYS[2], id)
  redis.call('HDEL', KEYS[3], id)
  redis.call('HDEL', KEYS[4], id)
  redis.call('HDEL', KEYS[5], id)
  redis.call('ZREM', KEYS[8], id)
  redis.call('HDEL', KEYS[9], id)
end
for _, i in ipairs({1, 2, 3, 4, 5, 8, 9}) do redis.call('EXPIRE', KEYS[i], ARGV[7]) end
return seq`

/**
 * Defines `readRows`, which returns the messages that exist as a flat list, with `id, seq, revision, body, time` for
 * each. KEYS: order, bodies, revisions, times.
 */
const readRowsLua = `
local function readRows(ids)
  local out = {}
  for _, id in ipairs(ids) do
    local seq = redis.call('ZSCORE', KEYS[1], id)
    if seq then
      out[#out + 1] = id
      out[#out + 1] = seq
      out[#out + 1] = redis.call('HGET', KEYS[3], id)
      out[#out + 1] = redis.call('HGET', KEYS[2], id)
      out[#out + 1] = redis.call('HGET', KEYS[4], id)
    end
  end
  return out
end`

/** Returns the latest `limit` messages after a sequence number. ARGV: afterSeq, limit. */
const readAfterScript = `${readRowsLua}
return readRows(redis.call('ZREVRANGEBYSCORE', KEYS[1], '+inf', '(' .. ARGV[1], 'LIMIT', 0, ARGV[2]))`

/** Returns the messages whose IDs are in ARGV. */
const readByIdScript = `${readRowsLua}
return readRows(ARGV)`

/**
 * Returns the channel's sequence counter, or nil if the channel is listed but its messages are missing. KEYS: counter,
 * order, bodies, channels. ARGV: channel.
 */
const revisionScript = `
if redis.call('HEXISTS', KEYS[4], ARGV[1]) == 1 and redis.call('EXISTS', KEYS[2], KEYS[3]) < 2 then return nil end
return redis.call('GET', KEYS[1])`

/** Removes a channel from the list if its messages have expired. KEYS: order, channels. ARGV: channel. */
const unlistScript = `if redis.call('EXISTS', KEYS[1]) == 0 then return redis.call('HDEL', KEYS[2], ARGV[1]) end`

/** How many values `readRows` returns for each message. */
const valuesPerMessage = 5

export class ChannelLog {
  readonly #redis: Redis
  readonly #subscriber: Redis
  readonly #prefix: string
  readonly #recordCrypto: RecordCrypto
  readonly #track: TrackRecord
  readonly #now: () => number
  readonly #held: HeldMessages
  readonly #index: ChannelIndex
  readonly #listeners = new Map<string, Set<() => void>>()

  /** @param subscriber A separate connection, because Redis doesn't accept other commands on a subscribed one. */
  constructor(
    redis: Redis,
    subscriber: Redis,
    prefix: string,
    recordCrypto: RecordCrypto,
    now: () => number,
    held = new HeldMessages(),
  ) {
    this.#held = held
    this.#now = now
    this.#recordCrypto = recordCrypto
    this.#track = recordCrypto.monitor.register('web-channel', (channel) => this.#readRevision(channel))
    this.#redis = redis
    this.#subscriber = subscriber
    this.#prefix = prefix
    this.#index = new ChannelIndex(redis, prefix)

    this.#subscriber.subscribe(`${prefix}:chan`).catch(() => {})
    const notify = (name: string): void => {
      for (const listener of this.#listeners.get(name) ?? []) listener()
    }
    this.#subscriber.on('message', (_channel: string, name: string) => notify(name))
    held.on('added', notify)
    // Notify all listeners after a reconnect, because pub/sub messages are lost while the connection is down.
    this.#subscriber.on('ready', () => {
      for (const listeners of this.#listeners.values()) for (const listener of listeners) listener()
    })
  }

  get #channels(): string {
    return channelListKey(this.#prefix)
  }

  #keys = (channel: string) => channelKeys(this.#prefix, channel)

  /** Adds a message, or updates the one with the same ID, and notifies the channel's listeners in all processes. */
  async write(channel: string, entry: MessageEntry, now: number = this.#now()): Promise<void> {
    await this.#write(channel, entry, now, undefined)
  }

  /** Like `write`, but creates no channel once there are `max` channels for which `counts` returns `true`. */
  async writeWithin(
    channel: string,
    entry: MessageEntry,
    { max, counts }: { max: number; counts(channel: string): boolean },
  ): Promise<'written' | 'full'> {
    if (!counts(channel) || (await this.exists(channel))) return this.#write(channel, entry, this.#now(), undefined)

    // Free the places of the channels whose messages have expired.
    const unlist = (name: string) => this.#redis.eval(unlistScript, 2, this.#keys(name).order, this.#channels, name)
    await Promise.all((await this.list()).filter(counts).map(unlist))

    const uncounted = (await this.list()).filter((name) => !counts(name))
    return this.#write(channel, entry, this.#now(), max + uncounted.length)
  }

  async #write(channel: string, entry: MessageEntry, now: number, maxListed: number | undefined) {
    const { counter, order, bodies, revisions, times } = this.#keys(channel)
    const { posted, links } = channelIndexKeys(this.#prefix, channel)
    const { id, ...body } = entry
    const signedBody = this.#recordCrypto.wrap('message', `${channel}/${id}`, body)
    const signedNow = this.#recordCrypto.wrap('channel', channel, now)

    const keys = [counter, order, bodies, revisions, times, this.#channels, lossKey(this.#prefix), posted, links]
    const args = [id, signedBody, maxMessages, now, channel, signedNow, keepForSeconds, this.#held.lowestFreeSeq]
    const seq = await this.#redis.eval(writeScript, keys.length, ...keys, ...args, maxListed ?? '', encodeLinks(entry))
    if (seq === -1) return 'full'

    const isChanged = seq !== 0
    if (isChanged) {
      this.#track(channel, { revision: Number(seq) })
      await this.#redis.publish(`${this.#prefix}:chan`, channel)
    }
    return 'written'
  }

  /** Moves the held messages from memory to Redis. Rejects if Redis still isn't accepting writes. */
  async storeHeld(): Promise<void> {
    for (const { channel, id, author, message, at } of this.#held.list()) {
      await this.write(channel, { id, author, message }, Date.parse(at))
      this.#held.delete(id)
    }
  }

  /** Returns the channel's revision for the `RecordMonitor`, or `undefined` if its data is missing. */
  async #readRevision(channel: string): Promise<RecordState | undefined> {
    const { counter, order, bodies } = this.#keys(channel)
    const seq = await this.#redis.eval(revisionScript, 4, counter, order, bodies, this.#channels, channel)
    return seq === null ? undefined : { revision: Number(seq) }
  }

  /** Returns the names of all channels. */
  async list(): Promise<string[]> {
    const times = await this.#redis.hgetall(this.#channels)
    return Object.keys(times).filter((name) => this.#recordCrypto.unwrap('channel', name, times[name]) !== undefined)
  }

  async exists(channel: string): Promise<boolean> {
    return (await this.#redis.exists(this.#keys(channel).order)) === 1
  }

  /** Returns a stored message, or `undefined` if the channel has none with this ID. */
  async find(channel: string, id: string): Promise<MessageEntry | undefined> {
    const signedBody = await this.#redis.hget(this.#keys(channel).bodies, id)
    const body = this.#recordCrypto.unwrap<MessageBody>('message', `${channel}/${id}`, signedBody)
    return body && { id, ...body }
  }

  /** Returns the `count` stored messages that changed last. */
  newest(channel: string, count: number): Promise<StoredMessage[]> {
    return this.#readStored(channel, 0, count)
  }

  async has(channel: string, id: string): Promise<boolean> {
    return (await this.#redis.zscore(this.#keys(channel).order, id)) !== null
  }

  /** Returns the latest state of each message that was added or edited after `seq`, oldest change first. */
  async after(channel: string, seq: number): Promise<StoredMessage[]> {
    const stored = await this.#unlessFailing(channel, this.#readStored(channel, seq), [])
    return this.#withHeld(channel, stored, (message) => message.seq > seq)
  }

  /** Returns those of the messages that exist, oldest change first. */
  async read(channel: string, ids: readonly string[]): Promise<StoredMessage[]> {
    if (ids.length === 0) return []

    const stored = await this.#unlessFailing(channel, this.#readRows(channel, readByIdScript, ids), [])
    return this.#withHeld(channel, stored, ({ id }) => ids.includes(id))
  }

  /** Returns what is known about the channel without reading its messages. */
  outline(channel: string): Promise<ChannelOutline> {
    return this.#unlessFailing(channel, this.#readOutline(channel), { seq: 0, links: new Map(), recentIds: [] })
  }

  /**
   * Returns the last `count` messages that were posted before a time, or at all, and any others with the same time as
   * the oldest. `fromMs` is that time, or `undefined` if there are no earlier messages. Call `outline` first, which
   * repairs the index. Held messages are left out, because they follow the outline's `seq`.
   */
  async posted(
    channel: string,
    beforeMs: number | undefined,
    count: number,
  ): Promise<{ messages: StoredMessage[]; fromMs: number | undefined }> {
    const listing = this.#index.listPosted(channel, beforeMs, count)
    const { ids, fromMs } = await this.#unlessFailing(channel, listing, { ids: [], fromMs: undefined })
    return { messages: await this.read(channel, ids), fromMs }
  }

  async #readOutline(channel: string): Promise<ChannelOutline> {
    const outline = await this.#index.readOutline(channel)
    if (outline.isComplete) return outline

    await this.#index.rebuild(channel, await this.#readStored(channel, 0))
    return this.#index.readOutline(channel)
  }

  /** Returns `fallback` if the read fails while messages are held, because those tell the user about the failure. */
  #unlessFailing<T>(channel: string, read: Promise<T>, fallback: NoInfer<T>): Promise<T> {
    const hasHeld = this.#held.list().some((message) => message.channel === channel)
    return hasHeld ? bestEffort(read, 'the held messages say that Redis fails', fallback) : read
  }

  #withHeld(channel: string, stored: StoredMessage[], isWanted: (held: StoredMessage) => boolean): StoredMessage[] {
    const held = this.#held.list().filter((message) => message.channel === channel && isWanted(message))
    const unstored = held.filter((message) => !stored.some(({ id }) => id === message.id))
    return [...stored, ...unstored].sort((a, b) => a.seq - b.seq)
  }

  #readStored(channel: string, seq: number, limit = maxMessages): Promise<StoredMessage[]> {
    return this.#readRows(channel, readAfterScript, [seq, limit])
  }

  async #readRows(channel: string, script: string, args: readonly (string | number)[]): Promise<StoredMessage[]> {
    const { order, bodies, revisions, times } = this.#keys(channel)
    const flat = (await this.#redis.eval(script, 4, order, bodies, revisions, times, ...args)) as string[]

    const messages: StoredMessage[] = []
    for (let i = 0; i < flat.length; i += valuesPerMessage) {
      const id = flat[i]!
      const [messageSeq, revision, signedBody, timeMs] = flat.slice(i + 1, i + valuesPerMessage)
      const body = this.#recordCrypto.unwrap<MessageBody>('message', `${channel}/${id}`, signedBody)
      // Skip a message with an invalid signature, because Quorum didn't write it.
      if (!body) continue

      messages.push({
        id,
        seq: Number(messageSeq),
        channel,
        revision: Number(revision),
        at: new Date(Number(timeMs)).toISOString(),
        ...body,
      })
    }
    return messages.sort((a, b) => a.seq - b.seq)
  }

  /** Calls `changed` whenever the channel may have new or edited messages. Returns a function that unsubscribes. */
  listen(channel: string, changed: () => void): () => void {
    const listeners = this.#listeners.get(channel) ?? new Set()
    this.#listeners.set(channel, listeners.add(changed))
    return () => {
      listeners.delete(changed)
      if (listeners.size === 0) this.#listeners.delete(channel)
    }
  }
}
