/** Handles the clicks that begin or end a wait: an answer that must wait for other work, and "Run now". */
import { CardStage } from '../../core/cards/outbox.ts'
import { UserError } from '../../core/errors.ts'
import { interpolate } from '../../core/language.ts'
import type { Message } from '../../core/message.ts'
import type { DeferredAnswer, PendingOrder } from '../../core/order.ts'
import type { Strings } from '../../core/ports.ts'
import { closeCopies } from '../approvals.ts'
import type { Click, DispatchServices } from '../events.ts'
import { shortTitle } from '../order-card.ts'
import { planOrder } from '../planning.ts'
import { describeRequest } from '../request.ts'
import { locateOrder } from '../rights.ts'
import type { Blocker } from './dependencies.ts'
import { deferOrder } from './wait.ts'

/**
 * Stores a click on Confirm or Approve with its order, which then waits for other work. `resumeAnswered` in
 * decisions.ts handles the click again afterwards.
 */
export async function deferAnswer(
  { event, identity, target, action, values }: Click,
  asked: PendingOrder,
  blockers: readonly Blocker[],
  services: DispatchServices,
): Promise<void> {
  const to = asked.kind === 'approve' ? 'approve' : 'confirm'
  const answer: DeferredAnswer = { to, event, identity, target, action }
  if (values) answer.values = values
  await deferOrder(blockers, asked.order, services, { before: asked, answer })

  // In the other channels, the request for approval loses its buttons. It may be asked there again.
  const title = shortTitle(describeRequest(asked.order).line)
  const who = services.access.nameOf(identity)
  const describeAnswer = ({ common }: Strings): Message => ({
    title,
    state: 'info',
    text: interpolate(common.approvedBy, { who }),
  })
  await closeCopies(asked, services, describeAnswer, CardStage.waiting)
}

/**
 * Takes a waiting order out of its block and from behind any question. The loop in wait.ts then lets it go on.
 * @throws UserError if the order would still be refused. It then waits as before.
 */
export async function runWithoutQuestion(pending: PendingOrder, services: DispatchServices): Promise<void> {
  const { follows: _follows, ...rest } = pending.order
  const order = { ...rest, answeredAt: services.now() }
  if (pending.needs?.length) await planOrder(await locateOrder(order, services), services)

  const released = { ...pending, order, waitsFor: [], needs: [], heldBy: [], version: pending.version + 1 }
  if (pending.hasBegun || !(await services.pendingOrders.save(released))) throw new UserError('nothing-waits')
}
