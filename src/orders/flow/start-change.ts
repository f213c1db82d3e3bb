/**
 * Starts a change that has just been planned, or asks the requester to confirm it first.
 *
 * A harmless change goes straight to carry-out.ts. A risky one is shown with a Confirm button, and decisions.ts handles
 * the click. If the requester has accepted an offer that showed the same plan, that counts as their confirmation.
 */

import type { AuditEntry } from '../../core/audit.ts'
import type { PendingOrder } from '../../core/cards/pending-order.ts'
import { approvalClasses, type ChangePlan } from '../../core/command.ts'
import type { Order } from '../../core/order.ts'
import { approvalsNeeded, askToApproveOffer, askToConfirm, type ConfirmOptions, needsTypedName } from '../approvals.ts'
import { carryOutPlan } from '../carry-out.ts'
import type { DispatchServices } from '../events.ts'
import { hasTriedPrecaution } from '../missed-precautions.ts'
import { isInDirectMessage } from '../order-card.ts'
import { refuseReplacedGuests, rememberGuests } from '../order-guests.ts'
import { type AgreedPlan, listPlanChanges } from '../plan-changes.ts'
import { auditOrder } from '../planning.ts'
import { refuseUnseenApproval } from '../unseen-approval.ts'
import { findReasonsToAskAgain } from '../waiting/reasons-to-ask-again.ts'

interface Change {
  order: Order
  plan: ChangePlan
  /** The plan that the requester has confirmed by accepting an offer, if the order comes from one. */
  agreedPlan: AgreedPlan | undefined
  /** The form or wait that the order continues from, if any. An order from an offer has none. */
  pending: PendingOrder | undefined
}

/** Whether the requester still has to confirm. `reasons` are shown with the question, such as a changed plan. */
type Confirmation = { status: 'not-needed' } | { status: 'given' } | { status: 'missing'; reasons: ConfirmOptions }

/** Records the request in the audit trail, then either makes the change or asks for a confirmation or approval. */
export async function startChange(change: Change, services: DispatchServices): Promise<void> {
  const { order, plan, agreedPlan, pending } = change
  // While the order waited, its guest may have been deleted and the VMID given to a different guest.
  if (pending) await refuseReplacedGuests(order, services)
  await recordRequest(change, services)

  const confirmation = agreedPlan
    ? await checkAcceptedOffer(change, agreedPlan, services)
    : await checkUnconfirmedChange(change, services)

  switch (confirmation.status) {
    case 'not-needed':
      return carryOutPlan(order, plan, services)
    case 'given':
      return continueConfirmed(change, services)
    case 'missing':
      return requestConfirmation(change, confirmation.reasons, services)
  }
}

async function recordRequest({ order, plan, pending }: Change, services: DispatchServices): Promise<void> {
  const details: Partial<AuditEntry> = {}
  if (pending?.kind === 'form') details.action = 'form.submit'
  await auditOrder('asked', order, services, { changePlan: plan, ...details })

  // Colleagues can't see direct messages, so if the change was requested in one and concerns an incident, also show it
  // in the incident's thread.
  const command = services.catalogue.commandAt(order.path)
  if (command.risk !== 'reads') await services.alerts?.traceChange(order)
}

/** Decides whether to ask about a plan that the requester hasn't seen yet. */
async function checkUnconfirmedChange(change: Change, services: DispatchServices): Promise<Confirmation> {
  const { order, pending } = change

  if (pending?.kind === 'wait') {
    const reasons = await findReasonsToAskAgain(pending, services)
    // After a long wait, ask even if the change is harmless, because the user no longer expects it.
    const hasWaitedTooLong = reasons.question !== undefined
    if (hasWaitedTooLong || needsConfirmation(change, services)) return { status: 'missing', reasons }
    return { status: 'not-needed' }
  }

  if (!needsConfirmation(change, services)) return { status: 'not-needed' }
  return { status: 'missing', reasons: { remark: await describeFailedBackups(order, services) } }
}

/** Decides whether the click that accepted the plan for a free-text sentence also confirms the current plan. */
async function checkAcceptedOffer(
  change: Change,
  agreedPlan: AgreedPlan,
  services: DispatchServices,
): Promise<Confirmation> {
  const { order, plan } = change
  const changes = listPlanChanges(agreedPlan, plan, order, services)
  const hasChanged = changes.length > 0

  // A job that differs from the accepted one is asked about even if it's harmless.
  const isChangedJob = hasChanged && plan.kind === 'job'
  if (!isChangedJob && !needsConfirmation(change, services)) return { status: 'not-needed' }

  const remark = await describeFailedBackups(order, services)
  // A requester who has no possible approver may have to type the target's name instead. A click can't replace that.
  const mustAskAgain = hasChanged || remark !== undefined || needsTypedName(order, plan, services)
  return mustAskAgain ? { status: 'missing', reasons: { changes, remark } } : { status: 'given' }
}

function needsConfirmation({ order, plan }: Change, services: DispatchServices): boolean {
  const command = services.catalogue.commandAt(order.path)
  const isRisky = approvalClasses(command, plan).length > 0
  // Quorum chose the values of a proposed order itself, so the user has to check them regardless of the risk.
  return isRisky || order.isProposed === true
}

/** Returns a remark if a recent backup or snapshot of the order's guests didn't succeed. The user may rely on it. */
async function describeFailedBackups(order: Order, services: DispatchServices): Promise<string | undefined> {
  if (!(await hasTriedPrecaution(order, services))) return undefined

  const { remark } = await findReasonsToAskAgain({ order }, services)
  return remark
}

/** Carries out a change that the requester has confirmed, or asks for the approvals that it still needs. */
async function continueConfirmed({ order, plan }: Change, services: DispatchServices): Promise<void> {
  await auditOrder('confirmed', order, services, { action: 'confirm', changePlan: plan, approvals: [] })
  if (approvalsNeeded(order, plan, services) === 0) return carryOutPlan(order, plan, services, { approvedBy: [] })

  const waitingOrder = await rememberGuests(order, plan, services)
  await askToApproveOffer(waitingOrder, plan, services)
  await requireVisibleApproval(order, services)
}

async function requestConfirmation(change: Change, reasons: ConfirmOptions, services: DispatchServices): Promise<void> {
  const { order, plan, pending } = change
  const waitingOrder = await rememberGuests(order, plan, services)
  await askToConfirm(waitingOrder, plan, services, { ...reasons, after: pending })
  await requireVisibleApproval(order, services)
}

/**
 * Replaces the question with an error if the order needs an approval but no channel would show the request. Otherwise
 * it would expire without any approver seeing it.
 */
async function requireVisibleApproval(order: Order, services: DispatchServices): Promise<void> {
  if (isInDirectMessage(order)) await refuseUnseenApproval(order.card, services)
}
