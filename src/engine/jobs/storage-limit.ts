/**
 * Limits how many jobs create guests on the same storage at a time, across all worker processes.
 *
 * Proxmox allocates one volume at a time per storage, and fails a task that has waited 10 seconds for that. So jobs
 * wait in a queue in Redis, and only the first few may proceed. Jobs that copy data slow the storage down and can take
 * an hour, so they have a separate queue and don't block VMs with empty disks.
 *
 * A position in the queue belongs to the job, so it survives a crash. It expires unless it is renewed.
 */
import { interpolate } from '../../core/language.ts'
import { pause } from '../../core/pause.ts'
import type { StorageLoad } from '../../core/step-runner.ts'
import type { RunScope } from './run-options.ts'

const maxConcurrentJobs: Record<StorageLoad, number> = { copies: 2, allocates: 4 }
const positionTtlMs = 30_000
const renewIntervalMs = 10_000
/** A waiting job sleeps this long for each full batch of jobs ahead of it before it checks again. */
const checkIntervalMs = 100

/**
 * Adds a job to the queue or renews its position, and returns how many jobs are ahead of it. Each job also has its own
 * expiring key, `QUEUE:JOB`, and a job at the front is dropped once that key is gone. KEYS: queue. ARGV: jobId,
 * positionTtlMs, maxConcurrentJobs.
 */
const joinQueueScript = `
redis.call('SET', KEYS[1] .. ':' .. ARGV[1], 1, 'PX', ARGV[2])
for _, id in ipairs(redis.call('ZRANGE', KEYS[1], 0, ARGV[3] - 1)) do
  if redis.call('EXISTS', KEYS[1] .. ':' .. id) == 0 then redis.call('ZREM', KEYS[1], id) end
end
local last = redis.call('ZRANGE', KEYS[1], -1, -1, 'WITHSCORES')[2] or 0
redis.call('ZADD', KEYS[1], 'NX', last + 1, ARGV[1])
redis.call('PEXPIRE', KEYS[1], ARGV[2])
return redis.call('ZRANK', KEYS[1], ARGV[1])`

/**
 * Implements `step.limitStorageLoad`: waits until each of the job's storages has room for another job, then runs
 * `work`. It recurses once per storage, in alphabetical order, so that two jobs can't deadlock. The last parameter is
 * only for that recursion, and holds the storages that are left.
 */
export async function limitStorageLoad<T>(
  options: RunScope,
  turn: { step: string; load: StorageLoad },
  work: () => Promise<T>,
  [storage, ...otherStorages]: string[] = options.record.placement?.storages?.toSorted() ?? [],
): Promise<T> {
  if (storage === undefined) return work()

  const { card, cancellation, ports, record, signal, stored } = options
  const { redis, prefix } = ports.jobStore
  const queueKey = `${prefix}:waiters:${record.cluster}:${turn.load}:${storage}`
  const limit = maxConcurrentJobs[turn.load]
  const joinOrRenew = async (): Promise<number> =>
    Number(await redis.eval(joinQueueScript, 1, queueKey, record.id, positionTtlMs, limit))

  async function waitForTurn(note: string): Promise<void> {
    // Don't wait if the step may have started its task before a crash. That task runs anyway, and we must follow it.
    const hasSent = stored.read(`intent:${turn.step}`) !== undefined
    const interruption = AbortSignal.any([signal, cancellation.signal])

    for (let jobsAhead = await joinOrRenew(); jobsAhead >= limit && !hasSent; jobsAhead = await joinOrRenew()) {
      if (card.note !== note) card.note = note
      await pause(Math.floor(jobsAhead / limit) * checkIntervalMs, interruption)
      signal.throwIfAborted()
      cancellation.throwIfRequested()
    }
    if (card.note === note) card.note = undefined
  }

  const renewal = setInterval(() => joinOrRenew().catch(() => {}), renewIntervalMs)
  try {
    await waitForTurn(interpolate(ports.strings[record.language].common.waitingForStorage, { storage }))
    return await limitStorageLoad(options, turn, work, otherStorages)
  } finally {
    clearInterval(renewal)
    // If this process has lost the job, keep its position for the process that takes over.
    if (!signal.aborted) await redis.zrem(queueKey, record.id)
  }
}
