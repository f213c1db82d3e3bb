import type { Catalogue } from '../../syntax/catalogue.ts'
import type { JobService } from './job-service.ts'
import type { Locks } from './locks.ts'
import { type JobRecord, lockRankOf, type Runs } from './runs.ts'

interface Parts {
  catalogue: Catalogue
  jobs: JobService
  locks: Locks
  runs: Runs
}

/** Acquires all locks that a job needs. Returns the first one that it does not get, with the job that is in front. */
export async function acquireLocks(
  record: JobRecord,
  parts: Parts,
): Promise<{ lock: string; holder: string } | undefined> {
  // All jobs acquire their locks in alphabetical order, so that no two jobs can wait for each other.
  for (const lock of parts.jobs.lockNames(record)) {
    const holder = await acquireLock(lock, record, parts)
    if (holder === undefined || (await sharesLocks(holder, record, parts))) continue

    // Locks are not signed, and the holder is shown to people.
    return { lock, holder: (await parts.runs.record(holder)) ? holder : '?' }
  }
  return undefined
}

/** Extends a lock of a running job. False if the job neither holds it nor shares it with its holder any more. */
export async function keepLock(lock: string, record: JobRecord, parts: Parts): Promise<boolean> {
  if (await parts.locks.extend(lock, record.id)) return true
  const holder = await parts.locks.holderOf(lock)
  return holder !== undefined && sharesLocks(holder, record, parts)
}

/** Whether the holder of a lock lets this job run beside it. */
async function sharesLocks(holder: string, { worker }: JobRecord, { catalogue, runs }: Parts): Promise<boolean> {
  const holding = await runs.record(holder)
  const listWorkers = holding && catalogue.worker(holding.worker)?.sharesLocksWith
  if (!listWorkers) return false
  return listWorkers(await runs.results(holder)).includes(worker)
}

/** Returns the job that holds the lock or is first in line, if that is another one. */
async function acquireLock(lock: string, record: JobRecord, parts: Parts): Promise<string | undefined> {
  const { id } = record
  const { locks } = parts
  for (;;) {
    // Redis runs the commands of a connection in order, so both take one round trip.
    const [, isAcquired] = await Promise.all([locks.joinLine(lock, id, lockRankOf(record)), locks.acquire(lock, id)])
    if (isAcquired) return undefined

    const holder = (await locks.holderOf(lock)) ?? (await locks.firstInLine(lock))
    // Otherwise the lock was released in between: try again.
    if (holder !== undefined && holder !== id) {
      if (await hasEnded(holder, parts)) await locks.release(lock, holder)
      return holder
    }
  }
}

/** A job that was removed, or whose process crashed right after its end, must not hold up others. */
async function hasEnded(id: string, { jobs, runs }: Parts): Promise<boolean> {
  if ((await runs.view(id)).endedAt !== undefined) return true
  return ['unknown', 'failed', 'completed'].includes(await jobs.queue.getJobState(id))
}
