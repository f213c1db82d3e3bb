/**
 * Holds a job back while a colleague's earlier job works on the same subjects.
 *
 * A line waits for such a job before it is planned, but an open question holds no colleague back. So `vm create` may have chosen
 * pve1 by the time that `node drain pve1` is confirmed, and the two share no lock. Afterwards the job is planned again as usual.
 *
 * A job that is held back gives up its locks, so no jobs can wait for each other.
 */
import type { OwnJob, OwnOrder, OwnWork } from '../../core/work/own-work.ts'
import { listJobSubjects, matchDependencies, withoutWildcards } from '../../core/work/subjects.ts'
import type { Catalogue } from '../../syntax/catalogue.ts'
import { listJobLocks } from './locks.ts'
import type { JobRecord } from './runs.ts'

/** Names the job and the shared subject, as for a lock that is held. */
export async function findEarlierJob(
  record: JobRecord,
  { catalogue, work }: { catalogue: Catalogue; work?: OwnWork },
): Promise<{ lock: string; holder: string } | undefined> {
  const command = catalogue.get(record.path)?.command
  // The card names the other job, which somebody with a role in a pool may not see.
  if (!command || !work || record.within) return undefined

  const subjects = withoutWildcards(listJobSubjects(record, command, listJobLocks(record, catalogue)))
  const dependsOn = matchDependencies(subjects)
  const isAwaited = (other: OwnOrder): boolean =>
    other.requester !== record.requester &&
    (command.waitsOnlyFor?.includes(other.path) ?? !command.overtakes?.includes(other.path)) &&
    dependsOn(withoutWildcards(other.subjects))

  const jobs = await work.listUnfinished(record.cluster, isAwaited)
  const job = jobs.find((other) => goesFirst(other, record))
  if (!job) return undefined

  const { changes, uses } = job.subjects
  const shared = [...subjects.changes.filter((one) => uses.includes(one)), ...changes]
  return { lock: `${record.cluster}:${shared[0]}`, holder: job.id }
}

function goesFirst({ id, state, createdAt }: OwnJob, record: JobRecord): boolean {
  if (state === 'running' || state === 'retrying') return true
  if (state !== 'queued' && state !== 'waiting-for-lock') return false

  // Two clicks can come in the same millisecond.
  return createdAt === record.createdAt ? id < record.id : createdAt < record.createdAt
}
