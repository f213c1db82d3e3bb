/**
 * Tracks which locks a job run currently needs. `JobRunner` acquires them, and `RunningJobs` extends them.
 *
 * Most jobs need all of their locks until they finish. A job on many guests only needs every guest's lock while it is
 * being planned again. After that, guest-turns.ts releases them and reacquires each one when it is that guest's turn.
 */

import type { JobRecord, StoredRun } from '../runs.ts'
import { acquireLocks, type LockDependencies } from './acquire-locks.ts'

/** Returns whether a fully qualified lock name refers to a guest: true for `main:guest:100`, false for `main:ha`. */
export const isGuestLock = (lock: string): boolean => /^[^:]+:guest:/.test(lock)

export class RunLocks {
  /** The fully qualified lock names, such as `main:guest:100`. The initial ones are in sorted order. */
  readonly needed: Set<string>
  readonly #record: JobRecord
  readonly #dependencies: LockDependencies

  constructor(record: JobRecord, stored: StoredRun, dependencies: LockDependencies) {
    this.#record = record
    this.#dependencies = dependencies
    // Leave out the guest locks when resuming a job that locks its guests one at a time. It isn't planned again after a
    // crash, and other jobs may be working on some of its guests by now.
    const locksEachGuest = stored.hasBegun && stored.read('guests') !== undefined
    const allLocks = dependencies.jobs.lockNames(record)
    this.needed = new Set(locksEachGuest ? allLocks.filter((lock) => !isGuestLock(lock)) : allLocks)
  }

  /**
   * Makes one attempt to acquire locks such as `guest:100`. Returns `undefined` on success, or else the first lock that
   * it couldn't get and the ID of the blocking job.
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
