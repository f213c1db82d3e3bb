/**
 * Keeps the waits that are stored in Redis short when the clock is set back, as NTP or a reboot can do.
 *
 * Redis and BullMQ store the end of a wait as a time of day. After a step of one hour, a lease of 10 s or a retry in 2 s would
 * last that hour. No wait can have more left than its whole length, so such a wait is restarted. This needs no knowledge of the
 * step, and so also works after a restart.
 *
 * Times that Quorum stores itself, such as the end of a maintenance window or a sign-in link, still follow the clock.
 */
import { Job, type Worker } from 'bullmq'
import { clockSlackMs } from '../../core/time.ts'
import type { Redis } from './redis.ts'

/** Another process may ask for a somewhat longer lease, and relies on getting all of it. */
const leaseSlackMs = 60_000

/** The first line of a script that takes the lease `KEYS[1]` for `ARGV[2]` milliseconds. Its holder may be dead. */
export const capLeaseLua = `if redis.call('PTTL', KEYS[1]) > ARGV[2] + ${leaseSlackMs} then redis.call('PEXPIRE', KEYS[1], ARGV[2]) end`

/** Shortens the life of a key that is never set for longer than `maxMs`. */
export async function capExpiry(redis: Redis, key: string, maxMs: number): Promise<void> {
  await redis.eval(capLeaseLua, 1, key, '', Math.ceil(maxMs))
}

/** BullMQ scores a delayed job with its time in milliseconds, multiplied by this. */
const scorePerMs = 0x1000

/** Returns the ids of the delayed jobs that have more left than their delay. KEYS delayed; ARGV jobKeyPrefix nowMs */
const overlongScript = `
local ids = {}
local delayed = redis.call('ZRANGE', KEYS[1], 0, -1, 'WITHSCORES')
for i = 1, #delayed, 2 do
  local delay = tonumber(redis.call('HGET', ARGV[1] .. delayed[i], 'delay'))
  if delay and delayed[i + 1] / ${scorePerMs} - ARGV[2] > delay + ${clockSlackMs} then table.insert(ids, delayed[i]) end
end
return ids`

/** BullMQ looks for the jobs of dead processes only after the first key has expired. KEYS stalledCheck active; ARGV jobKeyPrefix lockMs */
const capLocksScript = `
${capLeaseLua}
for _, id in ipairs(redis.call('LRANGE', KEYS[2], 0, -1)) do
  local lock = ARGV[1] .. id .. ':lock'
  if redis.call('PTTL', lock) > ARGV[2] + ${leaseSlackMs} then redis.call('PEXPIRE', lock, ARGV[2]) end
end`

const checkIntervalMs = 10_000

/** Caps the delays and locks in a worker's queue, until the worker closes. */
export function keepWaitsCapped(worker: Worker, redis: Redis, maxLockMs: number): void {
  const check = (): void => {
    // A check that is left out or fails is made up for by the next one.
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
    // A schedule means a time of day. So does a job with `at:`, which goes back to waiting if it is woken early.
    if (job && !job.repeatJobKey) await job.changeDelay(job.delay)
  }
}
