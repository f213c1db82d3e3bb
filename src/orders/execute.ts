/**
 * Takes an order (a command that a person has typed) as far as it can go without further input.
 *
 * Missing arguments open a form, and an order that depends on unfinished work waits for it (wait.ts).
 * Otherwise the command makes a plan, which only reads the cluster. A plan is one of
 * three kinds: `answer` is shown on the order's card (its chat message), `act` is a change that is made at once, and
 * `run` becomes a job for a worker. A risky change first waits for a confirmation; decisions.ts continues from there.
 *
 * After a crash the same line is handled again. The key of the card and the id of the job follow from the chat's event
 * id, so that gives the same card and the same job.
 */

import type { AuditEntry } from '../core/audit.ts'
import { type Card, CardStage } from '../core/cards/outbox.ts'
import { type ActPlan, approvalClasses, type ChangePlan, type Plan, type RunPlan } from '../core/command.ts'
import { isDirectMessage } from '../core/direct-messages.ts'
import { requireSameGuests } from '../core/guests/guest-identity.ts'
import type { Locale } from '../core/language.ts'
import type { Field, Message } from '../core/message.ts'
import { jobIdOf, type Order, type OrderedJob, type PendingOrder, settlePlacement } from '../core/order.ts'
import { hasRootOnlyCall, isForRoot } from '../core/permissions.ts'
import { roleToRequest } from '../core/roles.ts'
import { pinDay } from '../core/values/pin-day.ts'
import { convertArguments, listMissingArguments } from '../syntax/parse.ts'
import { hashEssentials, isAgreedPlan } from './agreed-plan.ts'
import { approvalsNeeded, askToApproveOffer, askToConfirm, needsTypedName } from './approvals.ts'
import { findDependencies } from './dependencies.ts'
import type { Click, DispatchServices } from './events.ts'
import { showForm } from './form.ts'
import { withLead } from './lead.ts'
import { type Agreement, agreementField, explainedCard, planFields, showChange, showOnCard } from './order-card.ts'
import { bindToSeenGuests, readPlannedGuests } from './order-guests.ts'
import { auditOrder, planForReaders, planHash, readPlanClock, withProgress } from './planning.ts'
import { readingOnce } from './read-once.ts'
import { readOrder } from './read-order.ts'
import { locateOrder, requireRequesterRole } from './rights.ts'
import { describeQueuedJob, dueFields } from './schedule.ts'
import { refuseUnseenApproval } from './unseen-approval.ts'
import { judgeWaitEnd, waitFor } from './wait.ts'

/**
 * Does what an order asks for, as far as that is possible now: opens a form if arguments are missing, else plans it and goes
 * on with the plan.
 * @param agreedPlan the hash of a plan that the requester has seen and confirmed already
 * @throws UserError
 */
export async function executeOrder(order: Order, services: DispatchServices, agreedPlan?: string): Promise<void> {
  const planned = await planOrWait(order, services)
  if (planned !== 'waits') await followPlan({ ...planned, agreedPlan }, services)
}

/**
 * Plans an order, unless it must first wait for its form or for other work.
 * @param before the form or the wait that it comes from
 */
export function planOrWait(
  order: Order,
  services: DispatchServices,
  before?: PendingOrder,
): Promise<{ order: Order; plan: Plan } | 'waits'> {
  return readingOnce(services, async (shared) => {
    const command = services.catalogue.commandAt(order.path)
    const missingNames = listMissingArguments(order, command)
    // Converting the values refuses wrong ones before the cluster is read.
    if (missingNames.length === 0) convertArguments(order, command)

    const opensFormNow = missingNames.length > 0 && order.follows === undefined
    const dependencies = opensFormNow ? [] : await findDependencies(order, shared)
    if (dependencies.length > 0) {
      await waitFor(dependencies, order, services, before)
      return 'waits'
    }
    if (missingNames.length > 0) {
      await showForm(order, services, before)
      return 'waits'
    }

    const located = await locateOrder(order, shared)
    return withProgress(located, services, () => planForReaders(located, shared))
  })
}

/**
 * Goes on with an order whose wait for other work is over.
 * @throws UserError, after which the order is still pending
 */
export async function resumeOrder(pending: PendingOrder, services: DispatchServices): Promise<void> {
  const { order } = pending
  const { pendingOrders } = services
  if ((await judgeWaitEnd(pending, services)) === 'dropped') return

  await requireRequesterRole(order, services, roleToRequest(services.catalogue.commandAt(order.path)))
  const planned = await planOrWait(order, services, pending)
  if (planned === 'waits') return

  // Somebody may have cancelled it during its plan.
  const begun: PendingOrder = { ...pending, hasBegun: true, version: pending.version + 1 }
  if (!(await pendingOrders.save(begun))) return

  await followPlan(planned, services, begun)
  // If a question has replaced it by now, this does nothing.
  await pendingOrders.remove(begun)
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
  const typed = { event, identity, target, thread: card, text: `/pve ${line}`, locales }
  const order = await readOrder(typed, locale, services)
  if (seenAtSeconds === undefined) return executeOrder(order, services)

  await executeOrder(await bindToSeenGuests(order, seenAtSeconds, services), services)
}

/**
 * Answers, explains, asks for a confirmation, changes something at once, or starts the job.
 * @param before the form or the wait that the order comes from
 */
export async function followPlan(
  { order: planned, plan, agreedPlan }: { order: Order; plan: Plan; agreedPlan?: string | undefined },
  services: DispatchServices,
  before?: PendingOrder,
): Promise<void> {
  // The name is looked up each time, because somebody else may go on with an order, such as an update that has stopped.
  const order = { ...planned, requesterName: services.access.nameOf(planned.requester) }
  if (plan.kind === 'answer') {
    const { isPrivate, ...message } = plan.answer
    const addressed = isPrivate ? toRequesterOnly(order) : order
    const card = await services.nextSteps.addToResult({ state: 'info', ...message }, order, services)
    return showAnswer(addressed, await withLead(card, order, services), services, before)
  }
  if (order.explain)
    return showAnswer(order, explainedCard(order, plan, services.strings[order.language]), services, before)

  if (before && order.seen) await requireSameGuests(services.clusters.get(order.cluster), order.seen)

  const submission: Partial<AuditEntry> = before?.kind === 'form' ? { action: 'form.submit' } : {}
  await auditOrder('asked', order, services, { changePlan: plan, ...submission })
  const command = services.catalogue.commandAt(order.path)
  if (command.risk !== 'reads') await services.alerts?.traceChange(order)

  const needsConfirmation = approvalClasses(command, plan).length > 0 || order.isProposed === true
  const isAgreed = agreedPlan !== undefined && isAgreedPlan(plan, agreedPlan, order, services)
  const isChanged = agreedPlan !== undefined && !isAgreed && (needsConfirmation || plan.kind === 'run')

  const isConfirmed = needsConfirmation && isAgreed && !needsTypedName(order, plan, services)
  if (isChanged || (needsConfirmation && !isConfirmed)) {
    return requestConfirmation(order, plan, services, { after: before, isChanged })
  }

  const agreement = isConfirmed ? { approvedBy: [] } : undefined
  if (agreement) await auditOrder('confirmed', order, services, { action: 'confirm', changePlan: plan, approvals: [] })
  if (agreement && approvalsNeeded(order, plan, services) > 0) await requestApproval(order, plan, services)
  else if (plan.kind === 'act') await actNow(order, plan, services, agreement)
  else await startJob(order, plan, services, agreement)
}

function toRequesterOnly(order: Order): Order & Pick<Card, 'onlyTo'> {
  const isAlone = isDirectMessage({ identity: order.requester, target: order.target })
  return isAlone ? order : { ...order, onlyTo: order.requester }
}

async function showAnswer(
  order: Order & Pick<Card, 'onlyTo'>,
  message: Message,
  services: DispatchServices,
  before?: PendingOrder,
): Promise<void> {
  let stage: number = CardStage.waiting
  if (before) stage = CardStage.decided
  else if (message.state === 'running') stage = CardStage.interim

  await showOnCard(order, message, stage, services)
}

async function requestConfirmation(
  order: Order,
  plan: ChangePlan,
  services: DispatchServices,
  options: { after: PendingOrder | undefined; isChanged: boolean },
): Promise<void> {
  await askToConfirm(await withSeenGuests(order, plan, services), plan, services, options)
  await refuseIfUnseen(order, services)
}

async function refuseIfUnseen(order: Order, services: DispatchServices): Promise<void> {
  const isPrivate = isDirectMessage({ identity: order.requester, target: order.target })
  if (isPrivate) await refuseUnseenApproval(order.card, services)
}

async function requestApproval(order: Order, plan: ChangePlan, services: DispatchServices): Promise<void> {
  await askToApproveOffer(await withSeenGuests(order, plan, services), plan, services)
  await refuseIfUnseen(order, services)
}

/** Records which guests the plan is about, because Proxmox may give their VMIDs to others before people click. */
async function withSeenGuests(order: Order, plan: ChangePlan, services: DispatchServices): Promise<Order> {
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
    await services.observeChange?.(order, plan)
    const message = { ...(await services.nextSteps.addToResult(await plan.act(order.card), order, services)) }
    if (agreement) message.fields = [...(message.fields ?? []), agreementField(agreement, order, services)]

    const addressed = plan.isPrivate ? toRequesterOnly(order) : order
    if (addressed === order || !agreement) {
      await showChange(addressed, message, CardStage.decided, services)
      return
    }

    // The channel has seen the question, so it is told the outcome.
    const { image, actions: _actions, ...outcome } = message
    await showChange(order, outcome, CardStage.decided, services)
    if (image) await showOnCard({ ...addressed, card: `${card}-private` }, message, CardStage.decided, services)
  })
}

/**
 * Queues the job of a plan, and shows its card.
 * @param agreement who confirmed or approved, if anybody was asked; the card shows it
 */
export async function startJob(
  order: Order,
  plan: RunPlan,
  services: DispatchServices,
  agreement?: Agreement,
): Promise<void> {
  const job = await prepareJob(order, plan, services, agreement)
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
  // Proxmox dates its tasks by the node's clock, so the time of the order is converted to that clock.
  const waitedSeconds = Math.max(0, services.now() - order.askedAt) / 1000
  const [nodeNowSeconds, guests] = await Promise.all([
    readPlanClock(order, plan, services),
    readPlannedGuests(order, plan.job, services),
  ])

  const fields: Field[] = [...dueFields(order), ...planFields(plan, services.strings[order.language])]
  if (agreement) fields.push(agreementField(agreement, order, services))

  const job: OrderedJob = {
    ...pinDay(order),
    id: jobIdOf(order),
    worker: services.catalogue.workerName(plan.job.worker),
    payload: plan.job.payload,
    plan: planHash(order, plan, services),
    isConfirmed: agreement !== undefined,
    isCumulative: plan.isCumulative,
    usesHa: plan.usesHa,
    approvedBy: agreement?.approvedBy ?? [],
    title: plan.running ?? plan.title,
    shows: fields,
    shellLines: listRootShellLines(plan),
    node: plan.node,
    since: nodeNowSeconds - waitedSeconds,
    seen: { ...guests, atSeconds: nodeNowSeconds },
  }
  const isNodeAgreed = agreement !== undefined || order.dueAtMs !== undefined
  if (plan.placement) job.placement = isNodeAgreed ? settlePlacement(plan.placement) : plan.placement
  if (plan.role !== undefined) job.role = plan.role
  if (agreement?.approvedIn !== undefined) job.approvedIn = agreement.approvedIn
  if (order.dueAtMs === undefined) return job

  // Nothing that happens before its time is the job's own work, and its title must not say that it runs.
  const since = nodeNowSeconds + (order.dueAtMs - services.now()) / 1000
  return { ...job, title: plan.title, askedAt: order.dueAtMs, since, essentials: hashEssentials(plan, services) }
}

/** Chats shorten the next step of an error, and a line that is cut off must not be pasted. */
const maxShellCharacters = 400

export function listRootShellLines({ job, explain: { shell } }: RunPlan): string[] | undefined {
  const mayLogInAsRoot = isForRoot(job) || hasRootOnlyCall(job.worker)
  return mayLogInAsRoot && shell.join('\n').length <= maxShellCharacters ? shell : undefined
}
