/**
 * Takes the clicks on an order that waits: for its form, a confirmation or approvals.
 *
 * The cluster can change while people decide. So each confirmation or approval waits for the related work that was
 * started meanwhile, and plans the order again. It counts only if that work has succeeded and the plan is still the one
 * on the card. Otherwise the card asks again.
 *
 * Two people can click at once, and a click is delivered again after a crash. So the waiting order has a version, of
 * which only the next can be stored, and it is removed only after its job is queued. A repeated click then queues the
 * same job id, which is still one job.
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
import { isAgreedPlan } from '../agreed-plan.ts'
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
import { auditOrder, planOrder } from '../planning.ts'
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
 * Takes a click on an order that waits. Of several clicks at once the first counts.
 * @param language of the person who clicked
 * @throws UserError
 */
export async function decide(
  click: Click,
  stored: PendingOrder,
  language: Language,
  services: DispatchServices,
): Promise<void> {
  // A form that opened as a dialog was stored without the name, and so was an order of an earlier release.
  const order = { requesterName: services.access.nameOf(stored.order.requester), ...stored.order }
  const pending = { ...stored, order }

  if (!services.catalogue.get(pending.order.path)) throw new UserError('nothing-waits')
  if (pending.expiresAt < services.now()) return expire(pending, services)
  // A click that is delivered again has been stored with the order already.
  if (pending.kind === 'wait' && pending.answer?.event === click.event) return
  await checkDecider(click, pending, language, services)

  const { action } = click
  if (action === 'cancel' || action === 'form.cancel' || action === 'reject') return dropOrder(click, pending, services)
  if (pending.kind === 'form') return submitForm(click, pending, services)
  if (pending.kind === 'wait') return runWithoutQuestion(pending, services)
  await confirmOrApprove(click, pending, services.now(), services)
}

async function expire(pending: PendingOrder, services: DispatchServices): Promise<never> {
  const { order } = pending
  if (await services.pendingOrders.remove(pending)) {
    await auditOrder('expired', order, services)
    const title = shortTitle(describeRequest(order).line)
    await closeCards(pending, services, ({ common }) => ({ title, state: 'warning', text: common.expiredText }))
  }

  throw new UserError('expired', { line: order.line })
}

/** Ends an order that was cancelled or rejected. Nothing is done, and all its cards say so. */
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

/** Goes on with the values of a form. Wrong ones are shown at their fields, and the form can be sent again. */
async function submitForm(click: Click, pending: PendingOrder, services: DispatchServices): Promise<void> {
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

/** @param answeredAt when the click has first been handled, in milliseconds */
async function confirmOrApprove(
  click: Click,
  asked: PendingOrder,
  answeredAt: number,
  services: DispatchServices,
): Promise<void> {
  if (click.plan !== undefined && click.plan !== asked.plan) throw new UserError('old-plan')

  const nameFault = asked.nameToType === undefined ? undefined : findNameFault(asked.nameToType, click.values)
  if (nameFault) {
    await showNameFault(nameFault, click, asked.order, services)
    throw nameFault
  }

  // An approval does not replace the requester's own role.
  await requireRequesterRole(asked.order, services)

  // Neither click orders anything new: the first is delivered again after a crash, and the second is refused or
  // repeated.
  if (asked.hasBegun || isEarlyConfirmation(click, asked, services)) return agree(click, asked, {}, services)

  // An open question holds hardly any line back, so related work may have been started since it was asked.
  const order = { ...asked.order, answeredAt }
  const { blockers, overtaken } = await findDependencies(order, services)
  if (blockers.length > 0) return deferAnswer(click, { ...asked, order }, blockers, services)

  await agree(click, asked, await findSecondThoughts(asked, services, overtaken), services)
}

/** Whether a requester has pressed Confirm on a request for approval before they may decide alone. */
function isEarlyConfirmation(
  { action, event }: Click,
  { kind, solo }: PendingOrder,
  { now }: DispatchServices,
): boolean {
  if (kind !== 'approve' || action !== 'confirm') return false
  return solo === undefined || solo.event === event || now() < solo.from
}

/**
 * Handles the click on Confirm or Approve again when the order's wait is over, with the roles that people have now.
 * @throws UserError, after which the order is still pending
 */
export async function resumeAnswered(
  pending: PendingOrder,
  { to, ...answer }: DeferredAnswer,
  services: DispatchServices,
): Promise<void> {
  const { order } = pending
  const click: Click = { ...answer, card: order.card, locales: [order.language] }
  // After a crash, the order may have moved on from its wait already.
  const asked = pending.kind === 'wait' ? { ...pending, kind: to } : pending

  await checkDecider(click, asked, order.language, services)
  await confirmOrApprove(click, asked, order.answeredAt!, services)
}

/** Plans once more: people decide about the plan on the card, and only that one is carried out. */
async function agree(
  click: Click,
  asked: PendingOrder,
  thoughts: SecondThoughts,
  services: DispatchServices,
): Promise<void> {
  const order = await locateOrder(await checkWaitingOrder(asked.order, services), services)
  // What the order has waited for must not be judged again at a later approval.
  const pending = { ...asked, order, waitsFor: [] }
  const plan = await planOrder(order, services)
  if (plan.kind === 'answer') {
    await services.pendingOrders.remove(pending)
    return closeCards(pending, services, () => ({ state: 'info', ...plan.answer }))
  }

  const isChanged = !isAgreedPlan(plan, pending.plan, order, services)
  if (isChanged || thoughts.remark || thoughts.question) {
    const describeNewQuestion = (strings: Strings): Message => ({
      title: titleForReaders(plan, order, strings, services),
      state: 'warning',
      text: isChanged ? strings.common.changedText : strings.common.askedAgainText,
    })
    // The copies of an unchanged plan keep their keys, so they must be able to ask again.
    await closeCopies(pending, services, describeNewQuestion, isChanged ? CardStage.decided : CardStage.waiting)
    return askToConfirm(order, plan, services, { ...thoughts, after: pending, isChanged })
  }

  if (click.countdown) return endCountdown(pending, plan, services)
  if (click.action === 'approve') return approve(click, pending, plan, services)
  if (pending.kind === 'confirm') return confirm(click, pending, plan, services)
  await confirmAgain(click, pending, plan, services)
}

/** Nobody has confirmed, so neither the card nor the audit trail says so. */
async function endCountdown(pending: PendingOrder, plan: ChangePlan, services: DispatchServices): Promise<void> {
  const { order } = pending
  // The configuration may have changed with a restart.
  if (approvalsNeeded(order, plan, services) > 0) return askToConfirm(order, plan, services, { after: pending })

  await withClaim(pending, services, () => carryOutPlan(order, plan, services))
}

async function confirm(
  click: Click,
  pending: PendingOrder,
  plan: ChangePlan,
  services: DispatchServices,
): Promise<void> {
  const { order } = pending

  // The team or the configuration may have changed since the card asked.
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

/** Takes the second confirmation of a requester who has nobody to ask. */
async function confirmAgain(
  click: Click,
  pending: PendingOrder,
  plan: ChangePlan,
  services: DispatchServices,
): Promise<void> {
  const { order, solo } = pending

  // If the first confirmation is delivered again, the card that asks for the approval may be missing.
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

  // Somebody else has approved, so the requester can no longer decide alone.
  const { solo: _solo, ...rest } = pending
  const expiresAt = services.now() + services.decisionTimeoutMs
  const next = { ...rest, approvedBy, approvedIn, expiresAt, version: pending.version + 1 }
  await waitForApproval(next, plan, services)
}

async function waitForApproval(next: PendingOrder, plan: ChangePlan, services: DispatchServices): Promise<void> {
  if (!(await services.pendingOrders.save(next))) throw new UserError('nothing-waits')
  await askForApproval(next, plan, services)
}

/** Starts the job, or makes the change at once, when everybody has agreed. */
async function carryOut(
  click: Click,
  pending: PendingOrder,
  plan: ChangePlan,
  services: DispatchServices,
  agreement: Agreement = { approvedBy: [] },
): Promise<void> {
  const { order } = pending
  const work = async (): Promise<void> => {
    // A job gets this entry when it is queued, with its id.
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

/** Shows how it ended, on the requester's card and in the other channels. */
async function closeCards(
  pending: PendingOrder,
  services: DispatchServices,
  messageIn: (strings: Strings) => Message,
): Promise<void> {
  const { order } = pending
  await showChange(order, messageIn(services.strings[order.language]), CardStage.decided, services)
  await closeCopies(pending, services, messageIn)
}

/** A plan has its title in one language only. In the other language the typed line stands for it. */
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

/** Two accounts that may belong to one person are one approval. */
const onePerPerson = (access: Access, identities: Identity[]): Identity[] =>
  identities.filter((identity, i) => identities.slice(0, i).every((other) => access.areTwoPeople(other, identity)))
