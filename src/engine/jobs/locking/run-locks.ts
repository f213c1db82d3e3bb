/**
 * Tracks which locks a job currently needs, and tells `JobRunner` what blocks the job. `RunningJobs` extends the locks.
 *
 * Most jobs need all of their locks until they finish. A job on many guests only needs every guest's lock while it is
 * being planned again. After that, guest-turns.ts releases them and reacquires each one when it is that guest's turn.
 */

import type { JobRecord, StoredJob } from '../job-store.ts'
import { acquireLocks, type Blocker, type LockDependencies } from './acquire-locks.ts'
import { findEarlierJob } from './earlier-job.ts'

/** Returns whether a fully qualified lock name refers to a guest: true for `main:guest:100`, false for `main:ha`. */
export const isGuestLock = (lock: string): boolean => /^[^:]+:guest:/.test(lock)

export class RunLocks {
  /** The fully qualified lock names, such as `main:guest:100`. The initial ones are in sorted order. */
  readonly needed: Set<string>
  readonly #record: JobRecord
  readonly #dependencies: LockDependencies

  constructor(record: JobRecord, stored: StoredJob, dependencies: LockDependencies) {
    this.#record = record
    this.#dependencies = dependencies
    // Leave out the guest locks when resuming a job that locks its guests one at a time. It isn't planned again after a
    // crash, and other jobs may be working on some of its guests by now.
    const locksEachGuest = stored.hasStoredProgress && stored.read('guests') !== undefined
    const allLocks = dependencies.jobs.lockNames(record)
    this.needed = new Set(locksEachGuest ? allLocks.filter((lock) => !isGuestLock(lock)) : allLocks)
  }

  /**
   * Makes one attempt to acquire all the locks that the job needs. Returns the job that blocks it, or `undefined` if it
   * may run.
   */
  async acquireAll({ isResumed }: { isResumed: boolean }): Promise<Blocker | undefined> {
    const { jobs } = this.#dependencies
    const lockHolder = await acquireLocks(this.needed, this.#record, this.#dependencies)
    if (lockHolder) {
      if (await this.#mayDeadlock(lockHolder)) await jobs.releaseLocks(this.#record)
      return lockHolder
    }

    // Let a colleague's earlier job on the same node or guest go first, unless this job has already begun its work.
    const earlierJob = isResumed ? undefined : await findEarlierJob(this.#record, this.#dependencies)
    // Release our locks while we wait. The earlier job may need one of them, which would be a deadlock.
    if (earlierJob) await jobs.releaseLocks(this.#record)
    return earlierJob
  }

  /**
   * Returns whether the job could deadlock with the lock's holder if it kept its guest locks while waiting.
   *
   * For example, a node drain holds the HA lock while it locks one guest after another. If a job held a guest lock
   * while waiting for the HA lock, each would wait for the other.
   */
  async #mayDeadlock({ lock, holder }: Blocker): Promise<boolean> {
    const needsGuests = [...this.needed].some(isGuestLock)
    if (!needsGuests || isGuestLock(lock)) return false

    // `guestProgress` is set if the holder is working through a list of guests, as a drain does.
    const { guestProgress } = await this.#dependencies.jobStore.summary(holder)
    return guestProgress !== undefined
  }

  /**
   * Makes one attempt to acquire locks such as `guest:100`. Returns `undefined` on success, or else the first lock that
   * it couldn't get and the ID of the blocking job.
   */
  async acquire(names: readonly string[]): Promise<Blocker | undefined> {
    const locks = this.#qualify(names)
    const blocker = await acquireLocks(locks, this.#record, this.#dependencies)
    if (blocker) return blocker

    for (const lock of locks) this.needed.add(lock)
    return undefined
  }

  async release(names: readonly string[]): Promise<void> {
    const locks = this.#qualify(names)
    for (const lock of locks) this.needed.delete(lock)
    await Promise.all(locks.map((lock) => this.#dependencies.jobs.releaseLock(lock, this.#record.id)))
  }

  #qualify(names: readonly string[]): string[] {
    return names.map((name) => `${this.#record.cluster}:${name}`).sort()
  }
}
