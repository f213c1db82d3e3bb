/**
 * Carries out a plan that needs no further confirmation or approval. A `run` plan is queued as a job, and an `act` plan
 * is performed directly in this process.
 *
 * After a crash, the same order arrives again, but nothing happens twice: the job gets the same ID, and `services.once`
 * skips the action.
 */

import { CardStage } from '../core/cards/outbox.ts'
import type { ChangePlan, RunPlan } from '../core/command.ts'
import type { Message } from '../core/message.ts'
import {
  type Decision,
  jobIdOf,
  noNode,
  type Order,
  type OrderedJob,
  type PendingOrder,
  settlePlacement,
} from '../core/order.ts'
import { hasRootOnlyCall, isForRoot } from '../core/permissions.ts'
import { pinDay } from '../core/values/pin-day.ts'
import { planHash } from './agreed-plan.ts'
import { isPrivateResult } from './audience.ts'
import type { DispatchServices } from './events.ts'
import {
  type Agreement,
  agreementField,
  listLastingWarnings,
  planFields,
  showChange,
  showOnCard,
  toRequesterOnly,
  withWarnings,
} from './order-card.ts'
import { readAuditedGuests, readPlannedGuests } from './order-guests.ts'
import { toShownPlan } from './plan-changes.ts'
import { auditOrder } from './planning.ts'
import { describeQueuedJob, dueFields } from './schedule.ts'

/**
 * Queues the job of a `run` plan, or performs an `act` plan and shows its result.
 * @param agreement who confirmed or approved the change, for display on the card. Undefined if no one had to.
 */
export async function carryOutPlan(
  order: Order,
  plan: ChangePlan,
  services: DispatchServices,
  agreement?: Agreement,
): Promise<void> {
  if (plan.kind === 'run') return queueJob(await prepareJob(order, plan, services, agreement), order, plan, services)

  const { card, requester: who, target, cluster, path, line } = order
  await services.once({ card, who, target, cluster: cluster || undefined, path, line }, async () => {
    let result = await plan.act(order.card)
    // Without a question, the result is the only card that can show the plan's warnings.
    if (!agreement) result = withWarnings(result, plan.warnings, services.strings[order.language])
    // Add a button for the next setup step where that applies.
    const message = { ...(await services.nextSteps.addToResult(result, order, services)) }
    // Hide the button that triggered the change. For jobs, this happens when the job is queued.
    if (order.pressed && hasMadeChange(order, message, services)) await services.outbox.hideButton?.(order.pressed)
    if (agreement) message.fields = [...(message.fields ?? []), agreementField(agreement, order, services)]

    // Show a single card, unless the result is private and a confirmation has already been shown to the channel.
    const resultOrder = isPrivateResult(order, plan, services) ? toRequesterOnly(order) : order
    if (resultOrder === order || !agreement) {
      await showChange(resultOrder, message, CardStage.decided, services)
      return
    }

    // The channel has seen the question, so it gets the outcome too. An image, such as a VM's screen, only goes to the
    // requester.
    const { image, actions: _actions, ...outcome } = message
    await showChange(order, outcome, CardStage.decided, services)
    if (image) await showOnCard({ ...resultOrder, card: `${card}-private` }, message, CardStage.decided, services)
  })
}

/** Returns whether an `act` plan made its change. False for read-only commands, whose buttons can be pressed again. */
function hasMadeChange({ path }: Order, { state }: Message, { catalogue }: DispatchServices): boolean {
  return catalogue.commandAt(path).risk !== 'reads' && state !== 'failed' && state !== 'refused'
}

/**
 * Claims a pending order, runs `work` and then removes the order. Does nothing if another click has changed the order
 * first.
 *
 * Handling a click on Confirm starts by reading the cluster, which can take seconds, so a click on Cancel can arrive in
 * the meantime. Both try to replace the same version of the order, and only one can succeed. This ensures that we never
 * start a job for a card that says "Nothing was done".
 */
export async function withClaim(
  pending: PendingOrder,
  { pendingOrders, explain }: DispatchServices,
  work: (claimed: PendingOrder) => Promise<void>,
  decision?: Decision,
): Promise<void> {
  const claimed: PendingOrder = { ...pending, hasBegun: true, version: pending.version + 1 }
  if (!(await pendingOrders.save(claimed))) return

  try {
    await work(claimed)
  } catch (error) {
    // If Redis is unreachable, keep the claim. The job may already be queued, and the same event will be redelivered.
    if (explain(error)?.code === 'redis-gone') throw error

    // A question stays open after an error, so release the claim to let users cancel it. A wait just ends with the
    // error.
    if (pending.kind !== 'wait') await pendingOrders.save({ ...pending, version: claimed.version + 1 })
    throw error
  }

  // Remove the order last, so that a crash can't lose it. This does nothing if `work` replaced it with a new question.
  await pendingOrders.remove(claimed, decision)
}

async function queueJob(job: OrderedJob, order: Order, plan: RunPlan, services: DispatchServices): Promise<void> {
  const guests = await readAuditedGuests(order, plan.job, services)
  await auditOrder('ordered', order, services, { changePlan: plan, guests, approvals: job.approvedBy, job: job.id })

  // Show the card before queueing the job. If we crash in between, the message is redelivered and the job is queued
  // then. The other way around, the card could be missing permanently.
  const card = describeQueuedJob(job, services.strings[order.language], services.now())
  await showChange(order, card, CardStage.queued, services)

  await services.enqueue(job)
}

/** Builds the job record for a plan, with everything that a worker process needs to replan and run it. */
async function prepareJob(
  order: Order,
  plan: RunPlan,
  services: DispatchServices,
  agreement?: Agreement,
): Promise<OrderedJob> {
  // Work out `since`, the time of the order according to the node's clock. After a crash, the job searches for its
  // Proxmox task from that time onwards.
  const waitedSeconds = Math.max(0, services.now() - order.askedAt) / 1000
  const [nodeNowSeconds, guests] = await Promise.all([
    readPlanClock(order, plan, services),
    readPlannedGuests(order, plan.job, services),
  ])

  const fields = [...dueFields(order), ...planFields(plan, services.strings[order.language])]
  if (agreement) fields.push(agreementField(agreement, order, services))

  const job: OrderedJob = {
    ...pinDay(order),
    id: jobIdOf(order),
    worker: services.catalogue.workerName(plan.job.worker),
    payload: plan.job.payload,
    plan: planHash(order, plan, services),
    shown: toShownPlan(order, plan, services),
    // A job that was confirmed or is cumulative (such as growing a disk) can't be retried. `usesHa` prevents the job
    // from running at the same time as a change to HA.
    isConfirmed: agreement !== undefined,
    isCumulative: plan.isCumulative,
    usesHa: plan.usesHa,
    drilled: plan.drilled,
    dangers: plan.dangers,
    approvedBy: agreement?.approvedBy ?? [],
    title: plan.running ?? plan.title,
    shows: fields,
    lastingWarnings: listLastingWarnings(plan, { isConfirmed: agreement !== undefined }),
    shellLines: listRootShellLines(plan),
    node: plan.node,
    since: nodeNowSeconds - waitedSeconds,
    seen: { ...guests, atSeconds: nodeNowSeconds },
  }
  // The job is replanned before it runs, and may then choose other defaults, such as a different node. Keep them if the
  // user has agreed to them or the job is scheduled.
  const keepsDefaults = agreement !== undefined || order.dueAtMs !== undefined
  if (keepsDefaults) job.defaults = plan.defaults
  if (plan.placement) job.placement = keepsDefaults ? settlePlacement(plan.placement) : plan.placement
  if (isPrivateResult(order, plan, services)) job.isPrivate = true
  if (plan.role !== undefined) job.role = plan.role
  if (agreement?.approvedIn !== undefined) job.approvedIn = agreement.approvedIn
  if (order.dueAtMs === undefined) return job

  // For a scheduled job, move `since` to the due time so that the job can't mistake an earlier task for its own, and
  // use a title that doesn't say it's running.
  const since = nodeNowSeconds + (order.dueAtMs - services.now()) / 1000
  return { ...job, title: plan.title, askedAt: order.dueAtMs, since }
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
export function listRootShellLines({ job, explain: { shell } }: RunPlan): string[] | undefined {
  const mayLogInAsRoot = isForRoot(job) || hasRootOnlyCall(job.worker)
  return mayLogInAsRoot && shell.join('\n').length <= maxShellCharacters ? shell : undefined
}

/** Returns the current time, in seconds, on the plan's node. Uses our own clock if the plan has no node. */
export async function readPlanClock(
  { cluster }: Order,
  { node }: RunPlan,
  services: DispatchServices,
): Promise<number> {
  return node === noNode ? services.now() / 1000 : services.clusters.withoutNames(cluster).nodeTime(node)
}
