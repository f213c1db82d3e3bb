/**
 * Keeps `Arrivals` as one list in Redis. A line is always signed to the same text, by which it is found again.
 * The pastes of each block are a list of the same kind.
 */
import type { Arrival, Arrivals } from '../../core/work/arrivals.ts'
import type { RecordCrypto } from '../store/record-crypto.ts'
import type { Redis } from '../store/redis.ts'

const keepForSeconds = 3600
/** A line waits for a day at most, and its job may take another. */
const keepPastesForSeconds = 2 * 24 * 3600
const maxPastes = 20

/** KEYS list; ARGV entry seconds */
const enterScript = `
local place = redis.call('LPOS', KEYS[1], ARGV[1]) or redis.call('RPUSH', KEYS[1], ARGV[1]) - 1
redis.call('EXPIRE', KEYS[1], ARGV[2])
return place > 0 and redis.call('LRANGE', KEYS[1], 0, place - 1) or {}`

export function openArrivals(redis: Redis, prefix: string, recordCrypto: RecordCrypto): Arrivals {
  const key = `${prefix}:arrivals`
  const seal = (arrival: Arrival): string => recordCrypto.wrap('arrival', '', arrival)
  // In a burst, each line finds nearly the same hundred lines before it, which are verified once.
  let known = new Map<string, Arrival | undefined>()

  return {
    async enter(arrival) {
      const ahead = (await redis.eval(enterScript, 1, key, seal(arrival), keepForSeconds)) as string[]
      known = new Map(ahead.map((raw) => [raw, known.get(raw) ?? recordCrypto.unwrap<Arrival>('arrival', '', raw)]))
      return [...known.values()].filter((earlier) => earlier !== undefined)
    },
    has: async (arrival) => (await redis.lpos(key, seal(arrival))) !== null,
    leave: async (arrival) => void (await redis.lrem(key, 0, seal(arrival))),
    async recordPaste(blockId, cards) {
      const pastesKey = `${prefix}:pastes:${blockId}`
      const entry = recordCrypto.wrap('paste', blockId, { cards })
      const [earlier] = await Promise.all([
        redis.eval(enterScript, 1, pastesKey, entry, keepPastesForSeconds) as Promise<string[]>,
        redis.ltrim(pastesKey, -maxPastes, -1),
      ])
      return earlier.map((raw) => recordCrypto.unwrap<{ cards: string[] }>('paste', blockId, raw)?.cards ?? [])
    },
  }
}
