/**
 * The outbox for chat cards. Any process can store a card in Redis with `BullOutbox.put`, and the process that is
 * connected to the chat sends it (see delivery.ts). Only the latest state is kept, so updates to 10%, 20% and 30%
 * during a rate limit result in a single edit.
 *
 * Cards that must appear in order (those of one thread, or of one pasted block of commands) form a "lane". The Redis
 * keys are:
 *
 *     card:KEY         hash: the signed content (`sealed`), the fields of `StoredCard`, and `hidden:ID` for each
 *                      hidden button
 *     lane:LANE        sorted set: the lane's unsent cards, in order
 *     lanes:PLATFORM   set: the lanes that have unsent cards, so that we can find them after a crash
 *     lanes-held       set: the lanes whose delivery is delayed and that contain only progress updates
 *
 * Each check runs in the same Lua script as its write, so that a state stored during a delivery isn't lost.
 */
import { firstCardOfBlock } from '../../core/cards/card-keys.ts'
import { type Card, keepCardsSeconds, type Outbox, type PutCondition } from '../../core/cards/outbox.ts'
import { isTransientState } from '../../core/cards/sending.ts'
import type { ActionId } from '../../core/message.ts'
import type { PressedButton } from '../../core/order.ts'
import { openQueue, type Queue } from '../store/queues.ts'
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
type ButtonVisibility = 'hidden' | 'offered'

/** How long to delay a file upload. It needs the ID of the card's message, which is usually stored by then. */
const filesDelayMs = 250
/** Retry practically forever, so that each card's latest state is sent even after an outage that lasts hours. */
const jobOptions = { attempts: 100_000, backoff: { type: 'delivery' }, removeOnComplete: true, removeOnFail: true }

/**
 * Returns the ID of the card's lane, in the form `TARGET|KEY`. `KEY` is the card that starts the thread, or the first
 * card of the pasted block that it belongs to.
 */
export const laneOf = (card: Pick<Card, 'key' | 'target' | 'thread'>) =>
  `${card.target}|${firstCardOfBlock(card.thread ?? card.key)}`
/** Returns the platform prefix of a target or lane ID, such as `slack`. */
export const platformOf = (target: string) => target.slice(0, target.indexOf(':'))
export const deliveryQueue = (platform: string) => `deliver-${platform}`

const listButtonIds = ({ message }: Card): ActionId[] => (message.actions ?? []).map(({ id }) => id)

/** Stores cards, and queues the BullMQ jobs that deliver them. */
export class BullOutbox implements Outbox {
  readonly #cards: CardStore
  readonly #queues = new Map<string, Queue>()
  readonly #installation: { redis: Redis; prefix: string }

  constructor(redis: Redis, prefix: string, recordCrypto: RecordCrypto) {
    this.#cards = new CardStore(redis, prefix, recordCrypto)
    this.#installation = { redis, prefix }
  }

  /** Stores a card and queues its delivery. Returns `false` if a later state of the card is already stored. */
  async put(card: Card, condition?: PutCondition): Promise<boolean> {
    const result = await this.#cards.put(card, condition)
    if (result === 'stored') {
      const jobId = await this.queueLane(laneOf(card))
      // Deliver results and questions without delay. Only the transient states (queued, running, stale) can wait.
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
    if (!card || !listButtonIds(card).includes(action)) return

    await this.#cards.setButtonVisibility(card, action, visibility)
    await this.queueLane(laneOf(card))
  }

  /**
   * Queues a delivery job for the lane and returns its ID. Only one job per lane runs at a time, which preserves the
   * order. One more can wait behind it, to pick up states that the running job missed.
   */
  async queueLane(lane: string): Promise<string> {
    const queue = this.#queue(platformOf(lane))
    const { id } = await queue.add('lane', { lane }, { deduplication: { id: lane, keepLastIfActive: true } })
    return id!
  }

  /** Queues the upload of a card's files as a separate job, so that a failing upload doesn't block the lane. */
  async queueFiles({ key, target }: Card): Promise<void> {
    const queue = this.#queue(platformOf(target))
    await queue.add('files', { filesOf: key }, { deduplication: { id: `files-${key}` }, delay: filesDelayMs })
  }

  /**
   * Ends a lane's delay early if it was only holding back progress updates, so that a result doesn't have to wait.
   * Other delays, such as a retry backoff, are left alone.
   */
  async resumeHeldLane(lane: string, jobId: string): Promise<void> {
    if ((await this.#cards.releaseHold(lane)) === 'not-held') return
    const job = await this.#queue(platformOf(lane)).getJob(jobId)
    // `promote` fails if the delay has expired in the meantime, which is fine.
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
 * Stores a new state of a card and adds the card to its lane. A write with a lower `order` is late (such as "running"
 * after "done") and is dropped. A card that is already in the lane keeps its position (`NX`). A hidden button stays
 * hidden only as long as each new state includes it.
 *
 * KEYS: card, lane, lanes, counter. ARGV: key, sealed, order, laneName, seconds, ifVersion, actionIds (with a space
 * before and after each ID).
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
 * Hides a button, or restores it if `mark` is empty. A change creates a new version of the card. The card is only
 * queued if it has a message to edit, because a card that Slack could only show through a response URL would appear
 * twice.
 *
 * KEYS: card, lane, lanes, counter. ARGV: key, field, mark, laneName.
 */
const buttonScript = `
if redis.call('HEXISTS', KEYS[1], 'sealed') == 0 then return end
if (redis.call('HGET', KEYS[1], ARGV[2]) or '') == ARGV[3] then return end
if ARGV[3] == '' then redis.call('HDEL', KEYS[1], ARGV[2]) else redis.call('HSET', KEYS[1], ARGV[2], ARGV[3]) end
redis.call('HINCRBY', KEYS[1], 'version', 1)
if redis.call('HEXISTS', KEYS[1], 'posted') == 0 then return end
redis.call('ZADD', KEYS[2], 'NX', redis.call('INCR', KEYS[4]), ARGV[1])
redis.call('SADD', KEYS[3], ARGV[4])`

/** Extends a card's TTL but never shortens it, which `EXPIRE` can't do in Redis 6.2. KEYS: card. ARGV: seconds. */
const keepScript = `if redis.call('TTL', KEYS[1]) < tonumber(ARGV[1]) then redis.call('EXPIRE', KEYS[1], ARGV[1]) end`

/**
 * Marks a version as sent and removes the card from its lane, unless a newer state was stored in the meantime. A card
 * with a forged version such as "01" is removed too. It would never equal the parsed number, so we'd resend it forever.
 *
 * KEYS: card, lane. ARGV: key, version, posted.
 */
const sentScript = `
redis.call('HSET', KEYS[1], 'sent', ARGV[2], 'posted', ARGV[3])
redis.call('HDEL', KEYS[1], 'posting')
local version = redis.call('HGET', KEYS[1], 'version') or ''
local isForged = #version > 15 or not string.match(version, '^[1-9]%d*$')
if version == ARGV[2] or isForged then redis.call('ZREM', KEYS[2], ARGV[1]) end`

/** Deletes an unreadable card, unless a new state was stored in the meantime. KEYS: card, lane. ARGV: key, sealed. */
const dropScript = `
if (redis.call('HGET', KEYS[1], 'sealed') or '') ~= ARGV[2] then return 0 end
redis.call('DEL', KEYS[1])
return redis.call('ZREM', KEYS[2], ARGV[1])`

/**
 * Reads and writes cards and lanes in Redis. Cards are signed, so that someone with write access to Redis can't change
 * the text that users see above a button.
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
  #laneKey = (lane: string) => `${this.#prefix}:lane:${lane}`
  #heldLanesKey = () => `${this.#prefix}:lanes-held`
  #lanesKey = (platform: string) => `${this.#prefix}:lanes:${platform}`

  /** Returns the Redis keys that a script needs to store a version of the card and queue it in its lane. */
  #listScriptKeys(card: Card): string[] {
    const lanesKey = this.#lanesKey(platformOf(card.target))
    return [this.#cardKey(card.key), this.#laneKey(laneOf(card)), lanesKey, `${this.#prefix}:lane-counter`]
  }

  async put(card: Card & Pick<StoredCard, 'hiddenActions'>, { ifVersion }: PutCondition = {}): Promise<PutResult> {
    // Leave out `hiddenActions`, which is stored in separate fields. Callers often pass a modified copy of a stored
    // card.
    const { key, order, neededAtMs = 0, hiddenActions: _hiddenActions, ...content } = card
    const lane = laneOf(card)

    // Keep the card until it is needed, such as for a change scheduled for next month. Do the same for its thread's
    // root.
    const waitSeconds = Math.max(0, Math.ceil((neededAtMs - Date.now()) / 1000))
    const keepSeconds = keepCardsSeconds + waitSeconds
    if (waitSeconds > 0 && card.thread !== undefined) {
      await this.#redis.eval(keepScript, 1, this.#cardKey(card.thread), keepSeconds)
    }

    const keys = this.#listScriptKeys(card)
    const sealed = this.#recordCrypto.wrap('card', key, content)
    const actionIds = ` ${listButtonIds(card).join(' ')} `
    const args = [key, sealed, order, lane, keepSeconds, ifVersion ?? '', actionIds]
    const [result, version] = (await this.#redis.eval(putScript, keys.length, ...keys, ...args)) as [PutResult, number]
    if (result === 'stored') this.#track(key, { revision: version })
    return result
  }

  async setButtonVisibility(card: Card, action: ActionId, visibility: ButtonVisibility): Promise<void> {
    const keys = this.#listScriptKeys(card)
    // The mark is signed, so that someone with access to Redis can't hide a button.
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

  /** Returns the stored card, or `undefined` if it doesn't exist or wasn't signed by this installation. */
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

  /** Returns the key of the first card in the lane, after skipping `skipped` cards. */
  async first(lane: string, skipped = 0): Promise<string | undefined> {
    return (await this.#redis.zrange(this.#laneKey(lane), String(skipped), String(skipped)))[0]
  }

  async listWaiting(lane: string): Promise<string[]> {
    return this.#redis.zrange(this.#laneKey(lane), '0', '-1')
  }

  /** Marks a lane as delayed with only progress updates waiting. See `BullOutbox.resumeHeldLane`. */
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

  /** Marks a post as started, so that after a crash the sender searches for the message instead of posting twice. */
  async markPosting(key: string, state: '1' | 'throttled' = '1'): Promise<void> {
    await this.#redis.hset(this.#cardKey(key), 'posting', state)
  }

  async markAttached(key: string): Promise<void> {
    await this.#redis.hset(this.#cardKey(key), 'attached', '1')
  }

  /** Abandons the card's current message, so that the card and its files are posted again. */
  async replaceMessage({ key, version }: StoredCard, posted: string): Promise<void> {
    await this.#redis
      .multi()
      .hset(this.#cardKey(key), 'replaced', this.#recordCrypto.wrap('replaced', key, { posted, version }))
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

  async markSent(card: StoredCard, posted: string): Promise<void> {
    const platform = platformOf(card.target)
    this.#sentCounts.set(platform, this.countSent(platform) + 1)

    const keys = [this.#cardKey(card.key), this.#laneKey(laneOf(card))]
    const args = [card.key, String(card.version), this.#recordCrypto.wrap('posted', card.key, posted)]
    await this.#redis.eval(sentScript, keys.length, ...keys, ...args)
  }

  /** Puts a card back at the front of its lane, for when its latest state may not have been shown. */
  async requeue(lane: string, key: string): Promise<void> {
    await this.#redis
      .multi()
      .zadd(this.#laneKey(lane), 0, key)
      .sadd(this.#lanesKey(platformOf(lane)), lane)
      .exec()
  }

  /**
   * Removes a card that `get` couldn't read, and returns why it was unreadable. If a valid state has been stored in the
   * meantime, keeps the card and returns `readable`.
   */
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
