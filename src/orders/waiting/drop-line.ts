/**
 * Drops a waiting order without running it, because the work that it needed didn't succeed or it has waited too long.
 * `wait.ts` and `flow/execute.ts` decide when that happens.
 */

import { CardStage } from '../../core/cards/outbox.ts'
import type { PendingOrder } from '../../core/cards/pending-order.ts'
import { presentRestOfBlock } from '../../core/cards/rest-of-block.ts'
import { defineTexts, interpolate } from '../../core/language.ts'
import { commandButton, type Message } from '../../core/message.ts'
import type { DispatchServices } from '../events.ts'
import { shortTitle, showChange, showOnCard } from '../order-card.ts'
import { auditOrder } from '../planning.ts'
import { describeRequest, formatFormLine, hideOthersArguments } from '../request.ts'
import type { OrderOutcome } from './order-outcome.ts'

const texts = defineTexts({
  en: {
    dropped: 'Not run',
    refused: 'It was to follow `{line}`, which was refused.',
    failed: 'It was to follow `{line}`, which failed.',
    cancelled: 'It was to follow `{line}`, which was cancelled or not run.',
    open: 'It has waited for a day, and `{line}` has not ended.',
    done: 'It has waited for over a day since `{line}`.',
    runAnyway: 'Run anyway',
  },
  es: {
    dropped: 'No se ejecutó',
    refused: 'Debía seguir a `{line}`, que fue rechazado.',
    failed: 'Debía seguir a `{line}`, que falló.',
    cancelled: 'Debía seguir a `{line}`, que se canceló o no se ejecutó.',
    open: 'Esperó un día y `{line}` no ha terminado.',
    done: 'Esperó más de un día desde `{line}`.',
    runAnyway: 'Ejecutar de todos modos',
  },
})

/**
 * Records the order as refused, explains why on its card, and removes it from the pending orders.
 * @param obstacle The earlier work that prevents the order from running.
 */
export async function dropLine(
  pending: PendingOrder,
  obstacle: OrderOutcome,
  services: DispatchServices,
): Promise<void> {
  const { order } = pending
  const localized = texts[order.language]
  const typedLine = shortTitle(describeRequest(order).line)
  const [shownObstacle = obstacle] = await hideOthersArguments([obstacle], order, services)
  const error = {
    code: 'line-dropped',
    says: interpolate(localized[obstacle.state], { line: shownObstacle.line }),
    hint: typedLine,
    isHintOnButton: true,
  }
  const message: Message = { title: localized.dropped, state: 'refused', error }

  const line = order.explain ? `${formatFormLine(order)} --explain` : formatFormLine(order)
  message.actions = [{ ...commandButton(line, localized.runAnyway), style: 'primary' }]

  await auditOrder('refused', order, services, { result: error.code })
  const presented = await presentRestOfBlock(order, message, obstacle.card, services)
  // A block's card lists its lines, so it doesn't repeat this one as the request.
  const show = presented.block ? showOnCard : showChange
  await show({ ...order, block: presented.block }, presented.message, CardStage.decided, services)
  await services.pendingOrders.remove(pending, { by: order.requester, at: services.now(), isDropped: true })
}
