/**
 * Finds reasons for a user to reconsider a change before it runs, which the plan itself doesn't show. Either
 * the change has waited for a long time, or earlier work didn't succeed. That work may have been a precaution, such as
 * a snapshot that the user is relying on.
 */

import type { PendingOrder } from '../../core/cards/pending-order.ts'
import { quoteLine } from '../../core/cards/rest-of-block.ts'
import { defineTexts, interpolate } from '../../core/language.ts'
import type { Order } from '../../core/order.ts'
import { isPrecaution } from '../../core/work/precautions.ts'
import { getQueueTime } from '../../core/work/queue-place.ts'
import type { ConfirmOptions } from '../approvals.ts'
import { describeLateQuestion } from '../due.ts'
import type { DispatchServices } from '../events.ts'
import { describeSetbacks, listMissedPrecautions } from '../missed-precautions.ts'
import { hideOthersArguments } from '../request.ts'
import { maxLateMinutes } from '../schedule.ts'
import { type EarlierWork, hasSubjects, matchRelatedWork } from './dependencies.ts'
import { type OrderOutcome, readOutcomes } from './order-outcome.ts'
import { isStopCommand } from './wait-card.ts'

const texts = defineTexts({
  en: { late: 'This has waited for more than {minutes} minutes.' },
  es: { late: 'Esto esperó más de {minutes} minutos.' },
})

/**
 * Extra content for the confirmation card. `question` is set if the order has waited too long, and `remark` lists
 * earlier work that didn't succeed. Both are omitted if there is nothing to report.
 */
export type ReasonsToAskAgain = Pick<ConfirmOptions, 'remark' | 'question'>

/** How long before an order a missed precaution still concerns it. */
const precautionLeadMs = 5 * 60_000

/** What an order has been waiting for, and when it last asked. An order that has just arrived has neither. */
type DelayedOrder = Pick<PendingOrder, 'order' | 'waitsFor' | 'questionAt'>

/**
 * Returns warnings about what happened while the order was waiting for other work or for a user's answer.
 * @param overtaken The related orders that this one would run ahead of. Only passed when a user has just confirmed or
 *   approved it.
 */
export async function findReasonsToAskAgain(
  pending: DelayedOrder,
  services: DispatchServices,
  overtaken: readonly EarlierWork[] = [],
): Promise<ReasonsToAskAgain> {
  const { order, waitsFor = [], questionAt } = pending
  const localized = texts[order.language]
  const warnings: ReasonsToAskAgain = {}

  // Ask again if the order has waited too long for other work, unless it was scheduled with `at:` anyway.
  const hasWaited = waitsFor.length > 0 && order.dueAtMs === undefined
  if (hasWaited && services.now() - getQueueTime(order) > maxLateMinutes * 60_000) {
    warnings.question = describeLateQuestion(interpolate(localized.late, { minutes: maxLateMinutes }), order, services)
  }

  // List the earlier work that didn't succeed, and the precautions that haven't run yet.
  const cards = new Set([...waitsFor, ...(await listJobsSinceQuestion(pending, services))])
  const outcomes = await hideOthersArguments(await readOutcomes([...cards], services), order, services)
  const adjustedOutcomes = await Promise.all(outcomes.map((outcome) => adjustForOrderGuests(outcome, order, services)))
  const precautions = await listMissedPrecautions(order, questionAt ?? order.askedAt - precautionLeadMs, services)
  const setbacks = [
    // `precautions` knows whether a later try has succeeded, so it decides about the lines that it has.
    ...adjustedOutcomes.filter(({ line }) => !precautions.some((precaution) => precaution.line === quoteLine(line))),
    ...precautions.filter(({ isSettled }) => !isSettled),
  ].filter((outcome) => isSetback(outcome, order, services))
  const missed = [...setbacks, ...(await listOpenPrecautions(pending, overtaken, services))]

  const remark = describeSetbacks(
    missed.flatMap(({ state, line }) => (state === 'done' ? [] : { state, line })),
    order,
  )
  if (remark !== undefined) warnings.remark = remark
  return warnings
}

/**
 * Returns the outcome as it affects this order. A job that finished on many guests is treated as failed if it failed
 * for one of the order's guests, even if it succeeded for the others.
 */
async function adjustForOrderGuests(
  outcome: OrderOutcome,
  order: Order,
  services: DispatchServices,
): Promise<OrderOutcome> {
  const { job, state } = outcome
  if (state !== 'done' || !job?.guestProgress?.failed.length) return outcome

  // Pretend that the job only changed the guests for which it failed, and check whether it still concerns this order.
  const failedPart: EarlierWork = { ...job, subjects: { changes: job.guestProgress.failed, uses: [] }, stage: 'job' }
  const isRelated = await matchRelatedWork(order, [failedPart], services)
  return isRelated(failedPart) ? { ...outcome, state: 'failed' } : outcome
}

/**
 * Returns whether the user should be warned about how this earlier work finished. We warn about every failure, but
 * about a refusal or cancellation only if the work was a precaution, since cancelling is deliberate. A stop command
 * ignores cancellations, because its own card offers to cancel the earlier work and continue.
 */
function isSetback(
  { state, path }: Pick<OrderOutcome, 'state' | 'path'>,
  order: Order,
  services: DispatchServices,
): boolean {
  if (state === 'failed') return true

  const wasPrecaution = path !== undefined && isPrecaution(services.catalogue.get(path))
  if (state === 'cancelled') return wasPrecaution && !isStopCommand(order.path)
  return state === 'refused' && wasPrecaution
}

/**
 * Returns the cards of related jobs that were created after the order asked for confirmation and that finished with any
 * state other than `ok`.
 */
async function listJobsSinceQuestion(
  { order, questionAt }: DelayedOrder,
  services: DispatchServices,
): Promise<string[]> {
  if (questionAt === undefined || !hasSubjects(order, services)) return []

  const ended = await services.work.listEnded(order.cluster, ({ createdAt }) => createdAt >= questionAt)
  const unsuccessful = ended
    .filter(({ card, state }) => card !== order.card && state !== 'ok')
    .map((job): EarlierWork => ({ ...job, stage: 'job' }))
  const isRelated = await matchRelatedWork(order, unsuccessful, services)
  return unsuccessful.filter(isRelated).map(({ card }) => card)
}

/**
 * Returns the precautions (such as snapshots) that were requested after the order asked for confirmation and that
 * haven't run yet because they need an answer themselves. Skips those that are waiting for this order.
 */
async function listOpenPrecautions(
  { order, questionAt = 0 }: DelayedOrder,
  overtaken: readonly EarlierWork[],
  services: DispatchServices,
): Promise<OrderOutcome[]> {
  const cards = overtaken.filter(({ path }) => isPrecaution(services.catalogue.get(path))).map(({ card }) => card)
  const outcomes = await hideOthersArguments(await readOutcomes(cards, services), order, services)
  return outcomes.filter(({ pending }) => {
    if (!pending || pending.order.askedAt < questionAt) return false
    return !pending.needs?.includes(order.card) && !pending.order.follows?.includes(order.card)
  })
}
