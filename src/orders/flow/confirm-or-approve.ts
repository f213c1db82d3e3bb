/**
 * Handles a click on Confirm or Approve, after decisions.ts has checked that this user may click it.
 *
 * The cluster can change while users decide. So each click goes through three steps:
 *
 * 1. It waits for related work that was started in the meantime.
 * 2. The order is planned again. The card asks again if the plan no longer matches, or if that work ended badly.
 * 3. The click is counted. Once the order has its confirmation and all of its approvals, it goes to carry-out.ts.
 */
import { CardStage } from '../../core/cards/outbox.ts'
import type { PendingOrder } from '../../core/cards/pending-order.ts'
import type { ChangePlan } from '../../core/command.ts'
import { UserError } from '../../core/errors.ts'
import { interpolate } from '../../core/language.ts'
import type { Message } from '../../core/message.ts'
import type { Order } from '../../core/order.ts'
import type { Strings } from '../../core/ports.ts'
import type { Access, Identity } from '../../core/roles.ts'
import { timestampMarkup } from '../../core/time.ts'
import {
  announceTypedName,
  approvalsNeeded,
  askForApproval,
  askToConfirm,
  type ConfirmOptions,
  closeCards,
  closeRequestsInOtherChannels,
  mayDecideAlone,
  nameApprovers,
  needsTypedName,
  openApproval,
} from '../approvals.ts'
import { carryOutPlan } from '../carry-out.ts'
import type { Click, DispatchServices } from '../events.ts'
import { showNameFault } from '../form-refusals.ts'
import { type Agreement, formatLineAsTitle } from '../order-card.ts'
import { checkWaitingOrder } from '../order-guests.ts'
import { listPlanChanges } from '../plan-changes.ts'
import { auditOrder, planOrder } from '../planning.ts'
import { refuseIfRemoved } from '../removed-since.ts'
import { locateOrder, requireRequesterRole } from '../rights.ts'
import { findNameFault } from '../typed-name.ts'
import { findDependencies } from '../waiting/dependencies.ts'
import { findReasonsToAskAgain } from '../waiting/reasons-to-ask-again.ts'
import { deferAnswer } from '../waiting/wait-clicks.ts'
import { validApprovals } from './deciders.ts'
import { withOrderLock } from './order-lock.ts'

/**
 * Validates a confirmation or approval. Then either defers it until related work has finished, or applies it.
 * @param answeredAt when the click was first handled, in milliseconds since the epoch
 */
export async function confirmOrApprove(
  click: Click,
  pending: PendingOrder,
  answeredAt: number,
  services: DispatchServices,
): Promise<void> {
  await validateClick(click, pending, services)

  // A click that can't start anything new needn't wait. With `hasBegun` it is a redelivery after a crash, and an early
  // confirmation is either rejected or a repeat of the first.
  const startsNothing = pending.hasBegun || isEarlyConfirmation(click, pending, services.now())
  if (startsNothing) return applyClick(click, pending, services)

  // An unanswered question rarely blocks other commands, so related work may have started since it was asked.
  const order = { ...pending.order, answeredAt }
  const { blockers, overtaken } = await findDependencies(order, services)
  if (blockers.length > 0) return deferAnswer(click, { ...pending, order }, blockers, services)

  const concerns = await findReasonsToAskAgain(pending, services, overtaken)
  await applyClick(click, pending, services, concerns)
}

/** Throws if the button is from an older plan, the typed name is wrong, or the requester has lost their role. */
async function validateClick(click: Click, pending: PendingOrder, services: DispatchServices): Promise<void> {
  const { order, nameToType } = pending
  if (click.plan !== undefined && click.plan !== pending.plan) throw new UserError('old-plan')

  const nameFault = nameToType === undefined ? undefined : findNameFault(nameToType, click.values)
  if (nameFault) {
    await showNameFault(nameFault, click, order, services)
    throw nameFault
  }

  // The requester must still have the role. An approval doesn't make up for that.
  await requireRequesterRole(order, services)
  await refuseIfRemoved(order.requester, order.askedAt, services.access)
}

/** Returns whether the requester clicked Confirm on an approval request before being allowed to decide alone. */
function isEarlyConfirmation(click: Click, { kind, solo }: PendingOrder, nowMs: number): boolean {
  if (kind !== 'approve' || click.action !== 'confirm') return false
  return solo === undefined || solo.event === click.event || nowMs < solo.from
}

/**
 * Plans the order again and counts the click, as long as the plan still matches the one that users saw on the card.
 * @param concerns other reasons to ask again, such as related work that failed
 */
async function applyClick(
  click: Click,
  stored: PendingOrder,
  services: DispatchServices,
  concerns: Pick<ConfirmOptions, 'remark' | 'question'> = {},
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
  const mustAskAgain = changes.length > 0 || concerns.remark || concerns.question
  if (mustAskAgain) return askAgain(pending, plan, { ...concerns, changes }, services)

  await new ValidClick(click, pending, plan, services).count()
}

/** Withdraws the requests for approval, and asks the requester to confirm again. */
async function askAgain(
  pending: PendingOrder,
  plan: ChangePlan,
  reasons: ConfirmOptions & { changes: readonly string[] },
  services: DispatchServices,
): Promise<void> {
  const { order } = pending
  const isChanged = reasons.changes.length > 0
  const buildNotice = (strings: Strings): Message => ({
    title: titleForReaders(plan, order, strings, services),
    state: 'warning',
    text: isChanged ? strings.common.changedText : strings.common.askedAgainText,
  })

  // If the plan is unchanged, the requests in other channels keep their keys, so leave them at the `waiting` stage,
  // from which they can ask again.
  await closeRequestsInOtherChannels(pending, services, buildNotice, isChanged ? CardStage.decided : CardStage.waiting)
  await askToConfirm(order, plan, services, { ...reasons, after: pending })
}

/** A confirmation or approval of a plan that is still the one on the card. */
class ValidClick {
  readonly #click: Click
  readonly #pending: PendingOrder
  readonly #order: Order
  readonly #plan: ChangePlan
  readonly #services: DispatchServices

  constructor(click: Click, pending: PendingOrder, plan: ChangePlan, services: DispatchServices) {
    this.#click = click
    this.#pending = pending
    this.#order = pending.order
    this.#plan = plan
    this.#services = services
  }

  /** Records the click, and then carries out the order or asks for the approvals that are still missing. */
  count(): Promise<void> {
    if (this.#click.action === 'approve') return this.#approve()
    return this.#pending.kind === 'confirm' ? this.#confirm() : this.#confirmAgain()
  }

  /** Handles the requester's first confirmation. */
  async #confirm(): Promise<void> {
    // Ask again if a change to the team or configuration has altered whether the target's name must be typed.
    const hasTypedName = this.#pending.nameToType !== undefined
    if (hasTypedName !== needsTypedName(this.#order, this.#plan, this.#services)) {
      await askToConfirm(this.#order, this.#plan, this.#services, { after: this.#pending })
      throw new UserError('solo-changed')
    }

    if (hasTypedName) {
      await announceTypedName(this.#pending, this.#plan, this.#services)
      return this.#carryOutAlone('by-name')
    }

    await this.#audit('confirmed', { approvals: [] })
    if (approvalsNeeded(this.#order, this.#plan, this.#services) === 0) return this.#carryOut({ approvedBy: [] })

    const request = await openApproval(this.#pending, this.#plan, this.#click.event, this.#services)
    await this.#waitForApproval(request)
  }

  /** Handles the second confirmation of a requester who has no possible approver. */
  async #confirmAgain(): Promise<void> {
    const { order, solo } = this.#pending

    // If the first confirmation is redelivered, the approval request may not have been shown yet, so show it again.
    const isFirstConfirmation = solo === undefined || solo.event === this.#click.event
    if (isFirstConfirmation) return askForApproval(this.#pending, this.#plan, this.#services)

    if (!mayDecideAlone(order, this.#services)) {
      const who = nameApprovers(order, this.#services)
      throw new UserError('solo-no-more', { who, line: order.line })
    }
    if (this.#services.now() < solo.from) {
      throw new UserError('solo-too-early', { time: timestampMarkup(solo.from, order), line: order.line })
    }

    await this.#carryOutAlone('twice')
  }

  async #approve(): Promise<void> {
    const { identity, target } = this.#click
    const { access, now, decisionTimeoutMs } = this.#services
    const earlierApprovers = await validApprovals(this.#pending, this.#services)
    const approvedBy = onePerPerson(access, [...earlierApprovers, identity])
    const approvedIn = { ...this.#pending.approvedIn, [identity]: target }
    await this.#audit('approved', { approvals: approvedBy })

    const hasEnough = approvedBy.length >= approvalsNeeded(this.#order, this.#plan, this.#services)
    if (hasEnough) return this.#carryOut({ approvedBy, approvedIn })

    // Drop `solo`. Someone else has approved, so the requester may no longer decide alone.
    const { solo: _solo, ...pending } = this.#pending
    await this.#waitForApproval({
      ...pending,
      approvedBy,
      approvedIn,
      approvedAtMs: { ...pending.approvedAtMs, [identity]: now() },
      expiresAt: now() + decisionTimeoutMs,
      version: pending.version + 1,
    })
  }

  async #waitForApproval(nextVersion: PendingOrder): Promise<void> {
    const isSaved = await this.#services.pendingOrders.save(nextVersion)
    if (!isSaved) throw new UserError('nothing-waits')
    await askForApproval(nextVersion, this.#plan, this.#services)
  }

  async #carryOutAlone(alone: NonNullable<Agreement['alone']>): Promise<void> {
    await this.#audit('confirmed', { approvals: [], result: 'alone' })
    await this.#carryOut({ approvedBy: [], alone })
  }

  /** Queues the job, or makes the change directly, once everyone has agreed. */
  async #carryOut(agreement: Agreement): Promise<void> {
    const order = this.#order
    const plan = this.#plan
    const services = this.#services

    const work = async (): Promise<void> => {
      // Only audit direct changes here. A job gets this audit entry, with its ID, when it is queued.
      if (plan.kind === 'action') {
        await auditOrder('ordered', order, services, { changePlan: plan, approvals: agreement.approvedBy })
      }
      await carryOutPlan(order, plan, services, agreement)

      const who = agreement.approvedBy.map((identity) => services.access.nameOf(identity)).join(', ')
      await closeRequestsInOtherChannels(this.#pending, services, (strings) => ({
        title: titleForReaders(plan, order, strings, services),
        state: 'info',
        text: interpolate(strings.common.approvedBy, { who }),
      }))
    }
    await withOrderLock(this.#pending, services, work, { by: this.#click.identity, at: services.now() })
  }

  async #audit(kind: 'confirmed' | 'approved', details: { approvals: Identity[]; result?: 'alone' }): Promise<void> {
    const { identity: who, target, action } = this.#click
    await auditOrder(kind, this.#order, this.#services, { who, target, action, changePlan: this.#plan, ...details })
  }
}

/**
 * Returns the title for a card in the readers' language. A plan's title only exists in the order's language, so other
 * languages get the command line instead.
 */
function titleForReaders(plan: ChangePlan, order: Order, readerStrings: Strings, services: DispatchServices): string {
  const isOrdersLanguage = readerStrings === services.strings[order.language]
  return isOrdersLanguage ? plan.title : formatLineAsTitle(order)
}

/** Drops accounts that may belong to the same person as an earlier account, so that each person approves only once. */
function onePerPerson(access: Access, identities: Identity[]): Identity[] {
  return identities.filter((identity, index) => {
    const earlier = identities.slice(0, index)
    return earlier.every((other) => access.areTwoPeople(other, identity))
  })
}
