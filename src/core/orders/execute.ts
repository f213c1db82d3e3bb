import { askForArguments } from '../cards/form.ts'
import {
  type Agreement,
  agreementField,
  explainedCard,
  planFields,
  showChange,
  showOnCard,
} from '../cards/order-card.ts'
import { CardStage } from '../cards/outbox.ts'
import { type ActPlan, approvalClasses, type Plan, type RunPlan } from '../command.ts'
import { isDirectMessage } from '../direct-messages.ts'
import type { Click, DispatchServices } from '../events.ts'
import { requireSameGuests } from '../guests/guest-identity.ts'
import { bindToSeenGuests, readPlannedGuests } from '../guests/order-guests.ts'
import type { Locale } from '../language.ts'
import type { Message } from '../message.ts'
import { convert, missing } from '../parsing/parse.ts'
import { askToConfirm } from './approvals.ts'
import { jobIdOf, type Order, type PendingOrder } from './order.ts'
import { auditOrder, planForReaders, planHash, withProgress } from './planning.ts'
import { readOrder } from './read-order.ts'
import { locateOrder } from './rights.ts'
import { refuseUnseenApproval } from './unseen-approval.ts'

/**
 * Does what an order asks for, as far as that is possible now: opens a form if arguments are missing, else plans it and goes
 * on with the plan.
 * @throws Refused
 */
export async function executeOrder(order: Order, services: DispatchServices): Promise<void> {
  const command = services.catalogue.commandAt(order.path)
  const lacking = missing(order, command)
  if (lacking.length > 0) return askForArguments(order, lacking, services)
  // Refuses wrong values before the cluster is read.
  convert(order, command)
  const located = await locateOrder(order, services)
  const planned = await withProgress(located, services, () => planForReaders(located, services))
  await followPlan(planned, services)
}

/**
 * Runs a line as if the person who clicked had typed it in the card's thread.
 * @param seenAtSeconds for a line about guests: when the card saw them, on the cluster's clock
 */
export async function executeLine(
  line: string,
  { event, identity, target, card, locales }: Click,
  locale: Locale,
  services: DispatchServices,
  seenAtSeconds?: number,
): Promise<void> {
  const said = { event, identity, target, thread: card, text: `/pve ${line}`, locales }
  const order = await readOrder(said, locale, services)
  if (seenAtSeconds === undefined) return executeOrder(order, services)
  await executeOrder(await bindToSeenGuests(order, seenAtSeconds, services), services)
}

/**
 * Answers, explains, asks for a confirmation, changes something at once, or starts the job.
 * @param form the form that the order was filled in with, if it was
 */
export async function followPlan(
  { order: planned, plan }: { order: Order; plan: Plan },
  services: DispatchServices,
  form?: PendingOrder,
): Promise<void> {
  // Somebody else may go on with an order, such as an update that has stopped.
  const order = { ...planned, requesterName: services.access.nameOf(planned.requester) }
  const show = async (message: Message): Promise<void> => {
    const isInterim = message.state === 'running' && form === undefined
    const position = form ? CardStage.decided : isInterim ? CardStage.interim : CardStage.waiting
    await showOnCard(order, message, position, services)
  }
  if (plan.kind === 'answer') return show({ state: 'info', ...plan.answer })
  if (order.explain) return show(explainedCard(plan, services.words[order.language]))
  if (form && order.seen) await requireSameGuests(services.clusters.get(order.cluster), order.seen)
  await auditOrder('asked', order, services, { of: plan, ...(form ? { action: 'form.submit' } : {}) })
  await services.alerts?.traceChange(order)
  if (approvalClasses(services.catalogue.commandAt(order.path), plan).length > 0) {
    await askToConfirm(await withSeenGuests(order, plan, services), plan, services, { after: form })
    const isPrivate = isDirectMessage({ identity: order.requester, target: order.target })
    if (isPrivate) await refuseUnseenApproval(order.card, services)
    return
  }
  if (plan.kind === 'act') return actNow(order, plan, services)
  await startJob(order, plan, services)
}

/** People decide about the guests of this plan, whichever guests have their VMIDs by the time they click. */
async function withSeenGuests(order: Order, plan: ActPlan | RunPlan, services: DispatchServices): Promise<Order> {
  if (plan.kind === 'act') return order
  const planned = await readPlannedGuests(order, plan.job, services)
  if (planned.vmids.length === 0) return order
  const atSeconds = await services.clusters.get(order.cluster).nodeTime(plan.node)
  return { ...order, seen: { ...planned, atSeconds } }
}

/**
 * Makes a change that needs no job.
 * @param agreement who confirmed or approved, if anybody was asked; the card shows it
 */
export async function actNow(
  order: Order,
  plan: ActPlan,
  services: DispatchServices,
  agreement?: Agreement,
): Promise<void> {
  const { card, requester: who, target, cluster, path, line } = order
  await services.once({ card, who, target, cluster: cluster || undefined, path, line }, async () => {
    const done = await plan.act(order.card)
    const fields = [...(done.fields ?? []), ...(agreement ? [agreementField(agreement, order, services)] : [])]
    const message = { state: 'ok' as const, ...done, ...(fields.length === 0 ? {} : { fields }) }
    await showChange(order, message, CardStage.decided, services)
  })
}

/** @param agreement who confirmed or approved, if anybody was asked; the card shows it */
export async function startJob(
  order: Order,
  plan: RunPlan,
  services: DispatchServices,
  agreement?: Agreement,
): Promise<void> {
  const words = services.words[order.language]
  const { node, job, role } = plan
  const title = plan.running ?? plan.title
  const id = jobIdOf(order)
  const waitedMs = Math.max(0, services.now() - order.askedAt)
  const atSeconds = await services.clusters.get(order.cluster).nodeTime(node)
  const since = atSeconds - waitedMs / 1000
  const seen = { ...(await readPlannedGuests(order, job, services)), atSeconds }
  const shows = [...planFields(plan, words), ...(agreement ? [agreementField(agreement, order, services)] : [])]
  const { approvedBy = [], approvedIn } = agreement ?? {}
  await auditOrder('ordered', order, services, { of: plan, approvals: approvedBy, job: id })
  const cancel = { id: 'cancel', label: words.actions.cancel } as const
  const card: Message = { title, state: 'queued', fields: shows, job: id, actions: [cancel] }
  // The card comes first: after a crash in between, the chat sends the line again and the job is queued then. In the opposite
  // order the card could be missing for good.
  await showChange(order, card, CardStage.queued, services)
  await services.enqueue({
    ...order,
    id,
    worker: services.catalogue.workerName(job.worker),
    payload: job.payload,
    plan: planHash(order, plan, services),
    ...(role === undefined ? {} : { role }),
    isConfirmed: agreement !== undefined,
    isCumulative: plan.isCumulative,
    approvedBy,
    ...(approvedIn === undefined ? {} : { approvedIn }),
    title,
    shows,
    node,
    since,
    seen,
  })
}
