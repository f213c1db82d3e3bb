/**
 * Gives each web chat message of format 4 an audience, and moves direct messages out of the channel that has their
 * recipient's name. The message's card gets the same readers, so that showing it again doesn't make it public.
 * Both lose the secrets in their texts, which format 4 stored as they were typed.
 *
 * A message that has an `audience` is already converted. Each one is rewritten atomically, and only if it is unchanged.
 */

import { firstCardOfBlock } from '../../../core/cards/card-keys.ts'
import type { Card } from '../../../core/cards/outbox.ts'
import { directTargetOf } from '../../../core/direct-messages.ts'
import type { MessageEntry } from '../../../core/message.ts'
import { redactMessage } from '../../../core/redact.ts'
import { channelKeys, channelListKey, type MessageBody } from '../channel-keys.ts'
import type { Conversion } from '../migration.ts'
import { readRecord } from '../records.ts'
import { rewriteHash } from '../rewrite.ts'
import { scanKeys } from '../scan.ts'
import { type MessageReaders, OldChannel, type WebChatContext } from './old-channel.ts'

/**
 * Moves a message to another log, with its number, revision and time. A channel that this leaves empty is unlisted.
 *
 * KEYS: the old log's counter, order, bodies, revisions and times, the same for the new log, and the list of channels.
 * ARGV: id, old body, new body, old name, new name, the new log's signed time.
 */
const moveScript = `
if redis.call('HGET', KEYS[3], ARGV[1]) ~= ARGV[2] then return end
local lifeMs = redis.call('PTTL', KEYS[3])
local seq = redis.call('ZSCORE', KEYS[2], ARGV[1]) or '1'
if tonumber(seq) > tonumber(redis.call('GET', KEYS[6]) or '0') then redis.call('SET', KEYS[6], seq) end
redis.call('ZADD', KEYS[7], seq, ARGV[1])
redis.call('HSET', KEYS[8], ARGV[1], ARGV[3])
for i = 4, 5 do redis.call('HSET', KEYS[i + 5], ARGV[1], redis.call('HGET', KEYS[i], ARGV[1]) or '1') end
if lifeMs > 0 then for i = 6, 10 do redis.call('PEXPIRE', KEYS[i], lifeMs) end end
redis.call('HSET', KEYS[11], ARGV[5], ARGV[6])
redis.call('ZREM', KEYS[2], ARGV[1])
for i = 3, 5 do redis.call('HDEL', KEYS[i], ARGV[1]) end
if redis.call('EXISTS', KEYS[2]) == 0 then redis.call('HDEL', KEYS[11], ARGV[4]) end`

/**
 * Rewrites a card, and moves it to the lane of its new target if it is waiting for delivery.
 * KEYS: card, old lane, new lane, lanes. ARGV: key, old content, new content, new lane's name.
 */
const cardScript = `
if redis.call('HGET', KEYS[1], 'sealed') ~= ARGV[2] then return end
redis.call('HSET', KEYS[1], 'sealed', ARGV[3])
local position = redis.call('ZSCORE', KEYS[2], ARGV[1])
if not position then return end
redis.call('ZREM', KEYS[2], ARGV[1])
redis.call('ZADD', KEYS[3], position, ARGV[1])
redis.call('SADD', KEYS[4], ARGV[4])`

interface OldMessage {
  entry: MessageEntry
  /** The signed body. Undefined for a card that hasn't been delivered yet. */
  sealed?: string
}

interface OldCard {
  key: string
  content: Omit<Card, 'key' | 'stage'>
  sealed: string
}

export async function* findWebMessages(context: WebChatContext): AsyncGenerator<Conversion> {
  const { redis, prefix } = context
  const undelivered = await listUndeliveredCards(context)
  const names = new Set(undelivered.map(({ content }) => content.target.slice('web:'.length)))
  for await (const { id } of scanKeys(redis, `${prefix}:chan:`, 'hash')) {
    if (id.endsWith(':bodies')) names.add(id.slice(0, -':bodies'.length))
  }

  for (const name of names) {
    const messages = await readMessages(name, undelivered, context)
    const entries = messages.map(({ entry }) => entry)
    const hasMovedMessages = (await redis.exists(channelKeys(prefix, `@${name}`).order)) === 1
    const channel = new OldChannel(name, entries, hasMovedMessages, context)

    // A message's readers depend on the earlier ones that it answers. So convert those last, which keeps them in the
    // channel if we are interrupted.
    for (const old of messages.filter(({ entry }) => entry.audience === undefined).reverse()) {
      yield { kind: 'message', id: `${name}/${old.entry.id}`, apply: () => convert(old, name, channel, context) }
    }
  }
}

async function convert({ entry, sealed }: OldMessage, name: string, channel: OldChannel, context: WebChatContext) {
  const { redis, prefix, recordCrypto, webChat } = context
  const { id, ...oldBody } = entry
  const card = await readCard(id, context)
  const readers = await channel.findReaders(entry, card?.content)

  if (card?.content.target === `web:${name}`) await convertCard(card, readers, context)
  if (sealed === undefined) return

  const message = redactMessage(oldBody.message, { isTyped: oldBody.author !== 'quorum' })
  const body: MessageBody = { ...oldBody, audience: readers.audience, message }
  if (readers.onlyTo !== undefined) body.onlyTo = readers.onlyTo
  const log = readers.isDirect && webChat.hasSignIn ? `@${name}` : name
  const signedBody = recordCrypto.wrap('message', `${log}/${id}`, body)
  const oldKeys = channelKeys(prefix, name)
  if (log === name) return rewriteHash(redis, oldKeys.bodies, { onlyIf: [id, sealed], set: { [id]: signedBody } })

  const keys = [...Object.values(oldKeys), ...Object.values(channelKeys(prefix, log)), channelListKey(prefix)]
  const signedTime = recordCrypto.wrap('channel', log, Number(await redis.hget(oldKeys.times, id)))
  await redis.eval(moveScript, keys.length, ...keys, id, sealed, signedBody, name, log, signedTime)
}

async function convertCard(
  { key, content, sealed }: OldCard,
  { audience, onlyTo, isDirect }: MessageReaders,
  { redis, prefix, recordCrypto }: WebChatContext,
): Promise<void> {
  const converted = { ...content, audience, message: redactMessage(content.message, { isTyped: false }) }
  if (isDirect) converted.target = directTargetOf(content.target)
  else if (onlyTo !== undefined) converted.onlyTo = onlyTo

  const laneIn = (target: string): string => `${target}|${firstCardOfBlock(content.thread ?? key)}`
  const [oldLane, lane] = [laneIn(content.target), laneIn(converted.target)]
  const keys = [`${prefix}:card:${key}`, `${prefix}:lane:${oldLane}`, `${prefix}:lane:${lane}`, `${prefix}:lanes:web`]
  await redis.eval(cardScript, keys.length, ...keys, key, sealed, recordCrypto.wrap('card', key, converted), lane)
}

/** Returns a channel's validly signed messages in the order of posting, followed by its undelivered cards. */
async function readMessages(name: string, undelivered: readonly OldCard[], context: WebChatContext) {
  const { redis, prefix, recordCrypto } = context
  const keys = channelKeys(prefix, name)
  const bodies = await redis.hgetall(keys.bodies)
  const times = await redis.hgetall(keys.times)

  const messages: OldMessage[] = []
  for (const [id, sealed] of Object.entries(bodies)) {
    const body = recordCrypto.verify('message', `${name}/${id}`, sealed)
    const isValid = readRecord('message', id, body).state === 'current'
    if (isValid) messages.push({ entry: { id, ...(body as MessageBody) }, sealed })
  }
  const isCard = ({ entry }: OldMessage): number => Number(entry.author === 'quorum')
  messages.sort((a, b) => Number(times[a.entry.id]) - Number(times[b.entry.id]) || isCard(a) - isCard(b))

  for (const { key: id, content } of undelivered) {
    const { target, thread, onlyTo, audience, message } = content
    if (target !== `web:${name}` || id in bodies || audience !== undefined) continue

    const entry: MessageEntry = { id, author: 'quorum', message }
    if (thread !== undefined) entry.threadId = thread
    if (onlyTo !== undefined) entry.onlyTo = onlyTo
    messages.push({ entry })
  }
  return messages
}

async function listUndeliveredCards(context: WebChatContext): Promise<OldCard[]> {
  const { redis, prefix } = context
  const cards: (OldCard | undefined)[] = []
  for (const lane of await redis.smembers(`${prefix}:lanes:web`)) {
    for (const key of await redis.zrange(`${prefix}:lane:${lane}`, '0', '-1')) cards.push(await readCard(key, context))
  }
  return cards.filter((card) => card !== undefined)
}

async function readCard(key: string, { redis, prefix, recordCrypto }: WebChatContext): Promise<OldCard | undefined> {
  const sealed = (await redis.hget(`${prefix}:card:${key}`, 'sealed')) ?? ''
  const content = recordCrypto.verify('card', key, sealed)
  const isValid = readRecord('card', key, content).state === 'current'
  return isValid ? { key, content: content as OldCard['content'], sealed } : undefined
}
