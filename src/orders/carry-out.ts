/**
 * Carries out a plan that needs no further consent: a `run` is queued as a job, and an `act` is done in this process.
 * After a crash the same order arrives again, and neither happens twice: the job has the same id, and `once` skips the act.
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
import { hashEssentials, planHash } from './agreed-plan.ts'
import type { DispatchServices } from './events.ts'
import { type Agreement, agreementField, planFields, showChange, showOnCard, toRequesterOnly } from './order-card.ts'
import { readPlannedGuests } from './order-guests.ts'
import { auditOrder } from './planning.ts'
import { describeQueuedJob, dueFields } from './schedule.ts'

/** @param agreement who confirmed or approved, if anybody was asked; the card shows it */
export async function carryOutPlan(
  order: Order,
  plan: ChangePlan,
  services: DispatchServices,
  agreement?: Agreement,
): Promise<void> {
  if (plan.kind === 'run') return queueJob(await prepareJob(order, plan, services, agreement), order, plan, services)

  const { card, requester: who, target, cluster, path, line } = order
  await services.once({ card, who, target, cluster: cluster || undefined, path, line }, async () => {
    // Only a student's lab sets `observeChange`, to record the change for the course.
    await services.observeChange?.(order, plan)
    const message = { ...(await services.nextSteps.addToResult(await plan.act(order.card), order, services)) }
    // A job hides its button when it is queued.
    if (order.pressed && isStepTaken(order, message, services)) await services.outbox.hideButton?.(order.pressed)
    if (agreement) message.fields = [...(message.fields ?? []), agreementField(agreement, order, services)]

    const addressed = plan.isPrivate ? toRequesterOnly(order) : order
    if (addressed === order || !agreement) {
      await showChange(addressed, message, CardStage.decided, services)
      return
    }

    // The channel has seen the question, so it gets the outcome. A picture, such as a VM's screen, is for the requester alone.
    const { image, actions: _actions, ...outcome } = message
    await showChange(order, outcome, CardStage.decided, services)
    if (image) await showOnCard({ ...addressed, card: `${card}-private` }, message, CardStage.decided, services)
  })
}

/** Returns whether an act has made its change. The buttons of commands that only read can always be pressed again. */
function isStepTaken({ path }: Order, { state }: Message, { catalogue }: DispatchServices): boolean {
  return catalogue.commandAt(path).risk !== 'reads' && state !== 'failed' && state !== 'refused'
}

/**
 * Does the work of a waiting order and removes the order, unless another click was faster.
 *
 * A click on Confirm first reads the cluster, which can take seconds, and Cancel can arrive meanwhile. Both replace the
 * same version of the order, so only one succeeds. A card that says "Nothing was done" thus never gets a job.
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
    // Without Redis the job may have been queued, and the same event is delivered again.
    if (explain(error)?.code === 'redis-gone') throw error

    // A question stays open, so people must be able to cancel it. A wait ends with its error.
    if (pending.kind !== 'wait') await pendingOrders.save({ ...pending, version: claimed.version + 1 })
    throw error
  }

  // The order is removed last, so that a crash does not lose it. If a question has replaced it, this does nothing.
  await pendingOrders.remove(claimed, decision)
}

async function queueJob(job: OrderedJob, order: Order, plan: RunPlan, services: DispatchServices): Promise<void> {
  await auditOrder('ordered', order, services, { changePlan: plan, approvals: job.approvedBy, job: job.id })
  await services.observeChange?.(order, plan)

  // The card comes first: after a crash in between, the chat sends the line again and the job is queued then. In the opposite
  // order the card could be missing for good.
  const card = describeQueuedJob(job, services.strings[order.language], services.now())
  await showChange(order, card, CardStage.queued, services)

  await services.enqueue(job)
}

async function prepareJob(
  order: Order,
  plan: RunPlan,
  services: DispatchServices,
  agreement?: Agreement,
): Promise<OrderedJob> {
  // After a crash, the job searches for its own task from `since` on: the time of the order, on the clock of the node.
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
    // Either of the first two makes "Retry" refuse. `usesHa` keeps the job from running beside a change of HA.
    isConfirmed: agreement !== undefined,
    isCumulative: plan.isCumulative,
    usesHa: plan.usesHa,
    drilled: plan.drilled,
    approvedBy: agreement?.approvedBy ?? [],
    title: plan.running ?? plan.title,
    shows: fields,
    shellLines: listRootShellLines(plan),
    node: plan.node,
    since: nodeNowSeconds - waitedSeconds,
    seen: { ...guests, atSeconds: nodeNowSeconds },
  }
  // The job is planned again before it runs, and may then choose another node, unless this one is settled here.
  const isNodeAgreed = agreement !== undefined || order.dueAtMs !== undefined
  if (plan.placement) job.placement = isNodeAgreed ? settlePlacement(plan.placement) : plan.placement
  if (plan.role !== undefined) job.role = plan.role
  if (agreement?.approvedIn !== undefined) job.approvedIn = agreement.approvedIn
  if (order.dueAtMs === undefined) return job

  // A scheduled job must adopt no task from before its time, and its title must not say that it runs.
  // When it is due, `essentials` tells whether its new plan is still the one that was ordered.
  const since = nodeNowSeconds + (order.dueAtMs - services.now()) / 1000
  return { ...job, title: plan.title, askedAt: order.dueAtMs, since, essentials: hashEssentials(plan, services) }
}

/** Chats shorten the next step of an error, and a line that is cut off must not be pasted. */
const maxShellCharacters = 400

/** If the job cannot log in as root, its error card shows these lines, for the person to run by hand. */
export function listRootShellLines({ job, explain: { shell } }: RunPlan): string[] | undefined {
  const mayLogInAsRoot = isForRoot(job) || hasRootOnlyCall(job.worker)
  return mayLogInAsRoot && shell.join('\n').length <= maxShellCharacters ? shell : undefined
}

/** The time on the clock that dates the job of a plan, in seconds. */
export async function readPlanClock(
  { cluster }: Order,
  { node }: RunPlan,
  services: DispatchServices,
): Promise<number> {
  return node === noNode ? services.now() / 1000 : services.clusters.get(cluster).nodeTime(node)
}
