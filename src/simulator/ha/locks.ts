/**
 * The locks in /etc/pve/priv/lock. A lock that its owner has not renewed for two minutes can be taken by others.
 *
 * High availability uses them to elect its master and to prove that a node is dead. A node that cannot renew its lock
 * is reset by its watchdog after one minute, so whoever gets the lock after two can safely start its guests.
 */

const LOCK_SECONDS = 120

interface Lock {
  owner: string
  renewedAt: number
}

export interface Locks {
  /** `watchedSince`: since when the caller can see the locks; it must have watched one for the whole two minutes. */
  take(name: string, owner: string, now: number, watchedSince?: number): boolean
  release(name: string, owner: string): void
}

export function createLocks(): Locks {
  const locks = new Map<string, Lock>()
  return {
    take(name, owner, now, watchedSince = Number.NEGATIVE_INFINITY) {
      const lock = locks.get(name)
      if (lock && lock.owner !== owner && now - Math.max(lock.renewedAt, watchedSince) <= LOCK_SECONDS) return false
      locks.set(name, { owner, renewedAt: now })
      return true
    },
    release(name, owner) {
      if (locks.get(name)?.owner === owner) locks.delete(name)
    },
  }
}
