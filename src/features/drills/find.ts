/** Finds the running drill or the drill schedule that a chat command refers to. */

import { UserError } from '../../core/errors.ts'
import type { Services } from '../../core/services.ts'
import { byWorker, type OwnJob } from '../../core/work/own-work.ts'
import { partJobId } from '../../core/worker.ts'
import type { DrillSchedule } from './schedules/drill-schedule.ts'

/** The kinds of job that run drills. */
export const drillWorkers: readonly string[] = ['drill', 'blueprint-validate']

/** The drill that runs in a cluster, and its job. A job that validates a blueprint runs several drills, each with its own id. */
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
 * The schedule whose id begins with `given`, or the only one of the cluster. `path` is the command that asks.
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

  const offer = (choices: readonly DrillSchedule[]) => {
    const ids = choices.map(({ id }) => id)
    return { cluster, path, id: ids[0]!, ids: ids.join(', ') }
  }
  if (matches.length > 1) throw new UserError('which-schedule', offer(matches))
  throw new UserError('unknown-schedule', { ...offer(schedules), given: given ?? '' })
}
