/**
 * Stores each user's recent turns (typed messages and clicks) per channel in Redis, as context for follow-ups such as
 * "reboot it". All keys expire, so no cleanup is needed.
 */
import { type Conversations, conversationLifetimeMs, type Turn } from '../../core/conversation.ts'
import type { Speaker } from '../../core/direct-messages.ts'
import { KeyspaceStore } from '../store/keyspace-store.ts'
import { eventLifetimeMs } from './inbox.ts'

/** How many entries we keep per conversation. Most turns use two, as they are added again once we know more. */
export const maxConversationEntries = 24

/**
 * Appends an entry, trims the list to the newest entries and renews its expiry. KEYS: list. ARGV: entry, count, ttlMs.
 */
const addScript = `
redis.call('RPUSH', KEYS[1], ARGV[1])
redis.call('LTRIM', KEYS[1], -tonumber(ARGV[2]), -1)
redis.call('PEXPIRE', KEYS[1], ARGV[3])`

/**
 * Claims an offer for an event unless it is already claimed, and returns the owner. KEYS: claim. ARGV: event, ttlMs.
 */
const claimScript = `
redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2])
return redis.call('GET', KEYS[1])`

export class RedisConversations extends KeyspaceStore implements Conversations {
  // `recordCrypto.name` is a keyed hash, so the Redis keys don't reveal who is talking where.
  #id = ({ identity, target }: Speaker): string => this.recordCrypto.name([identity, target])
  #key = (id: string): string => `${this.prefix}:conversation:${id}`
  #claimKey = (card: string): string => `${this.prefix}:offer-claim:${card}`

  async add(speaker: Speaker, turn: Turn): Promise<void> {
    const id = this.#id(speaker)
    const entry = this.recordCrypto.wrap('turn', id, turn)
    await this.redis.eval(addScript, 1, this.#key(id), entry, maxConversationEntries, conversationLifetimeMs)
  }

  async list(speaker: Speaker): Promise<Turn[]> {
    const id = this.#id(speaker)
    const entries = await this.redis.lrange(this.#key(id), 0, -1)
    return entries.flatMap((entry) => this.recordCrypto.unwrap<Turn>('turn', id, entry) ?? [])
  }

  /**
   * Reserves the offer on a card for one event, so that it is only accepted once. Returns `true` again if the same
   * event is redelivered.
   */
  async claim(card: string, event: string): Promise<boolean> {
    const claimant = this.recordCrypto.name(event)
    return (await this.redis.eval(claimScript, 1, this.#claimKey(card), claimant, eventLifetimeMs)) === claimant
  }

  async release(card: string): Promise<void> {
    await this.redis.del(this.#claimKey(card))
  }
}
