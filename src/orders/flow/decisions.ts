/**
 * Handles clicks on a pending order: form submissions, confirmations, approvals and cancellations.
 *
 * The cluster can change while users decide. So each confirmation or approval first waits for related work that was
 * started in the meantime, and then plans the order again. The card asks again if the plan no longer matches, or if
 * that work ended badly (see second-thoughts.ts).
 *
 * Two users can click at the same time, and a click can be redelivered after a crash. So a pending order has a version
 * number, and a write only succeeds for the next version. We remove the order only after its job is queued. A repeated
 * click then queues the same job ID, which doesn't create a second job.
 */
import { CardStage } from '../../core/cards/outbox.ts'
import type { ChangePlan } from '../../core/command.ts'
import { refuseAll, UserError } from '../../core/errors.ts'
import { interpolate, type Language } from '../../core/language.ts'
import type { Message } from '../../core/message.ts'
import { type Decision, type DeferredAnswer, jobIdOf, type Order, type PendingOrder } from '../../core/order.ts'
import type { Strings } from '../../core/ports.ts'
import type { Access, Identity } from '../../core/roles.ts'
import { timestampMarkup } from '../../core/time.ts'
import { argumentFaults } from '../../syntax/parse.ts'
import {
  announceTypedName,
  approvalsNeeded,
  askForApproval,
  askToConfirm,
  closeCopies,
  mayDecideAlone,
  needsTypedName,
  openApproval,
  possibleApprovers,
} from '../approvals.ts'
import { carryOutPlan, withClaim } from '../carry-out.ts'
import type { Click, DispatchServices } from '../events.ts'
import { fillForm } from '../form.ts'
import { showFormRefusal, showNameFault } from '../form-refusals.ts'
import { type Agreement, shortTitle, showChange } from '../order-card.ts'
import { checkWaitingOrder } from '../order-guests.ts'
import { listPlanChanges } from '../plan-changes.ts'
import { auditOrder, planOrder } from '../planning.ts'
import { refuseIfRemoved } from '../removed-since.ts'
import { describeRequest, formatFormLine } from '../request.ts'
import { locateOrder, requireRequesterRole } from '../rights.ts'
import { findNameFault } from '../typed-name.ts'
import { findDependencies } from '../waiting/dependencies.ts'
import { findSecondThoughts, type SecondThoughts } from '../waiting/second-thoughts.ts'
import { deferAnswer, runWithoutQuestion } from '../waiting/wait-clicks.ts'
import { checkDecider, validApprovals } from './deciders.ts'
import { followPlan, planOrWait } from './execute.ts'

type Decider = Pick<Click, 'identity' | 'target' | 'action'>

/**
 * Handles a click on a pending order. If several users click at the same time, the first click wins.
 * @param language the language of the user who clicked
 * @throws UserError if the click isn't allowed or the order can't proceed
 */
export async function decide(
  click: Click,
  stored: PendingOrder,
  language: Language,
  services: DispatchServices,
): Promise<void> {
  // Fill in `requesterName`, which is missing for forms that opened as a dialog.
  const order = { requesterName: services.access.nameOf(stored.order.requester), ...stored.order }
  const pending = { ...stored, order }

  if (!services.catalogue.get(pending.order.path)) throw new UserError('nothing-waits')
  if (pending.expiresAt < services.now()) return expire(pending, services)
  // Ignore a redelivered click that is already stored with the order.
  if (pending.kind === 'wait' && pending.answer?.event === click.event) return
  await checkDecider(click, pending, language, services)

  const { action } = click
  if (action === 'cancel' || action === 'form.cancel' || action === 'reject') return dropOrder(click, pending, services)
  if (pending.kind === 'form') return submitForm(click, pending, services)
  // The only other button on a waiting order is "Run now".
  if (pending.kind === 'wait') return runWithoutQuestion(pending, services)
  await confirmOrApprove(click, pending, services.now(), services)
}

/** Removes an expired order, closes its cards and throws the `expired` error. */
async function expire(pending: PendingOrder, services: DispatchServices): Promise<never> {
  const { order } = pending
  if (await services.pendingOrders.remove(pending)) {
    await auditOrder('expired', order, services)
    const title = shortTitle(describeRequest(order).line)
    await closeCards(pending, services, ({ common }) => ({ title, state: 'warning', text: common.expiredText }))
  }

  throw new UserError('expired', { line: order.line })
}

/** Removes an order that was cancelled or rejected, and updates all its cards to say that nothing was done. */
export async function dropOrder(click: Decider, pending: PendingOrder, services: DispatchServices): Promise<void> {
  const { order } = pending
  if (pending.hasBegun) throw new UserError('just-begun', { job: jobIdOf(order) })

  const isFirstClick = await services.pendingOrders.remove(pending, { ...toDecision(click, services), isDropped: true })
  if (!isFirstClick) throw new UserError('nothing-waits')

  const isRejected = click.action === 'reject'
  await auditOrder(isRejected ? 'rejected' : 'dropped', order, services, { ...clickedBy(click), job: jobIdOf(order) })

  const who = services.access.nameOf(click.identity)
  await closeCards(pending, services, ({ common }) => ({
    title: interpolate(isRejected ? common.rejectedTitle : common.droppedTitle, {
      title: shortTitle(describeRequest(order).line),
    }),
    state: 'warning',
    text: interpolate(isRejected ? common.rejectedText : common.droppedText, { who }),
  }))
}

/** Continues an order with its submitted form. Invalid values are shown at their fields, so the user can resubmit. */
async function submitForm(click: Click, pending: PendingOrder, services: DispatchServices): Promise<void> {
  await refuseIfRemoved(pending.order.requester, pending.order.askedAt, services.access)

  const filled = fillForm(pending.order, click.values, services)
  try {
    refuseAll(argumentFaults(filled, services.catalogue.commandAt(filled.path)))
    const planned = await planOrWait(
      { ...filled, formLine: formatFormLine(filled), answeredAt: services.now() },
      services,
      pending,
    )
    if (planned === 'waits') return

    await withClaim(pending, services, (claimed) => followPlan(planned, services, claimed), toDecision(click, services))
  } catch (error) {
    if (error instanceof UserError) await showFormRefusal(error, click, pending, services)
    throw error
  }
}

/**
 * Validates a confirmation or approval. Then either defers it until related work has finished, or applies it.
 * @param answeredAt when the click was first handled, in milliseconds since the epoch
 */
async function confirmOrApprove(
  click: Click,
  pending: PendingOrder,
  answeredAt: number,
  services: DispatchServices,
): Promise<void> {
  if (click.plan !== undefined && click.plan !== pending.plan) throw new UserError('old-plan')

  const nameFault = pending.nameToType === undefined ? undefined : findNameFault(pending.nameToType, click.values)
  if (nameFault) {
    await showNameFault(nameFault, click, pending.order, services)
    throw nameFault
  }

  // The requester must still have the role. An approval doesn't make up for that.
  await requireRequesterRole(pending.order, services)
  await refuseIfRemoved(pending.order.requester, pending.order.askedAt, services.access)

  // Skip the dependency check if the click can't start anything new. With `hasBegun` it is a redelivery after a crash,
  // and an early confirmation is either rejected or a repeat of the first.
  if (pending.hasBegun || isEarlyConfirmation(click, pending, services))
    return applyAgreement(click, pending, {}, services)

  // An unanswered question rarely blocks other commands, so related work may have started since it was asked.
  const order = { ...pending.order, answeredAt }
  const { blockers, overtaken } = await findDependencies(order, services)
  if (blockers.length > 0) return deferAnswer(click, { ...pending, order }, blockers, services)

  await applyAgreement(click, pending, await findSecondThoughts(pending, services, overtaken), services)
}

/** Returns whether the requester clicked Confirm on an approval request before being allowed to decide alone. */
function isEarlyConfirmation(
  { action, event }: Click,
  { kind, solo }: PendingOrder,
  { now }: DispatchServices,
): boolean {
  if (kind !== 'approve' || action !== 'confirm') return false
  return solo === undefined || solo.event === event || now() < solo.from
}

/**
 * Replays a deferred Confirm or Approve click once the work it was waiting for has finished. Roles are checked again.
 * @throws UserError, in which case the order is still pending
 */
export async function resumeAnswered(
  pending: PendingOrder,
  { to, ...answer }: DeferredAnswer,
  services: DispatchServices,
): Promise<void> {
  const { order } = pending
  const click: Click = { ...answer, card: order.card, locales: [order.language] }
  // Restore the kind that the order had before it waited. After a crash, it may have left the `wait` state already.
  const restored = pending.kind === 'wait' ? { ...pending, kind: to } : pending

  await checkDecider(click, restored, order.language, services)
  await refuseIfRemoved(click.identity, order.answeredAt!, services.access)
  await confirmOrApprove(click, restored, order.answeredAt!, services)
}

/**
 * Plans the order again and applies the click, as long as the plan still matches the one that users saw on the card.
 * Asks again if the plan has changed, or if `concerns` reports a problem such as related work that failed.
 */
async function applyAgreement(
  click: Click,
  stored: PendingOrder,
  concerns: SecondThoughts,
  services: DispatchServices,
): Promise<void> {
  const order = await locateOrder(await checkWaitingOrder(stored.order, services), services)
  // Clear `waitsFor`, so that a later approval doesn't evaluate the same finished work again.
  const pending = { ...stored, order, waitsFor: [] }
  const plan = await planOrder(order, services)
  // An answer means that there is nothing left to change, so show it in place of the question.
  if (plan.kind === 'answer') {
    await services.pendingOrders.remove(pending)
    return closeCards(pending, services, () => ({ state: 'info', ...plan.answer }))
  }

  const changes = listPlanChanges(pending, plan, order, services)
  const isChanged = changes.length > 0
  if (isChanged || concerns.remark || concerns.question) {
    const describeNewQuestion = (strings: Strings): Message => ({
      title: titleForReaders(plan, order, strings, services),
      state: 'warning',
      text: isChanged ? strings.common.changedText : strings.common.askedAgainText,
    })
    // Copies of an unchanged plan keep their keys, so leave them at the `waiting` stage, from which they can ask again.
    await closeCopies(pending, services, describeNewQuestion, isChanged ? CardStage.decided : CardStage.waiting)
    return askToConfirm(order, plan, services, { ...concerns, after: pending, changes })
  }

  // The plan is still the agreed one, so the click counts.
  if (click.action === 'approve') return approve(click, pending, plan, services)
  if (pending.kind === 'confirm') return confirm(click, pending, plan, services)
  await confirmAgain(click, pending, plan, services)
}

/** Handles the requester's first confirmation, which either carries out the order or opens the request for approval. */
async function confirm(
  click: Click,
  pending: PendingOrder,
  plan: ChangePlan,
  services: DispatchServices,
): Promise<void> {
  const { order } = pending

  // Ask again if a change to the team or configuration has altered whether the target's name must be typed.
  const hasTypedName = pending.nameToType !== undefined
  if (hasTypedName !== needsTypedName(order, plan, services)) {
    await askToConfirm(order, plan, services, { after: pending })
    throw new UserError('solo-changed')
  }

  if (hasTypedName) {
    await announceTypedName(pending, plan, services)
    return carryOutAlone(click, pending, plan, services, 'by-name')
  }

  await auditOrder('confirmed', order, services, { ...clickedBy(click), changePlan: plan, approvals: [] })
  if (approvalsNeeded(order, plan, services) === 0) return carryOut(click, pending, plan, services)

  await waitForApproval(await openApproval(pending, plan, click.event, services), plan, services)
}

/** Handles the second confirmation of a requester who has no possible approver. */
async function confirmAgain(
  click: Click,
  pending: PendingOrder,
  plan: ChangePlan,
  services: DispatchServices,
): Promise<void> {
  const { order, solo } = pending

  // If the first confirmation is redelivered, the approval request may not have been shown yet, so show it again.
  const isFirstConfirmation = solo === undefined || solo.event === click.event
  if (isFirstConfirmation) return askForApproval(pending, plan, services)

  if (!mayDecideAlone(order, services)) {
    throw new UserError('solo-no-more', { who: possibleApprovers(order, services).join(', '), line: order.line })
  }
  if (services.now() < solo.from) {
    throw new UserError('solo-too-early', { time: timestampMarkup(solo.from, order), line: order.line })
  }

  await carryOutAlone(click, pending, plan, services, 'twice')
}

async function carryOutAlone(
  click: Click,
  pending: PendingOrder,
  plan: ChangePlan,
  services: DispatchServices,
  alone: NonNullable<Agreement['alone']>,
): Promise<void> {
  await auditOrder('confirmed', pending.order, services, {
    ...clickedBy(click),
    changePlan: plan,
    approvals: [],
    result: 'alone',
  })
  await carryOut(click, pending, plan, services, { approvedBy: [], alone })
}

/** Records an approval, and carries out the order if it now has enough approvals. */
async function approve(
  click: Click,
  pending: PendingOrder,
  plan: ChangePlan,
  services: DispatchServices,
): Promise<void> {
  const { order } = pending
  const approvedBy = onePerPerson(services.access, [...(await validApprovals(pending, services)), click.identity])
  const approvedIn = { [click.identity]: click.target, ...pending.approvedIn }
  await auditOrder('approved', order, services, { ...clickedBy(click), changePlan: plan, approvals: approvedBy })

  if (approvedBy.length >= approvalsNeeded(order, plan, services)) {
    return carryOut(click, pending, plan, services, { approvedBy, approvedIn })
  }

  // Drop `solo`. Someone else has approved, so the requester may no longer decide alone.
  const { solo: _solo, ...rest } = pending
  const expiresAt = services.now() + services.decisionTimeoutMs
  const approvedAtMs = { ...pending.approvedAtMs, [click.identity]: services.now() }
  const next = { ...rest, approvedBy, approvedIn, approvedAtMs, expiresAt, version: pending.version + 1 }
  await waitForApproval(next, plan, services)
}

async function waitForApproval(next: PendingOrder, plan: ChangePlan, services: DispatchServices): Promise<void> {
  if (!(await services.pendingOrders.save(next))) throw new UserError('nothing-waits')
  await askForApproval(next, plan, services)
}

/** Queues the job, or makes the change directly, once everyone has agreed. */
async function carryOut(
  click: Click,
  pending: PendingOrder,
  plan: ChangePlan,
  services: DispatchServices,
  agreement: Agreement = { approvedBy: [] },
): Promise<void> {
  const { order } = pending
  const work = async (): Promise<void> => {
    // Only audit direct changes here. A job gets this audit entry, with its ID, when it is queued.
    if (plan.kind === 'act')
      await auditOrder('ordered', order, services, { changePlan: plan, approvals: agreement.approvedBy })
    await carryOutPlan(order, plan, services, agreement)

    const who = agreement.approvedBy.map((identity) => services.access.nameOf(identity)).join(', ')
    await closeCopies(pending, services, (strings) => ({
      title: titleForReaders(plan, order, strings, services),
      state: 'info',
      text: interpolate(strings.common.approvedBy, { who }),
    }))
  }

  await withClaim(pending, services, work, toDecision(click, services))
}

/** Shows the outcome on the requester's card and on its copies in other channels. */
async function closeCards(
  pending: PendingOrder,
  services: DispatchServices,
  buildMessage: (strings: Strings) => Message,
): Promise<void> {
  const { order } = pending
  await showChange(order, buildMessage(services.strings[order.language]), CardStage.decided, services)
  await closeCopies(pending, services, buildMessage)
}

/**
 * Returns the title for a card in the readers' language. A plan's title only exists in the order's language, so other
 * languages get the command line instead.
 */
function titleForReaders(
  plan: ChangePlan,
  order: Order,
  readerStrings: Strings,
  { strings }: DispatchServices,
): string {
  const isOrdersLanguage = readerStrings === strings[order.language]
  return isOrdersLanguage ? plan.title : shortTitle(describeRequest(order).line)
}

const toDecision = ({ identity }: Decider, { now }: DispatchServices): Decision => ({ by: identity, at: now() })

const clickedBy = ({ identity, target, action }: Decider) => ({ who: identity, target, action })

/** Drops accounts that may belong to the same person as an earlier account, so that each person approves only once. */
const onePerPerson = (access: Access, identities: Identity[]): Identity[] =>
  identities.filter((identity, i) => identities.slice(0, i).every((other) => access.areTwoPeople(other, identity)))
