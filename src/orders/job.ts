/**
 * Looks up jobs on behalf of a user, and handles the Cancel, Retry and Log buttons on a job's card.
 *
 * Roles are granted per cluster and resource pool, but the jobs of all clusters are in a single list. So we check
 * access for each job separately, and `findJob` reports a job that the user may not see as unknown.
 */

import { audienceOf } from '../core/cards/audience.ts'
import { replyCardKey } from '../core/cards/card-keys.ts'
import { type Card, CardStage } from '../core/cards/outbox.ts'
import type { Caller } from '../core/command.ts'
import { UserError } from '../core/errors.ts'
import { matchJobId, withJobPrefix } from '../core/job-id.ts'
import { interpolate } from '../core/language.ts'
import type { Message, Target } from '../core/message.ts'
import type { Role } from '../core/roles.ts'
import type { JobFilter, Services } from '../core/services.ts'
import type { JobView } from '../core/worker.ts'
import type { CardClicks, Click, DispatchServices } from './events.ts'
import { requireAccess, toRoleScope } from './rights.ts'

/** Who is looking for a job, and from which channel. Both determine the role that applies. */
interface Lookup {
  services: Services
  caller: Pick<Caller, 'identity' | 'language'>
  channel: Target
}

/** Returns whether the caller has at least the viewer role for a job's cluster and pools. */
function maySee(lookup: Lookup, job: Pick<JobView, 'cluster' | 'within'>): Promise<boolean> {
  const scope = toRoleScope(job, lookup.channel)
  return lookup.services.access.may(lookup.caller.identity, 'viewer', scope)
}

/** Returns those of `jobs` that the caller may see. */
export async function visibleJobs(lookup: Lookup, jobs: readonly JobView[]): Promise<JobView[]> {
  const isVisible = await Promise.all(jobs.map((job) => maySee(lookup, job)))
  return jobs.filter((_, i) => isVisible[i])
}

/** Lists the newest jobs that the caller may see, however many newer ones are hidden from them. */
export const listVisibleJobs = (lookup: Lookup, filter: JobFilter): Promise<JobView[]> =>
  lookup.services.jobs.list({ ...filter, isVisible: (job) => maySee(lookup, job) })

/**
 * Lists all scheduled jobs, soonest first. There is no limit, because users who may only see some of the jobs must
 * still find theirs.
 */
export const listScheduledJobs = (jobs: Services['jobs']): Promise<JobView[]> =>
  jobs.list({ scheduled: true, limit: Number.POSITIVE_INFINITY })

const maxSearchedJobs = 100
/** How many matching IDs the `ambiguous-id` error lists. */
const maxNamedIds = 5
const maxLogLines = 200

/**
 * Finds a job by its full ID, the short ID shown on cards, or an ID prefix. If `given` is undefined, returns the newest
 * job that the caller may see.
 * @throws UserError `unknown-job`, `ambiguous-id`
 */
export async function findJob(lookup: Lookup, given: string | undefined): Promise<JobView> {
  const job = given === undefined ? await findNewestJob(lookup) : await findJobById(lookup, given)
  if (!job) throw new UserError('unknown-job', { given: given ?? '' })
  return job
}

async function findNewestJob(lookup: Lookup): Promise<JobView | undefined> {
  // The ordinary list has no scheduled jobs, although one of them may be the newest.
  const newestUnscheduled = await listVisibleJobs(lookup, { limit: 1 })
  const scheduled = await visibleJobs(lookup, await listScheduledJobs(lookup.services.jobs))

  const oldestFirst = [...newestUnscheduled, ...scheduled].sort((a, b) => a.createdAt - b.createdAt)
  return oldestFirst.at(-1)
}

async function findJobById(lookup: Lookup, given: string): Promise<JobView | undefined> {
  const exactMatch = await lookup.services.jobs.get(withJobPrefix(given))
  const candidates = exactMatch ? [exactMatch] : await listRecentAndOpen(lookup)
  return chooseById(await visibleJobs(lookup, candidates), given, 'job list')
}

/**
 * Lists the recent jobs plus the unfinished and scheduled ones, without duplicates. This way a long-running or
 * scheduled job is still found after many newer jobs.
 */
async function listRecentAndOpen(lookup: Lookup): Promise<JobView[]> {
  const lists = await Promise.all([
    listVisibleJobs(lookup, { limit: maxSearchedJobs }),
    listVisibleJobs(lookup, { live: true, limit: Number.POSITIVE_INFINITY }),
    listScheduledJobs(lookup.services.jobs),
  ])
  const jobsById = new Map(lists.flat().map((job) => [job.id, job]))
  return [...jobsById.values()]
}

/**
 * Returns the job or drill that the ID or ID prefix `given` refers to, or `undefined` if none matches.
 * @param list the command that lists the candidates, which the error suggests
 * @throws UserError `ambiguous-id` if several match
 */
export function chooseById<T extends { id: string }>(
  candidates: readonly T[],
  given: string,
  list: string,
): T | undefined {
  const matches = matchJobId(candidates, given)
  if (matches.length <= 1) return matches[0]

  const ids = matches.slice(0, maxNamedIds).map(({ id }) => id)
  throw new UserError('ambiguous-id', { given, ids: ids.join(', '), list })
}

/** Throws a `not-allowed` user error unless the caller is at least an operator for the job's cluster and pools. */
export const requireJobOperator = (lookup: Lookup, job: JobView, command: string): Promise<void> =>
  requireRoleForJob(lookup, job, command, 'operator')

async function requireRoleForJob(lookup: Lookup, job: JobView, command: string, needs: Role): Promise<void> {
  const { identity, language } = lookup.caller
  const place = toRoleScope(job, lookup.channel)
  await requireAccess({ command, needs, identity, place, language }, lookup.services)
}

/** The type of the Proxmox task behind `access realm test`, as it appears in a task's ID. */
const realmTestTaskType = 'auth-realm-sync-test'

/**
 * Checks that the caller may read the logs of these tasks, and returns whether only they may see the answer. The log of
 * `access realm test` lists a directory's users, so it is as private as that command's own result.
 * @throws UserError `not-allowed`
 */
export async function checkLogAccess(
  lookup: Lookup,
  job: Pick<JobView, 'cluster' | 'upids'>,
  command: string,
): Promise<{ isPrivate: boolean }> {
  const listsUsers = job.upids.some((upid) => upid.includes(`:${realmTestTaskType}:`))
  if (!listsUsers) return { isPrivate: false }

  const { identity, language } = lookup.caller
  const place = { cluster: job.cluster, channel: lookup.channel }
  await requireAccess({ command, needs: 'admin', identity, place, language }, lookup.services)
  return { isPrivate: true }
}

/** A click on the card of `job`. */
interface JobClick extends Lookup {
  services: DispatchServices
  job: JobView
  click: Click
}

interface JobButton {
  role: Role
  /** Whether it is safe to handle the same click twice. */
  isRepeatable: boolean
  handle(jobClick: JobClick): Promise<void>
}

const jobButtons: Partial<Record<Click['action'], JobButton>> = {
  cancel: { role: 'operator', isRepeatable: false, handle: cancelJob },
  retry: { role: 'operator', isRepeatable: true, handle: retryJob },
  log: { role: 'viewer', isRepeatable: true, handle: showLog },
}

/** Returns the handler for a click on a job's card, or `undefined` if the click isn't on one of its buttons. */
export const jobClicks: CardClicks = async (click, { language }, services) => {
  const button = jobButtons[click.action]
  if (!button || click.card === '') return undefined

  const job = await services.jobs.ofCard(click.card)
  if (!job) return undefined

  const caller = { identity: click.identity, language }
  const jobClick: JobClick = { services, caller, channel: click.target, job, click }
  return {
    line: click.action,
    isRepeatable: button.isRepeatable,
    async take() {
      await requireRoleForJob(jobClick, job, `job ${click.action}`, button.role)
      await button.handle(jobClick)
    },
  }
}

async function cancelJob({ services, job, click }: JobClick): Promise<void> {
  const result = await services.jobs.cancel(job.id, click.identity)
  if (result === 'ended') throw new UserError('already-ended', { job: job.id })
}

async function retryJob({ services, job, click }: JobClick): Promise<void> {
  const newJob = await services.jobs.retry(job.id, click.identity, click.event)
  if (!newJob) throw new UserError('not-ended', { job: job.id })
}

/** Posts the latest log lines of the job's Proxmox tasks in the thread of its card. */
async function showLog(jobClick: JobClick): Promise<void> {
  const { services, caller, job, click } = jobClick
  const { isPrivate } = await checkLogAccess(jobClick, job, 'job log')
  const log = await services.jobs.log(job.id, maxLogLines)

  const { logTitle, logEmpty } = services.strings[caller.language].common
  const title = interpolate(logTitle, { title: job.title })
  const message: Message = { title, state: 'info', job: job.id }
  if (log.length > 0) message.log = log
  else message.text = logEmpty

  const card: Card = {
    key: replyCardKey(services.hash(click.event)),
    target: click.target,
    thread: click.card,
    audience: audienceOf({ ...job, requester: caller.identity }),
    message,
    language: caller.language,
    stage: CardStage.final,
  }
  if (isPrivate) card.onlyTo = caller.identity
  await services.outbox.put(card)
}
