/**
 * Limits how many jobs create guests on one storage at once, across all worker processes.
 *
 * Proxmox allocates one volume at a time on a storage, and fails a task that has waited 10 s for that. So jobs stand in a
 * line in Redis, and the first few of it may work. Copies make the storage slow and can take an hour, so they have a
 * line of their own, which holds up no VM with an empty disk.
 *
 * A place belongs to the job, so it outlasts a crash. One that nobody renews is given up.
 */
import { interpolate } from '../../core/language.ts'
import { pause } from '../../core/pause.ts'
import type { StorageLoad } from '../../core/worker.ts'
import type { RunScope } from './run-options.ts'

const jobsAtOnce: Record<StorageLoad, number> = { copies: 2, allocates: 4 }
const placeTtlMs = 30_000
const renewIntervalMs = 10_000
/** A job looks again after this time for each group of jobs in front of it. */
const checkIntervalMs = 100

/** Joins the line or renews the place. KEYS: line. ARGV: jobId, placeTtlMs, jobsAtOnce. Returns how many jobs are in front. */
const standScript = `
redis.call('SET', KEYS[1] .. ':' .. ARGV[1], 1, 'PX', ARGV[2])
for _, id in ipairs(redis.call('ZRANGE', KEYS[1], 0, ARGV[3] - 1)) do
  if redis.call('EXISTS', KEYS[1] .. ':' .. id) == 0 then redis.call('ZREM', KEYS[1], id) end
end
local last = redis.call('ZRANGE', KEYS[1], -1, -1, 'WITHSCORES')[2] or 0
redis.call('ZADD', KEYS[1], 'NX', last + 1, ARGV[1])
redis.call('PEXPIRE', KEYS[1], ARGV[2])
return redis.call('ZRANK', KEYS[1], ARGV[1])`

/** See `RunContext.inStorageTurn`. All jobs take their storages in alphabetical order, so that no two wait for each other. */
export async function inStorageTurn<T>(
  options: RunScope,
  turn: { step: string; load: StorageLoad },
  work: () => Promise<T>,
  [storage, ...otherStorages]: string[] = options.record.placement?.storages?.toSorted() ?? [],
): Promise<T> {
  if (storage === undefined) return work()

  const { card, cancellation, ports, record, signal, stored } = options
  const { redis, prefix } = ports.runs
  const line = `${prefix}:waiters:${record.cluster}:${turn.load}:${storage}`
  const limit = jobsAtOnce[turn.load]
  const stand = async (): Promise<number> =>
    Number(await redis.eval(standScript, 1, line, record.id, placeTtlMs, limit))

  async function waitForTurn(note: string): Promise<void> {
    // A task that was started before a crash runs in any case, and must be followed.
    const hasSent = stored.read(`intent:${turn.step}`) !== undefined
    const interruption = AbortSignal.any([signal, cancellation.signal])

    for (let inFront = await stand(); inFront >= limit && !hasSent; inFront = await stand()) {
      if (card.note !== note) card.note = note
      await pause(Math.floor(inFront / limit) * checkIntervalMs, interruption)
      signal.throwIfAborted()
      cancellation.throwIfRequested()
    }
    if (card.note === note) card.note = undefined
  }

  const renewal = setInterval(() => stand().catch(() => {}), renewIntervalMs)
  try {
    await waitForTurn(interpolate(ports.strings[record.language].common.waitingForStorage, { storage }))
    return await inStorageTurn(options, turn, work, otherStorages)
  } finally {
    clearInterval(renewal)
    // The process that takes the job over goes on in its place.
    if (!signal.aborted) await redis.zrem(line, record.id)
  }
}
