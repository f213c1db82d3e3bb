/**
 * Reads the IDs of unfinished jobs directly from BullMQ's Redis keys. The IDs are unordered, and a job that has just
 * finished may still be included.
 *
 * BullMQ keeps a job in `wait` until a worker picks it up, and then in `active`. A job in `delayed` is waiting for a
 * lock, a retry or its scheduled time. We leave out the jobs that are waiting for their scheduled time.
 */
import type { Redis } from '../store/redis.ts'

/**
 * Returns the IDs in the given lists, plus those that are delayed but not scheduled. They are joined into one
 * space-separated string, which is much cheaper to parse than hundreds of separate replies. KEYS: delayed, scheduled,
 * then any number of lists.
 */
const idsScript = `
local ids = ''
for i = 3, #KEYS do ids = ids .. table.concat(redis.call('LRANGE', KEYS[i], 0, -1), ' ') .. ' ' end
return ids .. table.concat(redis.call('ZDIFF', 2, KEYS[1], KEYS[2]), ' ')`

const splitIds = (reply: string): string[] => reply.split(' ').filter(Boolean)

export class QueueLists {
  readonly #redis: Redis
  readonly #prefix: string
  readonly #scheduledKey: string
  #queued: { reply: string; ids: readonly string[] } = { reply: '', ids: [] }

  constructor(redis: Redis, prefix: string, scheduledKey: string) {
    this.#redis = redis
    this.#prefix = prefix
    this.#scheduledKey = scheduledKey
  }

  /**
   * Returns the IDs of the waiting, active and delayed jobs. As long as the queue doesn't change, this returns the same
   * array instance, so callers can use it as a cache key.
   */
  async queuedIds(): Promise<readonly string[]> {
    const reply = await this.#readDelayedWith(['wait', 'active'])
    if (reply !== this.#queued.reply) this.#queued = { reply, ids: splitIds(reply) }
    return this.#queued.ids
  }

  /** Like `queuedIds`, but without the jobs that are waiting for a worker to pick them up. */
  async takenIds(): Promise<string[]> {
    return splitIds(await this.#readDelayedWith(['active']))
  }

  async #readDelayedWith(lists: readonly string[]): Promise<string> {
    const toKey = (list: string): string => `${this.#prefix}:jobs:${list}`
    const keys = [toKey('delayed'), this.#scheduledKey, ...lists.map(toKey)]
    return String(await this.#redis.eval(idsScript, keys.length, ...keys))
  }
}
