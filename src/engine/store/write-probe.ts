/**
 * Checks whether Redis accepts writes. `PING` isn't enough, since a replica or an out-of-memory server responds too.
 */
import type { Redis } from './redis.ts'

export type StoreFault = 'disk' | 'memory' | 'read-only' | 'unreachable' | 'hanging' | 'refused'

/** The errors with which Redis rejects writes. Not anchored, because Redis 6.2 adds a prefix to errors in scripts. */
const refusals: readonly (readonly [RegExp, StoreFault])[] = [
  [/\bMISCONF /, 'disk'],
  [/\bOOM command not allowed/, 'memory'],
  [/\b(?:READONLY|MASTERDOWN|NOREPLICAS) /, 'read-only'],
]

/** Returns the cause if the error message means that Redis is rejecting all writes, and `undefined` otherwise. */
export const findWriteRefusal = (message: string): StoreFault | undefined =>
  refusals.find(([pattern]) => pattern.test(message))?.[1]

/**
 * Tests Redis with a write that has no effect: `SET … XX` on a key that never exists. That makes it safe to use even on
 * data with a different signing key or format.
 * @param redis A connection in `request` mode, whose commands fail within seconds.
 */
export async function probeWrite(redis: Redis, prefix: string): Promise<StoreFault | 'writable'> {
  try {
    await redis.set(`${prefix}:write-probe`, '', 'XX')
    return 'writable'
  } catch (error) {
    const { name, message } = error as Error
    // A `ReplyError` means that Redis responded with an error. With any other error, it didn't respond at all.
    if (name === 'ReplyError') return findWriteRefusal(message) ?? 'refused'

    const isConnected = redis.status === 'ready' || redis.status === 'connect'
    return isConnected ? 'hanging' : 'unreachable'
  }
}
