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

/**
 * Creates the locks. `localRecord` is this host's on-disk log of ended jobs, which we reuse to remember key presses.
 */
export function openConsoleLocks(
  redis: Redis,
  prefix: string,
  localRecord: Pick<EndedJobs, 'of' | 'add'>,
): Pick<ConsolePorts, 'claimKey' | 'takeTurn'> {
  const tryToSet = async (key: string, forMs: number): Promise<boolean> =>
    (await redis.set(key, '1', 'PX', forMs, 'NX')) !== null

  return {
    // Returns `true` only the first time that it is called with this request ID.
    async claimKey(id) {
      // Redis can lose its last second of writes in a crash, so also record the claim in a local file.
      const name = `key-${id}`
      if ((await localRecord.of(name)) !== undefined) return false
      if (!(await tryToSet(`${prefix}:console-key:${id}`, eventLifetimeMs))) return false

      await localRecord.add(name, 'ok')
      return true
    },

    // Runs `work` while holding the console lock of `subject`, which identifies a VM as `<cluster>/<vmid>`.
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
