/**
 * Implements `CardReviews` as one sorted set of card keys, scored by the time of their next review. A poll is a single
 * request, however many cards are listed.
 *
 * The entries aren't signed, because they only say when to look at a card. They can't make anything run.
 */
import type { CardReviews } from '../../core/cards/pending-order.ts'
import type { Redis } from '../store/redis.ts'

/** How long other processes leave a card alone while one of them reviews it. */
const leaseMs = 30_000
const maxCardsPerPoll = 100

/** Returns the due cards and postpones them until the end of their lease. KEYS: set. ARGV: now, leaseEnd, count. */
const leaseScript = `
local due = redis.call('ZRANGEBYSCORE', KEYS[1], '-inf', ARGV[1], 'LIMIT', 0, ARGV[3])
for _, card in ipairs(due) do redis.call('ZADD', KEYS[1], ARGV[2], card) end
return due`

/** Removes a card unless it has been scheduled again since it was leased. KEYS: set. ARGV: card, leaseEnd. */
const finishScript = `
if tonumber(redis.call('ZSCORE', KEYS[1], ARGV[1])) == tonumber(ARGV[2]) then redis.call('ZREM', KEYS[1], ARGV[1]) end`

export const cardReviewsKey = (prefix: string): string => `${prefix}:card-reviews`

export function openCardReviews(redis: Redis, prefix: string): CardReviews {
  const key = cardReviewsKey(prefix)
  return {
    schedule: async (card, atMs) => void (await redis.zadd(key, Math.ceil(atMs), card)),
    list: () => redis.zrange(key, '0', '-1'),
    async runDue(nowMs, review) {
      // Scheduled times are whole numbers, so the half tells a lease apart from any of them.
      const leaseEndMs = Math.ceil(nowMs) + leaseMs + 0.5
      const due = (await redis.eval(leaseScript, 1, key, nowMs, leaseEndMs, maxCardsPerPoll)) as string[]

      // The reviews run side by side, so one that throws doesn't keep the others from finishing.
      await Promise.all(
        due.map(async (card) => {
          await review(card)
          await redis.eval(finishScript, 1, key, card, leaseEndMs)
        }),
      )
    },
  }
}
