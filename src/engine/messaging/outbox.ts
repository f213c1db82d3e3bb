/**
 * The outbox. Any process stores a card in Redis with `BullOutbox.put`, and the process that is connected to the chat
 * sends it (delivery.ts). Only the newest state is kept: 10 %, 20 % and 30 % during a rate limit cause one edit.
 *
 *     card:KEY         hash: the signed content (`sealed`), and the fields of `StoredCard`, and `hidden:ID` for each
 *                      button that is no longer offered
 *     lane:LANE        sorted set: the unsent cards of one thread or pasted block, which must appear in order
 *     lanes:PLATFORM   set: the lanes with unsent cards, so that they are found again after a crash
 *     lanes-held       set: the lanes whose delivery is delayed because only progress waits in them
 *
 * Each check and its write are one Lua script, so that a state that is stored during a delivery is not lost.
 */
import { firstCardOfBlock } from '../../core/cards/card-keys.ts'
import type { Card, Outbox, PutCondition } from '../../core/cards/outbox.ts'
import { isTransientState } from '../../core/cards/sending.ts'
import { type ActionId, listActionIds } from '../../core/message.ts'
import type { PressedButton } from '../../core/order.ts'
import { openQueue, type Queue } from '../store/queues.ts'
import type { RecordCrypto } from '../store/record-crypto.ts'
import type { RecordState, TrackRecord } from '../store/record-monitor.ts'
import type { Redis } from '../store/redis.ts'

/** A card as it is stored: its newest state, and which version people see. */
export interface StoredCard extends Card {
  /** Goes up with each new state. */
  version: number
  /** The version that was sent last, 0 if none was. */
  sent: number
  /** The platform's own id of the message, once it is posted. */
  posted?: string
  /** Posting has begun. After a crash the message may exist although its id is not stored. */
  posting: boolean
  /** Every attempt to post it has met a rate limit, so no message exists in spite of `posting`. */
  wasThrottled?: boolean
  /** The message that could not be edited any more, and the version of the card at that time. */
  replaced?: { posted: string; version: number } | undefined
  /** Its files have been shown. */
  attached: boolean
  /** The buttons that people no longer see. `message` keeps them, so that a click which is under way still works. */
  hiddenActions?: ActionId[]
}

type PutResult = 'stored' | 'unchanged' | 'outdated'
type ButtonVisibility = 'hidden' | 'offered'

/** How long a card is kept after its last change, or after its `neededAtMs`. Buttons of older cards do nothing. */
const keepForSeconds = 14 * 24 * 3600
/** Files need the id of their card's message, which is usually stored by then. */
const filesDelayMs = 250
/** Attempts are practically unlimited, so that the newest state of each card is sent even after an outage of hours. */
const jobOptions = { attempts: 100_000, backoff: { type: 'delivery' }, removeOnComplete: true, removeOnFail: true }

export const laneOf = (card: Pick<Card, 'key' | 'target' | 'thread'>) =>
  `${card.target}|${firstCardOfBlock(card.thread ?? card.key)}`
export const platformOf = (target: string) => target.slice(0, target.indexOf(':'))
export const deliveryQueue = (platform: string) => `deliver-${platform}`

/** Stores cards, and queues the BullMQ jobs that deliver them. */
export class BullOutbox implements Outbox {
  readonly #cards: CardStore
  readonly #queues = new Map<string, Queue>()
  readonly #installation: { redis: Redis; prefix: string }

  constructor(redis: Redis, prefix: string, recordCrypto: RecordCrypto) {
    this.#cards = new CardStore(redis, prefix, recordCrypto)
    this.#installation = { redis, prefix }
  }

  /** Returns false if a later state of the card is stored already. */
  async put(card: Card, condition?: PutCondition): Promise<boolean> {
    const result = await this.#cards.put(card, condition)
    if (result === 'stored') {
      const jobId = await this.queueLane(laneOf(card))
      // Queued, running and stale cards are transient. Any other, such as a result or a question, is urgent.
      if (!isTransientState(card)) await this.resumeHeldLane(laneOf(card), jobId)
    }
    return result !== 'outdated'
  }

  find = (key: string): Promise<StoredCard | undefined> => this.#cards.get(key)

  hideButton(button: PressedButton): Promise<void> {
    return this.#showButtonAs('hidden', button)
  }

  restoreButton(button: PressedButton): Promise<void> {
    return this.#showButtonAs('offered', button)
  }

  async #showButtonAs(visibility: ButtonVisibility, { card: key, action }: PressedButton): Promise<void> {
    const card = await this.#cards.get(key)
    if (!card || !listActionIds(card.message).includes(action)) return

    await this.#cards.setButtonVisibility(card, action, visibility)
    await this.queueLane(laneOf(card))
  }

  /** At most one delivery of a lane runs, which keeps the order. One more waits, for states that the first has missed. */
  async queueLane(lane: string): Promise<string> {
    const queue = this.#queue(platformOf(lane))
    const { id } = await queue.add('lane', { lane }, { deduplication: { id: lane, keepLastIfActive: true } })
    return id!
  }

  /** Files have a delivery of their own, so that a failing upload does not hold up the lane. */
  async queueFiles({ key, target }: Card): Promise<void> {
    const queue = this.#queue(platformOf(target))
    await queue.add('files', { filesOf: key }, { deduplication: { id: `files-${key}` }, delay: filesDelayMs })
  }

  /** A result must not sit out a delay that was meant for progress. Any other delay, such as a backoff, stays. */
  async resumeHeldLane(lane: string, jobId: string): Promise<void> {
    if ((await this.#cards.releaseHold(lane)) === 'not-held') return
    const job = await this.#queue(platformOf(lane)).getJob(jobId)
    // Promoting fails if the delay has ended by itself meanwhile.
    await job?.promote().catch(() => {})
  }

  #queue(platform: string): Queue {
    const queue = this.#queues.get(platform) ?? openQueue(deliveryQueue(platform), this.#installation, jobOptions)
    this.#queues.set(platform, queue)
    return queue
  }

  async close(): Promise<void> {
    await Promise.all([...this.#queues.values()].map((queue) => queue.close()))
  }
}

/**
 * KEYS card lane lanes counter; ARGV key sealed order laneName seconds ifVersion actionIds. A lower `order` is a late
 * write, such as "running" after "done", and is dropped. A card that waits already keeps its position in the lane (NX).
 * A hidden button stays hidden only while each new state has it. `actionIds` has a space before and after each id.
 */
const putScript = `
local order = redis.call('HGET', KEYS[1], 'order')
if order and tonumber(order) > tonumber(ARGV[3]) then return {'outdated'} end
if ARGV[6] ~= '' and redis.call('HGET', KEYS[1], 'version') ~= ARGV[6] then return {'outdated'} end
if redis.call('HGET', KEYS[1], 'sealed') == ARGV[2] then
  redis.call('HSET', KEYS[1], 'order', ARGV[3])
  return {'unchanged'}
end
redis.call('HSET', KEYS[1], 'sealed', ARGV[2], 'order', ARGV[3])
for _, field in ipairs(redis.call('HKEYS', KEYS[1])) do
  local action = string.match(field, '^hidden:(.+)$')
  if action and not string.find(ARGV[7], ' ' .. action .. ' ', 1, true) then redis.call('HDEL', KEYS[1], field) end
end
local version = redis.call('HINCRBY', KEYS[1], 'version', 1)
if redis.call('TTL', KEYS[1]) < tonumber(ARGV[5]) then redis.call('EXPIRE', KEYS[1], ARGV[5]) end
redis.call('ZADD', KEYS[2], 'NX', redis.call('INCR', KEYS[4]), ARGV[1])
redis.call('SADD', KEYS[3], ARGV[4])
return {'stored', version}`

/**
 * KEYS card lane lanes counter; ARGV key field mark laneName. An empty `mark` removes the field. A change makes a new
 * version of the card. It is queued only if there is a message to edit: a card that Slack could show only through a
 * response URL would appear a second time.
 */
const buttonScript = `
if redis.call('HEXISTS', KEYS[1], 'sealed') == 0 then return end
if (redis.call('HGET', KEYS[1], ARGV[2]) or '') == ARGV[3] then return end
if ARGV[3] == '' then redis.call('HDEL', KEYS[1], ARGV[2]) else redis.call('HSET', KEYS[1], ARGV[2], ARGV[3]) end
redis.call('HINCRBY', KEYS[1], 'version', 1)
if redis.call('HEXISTS', KEYS[1], 'posted') == 0 then return end
redis.call('ZADD', KEYS[2], 'NX', redis.call('INCR', KEYS[4]), ARGV[1])
redis.call('SADD', KEYS[3], ARGV[4])`

/** KEYS card; ARGV seconds. Redis 6.2 has no EXPIRE that only extends. */
const keepScript = `if redis.call('TTL', KEYS[1]) < tonumber(ARGV[1]) then redis.call('EXPIRE', KEYS[1], ARGV[1]) end`

/**
 * KEYS card lane; ARGV key version posted. The card leaves its lane unless a newer state was stored meanwhile. A forged
 * version such as "01" never equals the number that was parsed from it, so its card leaves too, or it would be sent forever.
 */
const sentScript = `
redis.call('HSET', KEYS[1], 'sent', ARGV[2], 'posted', ARGV[3])
redis.call('HDEL', KEYS[1], 'posting')
local version = redis.call('HGET', KEYS[1], 'version') or ''
local isForged = #version > 15 or not string.match(version, '^[1-9]%d*$')
if version == ARGV[2] or isForged then redis.call('ZREM', KEYS[2], ARGV[1]) end`

/** KEYS card lane; ARGV key sealed. Removes a card that cannot be read, unless a new state was stored meanwhile. */
const dropScript = `
if (redis.call('HGET', KEYS[1], 'sealed') or '') ~= ARGV[2] then return 0 end
redis.call('DEL', KEYS[1])
return redis.call('ZREM', KEYS[2], ARGV[1])`

/** Cards are signed, so that somebody who can write to Redis cannot show people another text above a button. */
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
    // The monitor compares the versions that this process wrote with those in Redis, to notice lost writes.
    this.#track = recordCrypto.monitor.register('card', (key) => this.#readRevision(key))
  }

  #cardKey = (key: string) => `${this.#prefix}:card:${key}`
  #laneKey = (lane: string) => `${this.#prefix}:lane:${lane}`
  #heldLanesKey = () => `${this.#prefix}:lanes-held`
  #lanesKey = (platform: string) => `${this.#prefix}:lanes:${platform}`

  /** Lists the keys that a script needs to store a version of the card and queue it in its lane. */
  #listScriptKeys(card: Card): string[] {
    const lanesKey = this.#lanesKey(platformOf(card.target))
    return [this.#cardKey(card.key), this.#laneKey(laneOf(card)), lanesKey, `${this.#prefix}:lane-counter`]
  }

  async put(card: Card & Pick<StoredCard, 'hiddenActions'>, { ifVersion }: PutCondition = {}): Promise<PutResult> {
    // Callers often put a changed copy of a stored card. Its hidden buttons have fields of their own.
    const { key, order, neededAtMs = 0, hiddenActions: _hiddenActions, ...content } = card
    const lane = laneOf(card)

    // The card of a change that is scheduled for next month must last until then, and so must the head of its thread.
    const waitSeconds = Math.max(0, Math.ceil((neededAtMs - Date.now()) / 1000))
    const keepSeconds = keepForSeconds + waitSeconds
    if (waitSeconds > 0 && card.thread !== undefined) {
      await this.#redis.eval(keepScript, 1, this.#cardKey(card.thread), keepSeconds)
    }

    const keys = this.#listScriptKeys(card)
    const sealed = this.#recordCrypto.wrap('card', key, content)
    const actionIds = ` ${listActionIds(card.message).join(' ')} `
    const args = [key, sealed, order, lane, keepSeconds, ifVersion ?? '', actionIds]
    const [result, version] = (await this.#redis.eval(putScript, keys.length, ...keys, ...args)) as [PutResult, number]
    if (result === 'stored') this.#track(key, { revision: version })
    return result
  }

  async setButtonVisibility(card: Card, action: ActionId, visibility: ButtonVisibility): Promise<void> {
    const keys = this.#listScriptKeys(card)
    const mark = visibility === 'hidden' ? this.#recordCrypto.wrap('hidden', card.key, action) : ''
    await this.#redis.eval(buttonScript, keys.length, ...keys, card.key, `hidden:${action}`, mark, laneOf(card))
  }

  async #readRevision(key: string): Promise<RecordState | undefined> {
    const card = this.#cardKey(key)
    const [version, hasText] = await Promise.all([
      this.#redis.hget(card, 'version'),
      this.#redis.hexists(card, 'sealed'),
    ])
    return hasText ? { revision: Number(version) } : undefined
  }

  /** Undefined for a card that is not stored, or that this installation has not signed. */
  async get(key: string): Promise<StoredCard | undefined> {
    const hash = await this.#redis.hgetall(this.#cardKey(key))
    const content = this.#recordCrypto.unwrap<Omit<Card, 'key' | 'order'>>('card', key, hash.sealed)
    if (!content) return undefined

    const posted = this.#recordCrypto.unwrap<string>('posted', key, hash.posted)
    const card: StoredCard = {
      ...content,
      key,
      order: Number(hash.order),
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

  /** The card that has waited longest in this lane, after the first `skipped` ones. */
  async first(lane: string, skipped = 0): Promise<string | undefined> {
    return (await this.#redis.zrange(this.#laneKey(lane), String(skipped), String(skipped)))[0]
  }

  async listWaiting(lane: string): Promise<string[]> {
    return this.#redis.zrange(this.#laneKey(lane), '0', '-1')
  }

  async hold(lane: string): Promise<void> {
    await this.#redis.sadd(this.#heldLanesKey(), lane)
  }

  async releaseHold(lane: string): Promise<'released' | 'not-held'> {
    return (await this.#redis.srem(this.#heldLanesKey(), lane)) === 1 ? 'released' : 'not-held'
  }

  async lanes(platform: string): Promise<string[]> {
    return this.#redis.smembers(this.#lanesKey(platform))
  }

  async closeLaneIfEmpty(lane: string): Promise<void> {
    const script = `if redis.call('EXISTS', KEYS[1]) == 0 then redis.call('SREM', KEYS[2], ARGV[1]) end`
    await this.#redis.eval(script, 2, this.#laneKey(lane), this.#lanesKey(platformOf(lane)), lane)
  }

  /** Called before a post, so that after a crash the sender searches for the message instead of posting a second one. */
  async markPosting(key: string, state: '1' | 'throttled' = '1'): Promise<void> {
    await this.#redis.hset(this.#cardKey(key), 'posting', state)
  }

  async markAttached(key: string): Promise<void> {
    await this.#redis.hset(this.#cardKey(key), 'attached', '1')
  }

  /** Gives up the message of a card, so that the card is posted again with its files. */
  async replaceMessage({ key, version }: StoredCard, posted: string): Promise<void> {
    await this.#redis
      .multi()
      .hset(this.#cardKey(key), 'replaced', this.#recordCrypto.wrap('replaced', key, { posted, version }))
      .hdel(this.#cardKey(key), 'posted', 'posting', 'attached')
      .exec()
  }

  /** Posts and edits by this process. delivery-monitor.ts calls a chat stuck if this stands still while a card is overdue. */
  countSent(platform: string): number {
    return this.#sentCounts.get(platform) ?? 0
  }

  async markSent(card: StoredCard, posted: string): Promise<void> {
    const platform = platformOf(card.target)
    this.#sentCounts.set(platform, this.countSent(platform) + 1)

    const keys = [this.#cardKey(card.key), this.#laneKey(laneOf(card))]
    const args = [card.key, String(card.version), this.#recordCrypto.wrap('posted', card.key, posted)]
    await this.#redis.eval(sentScript, keys.length, ...keys, ...args)
  }

  /** Puts a card back at the front of its lane, when it has left the lane and its newest state may not have been shown. */
  async requeue(lane: string, key: string): Promise<void> {
    await this.#redis
      .multi()
      .zadd(this.#laneKey(lane), 0, key)
      .sadd(this.#lanesKey(platformOf(lane)), lane)
      .exec()
  }

  /** Removes a card that `get` cannot read. `readable`: a valid state was stored meanwhile, and stays. */
  async drop(lane: string, key: string): Promise<'forged' | 'absent' | 'readable'> {
    const sealed = (await this.#redis.hget(this.#cardKey(key), 'sealed')) ?? ''
    if (this.#recordCrypto.unwrap('card', key, sealed)) return 'readable'
    await this.#redis.eval(dropScript, 2, this.#cardKey(key), this.#laneKey(lane), key, sealed)
    return sealed === '' ? 'absent' : 'forged'
  }

  async removeFromLane(lane: string, key: string): Promise<void> {
    await this.#redis.zrem(this.#laneKey(lane), key)
  }
}
