/**
 * Keeps leases, locks and job delays in Redis from lasting too long after the system clock is set back, for example by
 * NTP or a reboot.
 *
 * Redis and BullMQ store the end of a wait as an absolute time. If the clock jumps back by an hour, a 10 s lease or a 2
 * s retry delay would last an hour longer. A wait can never legitimately have more time left than its full duration, so
 * we restart any wait that does. This doesn't require noticing the jump, so it also works after a process restart.
 *
 * Timestamps that Quorum stores itself, such as the end of a maintenance window or the expiry of a sign-in link, are
 * not adjusted.
 */
import { Job, type Worker } from 'bullmq'
import { clockSlackMs } from '../../core/time.ts'
import type { Redis } from './redis.ts'

/**
 * How far a lease may exceed the expected duration before we shorten it. Another process may have requested a somewhat
 * longer lease, and relies on getting all of it.
 */
const leaseSlackMs = 60_000

/**
 * The first line for Lua scripts that acquire the lease `KEYS[1]` for `ARGV[2]` milliseconds. If the existing lease has
 * far more time left than that, it is cut to that duration, since its holder may have died.
 */
export const capLeaseLua = `if redis.call('PTTL', KEYS[1]) > ARGV[2] + ${leaseSlackMs} then redis.call('PEXPIRE', KEYS[1], ARGV[2]) end`

/**
 * Resets a key's TTL to `maxMs` if it exceeds that by more than `leaseSlackMs`. Use this for keys that are never given
 * a TTL above `maxMs`.
 */
export async function capExpiry(redis: Redis, key: string, maxMs: number): Promise<void> {
  await redis.eval(capLeaseLua, 1, key, '', Math.ceil(maxMs))
}

/** The factor by which BullMQ multiplies a delayed job's due time (in milliseconds) to get its sorted-set score. */
const scorePerMs = 0x1000

/**
 * Returns the IDs of the delayed jobs that have more time left than their full delay.
 *
 * - KEYS: the queue's `delayed` set
 * - ARGV: job key prefix, current time in milliseconds
 */
const overlongScript = `
local ids = {}
local delayed = redis.call('ZRANGE', KEYS[1], 0, -1, 'WITHSCORES')
for i = 1, #delayed, 2 do
  local delay = tonumber(redis.call('HGET', ARGV[1] .. delayed[i], 'delay'))
  if delay and delayed[i + 1] / ${scorePerMs} - ARGV[2] > delay + ${clockSlackMs} then table.insert(ids, delayed[i]) end
end
return ids`

/**
 * Caps the TTLs of the active jobs' locks and of the `stalled-check` key. BullMQ doesn't look for the jobs of dead
 * processes until that key has expired.
 *
 * - KEYS: `stalled-check`, the queue's `active` list
 * - ARGV: job key prefix, lock duration in milliseconds
 */
const capLocksScript = `
${capLeaseLua}
for _, id in ipairs(redis.call('LRANGE', KEYS[2], 0, -1)) do
  local lock = ARGV[1] .. id .. ':lock'
  if redis.call('PTTL', lock) > ARGV[2] + ${leaseSlackMs} then redis.call('PEXPIRE', lock, ARGV[2]) end
end`

const checkIntervalMs = 10_000

/** Periodically caps the job delays and locks in a worker's queue, until the worker closes. */
export function keepWaitsCapped(worker: Worker, redis: Redis, maxLockMs: number): void {
  const check = (): void => {
    // It's fine to skip a check or ignore its failure, because the next check does the same work.
    if (redis.status === 'ready') capWaits(worker, redis, maxLockMs).catch(() => {})
  }
  const timer = setInterval(check, checkIntervalMs).unref()
  worker.on('closing', () => clearInterval(timer))
}

async function capWaits(worker: Worker, redis: Redis, maxLockMs: number): Promise<void> {
  const jobKeyPrefix = worker.toKey('')
  await redis.eval(capLocksScript, 2, worker.toKey('stalled-check'), worker.toKey('active'), jobKeyPrefix, maxLockMs)

  const ids = (await redis.eval(overlongScript, 1, worker.toKey('delayed'), jobKeyPrefix, Date.now())) as string[]
  for (const id of ids) {
    const job = await Job.fromId(worker, id)
    // Restart the delay, except for recurring jobs, which are due at a wall-clock time. So are jobs with an `at:`
    // option, but those go back to waiting if they are woken early.
    if (job && !job.repeatJobKey) await job.changeDelay(job.delay)
  }
}
