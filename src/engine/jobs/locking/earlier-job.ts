/**
 * Holds a job back while another user's earlier job is working on the same subjects (guests, nodes, storages and so
 * on).
 *
 * A command normally waits for such jobs before it is planned, but a command that is awaiting confirmation doesn't
 * block other users. So by the time `node drain pve1` is confirmed, someone's `vm create` may have chosen pve1, and the
 * two jobs have no lock in common. After waiting, the job is planned again as usual.
 *
 * A job that works through many guests also holds back later jobs, even from the same user. core/work/held-guests.ts
 * decides for which guests.
 *
 * A job that is held back releases its locks, so jobs can't deadlock.
 */
import { describeLaterWork, listHeldSubjects } from '../../../core/work/held-guests.ts'
import { mustWait } from '../../../core/work/must-wait.ts'
import type { OwnJob, OwnOrder } from '../../../core/work/own-work.ts'
import { listJobSubjects, reservesNodes, withoutWildcards } from '../../../core/work/subjects.ts'
import { type JobRecord, readyAtOf } from '../job-store.ts'
import { listJobLocks } from '../locks.ts'
import type { Blocker, LockDependencies } from './acquire-locks.ts'

/**
 * Returns the earlier job that this job must wait for, or `undefined` if there is none. The result has the same form as
 * a lock conflict: `holder` is the earlier job's ID, and `lock` is the cluster and the subject that they conflict over.
 */
export async function findEarlierJob(
  record: JobRecord,
  { catalogue, work }: Pick<LockDependencies, 'catalogue' | 'work'>,
): Promise<Blocker | undefined> {
  const entry = catalogue.get(record.path)
  if (!entry || !work) return undefined

  const { command } = entry
  const locks = listJobLocks(record, catalogue)
  const subjects = withoutWildcards(listJobSubjects(record, command, locks))
  // The plans have been made, so a wildcard no longer matches anything, even among one person's jobs.
  const mustWaitFor = mustWait(subjects, command)

  // First narrow the search by all of each job's subjects. The loop below then checks those that the job still holds.
  const candidates = await work.listUnfinished(
    record.cluster,
    (other) =>
      other.id !== record.id && mustWaitFor({ path: other.path, subjects: other.subjects, isSamePerson: false }),
  )

  // Use the time at which this job became ready to run, not when its command was typed. Otherwise a retried or
  // scheduled job would appear to predate a running job on many guests, and would wait longer than necessary.
  const laterWork = describeLaterWork({ values: record.values, askedAt: readyAtOf(record) }, entry)

  for (const job of candidates) {
    if (!goesFirst(job, record)) continue

    const held = listHeldSubjects(job, laterWork)
    // A job on many guests has released most of its locks, but this job may still have to wait for some of those
    // guests.
    const heldLock = job.guestProgress && locks.find((lock) => held.changes.includes(lock))
    if (heldLock !== undefined) return { lock: `${record.cluster}:${heldLock}`, holder: job.id }

    if (blocksOnSharedSubjects(job, record) && mustWaitFor({ subjects: held, isSamePerson: false })) {
      // Pick one subject to show on the card as the reason for waiting.
      const subject = subjects.changes.find((changed) => held.uses.includes(changed)) ?? held.changes[0]
      return { lock: `${record.cluster}:${subject}`, holder: job.id }
    }
  }
  return undefined
}

/** Returns whether a common subject is enough for `other` to hold `record` back, even without a common lock. */
function blocksOnSharedSubjects(other: OwnOrder, record: JobRecord): boolean {
  // `within` holds the job's pools, and is only set if some roles are limited to pools. The card would show the other
  // job, which a user with such a role may not be allowed to see.
  if (record.within) return false
  // Of the requester's own jobs, only those that reserve nodes apply. A command that specifies no node doesn't wait for
  // such a job before planning, but its plan may have found no other node than a reserved one.
  return other.requester !== record.requester || reservesNodes(other.subjects)
}

/**
 * Returns whether the other job goes before `record`, because it has already started or was queued earlier.
 */
function goesFirst({ id, state, createdAt }: OwnJob, record: JobRecord): boolean {
  if (state === 'running' || state === 'retrying') return true
  if (state !== 'queued' && state !== 'waiting-for-lock') return false

  // Two jobs can be created in the same millisecond, so break ties by ID.
  return createdAt === record.createdAt ? id < record.id : createdAt < record.createdAt
}
