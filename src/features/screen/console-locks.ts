/** Keeps the workers from pressing one key twice, and from opening the console of one VM at the same time. */
import { pause } from '../../core/pause.ts'
import type { EndedJobs } from '../../engine/jobs/ended-jobs.ts'
import { eventLifetimeMs } from '../../engine/messaging/inbox.ts'
import type { Redis } from '../../engine/store/redis.ts'
import { type ConsolePorts, visitTimeoutMs } from './console-visit.ts'

const retryIntervalMs = 100

export function openConsoleLocks(
  redis: Redis,
  prefix: string,
  ended: Pick<EndedJobs, 'of' | 'add'>,
): Pick<ConsolePorts, 'claimKey' | 'takeTurn'> {
  const tryToSet = async (key: string, forMs: number): Promise<boolean> =>
    (await redis.set(key, '1', 'PX', forMs, 'NX')) !== null

  return {
    async claimKey(id) {
      // Redis can lose its last second, so this host's file has the claim too.
      const name = `key-${id}`
      if ((await ended.of(name)) !== undefined) return false
      if (!(await tryToSet(`${prefix}:console-key:${id}`, eventLifetimeMs))) return false

      await ended.add(name, 'ok')
      return true
    },

    async takeTurn(subject, signal, work) {
      // The lock of a worker that is killed expires when its visit would have ended.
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
