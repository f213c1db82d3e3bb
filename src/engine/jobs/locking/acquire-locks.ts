/**
 * Acquires a job's locks, such as `main:guest:100`, so that two jobs never change the same thing at the same time.
 *
 * These functions don't wait. A job that runs into a held lock keeps the locks it already has, and the runner tries
 * again shortly. A holder can also share its locks with certain kinds of job. For example, `node reboot` lets some jobs
 * run while its node is down.
 */
import type { OwnWork } from '../../../core/work/own-work.ts'
import type { Catalogue } from '../../../syntax/catalogue.ts'
import type { JobService } from '../job-service.ts'
import { type JobRecord, type JobStore, lockRankOf } from '../job-store.ts'
import type { Locks } from '../locks.ts'
import { judgeHolder } from '../overrule.ts'

export interface LockDependencies {
  catalogue: Catalogue
  jobs: JobService
  locks: Locks
  jobStore: JobStore
  work?: OwnWork
}

/** Another job that is in a job's way. */
export interface Blocker {
  /** What the two jobs conflict over, such as `main:guest:100`. */
  lock: string
  /** The other job's ID. */
  holder: string
}

/**
 * Tries to acquire the locks for a job. Returns `undefined` on success, or else the first lock that it couldn't get and
 * the ID of the job that holds it or is first in line.
 */
export async function acquireLocks(
  sortedLocks: Iterable<string>,
  record: JobRecord,
  dependencies: LockDependencies,
): Promise<Blocker | undefined> {
  // All jobs acquire their locks in alphabetical order, so that two jobs can't deadlock.
  for (const lock of sortedLocks) {
    const holder = await acquireLock(lock, record, dependencies)
    if (holder === undefined || (await mayRunBeside(holder, record, dependencies))) continue

    // The holder is shown to users, but locks aren't signed. So report `?` unless it is the ID of a real job.
    return { lock, holder: (await dependencies.jobStore.record(holder)) ? holder : '?' }
  }
  return undefined
}

/**
 * Extends a running job's lock. Returns `true` if the job still holds the lock, or if another job holds it but lets
 * this one run at the same time.
 */
export async function keepLock(lock: string, record: JobRecord, dependencies: LockDependencies): Promise<boolean> {
  if (await dependencies.locks.extend(lock, record.id)) return true
  const holder = await dependencies.locks.holderOf(lock)
  return holder !== undefined && mayRunBeside(holder, record, dependencies)
}

/** Returns whether the job that holds a lock allows the job in `record` to run at the same time. */
async function mayRunBeside(holder: string, record: JobRecord, dependencies: LockDependencies): Promise<boolean> {
  const verdict = await judgeHolder(record, holder, dependencies)
  return verdict === 'share' || verdict === 'stop-tasks'
}

/** Tries to acquire one lock. Returns `undefined` on success, or the other job that holds it or is first in line. */
async function acquireLock(
  lock: string,
  record: JobRecord,
  dependencies: LockDependencies,
): Promise<string | undefined> {
  const { id } = record
  const { locks } = dependencies
  for (;;) {
    // Send both commands in one round trip. That is safe because Redis runs a connection's commands in order.
    const [, isAcquired] = await Promise.all([locks.joinLine(lock, id, lockRankOf(record)), locks.acquire(lock, id)])
    if (isAcquired) return undefined

    const holder = (await locks.holderOf(lock)) ?? (await locks.firstInLine(lock))
    // If no other job is ahead of us, the lock was released between the two requests, so try again.
    if (holder !== undefined && holder !== id) {
      // Free a lock that a finished job has left behind, so that our next attempt can get it.
      if (await hasEnded(holder, dependencies)) await locks.release(lock, holder)
      return holder
    }
  }
}

/**
 * Returns whether a job has finished or left the queue. Such a job can still hold locks if it was removed or its
 * process crashed right after it finished, and it must not block others.
 */
async function hasEnded(id: string, { jobs, jobStore }: LockDependencies): Promise<boolean> {
  return (await jobStore.status(id)).endedAt !== undefined || !(await jobs.isQueued(id))
}
