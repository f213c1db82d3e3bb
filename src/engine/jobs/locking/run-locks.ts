/**
 * The locks that one run of a job needs at the moment. `JobRunner` acquires them, and `RunningJobs` extends them.
 *
 * Most jobs need all of their locks until they end. A job on many guests needs the locks of all guests only while
 * it is planned again. Afterwards guest-turns.ts releases them, and acquires each when that guest's turn has come.
 */

import type { JobRecord, StoredRun } from '../runs.ts'
import { acquireLocks, type LockDependencies } from './acquire-locks.ts'

/** Whether a full lock name belongs to a guest: true for `main:guest:100`, false for `main:ha`. */
export const isGuestLock = (lock: string): boolean => /^[^:]+:guest:/.test(lock)

export class RunLocks {
  /** Sorted, and with the cluster in front: `main:guest:100`. */
  readonly needed: Set<string>
  readonly #record: JobRecord
  readonly #dependencies: LockDependencies

  constructor(record: JobRecord, stored: StoredRun, dependencies: LockDependencies) {
    this.#record = record
    this.#dependencies = dependencies
    // After a crash such a job is not planned again, and other jobs may be working on some of its guests by now.
    const locksEachGuest = stored.hasBegun && stored.read('guests') !== undefined
    const allLocks = dependencies.jobs.lockNames(record)
    this.needed = new Set(locksEachGuest ? allLocks.filter((lock) => !isGuestLock(lock)) : allLocks)
  }

  /**
   * Tries once to acquire these locks, such as `guest:100`. Returns the first one that it does not get, with the job
   * that is in front.
   */
  async acquire(names: readonly string[]): Promise<{ lock: string; holder: string } | undefined> {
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
