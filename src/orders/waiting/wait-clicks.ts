/**
 * Handles the button clicks that start or end an order's wait for other work: a Confirm or Approve that can't take
 * effect yet, and "Run now".
 */
import { CardStage } from '../../core/cards/outbox.ts'
import type { DeferredAnswer, PendingOrder } from '../../core/cards/pending-order.ts'
import { UserError } from '../../core/errors.ts'
import { interpolate } from '../../core/language.ts'
import type { Message } from '../../core/message.ts'
import type { Strings } from '../../core/ports.ts'
import { closeRequestsInOtherChannels } from '../approvals.ts'
import type { Click, DispatchServices } from '../events.ts'
import { shortTitle } from '../order-card.ts'
import { planOrder } from '../planning.ts'
import { describeRequest } from '../request.ts'
import { locateOrder } from '../rights.ts'
import type { Blocker } from './dependencies.ts'
import { deferOrder } from './wait.ts'

/**
 * Stores a click on Confirm or Approve with its order, and makes the order wait for `blockers`. When the wait is over,
 * `resumeAnswered` in decisions.ts processes the click again.
 */
export async function deferAnswer(
  { event, identity, target, action, values }: Click,
  question: PendingOrder,
  blockers: readonly Blocker[],
  services: DispatchServices,
): Promise<void> {
  const to = question.kind === 'approve' ? 'approve' : 'confirm'
  const answer: DeferredAnswer = { to, event, identity, target, action }
  if (values) answer.values = values
  await deferOrder(blockers, question.order, services, { before: question, answer })

  // Remove the buttons from the copies of the approval request in other channels. `CardStage.waiting` allows us to ask
  // there again later.
  const title = shortTitle(describeRequest(question.order).line)
  const who = services.access.nameOf(identity)
  const describeAnswer = ({ common }: Strings): Message => ({
    title,
    state: 'info',
    text: interpolate(common.approvedBy, { who }),
  })
  await closeRequestsInOtherChannels(question, services, describeAnswer, CardStage.waiting)
}

/**
 * Handles "Run now". Detaches a waiting order from its pasted block and clears its dependencies, so that the loop in
 * wait.ts resumes it without waiting for an unanswered question.
 * @throws UserError if the order would still be refused, in which case it keeps waiting, or if it is no longer waiting.
 */
export async function runWithoutQuestion(pending: PendingOrder, services: DispatchServices): Promise<void> {
  const { follows: _follows, ...rest } = pending.order
  // Setting `answeredAt` gives the order a new place at the back of the queue.
  const order = { ...rest, answeredAt: services.now() }
  // The order was refused without the work it needs, so plan it as a trial. This throws if it would still be refused.
  if (pending.needs?.length) await planOrder(await locateOrder(order, services), services)

  const released = { ...pending, order, waitsFor: [], needs: [], heldBy: [], version: pending.version + 1 }
  // It's too late if the order is already being executed, or if it was changed since we read it, which makes `save`
  // fail.
  if (pending.hasBegun || !(await services.pendingOrders.save(released))) throw new UserError('nothing-waits')
}
