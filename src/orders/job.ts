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
import { interpolate, type Language } from '../core/language.ts'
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

/** Returns the check for whether the caller has at least the viewer role for a job's cluster and pools. */
const createVisibilityCheck =
  ({ services, caller, channel }: Lookup): NonNullable<JobFilter['isVisible']> =>
  (job) =>
    services.access.may(caller.identity, 'viewer', toRoleScope(job, channel))

export async function visibleJobs(lookup: Lookup, jobs: readonly JobView[]): Promise<JobView[]> {
  const isVisible = await Promise.all(jobs.map(createVisibilityCheck(lookup)))
  return jobs.filter((_, i) => isVisible[i])
}

/** Lists the newest jobs that the caller may see, however many newer ones are hidden from them. */
export const listVisibleJobs = (lookup: Lookup, filter: JobFilter): Promise<JobView[]> =>
  lookup.services.jobs.list({ ...filter, isVisible: createVisibilityCheck(lookup) })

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
  const { jobs } = lookup.services
  if (given === undefined) {
    const [recent] = await listVisibleJobs(lookup, { limit: 1 })
    const scheduled = await visibleJobs(lookup, await listScheduledJobs(jobs))
    // `recent` is the newest visible job that isn't scheduled, if any. A scheduled job may have been created after it.
    const newest = scheduled.reduce((a, b) => (a && a.createdAt > b.createdAt ? a : b), recent)
    if (!newest) throw new UserError('unknown-job', { given: '' })
    return newest
  }

  const exact = await jobs.get(withJobPrefix(given))
  const candidates = await visibleJobs(lookup, exact ? [exact] : await listRecentAndOpen(lookup))
  const job = chooseById(candidates, given, 'job list')
  if (!job) throw new UserError('unknown-job', { given })
  return job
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
  return [...new Map(lists.flat().map((job) => [job.id, job])).values()]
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
export async function requireJobOperator(
  { services, caller, channel }: Lookup,
  job: JobView,
  command: string,
): Promise<void> {
  const place = toRoleScope(job, channel)
  const { identity, language } = caller
  await requireAccess({ command, needs: 'operator', identity, place, language }, services)
}

/**
 * Checks that the caller may read the logs of these tasks, and returns whether only they may see the answer. The log of
 * `access realm test` lists a directory's users, so it is as private as that command's own result.
 * @throws UserError `not-allowed`
 */
export async function checkLogAccess(
  { services, caller, channel }: Lookup,
  { cluster, upids }: Pick<JobView, 'cluster' | 'upids'>,
  command: string,
): Promise<{ isPrivate: boolean }> {
  const isPrivate = upids.some((upid) => upid.includes(':auth-realm-sync-test:'))
  const { identity, language } = caller
  if (isPrivate)
    await requireAccess({ command, needs: 'admin', identity, place: { cluster, channel }, language }, services)
  return { isPrivate }
}

/** The role required for each button on a job's card. */
const requiredRoleByButton: Partial<Record<Click['action'], Role>> = {
  cancel: 'operator',
  retry: 'operator',
  log: 'viewer',
}

/** Returns the handler for a click on a job's card, or `undefined` if the click isn't on one of its buttons. */
export const jobClicks: CardClicks = async (clicked, { language }, services) => {
  const { action, card, identity, target } = clicked
  const needs = requiredRoleByButton[action]
  if (card === '' || needs === undefined) return undefined

  const job = await services.jobs.ofCard(card)
  if (!job) return undefined

  const take = async (): Promise<void> => {
    const place = toRoleScope(job, target)
    await requireAccess({ command: `job ${action}`, needs, identity, place, language }, services)

    if (action === 'log') await showLog(job, clicked, language, services)
    else if (action === 'retry') await retryJob(job, clicked, services)
    else await cancelJob(job, clicked, services)
  }
  return { line: action, isRepeatable: action !== 'cancel', take }
}

async function retryJob({ id }: JobView, { identity, event }: Click, { jobs }: Services): Promise<void> {
  const newJob = await jobs.retry(id, identity, event)
  if (!newJob) throw new UserError('not-ended', { job: id })
}

async function cancelJob({ id }: JobView, { identity }: Click, { jobs }: Services): Promise<void> {
  const result = await jobs.cancel(id, identity)
  if (result === 'ended') throw new UserError('already-ended', { job: id })
}

/** Posts the latest log lines of the job's Proxmox tasks in the thread of its card. */
async function showLog(
  job: JobView,
  { event, identity, card: thread, target }: Click,
  language: Language,
  services: DispatchServices,
): Promise<void> {
  const { jobs, strings, hash, outbox } = services
  const { common } = strings[language]
  const { id, title } = job
  const { isPrivate } = await checkLogAccess(
    { services, caller: { identity, language }, channel: target },
    job,
    'job log',
  )
  const log = await jobs.log(id, maxLogLines)

  const message: Message = { title: interpolate(common.logTitle, { title }), state: 'info', job: id }
  if (log.length > 0) message.log = log
  else message.text = common.logEmpty

  const audience = audienceOf({ ...job, requester: identity })
  const card: Card = {
    key: replyCardKey(hash(event)),
    target,
    thread,
    audience,
    message,
    language,
    order: CardStage.final,
  }
  if (isPrivate) card.onlyTo = identity
  await outbox.put(card)
}
