/**
 * Lets an order wait for the work that it depends on, as `vm start a1` does for `vm create a1`.
 *
 * It waits as a pending order of the kind `wait`, so it is stored and cancelled like one that waits for a confirmation.
 * A loop finds those whose wait is over, and puts an event for each into the inbox. The order is then planned with the
 * rights that its requester has by then, or dropped if the earlier work has not ended well. The inbox stores such an
 * event once, however many bots send it, and delivers it again after a crash.
 */
import { shortJobId } from '../core/job-id.ts'
import { defineTexts, interpolate } from '../core/language.ts'
import type { Message } from '../core/message.ts'
import { jobIdOf, type Order, type PendingOrder } from '../core/order.ts'
import { dropLine } from './drop-line.ts'
import type { Click, DispatchServices } from './events.ts'
import { askOnCard, createPendingOrder, shortTitle } from './order-card.ts'
import { type OrderOutcome, readOutcome } from './order-outcome.ts'
import { describeRequest } from './request.ts'

const texts = defineTexts({
  en: {
    title: 'Waiting: {line}',
    forLine: 'Waits for `{line}`.',
    forJob: 'Waits for `{line}` (job {job}).',
    forQuestion: 'Waits for `{line}`. If its card still asks a question, that comes first.',
  },
  es: {
    title: 'En espera: {line}',
    forLine: 'Espera a `{line}`.',
    forJob: 'Espera a `{line}` (trabajo {job}).',
    forQuestion: 'Espera a `{line}`. Si su tarjeta aún tiene una pregunta, hay que responderla primero.',
  },
})

/** As long as a job may wait in the queue, because a backup or a migration can take hours. */
const maxWaitMs = 24 * 3600_000
const maxNamedDependencies = 3
export const waitLoop = { name: 'waiting-lines', intervalMs: 200 } as const

/** A line that is refused changes nothing, so it stops only its own block. */
function findObstacle(
  { order, outlives = [] }: PendingOrder,
  outcomes: readonly OrderOutcome[],
): OrderOutcome | undefined {
  const stopsBlock = ({ state, card }: OrderOutcome): boolean => state === 'refused' && !!order.follows?.includes(card)
  return outcomes
    .filter(({ card }) => !outlives.includes(card))
    .find((one) => one.state === 'failed' || one.state === 'cancelled' || stopsBlock(one))
}

/** Programs follow and cancel a change by the id of its job, which is known before it is planned. */
export function findComingJobId(order: Order, { catalogue }: DispatchServices): string | undefined {
  const command = catalogue.get(order.path)?.command
  const isChange = command !== undefined && command.risk !== 'reads' && command.cluster !== false && !order.explain
  return isChange ? jobIdOf(order) : undefined
}

/** @param before the form or the wait that this one replaces */
export async function deferOrder(
  dependencies: readonly OrderOutcome[],
  typed: Order,
  services: DispatchServices,
  before?: PendingOrder,
): Promise<void> {
  const order = { ...typed, requesterName: services.access.nameOf(typed.requester) }
  const cancelled = dependencies.filter(
    ({ card, isCancelRequested }) => isCancelRequested && !order.follows?.includes(card),
  )
  const pending: PendingOrder = {
    ...createPendingOrder('wait', order, services, before),
    waitsFor: dependencies.map(({ card }) => card),
    outlives: cancelled.map(({ card }) => card),
    expiresAt: order.askedAt + maxWaitMs,
  }

  const obstacle = findObstacle(pending, dependencies)
  if (obstacle) {
    if (await services.pendingOrders.save(pending)) await dropLine(pending, obstacle, services)
    return
  }

  const message: Message = {
    title: interpolate(texts[order.language].title, { line: shortTitle(describeRequest(order).line) }),
    state: 'queued',
    text: dependencies
      .slice(-maxNamedDependencies)
      .map((dependency) => describeDependency(dependency, order))
      .join('\n'),
    actions: [{ id: 'cancel', label: services.strings[order.language].actions.cancel }],
  }
  const job = findComingJobId(order, services)
  if (job !== undefined) message.job = job
  await askOnCard(pending, message, services)
}

function describeDependency({ line, job, isQuestion }: OrderOutcome, { language }: Order): string {
  const { forQuestion, forJob, forLine } = texts[language]
  if (isQuestion) return interpolate(forQuestion, { line })
  return job === undefined ? interpolate(forLine, { line }) : interpolate(forJob, { line, job: shortJobId(job) })
}

/**
 * Only its plan may show that a line concerns the next: after `ha together a b`, `ha migrate a` moves b too. So the
 * lines of one person that have waited for the same work are planned one after the other.
 */
const isPlannedFirst = ({ order, waitsFor = [] }: PendingOrder, later: PendingOrder): boolean =>
  order.requester === later.order.requester && waitsFor.some((card) => later.waitsFor?.includes(card))

/** One round of the loop. */
export async function sendWaitEnds(services: DispatchServices, send: (end: Click) => Promise<void>): Promise<void> {
  const waiting = await services.pendingOrders.listWaiting()
  const awaitedCards = new Set(waiting.flatMap(({ waitsFor = [] }) => waitsFor))
  for (const { order } of waiting) awaitedCards.delete(order.card)
  const outcomes = await Promise.all([...awaitedCards].map((card) => readOutcome(card, services)))

  const released: PendingOrder[] = []
  for (const pending of waiting) {
    const { order, waitsFor = [], version, expiresAt, hasBegun } = pending
    const ended = outcomes.filter(({ card, state }) => waitsFor.includes(card) && state !== 'open')
    const isOver = ended.length === new Set(waitsFor).size || findObstacle(pending, ended) || expiresAt < services.now()
    if (!isOver || released.some((earlier) => isPlannedFirst(earlier, pending))) continue

    released.push(pending)
    if (hasBegun) continue

    const { card, requester: identity, target, language } = order
    // A bot of an earlier release takes this event for a click, so its action must decide nothing.
    await send({
      event: `wait:${card}:${version}`,
      identity,
      target,
      card,
      action: 'log',
      locales: [language],
      endsWait: true,
    })
  }
}

/** Drops an order whose earlier work has not ended well, or not in time. */
export async function judgeWaitEnd(pending: PendingOrder, services: DispatchServices): Promise<'dropped' | 'goes-on'> {
  const { waitsFor = [], expiresAt } = pending
  const outcomes = await Promise.all(waitsFor.map((card) => readOutcome(card, services)))
  const overdue = expiresAt < services.now() ? outcomes.at(-1) : undefined
  const obstacle = findObstacle(pending, outcomes) ?? overdue
  if (!obstacle) return 'goes-on'

  await dropLine(pending, obstacle, services)
  return 'dropped'
}
