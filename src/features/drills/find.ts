/** Finds the running drill or the drill schedule that a chat command refers to. */

import { UserError } from '../../core/errors.ts'
import type { Services } from '../../core/services.ts'
import { byWorker, type OwnJob } from '../../core/work/own-work.ts'
import { partJobId } from '../../core/worker.ts'
import type { DrillSchedule } from './schedules/drill-schedule.ts'

/** The job types that run drills (node failures caused on purpose). */
export const drillWorkers: readonly string[] = ['drill', 'blueprint-validate']

/**
 * Returns the ID and job of the cluster's current drill, or `undefined` if there is none. A job that validates a
 * blueprint runs several drills, each with an ID of its own such as `j-1.002`.
 */
export async function findRunningDrill(
  services: Services,
  cluster: string,
): Promise<{ job: OwnJob; id: string } | undefined> {
  const [job] = await services.work.listUnfinished(cluster, byWorker(...drillWorkers))
  if (!job) return undefined

  const id = job.worker === 'drill' ? job.id : partJobId(job.id, job.progress?.step ?? 1)
  return { job, id }
}

/**
 * Returns the schedule whose ID starts with `given`, or the cluster's only schedule if `given` is omitted. `path` is
 * the calling command, for use in error messages.
 *
 * @throws UserError `no-schedule`, `which-schedule`, `unknown-schedule`
 */
export async function findSchedule(
  services: Services,
  { cluster, given, path }: { cluster: string; given?: string | undefined; path: string },
): Promise<DrillSchedule> {
  const schedules = await services.drills.schedules(cluster)
  if (schedules.length === 0) throw new UserError('no-schedule', { cluster })

  const idPrefix = given?.trim().toLowerCase() ?? ''
  const matches = schedules.filter(({ id }) => id.startsWith(idPrefix))
  if (matches.length === 1) return matches[0]!

  const toErrorValues = (choices: readonly DrillSchedule[]) => {
    const ids = choices.map(({ id }) => id)
    return { cluster, path, id: ids[0]!, ids: ids.join(', ') }
  }
  if (matches.length > 1) throw new UserError('which-schedule', toErrorValues(matches))
  throw new UserError('unknown-schedule', { ...toErrorValues(schedules), given: given ?? '' })
}
