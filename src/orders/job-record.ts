/**
 * Builds the record of a job from its order and plan. The record has everything that a worker process needs to plan the
 * job again and run it. carry-out.ts queues it, and replan.ts updates it with a newer plan.
 */

import { withoutSummarizedParts } from '../core/cards/plan-summary.ts'
import type { JobPlan } from '../core/command.ts'
import type { Field } from '../core/message.ts'
import { jobIdOf, noNode, type Order, type OrderedJob, withoutOtherNodes } from '../core/order.ts'
import { hasRootOnlyCall, isForRoot } from '../core/permissions.ts'
import { pinDay } from '../core/values/pin-day.ts'
import { planHash } from './agreed-plan.ts'
import { isPrivateResult } from './audience.ts'
import type { DispatchServices } from './events.ts'
import { type Agreement, agreementField, listLastingWarnings, planFields } from './order-card.ts'
import { readPlannedGuests } from './order-guests.ts'
import { toShownPlan } from './plan-changes.ts'
import { dueFields } from './schedule.ts'

/**
 * Builds the job for a plan.
 * @param agreement who confirmed or approved the plan. Undefined if no one had to.
 */
export async function buildJob(
  order: Order,
  plan: JobPlan,
  services: DispatchServices,
  agreement: Agreement | undefined,
): Promise<OrderedJob> {
  const waitedSeconds = Math.max(0, services.now() - order.askedAt) / 1000
  const [nodeNowSeconds, guests] = await Promise.all([
    readPlanClock(order, plan, services),
    readPlannedGuests(order, plan.job, services),
  ])

  const isConfirmed = agreement !== undefined
  const job: OrderedJob = {
    ...pinDay(order),
    id: jobIdOf(order),
    worker: services.catalogue.workerName(plan.job.worker),
    payload: plan.job.payload,
    node: plan.node,
    // After a crash, the job searches for its Proxmox task from this time onwards.
    since: nodeNowSeconds - waitedSeconds,
    seen: { ...guests, atSeconds: nodeNowSeconds, withoutSnapshot: order.seen?.withoutSnapshot },

    // What users have agreed to. A later plan is compared with it.
    plan: planHash(order, plan, services),
    shown: toShownPlan(order, plan, services),
    dangers: plan.dangers,
    isConfirmed,
    approvedBy: agreement?.approvedBy ?? [],

    // What the job's card shows.
    title: plan.running ?? plan.title,
    shows: listCardFields(order, plan, services, agreement),
    lastingWarnings: listLastingWarnings(plan, { isConfirmed }),
    shellLines: listRootShellLines(plan),

    // Whether the job can be retried, and what other jobs must leave alone.
    isCumulative: plan.isCumulative,
    usesHa: plan.reserves === 'ha',
    drilled: plan.reserves === 'ha' ? undefined : plan.reserves,
  }
  if (plan.needs === 'admin') job.role = 'admin'
  if (plan.placement) job.placement = plan.placement
  if (agreement?.approvedIn !== undefined) job.approvedIn = agreement.approvedIn
  if (isPrivateResult(order, plan, services)) job.isPrivate = true

  // The job is planned again before it runs, and may then choose other defaults, such as a different node. Prevent that
  // if the user has agreed to them or the job is scheduled.
  if (isConfirmed || order.dueAtMs !== undefined) {
    job.defaults = plan.defaults
    if (plan.placement) job.placement = withoutOtherNodes(plan.placement)
  }

  // A scheduled job counts as ordered at its due time, so that it can't mistake an earlier task for its own. Its title
  // mustn't say that it's running.
  if (order.dueAtMs !== undefined) {
    job.askedAt = order.dueAtMs
    job.since = nodeNowSeconds + (order.dueAtMs - services.now()) / 1000
    job.title = plan.title
  }
  return job
}

function listCardFields(order: Order, plan: JobPlan, services: DispatchServices, agreement?: Agreement): Field[] {
  // The card of a scheduled job keeps the whole plan, because users may read it again days later.
  const isShort = agreement !== undefined && order.dueAtMs === undefined
  const shownPlan = isShort ? withoutSummarizedParts(plan) : plan
  const fields = [...dueFields(order), ...planFields(shownPlan, services.strings[order.language])]
  if (agreement) fields.push(agreementField(agreement, order, services))
  return fields
}

/**
 * The maximum length of the shell commands on an error card. The chats truncate an error's suggested next step, and a
 * truncated command isn't safe to paste.
 */
const maxShellCharacters = 400

/**
 * Returns the shell commands that the error card tells the user to run by hand if the job can't log in as root. Returns
 * `undefined` if the job never logs in as root or the commands are too long to show.
 */
export function listRootShellLines({ job, explain: { shell } }: JobPlan): string[] | undefined {
  const mayLogInAsRoot = isForRoot(job) || hasRootOnlyCall(job.worker)
  return mayLogInAsRoot && shell.join('\n').length <= maxShellCharacters ? shell : undefined
}

/** Returns the current time, in seconds, on the plan's node. Uses our own clock if the plan has no node. */
export async function readPlanClock(
  { cluster }: Order,
  { node }: JobPlan,
  services: DispatchServices,
): Promise<number> {
  return node === noNode ? services.now() / 1000 : services.clusters.withoutNames(cluster).nodeTime(node)
}
