import type { JobService } from './job-service.ts'
import type { Locks } from './locks.ts'
import type { JobRecord, Runs } from './runs.ts'

interface Parts {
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
    // Locks are not signed, and the holder is shown to people.
    if (holder !== undefined) return { lock, holder: (await parts.runs.record(holder)) ? holder : '?' }
  }
  return undefined
}

/** Returns the job that holds the lock or is first in line, if that is another one. */
async function acquireLock(lock: string, { id, createdAt }: JobRecord, parts: Parts): Promise<string | undefined> {
  const { locks } = parts
  for (;;) {
    await locks.joinLine(lock, id, createdAt)
    if (await locks.acquire(lock, id)) return undefined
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
