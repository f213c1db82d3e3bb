/** Finds out whether Redis takes writes. PING does not show that: a replica and a server without memory still answer it. */
import type { Redis } from './redis.ts'

export type StoreFault = 'disk' | 'memory' | 'read-only' | 'unreachable' | 'hanging' | 'refused'

/** Redis 6.2 puts other words before the code if a script has failed. */
const refusals: readonly (readonly [RegExp, StoreFault])[] = [
  [/\bMISCONF /, 'disk'],
  [/\bOOM command not allowed/, 'memory'],
  [/\b(?:READONLY|MASTERDOWN|NOREPLICAS) /, 'read-only'],
]

/** The fault, if this is the message with which Redis refuses every write. */
export const findWriteRefusal = (message: string): StoreFault | undefined =>
  refusals.find(([pattern]) => pattern.test(message))?.[1]

/**
 * Sends a write that changes nothing, since its key never exists. So it is harmless on data of another key or format too.
 * @param redis a `request` connection, whose commands fail within seconds
 */
export async function probeWrite(redis: Redis, prefix: string): Promise<StoreFault | 'writable'> {
  try {
    await redis.set(`${prefix}:write-probe`, '', 'XX')
    return 'writable'
  } catch (error) {
    const { name, message } = error as Error
    if (name === 'ReplyError') return findWriteRefusal(message) ?? 'refused'

    const isConnected = redis.status === 'ready' || redis.status === 'connect'
    return isConnected ? 'hanging' : 'unreachable'
  }
}
