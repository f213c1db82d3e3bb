/** The time limits over several reads of one cluster. */
import { tryWithin } from '../../core/try-within.ts'
import { type Wait, waitLimitsMs } from './time-limits.ts'

export class Pace {
  signal(wait: Wait): AbortSignal {
    return AbortSignal.timeout(waitLimitsMs[wait])
  }

  tryWithin<T>(wait: Wait, read: (signal: AbortSignal) => Promise<T>): Promise<T | undefined> {
    return tryWithin(waitLimitsMs[wait], read)
  }
}
