/**
 * Lets an order wait for the work that it depends on, as `vm start a1` does for `vm create a1`.
 *
 * It waits as a pending order of the kind `wait`, so it is stored and cancelled like one that waits for a confirmation.
 * A loop finds those whose wait is over, and puts an event for each into the inbox. The order then looks for earlier
 * work again, and is planned with the rights that its requester has by then. The inbox stores such an event once,
 * however many bots send it, and delivers it again after a crash.
 */
import type { UserError } from '../../core/errors.ts'
import type { Order, PendingOrder } from '../../core/order.ts'
import { describeLaterWork, hasReleasedGuests } from '../../core/work/held-guests.ts'
import {
  awaitsAnswer,
  getQueueTime,
  indexByCard,
  isAhead,
  listHoldingQuestions,
  type PendingByCard,
} from '../../core/work/queue-place.ts'
import { listGuestReferences, listLineSubjects, listNames, nextVmid } from '../../core/work/subjects.ts'
import type { Click, DispatchServices } from '../events.ts'
import { askOnCard, createPendingOrder } from '../order-card.ts'
import type { Blocker } from './dependencies.ts'
import { dropLine } from './drop-line.ts'
import { hasEndedBadly, type OrderOutcome, readOutcomes } from './order-outcome.ts'
import { buildWaitingCard, isStopCommand, showHeldLines } from './wait-card.ts'

/** As long as a job may wait in the queue, because a backup or a migration can take hours. */
const maxWaitMs = 24 * 3600_000
export const waitLoop = { name: 'waiting-lines', intervalMs: 200 } as const

interface DeferOptions {
  /** The form, question or wait that this wait replaces. */
  before?: PendingOrder | undefined
  /** What the order would get without the awaited work. It then waits even for an unanswered question. */
  refusal?: UserError
  /** The click that has answered `before`. It is handled again when the wait is over. */
  answer?: PendingOrder['answer']
}

/** Stores the order as waiting and says so on its card. A line whose block has stopped is dropped instead. */
export async function deferOrder(
  dependencies: readonly Blocker[],
  typed: Order,
  services: DispatchServices,
  { before, refusal, answer }: DeferOptions = {},
): Promise<void> {
  const order = { ...typed, requesterName: services.access.nameOf(typed.requester) }
  const cards = dependencies.map(({ card }) => card)
  // The order must still know of work that failed during an earlier part of its wait.
  const setbacks = (await readOutcomes(before?.waitsFor ?? [], services)).filter(hasEndedBadly)
  const fresh = createPendingOrder('wait', order, services, before)
  const pending: PendingOrder = {
    // An answered question keeps its plan and its approvals.
    ...(answer && before ? { ...before, kind: 'wait', order, answer, version: fresh.version } : fresh),
    waitsFor: [...new Set([...setbacks.map(({ card }) => card), ...cards])],
    needs: refusal ? cards : [],
    heldGuests: Object.fromEntries(dependencies.map(({ card, heldGuests = [] }) => [card, heldGuests])),
    expiresAt: getQueueTime(order) + maxWaitMs,
  }

  const obstacle = findObstacle(pending, dependencies, services)
  if (obstacle) {
    if (await services.pendingOrders.save(pending)) await dropLine(pending, obstacle, services)
    return
  }

  const mayBeHeld = refusal !== undefined || order.follows !== undefined
  const ownOrders = mayBeHeld ? await services.pendingOrders.listOf(order.requester) : []
  pending.heldBy = listHoldingQuestions(pending, indexByCard(ownOrders))

  const questions = await readOutcomes(pending.heldBy, services)
  const others = dependencies.filter(({ card }) => !pending.heldBy?.includes(card))
  await askOnCard(pending, buildWaitingCard(pending, [...others, ...questions], refusal, services), services)
}

/**
 * Finds ended work without which the order must not run: an earlier line of its block, or the creation of its guest,
 * which may have left that guest half made. After any other failure, the order's own plan decides (execute.ts).
 */
function findObstacle(
  { order }: PendingOrder,
  outcomes: readonly OrderOutcome[],
  { catalogue }: DispatchServices,
): OrderOutcome | undefined {
  function createsNamedGuest({ job }: OrderOutcome): boolean {
    const [creator, command] = [catalogue.get(job?.path ?? '')?.command, catalogue.get(order.path)?.command]
    if (!job || !creator || !command) return false

    const { changes, uses } = listLineSubjects(creator, job.values)
    const created = uses.includes(nextVmid) ? listNames(changes, 'guest') : []
    return listGuestReferences(command, order.values).some((name) => created.includes(name))
  }
  return outcomes.filter(hasEndedBadly).find((one) => order.follows?.includes(one.card) || createsNamedGuest(one))
}

/** Whether the order should look for earlier work again. That may end its wait, or only change its card. */
function isWaitOver(
  pending: PendingOrder,
  awaited: readonly OrderOutcome[],
  all: PendingByCard,
  services: DispatchServices,
): boolean {
  const { order, waitsFor = [], needs = [], heldBy = [], heldGuests = {}, expiresAt } = pending
  const ended = awaited.filter(({ state }) => state !== 'open')
  if (ended.length === new Set(waitsFor).size || expiresAt < services.now()) return true
  if (findObstacle(pending, ended, services)) return true
  // One of several needed lines may be enough.
  if (ended.some(({ card }) => needs.includes(card))) return true
  // The card of a stop should offer to cancel only what still holds it.
  if (isStopCommand(order.path) && ended.some(({ state }) => state === 'done')) return true
  if (listHoldingQuestions(pending, all).join() !== heldBy.join()) return true

  const entry = services.catalogue.get(order.path)
  const hasMovedOn = ({ card, job }: OrderOutcome): boolean =>
    job !== undefined &&
    entry !== undefined &&
    hasReleasedGuests(job, heldGuests[card] ?? [], describeLaterWork(order, entry))
  if (awaited.some(hasMovedOn)) return true

  // A line that was ahead may have come to ask a question, and so has lost its place.
  return waitsFor
    .filter((card) => !needs.includes(card) && !order.follows?.includes(card))
    .some((card) => all.has(card) && !isAhead(all.get(card)!, order, all))
}

/**
 * Only its plan may show that a line concerns the next: after `ha together a b`, `ha migrate a` moves b too. So the
 * lines of one person that have waited for the same work are planned one after the other.
 */
const isPlannedFirst = ({ order, waitsFor = [] }: PendingOrder, later: PendingOrder): boolean =>
  order.requester === later.order.requester && waitsFor.some((card) => later.waitsFor?.includes(card))

/**
 * Returns the function for one round of the loop. It sends the events, and updates the lists on the questions' cards.
 */
export function watchWaitingOrders(
  services: DispatchServices,
  send: (end: Click) => Promise<void>,
): () => Promise<void> {
  // A question whose last waiting line has gone is read once more, to clear its list.
  let listedQuestions: string[] = []

  return async () => {
    const waiting = await services.pendingOrders.listWaiting()
    const holdingQuestions = waiting.flatMap(({ heldBy = [] }) => heldBy)
    const awaitedCards = waiting.flatMap(({ waitsFor = [] }) => waitsFor)
    const cards = new Set([...awaitedCards, ...holdingQuestions, ...listedQuestions])
    for (const { order } of waiting) cards.delete(order.card)

    const outcomes = await readOutcomes([...cards], services)
    const otherOrders = outcomes.flatMap(({ state, pending }) => (state === 'open' && pending ? [pending] : []))
    const all = indexByCard([...waiting, ...otherOrders])

    const released: PendingOrder[] = []
    for (const pending of waiting) {
      const awaited = outcomes.filter(({ card }) => pending.waitsFor?.includes(card))
      if (!isWaitOver(pending, awaited, all, services)) continue
      if (released.some((earlier) => isPlannedFirst(earlier, pending))) continue

      released.push(pending)
      if (!pending.hasBegun) await send(toWaitEnd(pending))
    }

    for (const question of otherOrders.filter(awaitsAnswer)) {
      const held = waiting.filter(({ heldBy }) => heldBy?.includes(question.order.card))
      await showHeldLines(question, held, services)
    }
    listedQuestions = holdingQuestions
  }
}

function toWaitEnd({ order, version }: PendingOrder): Click {
  const { card, requester: identity, target, language } = order
  // A bot of an earlier release takes this event for a click, so its action must decide nothing.
  const action = 'log'
  return { event: `wait:${card}:${version}`, identity, target, card, action, locales: [language], endsWait: true }
}

/** Drops an order that has waited for too long, or that needed work which has not ended well. */
export async function judgeWaitEnd(pending: PendingOrder, services: DispatchServices): Promise<'dropped' | 'goes-on'> {
  const outcomes = await readOutcomes(pending.waitsFor ?? [], services)
  const overdue = pending.expiresAt < services.now() ? outcomes.at(-1) : undefined
  const obstacle = findObstacle(pending, outcomes, services) ?? overdue
  if (!obstacle) return 'goes-on'

  await dropLine(pending, obstacle, services)
  return 'dropped'
}
