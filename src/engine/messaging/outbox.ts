/**
 * The outbox: stores cards in Redis until they are delivered. A card is a chat message that is edited as its state
 * changes.
 *
 * Any process can store a card, but only the one that is connected to the chat platform sends it (delivery.ts). Only
 * the newest state is kept. For example, a job that reports 10 %, 20 % and 30 % during a rate limit causes one edit.
 *
 * Each card is a hash. Its `order` rejects a state that arrives after a later one, and `version` and `sent` tell
 * whether people see the newest. Cards that wait are in a lane, a sorted set for each thread, so that they appear in
 * order. The Lua scripts keep a state that is stored during a delivery from being lost.
 */
import { firstCardOfBlock } from '../../core/cards/card-keys.ts'
import type { Card, Outbox } from '../../core/cards/outbox.ts'
import { isTransientState } from '../../core/cards/sending.ts'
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
  /** Every try to post it has met a rate limit. */
  wasThrottled?: boolean
  /** The message that could not be edited any more, and the version of the card at that time. */
  replaced?: { posted: string; version: number } | undefined
  /** Its files have been shown. */
  attached: boolean
}

/** How long a card is kept after its last change, or after its `neededAtMs`. Buttons of older cards do nothing. */
const keepForSeconds = 14 * 24 * 3600

/**
 * Stores the state of a card, unless the stored one is newer or the same, and puts the card at the end of its lane. A lane
 * is a thread or a pasted block: its messages are sent one after the other.
 * KEYS card lane lanes counter; ARGV key sealed order laneName seconds
 */
const putScript = `
local order = redis.call('HGET', KEYS[1], 'order')
if order and tonumber(order) > tonumber(ARGV[3]) then return {'outdated'} end
if redis.call('HGET', KEYS[1], 'sealed') == ARGV[2] then
  redis.call('HSET', KEYS[1], 'order', ARGV[3])
  return {'unchanged'}
end
redis.call('HSET', KEYS[1], 'sealed', ARGV[2], 'order', ARGV[3])
local version = redis.call('HINCRBY', KEYS[1], 'version', 1)
if redis.call('TTL', KEYS[1]) < tonumber(ARGV[5]) then redis.call('EXPIRE', KEYS[1], ARGV[5]) end
redis.call('ZADD', KEYS[2], 'NX', redis.call('INCR', KEYS[4]), ARGV[1])
redis.call('SADD', KEYS[3], ARGV[4])
return {'stored', version}`

/** KEYS card; ARGV seconds. Redis 6.2 has no EXPIRE that only extends. */
const keepScript = `if redis.call('TTL', KEYS[1]) < tonumber(ARGV[1]) then redis.call('EXPIRE', KEYS[1], ARGV[1]) end`

/**
 * KEYS card lane; ARGV key version posted. The card leaves its lane unless a newer state was stored meanwhile. A forged
 * version never equals the number that was read from it, so the card would be sent forever.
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

/** By then the text of the card is usually stored as sent. */
const filesDelayMs = 250

export const laneOf = (card: Pick<Card, 'key' | 'target' | 'thread'>) =>
  `${card.target}|${firstCardOfBlock(card.thread ?? card.key)}`
export const platformOf = (target: string) => target.slice(0, target.indexOf(':'))
export const deliveryQueue = (platform: string) => `deliver-${platform}`

/**
 * Cards in Redis. They are signed, so
 * that nobody who can write to Redis can show people another text above a button.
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
    this.#track = recordCrypto.monitor.register('card', (key) => this.#readRevision(key))
  }

  #cardKey = (key: string) => `${this.#prefix}:card:${key}`
  #laneKey = (lane: string) => `${this.#prefix}:lane:${lane}`
  get #heldLanesKey(): string {
    return `${this.#prefix}:lanes-held`
  }

  #lanesKey = (platform: string) => `${this.#prefix}:lanes:${platform}`

  /** `stored` is false when a newer state is stored already. `lane` is there when it has something new to deliver. */
  async put(card: Card): Promise<{ stored: boolean; lane?: string }> {
    const lane = laneOf(card)
    const platform = platformOf(card.target)
    const { key, order, neededAtMs = 0, ...content } = card

    const waitSeconds = Math.max(0, Math.ceil((neededAtMs - Date.now()) / 1000))
    const keepSeconds = keepForSeconds + waitSeconds
    if (waitSeconds > 0 && card.thread !== undefined) {
      await this.#redis.eval(keepScript, 1, this.#cardKey(card.thread), keepSeconds)
    }

    const reply = await this.#redis.eval(
      putScript,
      4,
      this.#cardKey(key),
      this.#laneKey(lane),
      this.#lanesKey(platform),
      `${this.#prefix}:lane-counter`,
      key,
      this.#recordCrypto.wrap('card', key, content),
      order,
      lane,
      keepSeconds,
    )
    const [result, version] = reply as ['outdated' | 'unchanged' | 'stored', number]
    if (result !== 'stored') return { stored: result === 'unchanged' }
    this.#track(key, { revision: version })
    return { stored: true, lane }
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
    return card
  }

  /** The card that has waited longest in this lane, after the first `skipped` ones. */
  async first(lane: string, skipped = 0): Promise<string | undefined> {
    return (await this.#redis.zrange(this.#laneKey(lane), String(skipped), String(skipped)))[0]
  }

  async listWaiting(lane: string): Promise<string[]> {
    return this.#redis.zrange(this.#laneKey(lane), '0', '-1')
  }

  /** Marks a lane in which only passing states wait, so that a final state may end the wait. */
  async hold(lane: string): Promise<void> {
    await this.#redis.sadd(this.#heldLanesKey, lane)
  }

  /** Removes that mark. True for the process that has removed it. */
  async releaseHold(lane: string): Promise<boolean> {
    return (await this.#redis.srem(this.#heldLanesKey, lane)) === 1
  }

  async lanes(platform: string): Promise<string[]> {
    return this.#redis.smembers(this.#lanesKey(platform))
  }

  /** Removes an empty lane. */
  async close(lane: string): Promise<void> {
    const script = `if redis.call('EXISTS', KEYS[1]) == 0 then redis.call('SREM', KEYS[2], ARGV[1]) end`
    const platform = platformOf(lane)
    await this.#redis.eval(script, 2, this.#laneKey(lane), this.#lanesKey(platform), lane)
  }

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

  /** How many posts and edits a platform has accepted from this process. */
  countSent(platform: string): number {
    return this.#sentCounts.get(platform) ?? 0
  }

  async markSent(card: StoredCard, posted: string): Promise<void> {
    const platform = platformOf(card.target)
    this.#sentCounts.set(platform, this.countSent(platform) + 1)

    await this.#redis.eval(
      sentScript,
      2,
      this.#cardKey(card.key),
      this.#laneKey(laneOf(card)),
      card.key,
      String(card.version),
      this.#recordCrypto.wrap('posted', card.key, posted),
    )
  }

  /** Puts a card back at the front of its lane. */
  async requeue(lane: string, key: string): Promise<void> {
    await this.#redis
      .multi()
      .zadd(this.#laneKey(lane), 0, key)
      .sadd(this.#lanesKey(platformOf(lane)), lane)
      .exec()
  }

  /** Removes a card that `get` cannot read. `forged`: it was there, but this installation had not signed it. */
  async drop(lane: string, key: string): Promise<'forged' | 'absent' | 'readable'> {
    const sealed = (await this.#redis.hget(this.#cardKey(key), 'sealed')) ?? ''
    if (this.#recordCrypto.unwrap('card', key, sealed)) return 'readable'
    await this.#redis.eval(dropScript, 2, this.#cardKey(key), this.#laneKey(lane), key, sealed)
    return sealed === '' ? 'absent' : 'forged'
  }

  async removeFromLane(lane: string, key: string): Promise<void> {
    await this.#redis.zrem(this.#laneKey(lane), key)
  }

  /** Removes a card that nobody can see any more: its message was deleted, or its channel archived. */
  async removeGoneCard(card: StoredCard): Promise<void> {
    await this.removeFromLane(laneOf(card), card.key)
  }
}

/** Stores cards and starts the delivery of their lanes (delivery.ts). */
export class BullOutbox implements Outbox {
  readonly #cards: CardStore
  readonly #queues = new Map<string, Queue>()
  readonly #redis: Redis
  readonly #prefix: string

  constructor(redis: Redis, prefix: string, recordCrypto: RecordCrypto) {
    this.#cards = new CardStore(redis, prefix, recordCrypto)
    this.#redis = redis
    this.#prefix = prefix
  }

  async put(card: Card): Promise<boolean> {
    const { stored, lane } = await this.#cards.put(card)
    if (lane !== undefined) {
      const job = await this.wake(lane)
      if (!isTransientState(card)) await this.hurry(lane, job)
    }
    return stored
  }

  find = (key: string): Promise<Card | undefined> => this.#cards.get(key)

  /** Starts a delivery of this lane and returns its id. At most one runs and one waits, whatever the number of new states. */
  async wake(lane: string): Promise<string> {
    const queue = this.#queue(platformOf(lane))
    const { id } = await queue.add('lane', { lane }, { deduplication: { id: lane, keepLastIfActive: true } })
    return id!
  }

  /** Sends the files of a card, shortly after its text. They do not hold up the lane, however long the platform refuses them. */
  async attach({ key, target }: Card): Promise<void> {
    const queue = this.#queue(platformOf(target))
    await queue.add('files', { filesOf: key }, { deduplication: { id: `files-${key}` }, delay: filesDelayMs })
  }

  /** Ends the wait of a delivery that was held back for passing states. */
  async hurry(lane: string, id: string): Promise<void> {
    if (!(await this.#cards.releaseHold(lane))) return
    const job = await this.#queue(platformOf(lane)).getJob(id)
    // Fails if the delivery has begun by itself meanwhile.
    await job?.promote().catch(() => {})
  }

  #queue(platform: string): Queue {
    let queue = this.#queues.get(platform)
    if (!queue) {
      const installation = { redis: this.#redis, prefix: this.#prefix }
      queue = openQueue(deliveryQueue(platform), installation, {
        removeOnComplete: true,
        removeOnFail: true,
        // After an outage of hours, the newest state of each card is still sent.
        attempts: 100_000,
        backoff: { type: 'delivery' },
      })
      this.#queues.set(platform, queue)
    }
    return queue
  }

  async close(): Promise<void> {
    await Promise.all([...this.#queues.values()].map((queue) => queue.close()))
  }
}
