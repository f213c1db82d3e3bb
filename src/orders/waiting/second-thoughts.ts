/**
 * Finds the reasons to ask people before a change runs, although its plan gives none: it has waited for a long time, or
 * work that was started before it has failed. That work may have been a precaution, such as a snapshot.
 */
import { defineTexts, interpolate } from '../../core/language.ts'
import type { Order, PendingOrder } from '../../core/order.ts'
import { isPrecaution } from '../../core/work/precautions.ts'
import { getQueueTime } from '../../core/work/queue-place.ts'
import type { ConfirmOptions } from '../approvals.ts'
import { describeLateQuestion } from '../due.ts'
import type { DispatchServices } from '../events.ts'
import { maxLateMinutes } from '../schedule.ts'
import { type EarlierWork, hasSubjects, selectRelated } from './dependencies.ts'
import { type OrderOutcome, readOutcomes } from './order-outcome.ts'
import { isStopCommand } from './wait-card.ts'

const texts = defineTexts({
  en: {
    late: 'This has waited for more than {minutes} minutes.',
    failed: '`{line}` has failed.',
    refused: '`{line}` was refused.',
    cancelled: '`{line}` was cancelled.',
    open: '`{line}` has not run yet.',
    decide: 'Decide whether to go on without it.',
  },
  es: {
    late: 'Esto esperó más de {minutes} minutos.',
    failed: '`{line}` falló.',
    refused: '`{line}` fue rechazado.',
    cancelled: '`{line}` se canceló.',
    open: '`{line}` todavía no se ejecutó.',
    decide: 'Decide si quieres seguir sin eso.',
  },
})

/** What a question says about why it is asked. Both parts are absent if there is nothing to say. */
export type SecondThoughts = Pick<ConfirmOptions, 'remark' | 'question'>

const maxNamedLines = 3

/**
 * Describes what has happened while an order waited for other work or for people.
 * @param overtaken for an answered question: the related orders that it would run before
 */
export async function findSecondThoughts(
  pending: PendingOrder,
  services: DispatchServices,
  overtaken: readonly EarlierWork[] = [],
): Promise<SecondThoughts> {
  const { order, waitsFor = [] } = pending
  const own = texts[order.language]
  const thoughts: SecondThoughts = {}

  const hasWaited = waitsFor.length > 0 && order.dueAtMs === undefined
  if (hasWaited && services.now() - getQueueTime(order) > maxLateMinutes * 60_000) {
    thoughts.question = describeLateQuestion(interpolate(own.late, { minutes: maxLateMinutes }), order, services)
  }

  const cards = new Set([...waitsFor, ...(await listJobsSinceQuestion(pending, services))])
  const outcomes = await readOutcomes([...cards], services)
  const ownOutcomes = await Promise.all(outcomes.map((one) => judgeForOwnGuests(one, order, services)))
  const setbacks = ownOutcomes.filter((one) => isSetback(one, order, services))
  const missed = [...setbacks, ...(await listOpenPrecautions(pending, overtaken, services))]
  const sentences = missed.flatMap(({ state, line }) => (state === 'done' ? [] : interpolate(own[state], { line })))
  if (sentences.length > 0) thoughts.remark = [...sentences.slice(-maxNamedLines), own.decide].join(' ')
  return thoughts
}

/** Counts a job on many guests as failed if it has failed for a guest of the order, however the others have ended. */
async function judgeForOwnGuests(
  outcome: OrderOutcome,
  order: Order,
  services: DispatchServices,
): Promise<OrderOutcome> {
  const { job, state } = outcome
  if (state !== 'done' || !job?.guestProgress?.failed.length) return outcome

  const failedPart: EarlierWork = { ...job, subjects: { changes: job.guestProgress.failed, uses: [] }, stage: 'job' }
  const related = await selectRelated(order, [failedPart], services)
  return related.length > 0 ? { ...outcome, state: 'failed' } : outcome
}

/** A cancel is deliberate, so only that of a precaution counts. A stop offers that cancel itself, and then goes on. */
function isSetback({ state, path }: OrderOutcome, order: Order, services: DispatchServices): boolean {
  if (state === 'failed') return true

  const wasPrecaution = path !== undefined && isPrecaution(services.catalogue.get(path))
  if (state === 'cancelled') return wasPrecaution && !isStopCommand(order.path)
  return state === 'refused' && wasPrecaution
}

/** Lists the cards of the related jobs that were started since the question was asked, and have not succeeded. */
async function listJobsSinceQuestion(
  { order, questionAt }: PendingOrder,
  services: DispatchServices,
): Promise<string[]> {
  if (questionAt === undefined || !hasSubjects(order, services)) return []

  const ended = await services.work.listEnded(order.cluster, ({ createdAt }) => createdAt >= questionAt)
  const unsuccessful = ended
    .filter(({ card, state }) => card !== order.card && state !== 'ok')
    .map((job): EarlierWork => ({ ...job, stage: 'job' }))
  return (await selectRelated(order, unsuccessful, services)).map(({ card }) => card)
}

/** Lists the precautions that were typed since the question was asked, and are held by a question of their own. */
async function listOpenPrecautions(
  { order, questionAt = 0 }: PendingOrder,
  overtaken: readonly EarlierWork[],
  services: DispatchServices,
): Promise<OrderOutcome[]> {
  const cards = overtaken.filter(({ path }) => isPrecaution(services.catalogue.get(path))).map(({ card }) => card)
  return (await readOutcomes(cards, services)).filter(({ pending }) => {
    if (!pending || pending.order.askedAt < questionAt) return false
    return !pending.needs?.includes(order.card) && !pending.order.follows?.includes(order.card)
  })
}
