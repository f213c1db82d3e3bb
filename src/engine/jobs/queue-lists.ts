/**
 * Reads the ids of the unfinished jobs from BullMQ's lists, in no order. A job that has just ended may still be listed.
 *
 * BullMQ keeps a job in `wait` until a worker takes it, and then in `active`. One in `delayed` waits for a lock, for a
 * retry, or for its time. Those that wait for their time are left out here.
 */
import type { Redis } from '../store/redis.ts'

/** KEYS delayed scheduled list…. Returns the ids in one string, which is far cheaper to parse than hundreds. */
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

  /** While the queue is unchanged, callers get the same array, and can keep what they have made of it. */
  async queuedIds(): Promise<readonly string[]> {
    const reply = await this.#readDelayedWith(['wait', 'active'])
    if (reply !== this.#queued.reply) this.#queued = { reply, ids: splitIds(reply) }
    return this.#queued.ids
  }

  /** Like `queuedIds`, without the jobs that wait for a worker. */
  async takenIds(): Promise<string[]> {
    return splitIds(await this.#readDelayedWith(['active']))
  }

  async #readDelayedWith(lists: readonly string[]): Promise<string> {
    const toKey = (list: string): string => `${this.#prefix}:jobs:${list}`
    const keys = [toKey('delayed'), this.#scheduledKey, ...lists.map(toKey)]
    return String(await this.#redis.eval(idsScript, keys.length, ...keys))
  }
}
