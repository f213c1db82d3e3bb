/**
 * Simulates the cluster-wide locks in `/etc/pve/priv/lock`. If the owner of a lock hasn't renewed it for two minutes,
 * anyone else can acquire it.
 *
 * HA uses these locks to elect its master and to prove that a node is dead. A node that can't renew its lock is reset
 * by its watchdog after one minute, so whoever acquires the lock after two minutes can safely start that node's guests.
 */

const LOCK_SECONDS = 120

interface Lock {
  owner: string
  renewedAt: number
}

export interface Locks {
  /**
   * Acquires or renews a lock. Returns `false` if another owner holds it and it hasn't expired. Times are in seconds.
   *
   * @param watchedSince The time from which the caller could see the locks. It can only take over a lock that it has
   *   seen go unrenewed for the full two minutes.
   */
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
