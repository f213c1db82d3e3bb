/**
 * Handles clicks on a pending order. Cancellations and form submissions are handled here, and confirmations and
 * approvals in confirm-or-approve.ts.
 *
 * Two users can click at the same time, and a click can be redelivered after a crash. So a pending order has a version
 * number, and a write only succeeds for the next version. We remove the order only after its job is queued. A repeated
 * click then queues the same job ID, which doesn't create a second job.
 */

import type { Decision, DeferredAnswer, PendingOrder } from '../../core/cards/pending-order.ts'
import { refuseAll, UserError } from '../../core/errors.ts'
import { interpolate, type Language } from '../../core/language.ts'
import type { ActionId } from '../../core/message.ts'
import { jobIdOf } from '../../core/order.ts'
import { argumentFaults } from '../../syntax/parse.ts'
import { closeCards } from '../approvals.ts'
import type { Click, DispatchServices } from '../events.ts'
import { fillForm } from '../form.ts'
import { showFormRefusal } from '../form-refusals.ts'
import { formatLineAsTitle } from '../order-card.ts'
import { auditOrder } from '../planning.ts'
import { refuseIfRemoved } from '../removed-since.ts'
import { formatFormLine } from '../request.ts'
import { runWithoutQuestion } from '../waiting/wait-clicks.ts'
import { confirmOrApprove } from './confirm-or-approve.ts'
import { checkDecider } from './deciders.ts'
import { followPlan, planOrWait } from './execute.ts'
import { expireOrder } from './expiry.ts'
import { withOrderLock } from './order-lock.ts'

/** The buttons that end an order without running it. */
const decliningButtons: readonly ActionId[] = ['cancel', 'form.cancel', 'reject']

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
  await requireStillOpen(pending, services)

  // A click that has to wait for other work is stored with the order, so ignore it if it is delivered again.
  const isAlreadyStored = pending.kind === 'wait' && pending.answer?.event === click.event
  if (isAlreadyStored) return

  await checkDecider(click, pending, language, services)
  if (decliningButtons.includes(click.action)) return dropOrder(click, pending, services)

  switch (pending.kind) {
    case 'form':
      return submitForm(click, pending, services)
    case 'wait':
      // Apart from Cancel, the only button on a waiting order is "Run now".
      return runWithoutQuestion(pending, services)
    case 'confirm':
    case 'approve':
      return confirmOrApprove(click, pending, services.now(), services)
  }
}

/**
 * Throws if the order's command no longer exists or the order has expired. An expired order is also removed, and its
 * cards are closed.
 */
async function requireStillOpen(pending: PendingOrder, services: DispatchServices): Promise<void> {
  const { order } = pending
  if (!services.catalogue.get(order.path)) throw new UserError('nothing-waits')
  if (services.now() <= pending.expiresAt) return

  await expireOrder(pending, services)
  throw new UserError('expired', { line: order.line })
}

/** Removes an order that was cancelled or rejected, and updates all its cards to say that nothing was done. */
export async function dropOrder(
  click: Pick<Click, 'identity' | 'target' | 'action'>,
  pending: PendingOrder,
  services: DispatchServices,
): Promise<void> {
  const { order } = pending
  const { identity, target, action } = click
  const job = jobIdOf(order)
  if (pending.hasBegun) throw new UserError('just-begun', { job })

  const isFirstClick = await services.pendingOrders.remove(pending, {
    by: identity,
    at: services.now(),
    isDropped: true,
  })
  if (!isFirstClick) throw new UserError('nothing-waits')

  const outcome = action === 'reject' ? 'rejected' : 'dropped'
  await auditOrder(outcome, order, services, { who: identity, target, action, job })

  const values = { title: formatLineAsTitle(order), who: services.access.nameOf(identity) }
  await closeCards(pending, services, ({ common }) => ({
    title: interpolate(outcome === 'rejected' ? common.rejectedTitle : common.droppedTitle, values),
    state: 'warning',
    text: interpolate(outcome === 'rejected' ? common.rejectedText : common.droppedText, values),
  }))
}

/** Continues an order with its submitted form. Invalid values are shown at their fields, so the user can resubmit. */
async function submitForm(click: Click, pending: PendingOrder, services: DispatchServices): Promise<void> {
  await refuseIfRemoved(pending.order.requester, pending.order.askedAt, services.access)

  const filled = fillForm(pending.order, click.values, services)
  try {
    const command = services.catalogue.commandAt(filled.path)
    refuseAll(argumentFaults(filled, command))

    const order = { ...filled, formLine: formatFormLine(filled), answeredAt: services.now() }
    const result = await planOrWait(order, services, pending)
    if (result.status === 'waiting') return

    const decision: Decision = { by: click.identity, at: services.now() }
    await withOrderLock(pending, services, (locked) => followPlan(result, services, locked), decision)
  } catch (error) {
    if (error instanceof UserError) await showFormRefusal(error, click, pending, services)
    throw error
  }
}

/**
 * Replays a deferred Confirm or Approve click once the work it was waiting for has finished. Roles are checked again.
 * @throws UserError, in which case the order is still pending
 */
export async function resumeAnswered(
  pending: PendingOrder,
  deferred: DeferredAnswer,
  services: DispatchServices,
): Promise<void> {
  const { order } = pending
  const { to: questionKind, ...storedClick } = deferred
  const click: Click = { ...storedClick, card: order.card, locales: [order.language] }
  const clickedAt = order.answeredAt ?? order.askedAt
  // Restore the kind that the order had before it waited. After a crash, it may have left the `wait` state already.
  const question = pending.kind === 'wait' ? { ...pending, kind: questionKind } : pending

  await checkDecider(click, question, order.language, services)
  await refuseIfRemoved(click.identity, clickedAt, services.access)
  await confirmOrApprove(click, question, clickedAt, services)
}
