/**
 * Gets the locks of a job, such as `main:guest:100`, so that two jobs never change the same thing at once.
 *
 * Nothing here blocks. A job that meets a held lock keeps those that it has, and the runner tries again shortly. A
 * holder can share its locks with certain kinds of job: `node reboot` lets some run while its node is away.
 */
import type { Catalogue } from '../../../syntax/catalogue.ts'
import type { JobService } from '../job-service.ts'
import type { Locks } from '../locks.ts'
import { judgeHolder } from '../overrule.ts'
import { type JobRecord, lockRankOf, type Runs } from '../runs.ts'

export interface LockDependencies {
  catalogue: Catalogue
  jobs: JobService
  locks: Locks
  runs: Runs
}

/** Acquires these locks for a job. Returns the first one that it does not get, with the job that is in front. */
export async function acquireLocks(
  sortedLocks: Iterable<string>,
  record: JobRecord,
  dependencies: LockDependencies,
): Promise<{ lock: string; holder: string } | undefined> {
  // All jobs acquire their locks in alphabetical order, so that no two jobs can wait for each other.
  for (const lock of sortedLocks) {
    const holder = await acquireLock(lock, record, dependencies)
    if (holder === undefined || (await sharesLocks(holder, record, dependencies))) continue

    // Locks are not signed, and the holder is shown to people.
    return { lock, holder: (await dependencies.runs.record(holder)) ? holder : '?' }
  }
  return undefined
}

/** Extends a lock of a running job. False if the job neither holds it nor shares it with its holder any more. */
export async function keepLock(lock: string, record: JobRecord, dependencies: LockDependencies): Promise<boolean> {
  if (await dependencies.locks.extend(lock, record.id)) return true
  const holder = await dependencies.locks.holderOf(lock)
  return holder !== undefined && sharesLocks(holder, record, dependencies)
}

/** Whether the holder of a lock lets this job run at the same time. */
async function sharesLocks(holder: string, record: JobRecord, { catalogue, runs }: LockDependencies): Promise<boolean> {
  if ((await judgeHolder(record, holder, { catalogue, runs })) === 'run-beside') return true

  const holderRecord = await runs.record(holder)
  const listWorkers = holderRecord && catalogue.worker(holderRecord.worker)?.sharesLocksWith
  if (!listWorkers) return false
  return listWorkers(await runs.results(holder)).includes(record.worker)
}

/** Returns the job that holds the lock or is first in line, if that is another one. */
async function acquireLock(
  lock: string,
  record: JobRecord,
  dependencies: LockDependencies,
): Promise<string | undefined> {
  const { id } = record
  const { locks } = dependencies
  for (;;) {
    // Redis runs the commands of a connection in order, so both take one round trip.
    const [, isAcquired] = await Promise.all([locks.joinLine(lock, id, lockRankOf(record)), locks.acquire(lock, id)])
    if (isAcquired) return undefined

    const holder = (await locks.holderOf(lock)) ?? (await locks.firstInLine(lock))
    // If no other job is in front, the lock was released between the two requests, and the loop tries again.
    if (holder !== undefined && holder !== id) {
      if (await hasEnded(holder, dependencies)) await locks.release(lock, holder)
      return holder
    }
  }
}

/** A job that was removed, or whose process crashed right after its end, must not hold up others. */
async function hasEnded(id: string, { jobs, runs }: LockDependencies): Promise<boolean> {
  return (await runs.view(id)).endedAt !== undefined || !(await jobs.isQueued(id))
}
