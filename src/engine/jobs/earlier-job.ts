/**
 * Holds a job back while a colleague's earlier job works on the same subjects.
 *
 * A line waits for such a job before it is planned, but an open question holds no colleague back. So `vm create` may have chosen
 * pve1 by the time that `node drain pve1` is confirmed, and the two share no lock. Afterwards the job is planned again as usual.
 *
 * Anybody's job on many guests also holds a job back, for the guests that core/work/held-guests.ts names.
 *
 * A job that is held back gives up its locks, so no jobs can wait for each other.
 */
import { coversManyGuests, describeLaterWork, listHeldSubjects } from '../../core/work/held-guests.ts'
import type { OwnJob, OwnOrder, OwnWork } from '../../core/work/own-work.ts'
import { isDrill, listJobSubjects, matchDependencies, withoutWildcards } from '../../core/work/subjects.ts'
import type { Catalogue } from '../../syntax/catalogue.ts'
import { listJobLocks } from './locks.ts'
import { type JobRecord, readyAtOf } from './runs.ts'

interface Dependencies {
  catalogue: Catalogue
  work?: OwnWork
}

interface Blocker {
  lock: string
  holder: string
}

/** Names the job and the shared subject, as for a lock that is held. */
export async function findEarlierJob(
  record: JobRecord,
  { catalogue, work }: Dependencies,
): Promise<Blocker | undefined> {
  const entry = catalogue.get(record.path)
  if (!entry || !work) return undefined

  const { command } = entry
  const locks = listJobLocks(record, catalogue)
  const subjects = withoutWildcards(listJobSubjects(record, command, locks))
  const dependsOn = matchDependencies(subjects)
  const mayWaitFor = ({ id, path }: OwnOrder): boolean =>
    id !== record.id && (command.waitsOnlyFor?.includes(path) ?? !command.overtakes?.includes(path))
  const countsBySubjects = (other: OwnOrder): boolean => {
    // The card names the other job, which somebody with a role in a pool may not see.
    if (record.within) return false
    // A line passes its requester's own drill if it names no node, but its plan may have found only the drill's node.
    return other.requester !== record.requester || isDrill(other.subjects)
  }
  const isAwaited = (other: OwnOrder): boolean =>
    mayWaitFor(other) &&
    (countsBySubjects(other) || coversManyGuests(other)) &&
    dependsOn(withoutWildcards(other.subjects))

  // Use the time at which this job became ready to run, not when its line was typed. Otherwise a retry or a scheduled
  // job would count as typed before the job on many guests began, and would wait longer than it must.
  const later = describeLaterWork({ values: record.values, askedAt: readyAtOf(record) }, entry)
  const toBlocker = (subject: string | undefined, { id }: OwnJob): Blocker => ({
    lock: `${record.cluster}:${subject}`,
    holder: id,
  })

  for (const job of await work.listUnfinished(record.cluster, isAwaited)) {
    if (!goesFirst(job, record)) continue

    const held = listHeldSubjects(job, later)
    // A job on many guests has released most of its locks, but may still hold those guests against this job.
    const heldLock = job.guestProgress && locks.find((lock) => held.changes.includes(lock))
    if (heldLock !== undefined) return toBlocker(heldLock, job)

    if (countsBySubjects(job) && dependsOn(withoutWildcards(held))) {
      return toBlocker(subjects.changes.find((one) => held.uses.includes(one)) ?? held.changes[0], job)
    }
  }
  return undefined
}

function goesFirst({ id, state, createdAt }: OwnJob, record: JobRecord): boolean {
  if (state === 'running' || state === 'retrying') return true
  if (state !== 'queued' && state !== 'waiting-for-lock') return false

  // Two clicks can come in the same millisecond.
  return createdAt === record.createdAt ? id < record.id : createdAt < record.createdAt
}
