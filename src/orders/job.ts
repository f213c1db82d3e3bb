/**
 * Finds jobs for the people who may see them, and takes the clicks on a job's card: Cancel, Retry, Log.
 *
 * Roles are given per cluster and resource pool, and one list holds the jobs of all clusters. So each job is checked by
 * itself, and `findJob` reports one that a person may not see as unknown.
 */

import { replyCardKey } from '../core/cards/card-keys.ts'
import { CardStage } from '../core/cards/outbox.ts'
import type { Caller } from '../core/command.ts'
import { UserError } from '../core/errors.ts'
import { matchJobId, withJobPrefix } from '../core/job-id.ts'
import { interpolate, type Language } from '../core/language.ts'
import type { Message, Target } from '../core/message.ts'
import { isRoleAtLeast, type Role } from '../core/roles.ts'
import type { Services } from '../core/services.ts'
import type { JobView } from '../core/worker.ts'
import type { CardClicks, Click, DispatchServices } from './events.ts'
import { requireRole, toRoleScope } from './rights.ts'

interface Lookup {
  services: Services
  caller: Caller
  channel: Target
}

/** The jobs that the caller may look at: a role is held per cluster and pool, and jobs run in several. */
export async function visibleJobs({ services, caller, channel }: Lookup, jobs: readonly JobView[]): Promise<JobView[]> {
  const roles = await Promise.all(jobs.map((job) => services.access.roleOf(caller.identity, toRoleScope(job, channel))))
  return jobs.filter((_, i) => isRoleAtLeast(roles[i], 'viewer'))
}

/** All of them, soonest first: people who may see only some must find theirs. */
export const listScheduledJobs = (jobs: Services['jobs']): Promise<JobView[]> =>
  jobs.list({ scheduled: true, limit: Number.POSITIVE_INFINITY })

const maxSearchedJobs = 100
const maxNamedIds = 5
const maxLogLines = 200

/**
 * Finds a job by its id, in full or as cards show it, or by the beginning of its id; without any, the newest.
 * @throws UserError `unknown-job`, `ambiguous-id`
 */
export async function findJob(lookup: Lookup, given: string | undefined): Promise<JobView> {
  const { jobs } = lookup.services
  if (given === undefined) {
    const [recent] = await visibleJobs(lookup, await jobs.list({ limit: maxSearchedJobs }))
    const scheduled = await visibleJobs(lookup, await listScheduledJobs(jobs))
    const newest = scheduled.reduce((a, b) => (a && a.createdAt > b.createdAt ? a : b), recent)
    if (!newest) throw new UserError('unknown-job', { given: '' })
    return newest
  }

  const exact = await jobs.get(withJobPrefix(given))
  const candidates = await visibleJobs(lookup, exact ? [exact] : await listRecentAndOpen(jobs))
  const job = chooseById(candidates, given, 'job list')
  if (!job) throw new UserError('unknown-job', { given })
  return job
}

/** A job that has run for long or waits for its time is found, however many came after it. */
async function listRecentAndOpen(jobs: Services['jobs']): Promise<JobView[]> {
  const lists = await Promise.all([
    jobs.list({ limit: maxSearchedJobs }),
    jobs.list({ live: true, limit: maxSearchedJobs }),
    listScheduledJobs(jobs),
  ])
  return [...new Map(lists.flat().map((job) => [job.id, job])).values()]
}

/**
 * The job or drill that `given` means, if there is one.
 * @param list the command that lists them
 * @throws UserError `ambiguous-id`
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

/** @throws UserError `not-allowed` unless the caller is an operator where the job runs */
export async function requireJobOperator(
  { services, caller, channel }: Lookup,
  job: JobView,
  command: string,
): Promise<void> {
  const place = toRoleScope(job, channel)
  const { identity, language } = caller
  const role = await services.access.roleOf(identity, place)
  requireRole(role, { command, needs: 'operator', identity, place, language }, services)
}

/** The buttons of a job's card, and the role that each needs. */
const buttons: Partial<Record<Click['action'], Role>> = { cancel: 'operator', retry: 'operator', log: 'viewer' }

export const jobClicks: CardClicks = async (clicked, { language }, services) => {
  const { action, card, identity, target } = clicked
  const needs = buttons[action]
  if (card === '' || needs === undefined) return undefined

  const job = await services.jobs.ofCard(card)
  if (!job) return undefined

  const take = async (): Promise<void> => {
    const place = toRoleScope(job, target)
    const role = await services.access.roleOf(identity, place)
    requireRole(role, { command: `job ${action}`, needs, identity, place, language }, services)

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

/** Shows the newest lines of the job's tasks in the thread of its card. */
async function showLog(
  { id, title }: JobView,
  { event, card: thread, target }: Click,
  language: Language,
  { jobs, strings, hash, outbox }: DispatchServices,
): Promise<void> {
  const { common } = strings[language]
  const log = await jobs.log(id, maxLogLines)

  const message: Message = { title: interpolate(common.logTitle, { title }), state: 'info', job: id, thread }
  if (log.length > 0) message.log = log
  else message.text = common.logEmpty

  await outbox.put({ key: replyCardKey(hash(event)), target, thread, message, language, order: CardStage.final })
}
