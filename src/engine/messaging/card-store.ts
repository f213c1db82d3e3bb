/**
 * Stores the outbox's cards, and which of them are still to be sent. The Redis keys, whose names can't change
 * because they are stored, are:
 *
 *     card:KEY         hash: the signed content (`sealed`), the card's stage (`order`), the other fields of
 *                      `StoredCard`, and `hidden:ID` for each hidden button
 *     lane:THREAD      sorted set: the thread's unsent cards, in order
 *     lanes:PLATFORM   set: the threads that have unsent cards, so that we can find them after a crash
 *     lanes-held       set: the threads whose delivery is delayed and that only have progress updates waiting
 *
 * Each check runs in the same Lua script as its write, so that a state stored during a delivery isn't lost.
 */
import { firstCardOfBlock } from '../../core/cards/card-keys.ts'
import { type Card, keepCardsSeconds, type PutCondition } from '../../core/cards/outbox.ts'
import type { ActionId } from '../../core/message.ts'
import type { RecordCrypto } from '../store/record-crypto.ts'
import type { RecordState, TrackRecord } from '../store/record-monitor.ts'
import type { Redis } from '../store/redis.ts'

/** A card as stored in Redis: its latest state, plus how far its delivery has got. */
export interface StoredCard extends Card {
  /** Incremented with each new state. */
  version: number
  /** The last version that was sent, or 0 if none has been. */
  sent: number
  /** The chat platform's ID for the message. Undefined until the card has been posted. */
  posted?: string
  /** Whether posting has started. After a crash, the message may exist even though its ID wasn't stored. */
  posting: boolean
  /** Set if every attempt to post was rate-limited, so no message exists even though `posting` is true. */
  wasThrottled?: boolean
  /** An earlier message that could no longer be edited, and the card's version at that time. */
  replaced?: { posted: string; version: number } | undefined
  /** Whether the delivery of the card's files has finished. */
  attached: boolean
  /** Buttons that users no longer see. They stay in `message` so that a click that is already in flight still works. */
  hiddenActions?: ActionId[]
}

type PutResult = 'stored' | 'unchanged' | 'outdated'
export type ButtonVisibility = 'hidden' | 'offered'

/**
 * Returns the ID of the thread in which the card is delivered, in the form `TARGET|KEY`. `KEY` is the card that starts
 * the thread, or the first card of the pasted block that it belongs to.
 */
export const deliveryThreadOf = (card: Pick<Card, 'key' | 'target' | 'thread'>) =>
  `${card.target}|${firstCardOfBlock(card.thread ?? card.key)}`
/** Returns the platform prefix of a target or thread ID, such as `slack`. */
export const platformOf = (target: string) => target.slice(0, target.indexOf(':'))

export const listButtonIds = ({ message }: Card): ActionId[] => (message.actions ?? []).map(({ id }) => id)

/** The start of the two scripts that store a new version of a card. Its keys come from `CardStore.#listScriptKeys`. */
const cardScriptHeader = `
local cardKey, unsentKey, threadsKey, counterKey = unpack(KEYS)
local function addToUnsent(card, threadId)
  -- With NX, a card that is already waiting keeps its position.
  redis.call('ZADD', unsentKey, 'NX', redis.call('INCR', counterKey), card)
  redis.call('SADD', threadsKey, threadId)
end`

/**
 * Stores a new state of a card and adds the card to its thread's unsent cards. A write with an earlier stage is late
 * (such as "running" after "done") and is dropped. `ifVersion` is empty if there is no such condition, and `buttonIds`
 * has a space before and after each ID.
 */
const putScript = `
${cardScriptHeader}
local card, content, stage, threadId, keepSeconds, ifVersion, buttonIds = unpack(ARGV)

local storedStage = redis.call('HGET', cardKey, 'order')
if storedStage and tonumber(storedStage) > tonumber(stage) then return {'outdated'} end
if ifVersion ~= '' and redis.call('HGET', cardKey, 'version') ~= ifVersion then return {'outdated'} end
if redis.call('HGET', cardKey, 'sealed') == content then
  redis.call('HSET', cardKey, 'order', stage)
  return {'unchanged'}
end
redis.call('HSET', cardKey, 'sealed', content, 'order', stage)

-- A hidden button stays hidden only as long as each new state includes it.
for _, field in ipairs(redis.call('HKEYS', cardKey)) do
  local buttonId = string.match(field, '^hidden:(.+)$')
  if buttonId and not string.find(buttonIds, ' ' .. buttonId .. ' ', 1, true) then
    redis.call('HDEL', cardKey, field)
  end
end

local version = redis.call('HINCRBY', cardKey, 'version', 1)
if redis.call('TTL', cardKey) < tonumber(keepSeconds) then redis.call('EXPIRE', cardKey, keepSeconds) end
addToUnsent(card, threadId)
return {'stored', version}`

/**
 * Hides a button, or restores it if `mark` is empty. A change creates a new version of the card. The card is only
 * queued if it has a message to edit, because a card that Slack could only show through a response URL would appear
 * twice.
 */
const buttonScript = `
${cardScriptHeader}
local card, field, mark, threadId = unpack(ARGV)

if redis.call('HEXISTS', cardKey, 'sealed') == 0 then return end
if (redis.call('HGET', cardKey, field) or '') == mark then return end
if mark == '' then redis.call('HDEL', cardKey, field) else redis.call('HSET', cardKey, field, mark) end
redis.call('HINCRBY', cardKey, 'version', 1)
if redis.call('HEXISTS', cardKey, 'posted') == 1 then addToUnsent(card, threadId) end`

/** Extends a card's TTL but never shortens it, which `EXPIRE` can't do in Redis 6.2. */
const keepScript = `
local cardKey, seconds = KEYS[1], ARGV[1]
if redis.call('TTL', cardKey) < tonumber(seconds) then redis.call('EXPIRE', cardKey, seconds) end`

/**
 * Marks a version as sent and removes the card from the unsent ones, unless a newer state was stored in the meantime. A
 * card with a forged version such as "01" is removed too. It would never equal the parsed number, so we'd resend it
 * forever.
 */
const sentScript = `
local cardKey, unsentKey = unpack(KEYS)
local card, sentVersion, messageId = unpack(ARGV)

redis.call('HSET', cardKey, 'sent', sentVersion, 'posted', messageId)
redis.call('HDEL', cardKey, 'posting')
local version = redis.call('HGET', cardKey, 'version') or ''
local isForged = #version > 15 or not string.match(version, '^[1-9]%d*$')
if version == sentVersion or isForged then redis.call('ZREM', unsentKey, card) end`

/** Deletes an unreadable card, unless a new state was stored in the meantime. */
const dropScript = `
local cardKey, unsentKey = unpack(KEYS)
local card, unreadableContent = unpack(ARGV)

if (redis.call('HGET', cardKey, 'sealed') or '') ~= unreadableContent then return 0 end
redis.call('DEL', cardKey)
return redis.call('ZREM', unsentKey, card)`

/** Removes a thread from the set of those with unsent cards, unless it still has some. */
const forgetThreadScript = `
local unsentKey, threadsKey = unpack(KEYS)
local threadId = ARGV[1]
if redis.call('EXISTS', unsentKey) == 0 then redis.call('SREM', threadsKey, threadId) end`

/**
 * Reads and writes cards in Redis, and tracks which are unsent. Cards are signed, so that someone with write access to
 * Redis can't change the text that users see above a button.
 */
export class CardStore {
  readonly #redis: Redis
  readonly #prefix: string
  readonly #recordCrypto: RecordCrypto
  readonly #track: TrackRecord
  readonly #sentCounts = new Map<string, number>()

  constructor(redis: Redis, prefix: string, recordCrypto: RecordCrypto) {
    this.#redis = redis
    this.#prefix = prefix
    this.#recordCrypto = recordCrypto
    // Register with the monitor, which detects lost writes by comparing the versions we wrote with those in Redis.
    this.#track = recordCrypto.monitor.register('card', (key) => this.#readRevision(key))
  }

  #cardKey = (key: string) => `${this.#prefix}:card:${key}`
  #unsentKey = (threadId: string) => `${this.#prefix}:lane:${threadId}`
  #threadsKey = (platform: string) => `${this.#prefix}:lanes:${platform}`
  #heldThreadsKey = () => `${this.#prefix}:lanes-held`

  /** Returns the Redis keys that a script needs to store a version of the card and add it to the unsent ones. */
  #listScriptKeys(card: Card): string[] {
    return [
      this.#cardKey(card.key),
      this.#unsentKey(deliveryThreadOf(card)),
      this.#threadsKey(platformOf(card.target)),
      `${this.#prefix}:lane-counter`,
    ]
  }

  async put(card: Card & Pick<StoredCard, 'hiddenActions'>, { ifVersion }: PutCondition = {}): Promise<PutResult> {
    // Leave out `hiddenActions`, which is stored in separate fields. Callers often pass a modified copy of a stored
    // card.
    const { key, stage, neededAtMs = 0, hiddenActions: _hiddenActions, ...content } = card

    // Keep the card until it is needed, such as for a change scheduled for next month. Do the same for its thread's
    // root.
    const waitSeconds = Math.max(0, Math.ceil((neededAtMs - Date.now()) / 1000))
    const keepSeconds = keepCardsSeconds + waitSeconds
    if (waitSeconds > 0 && card.thread !== undefined) {
      await this.#redis.eval(keepScript, 1, this.#cardKey(card.thread), keepSeconds)
    }

    const keys = this.#listScriptKeys(card)
    const signed = this.#recordCrypto.wrap('card', key, content)
    const buttonIds = ` ${listButtonIds(card).join(' ')} `
    const args = [key, signed, stage, deliveryThreadOf(card), keepSeconds, ifVersion ?? '', buttonIds]
    const [result, version] = (await this.#redis.eval(putScript, keys.length, ...keys, ...args)) as [PutResult, number]
    if (result === 'stored') this.#track(key, { revision: version })
    return result
  }

  async setButtonVisibility(card: Card, action: ActionId, visibility: ButtonVisibility): Promise<void> {
    const keys = this.#listScriptKeys(card)
    // The mark is signed, so that someone with access to Redis can't hide a button.
    const mark = visibility === 'hidden' ? this.#recordCrypto.wrap('hidden', card.key, action) : ''
    await this.#redis.eval(
      buttonScript,
      keys.length,
      ...keys,
      card.key,
      `hidden:${action}`,
      mark,
      deliveryThreadOf(card),
    )
  }

  async #readRevision(key: string): Promise<RecordState | undefined> {
    const card = this.#cardKey(key)
    const [version, hasContent] = await Promise.all([
      this.#redis.hget(card, 'version'),
      this.#redis.hexists(card, 'sealed'),
    ])
    return hasContent ? { revision: Number(version) } : undefined
  }

  /** Returns the stored card, or `undefined` if it doesn't exist or wasn't signed by this installation. */
  async get(key: string): Promise<StoredCard | undefined> {
    const hash = await this.#redis.hgetall(this.#cardKey(key))
    const content = this.#recordCrypto.unwrap<Omit<Card, 'key' | 'stage'>>('card', key, hash.sealed)
    if (!content) return undefined

    const posted = this.#recordCrypto.unwrap<string>('posted', key, hash.posted)
    const card: StoredCard = {
      ...content,
      key,
      stage: Number(hash.order),
      version: Number(hash.version),
      sent: Number(hash.sent ?? 0),
      posting: hash.posting !== undefined,
      replaced: this.#recordCrypto.unwrap<StoredCard['replaced']>('replaced', key, hash.replaced),
      attached: hash.attached === '1',
    }
    if (posted !== undefined) card.posted = posted
    if (hash.posting === 'throttled') card.wasThrottled = true

    const marks = Object.entries(hash).filter(([field]) => field.startsWith('hidden:'))
    const hiddenActions = marks.flatMap(([, mark]) => this.#recordCrypto.unwrap<ActionId>('hidden', key, mark) ?? [])
    if (hiddenActions.length > 0) card.hiddenActions = hiddenActions
    return card
  }

  /** Returns the key of the thread's first unsent card, after skipping `skippedCount` cards. */
  async findNextWaiting(threadId: string, skippedCount = 0): Promise<string | undefined> {
    const position = String(skippedCount)
    const [key] = await this.#redis.zrange(this.#unsentKey(threadId), position, position)
    return key
  }

  /** Returns the keys of the thread's unsent cards, in order. */
  async listWaiting(threadId: string): Promise<string[]> {
    return this.#redis.zrange(this.#unsentKey(threadId), '0', '-1')
  }

  /** Marks a thread as delayed with only progress updates waiting. See `BullOutbox.resumeHeldThread`. */
  async hold(threadId: string): Promise<void> {
    await this.#redis.sadd(this.#heldThreadsKey(), threadId)
  }

  async releaseHold(threadId: string): Promise<'released' | 'not-held'> {
    const removedCount = await this.#redis.srem(this.#heldThreadsKey(), threadId)
    return removedCount === 1 ? 'released' : 'not-held'
  }

  /** Returns the IDs of the platform's threads that have unsent cards. */
  async listWaitingThreads(platform: string): Promise<string[]> {
    return this.#redis.smembers(this.#threadsKey(platform))
  }

  async forgetThreadIfEmpty(threadId: string): Promise<void> {
    const keys = [this.#unsentKey(threadId), this.#threadsKey(platformOf(threadId))]
    await this.#redis.eval(forgetThreadScript, keys.length, ...keys, threadId)
  }

  /** Marks a post as started, so that after a crash the sender searches for the message instead of posting twice. */
  async markPosting(key: string): Promise<void> {
    await this.#redis.hset(this.#cardKey(key), 'posting', '1')
  }

  /** Records that every attempt to post has been rate-limited, so that the card certainly has no message yet. */
  async markThrottled(key: string): Promise<void> {
    await this.#redis.hset(this.#cardKey(key), 'posting', 'throttled')
  }

  async markAttached(key: string): Promise<void> {
    await this.#redis.hset(this.#cardKey(key), 'attached', '1')
  }

  /** Abandons the card's current message, so that the card and its files are posted again. */
  async replaceMessage({ key, version }: StoredCard, messageId: string): Promise<void> {
    const replaced = this.#recordCrypto.wrap('replaced', key, { posted: messageId, version })
    await this.#redis
      .multi()
      .hset(this.#cardKey(key), 'replaced', replaced)
      .hdel(this.#cardKey(key), 'posted', 'posting', 'attached')
      .exec()
  }

  /**
   * Returns how many posts and edits this process has sent. delivery-monitor.ts considers a chat stuck if this number
   * stops growing while a card is overdue.
   */
  countSent(platform: string): number {
    return this.#sentCounts.get(platform) ?? 0
  }

  /** Records that the message shows this version of the card. If there is a newer one, the card stays unsent. */
  async markSent(card: StoredCard, messageId: string): Promise<void> {
    const platform = platformOf(card.target)
    this.#sentCounts.set(platform, this.countSent(platform) + 1)

    const keys = [this.#cardKey(card.key), this.#unsentKey(deliveryThreadOf(card))]
    const args = [card.key, String(card.version), this.#recordCrypto.wrap('posted', card.key, messageId)]
    await this.#redis.eval(sentScript, keys.length, ...keys, ...args)
  }

  /** Makes a card the first unsent one of its thread, for when its latest state may not have been shown. */
  async requeue(card: Card): Promise<void> {
    const threadId = deliveryThreadOf(card)
    await this.#redis
      .multi()
      .zadd(this.#unsentKey(threadId), 0, card.key)
      .sadd(this.#threadsKey(platformOf(threadId)), threadId)
      .exec()
  }

  /**
   * Removes a card that `get` couldn't read, and returns why it was unreadable. If a valid state has been stored in the
   * meantime, keeps the card and returns `readable`.
   */
  async drop(threadId: string, key: string): Promise<'forged' | 'absent' | 'readable'> {
    const signed = (await this.#redis.hget(this.#cardKey(key), 'sealed')) ?? ''
    if (this.#recordCrypto.unwrap('card', key, signed)) return 'readable'

    await this.#redis.eval(dropScript, 2, this.#cardKey(key), this.#unsentKey(threadId), key, signed)
    return signed ? 'forged' : 'absent'
  }

  /** Removes a card from a thread's unsent ones without sending it. */
  async removeFromWaiting(threadId: string, key: string): Promise<void> {
    await this.#redis.zrem(this.#unsentKey(threadId), key)
  }
}
