/**
 * Redis locks for `vm screen` and `vm key`. They stop workers from sending the same key press twice, and from opening
 * one VM's console at the same time.
 */
import { pause } from '../../core/pause.ts'
import type { EndedJobs } from '../../engine/jobs/ended-jobs.ts'
import { eventLifetimeMs } from '../../engine/messaging/inbox.ts'
import type { Redis } from '../../engine/store/redis.ts'
import { type ConsolePorts, visitTimeoutMs } from './console-visit.ts'

const retryIntervalMs = 100

/** Creates the locks. `localRecord` is a log in this host's files, which backs up the key claims in Redis. */
export function openConsoleLocks(
  redis: Redis,
  prefix: string,
  localRecord: Pick<EndedJobs, 'of' | 'add'>,
): Pick<ConsolePorts, 'claimKey' | 'takeTurn'> {
  const tryToSet = async (key: string, forMs: number): Promise<boolean> =>
    (await redis.set(key, '1', 'PX', forMs, 'NX')) !== null

  return {
    async claimKey(id) {
      // Redis can lose its last second of writes in a crash, so also record the claim in a local file.
      const name = `key-${id}`
      if ((await localRecord.of(name)) !== undefined) return false
      if (!(await tryToSet(`${prefix}:console-key:${id}`, eventLifetimeMs))) return false

      await localRecord.add(name, 'ok')
      return true
    },

    async takeTurn(subject, signal, work) {
      // If a worker is killed, its lock expires after the timeout for the whole console request.
      const lock = `${prefix}:console-turn:${subject}`
      while (!(await tryToSet(lock, visitTimeoutMs))) {
        await pause(retryIntervalMs, signal)
        signal.throwIfAborted()
      }

      try {
        return await work()
      } finally {
        await redis.del(lock)
      }
    },
  }
}
