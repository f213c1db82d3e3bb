import { Refused } from '../../core/errors.ts'
import type { Services } from '../../core/services.ts'
import { type JobView, partOf } from '../../core/worker.ts'
import type { DrillSchedule } from './schedules/schedule.ts'

/** The drill that runs in a cluster, and its job. A job that validates a blueprint runs several drills, each with its own id. */
export async function findRunningDrill(
  services: Services,
  cluster: string,
): Promise<{ job: JobView; id: string } | undefined> {
  const jobs = await services.jobs.list({ cluster, live: true, most: 50 })
  const running = jobs.filter(({ endedAt }) => endedAt === undefined)
  const job = running.find(({ worker }) => worker === 'drill' || worker === 'blueprint-validate')
  return job && { job, id: job.worker === 'drill' ? job.id : partOf(job.id, job.progress?.step ?? 1) }
}

/**
 * The schedule whose id begins with `given`, or the only one of the cluster. `path` is the command that asks.
 * @throws Refused `no-schedule`, `which-schedule`, `unknown-schedule`
 */
export async function findSchedule(
  services: Services,
  { cluster, given, path }: { cluster: string; given?: string | undefined; path: string },
): Promise<DrillSchedule> {
  const all = await services.drills.schedules(cluster)
  const [first] = all
  if (!first) throw new Refused('no-schedule', { cluster })
  const matches = all.filter(({ id }) => given === undefined || id.startsWith(given.trim().toLowerCase()))
  const [match = first] = matches
  if (matches.length === 1) return match
  const ids = (matches.length > 1 ? matches : all).map(({ id }) => id).join(', ')
  const values = { cluster, path, id: match.id, ids }
  if (matches.length > 1) throw new Refused('which-schedule', values)
  throw new Refused('unknown-schedule', { ...values, given: given ?? '' })
}
