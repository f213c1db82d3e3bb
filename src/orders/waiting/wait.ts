/**
 * Makes an order (a user's request) wait for the work that it depends on, as `vm start a1` does for `vm create a1`.
 *
 * A waiting order is a pending order of kind `wait`, so it is stored and cancelled just like one that awaits
 * confirmation. A polling loop finds the orders whose wait is over and puts an event for each into the inbox. Handling
 * that event checks for earlier work again, then plans the order with the requester's current permissions. The inbox
 * stores the event only once even if several bots send it, and redelivers it after a crash.
 */

import type { PendingOrder } from '../../core/cards/pending-order.ts'
import type { UserError } from '../../core/errors.ts'
import type { Order } from '../../core/order.ts'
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
import type { DispatchServices, Timer } from '../events.ts'
import { askOnCard, createPendingOrder } from '../order-card.ts'
import { hideOthersArguments } from '../request.ts'
import type { Blocker } from './dependencies.ts'
import { dropLine } from './drop-line.ts'
import { hasEndedBadly, type OrderOutcome, readOutcomes } from './order-outcome.ts'
import { buildWaitingCard, isStopCommand, listShownWork, showAwaitedWork, showHeldLines } from './wait-card.ts'

/**
 * How long an order may wait. This is as long as a job may wait in the queue, because backups and migrations can take
 * hours.
 */
const maxWaitMs = 24 * 3600_000
export const waitLoop = { name: 'waiting-lines', intervalMs: 200 } as const

interface DeferOptions {
  /** The pending form, confirmation, approval or earlier wait that this wait replaces. */
  before?: PendingOrder | undefined
  /**
   * The error that the order would get without the awaited work. If set, the order waits even for work that has an
   * unanswered question.
   */
  refusal?: UserError
  /** The click that answered `before`. It is processed again when the wait is over. */
  answer?: PendingOrder['answer']
}

/**
 * Stores the order as waiting for `dependencies` and shows this on its card. Drops the order instead if work that it
 * can't run without has already been unsuccessful (see `findObstacle`).
 */
export async function deferOrder(
  dependencies: readonly Blocker[],
  originalOrder: Order,
  services: DispatchServices,
  { before, refusal, answer }: DeferOptions = {},
): Promise<void> {
  const order = { ...originalOrder, requesterName: services.access.nameOf(originalOrder.requester) }
  const cards = dependencies.map(({ card }) => card)
  // Carry over the unsuccessful work from the previous wait, so that the order still takes it into account later.
  const setbacks = (await readOutcomes(before?.waitsFor ?? [], services)).filter(hasEndedBadly)
  const fresh = createPendingOrder('wait', order, services, before)
  // An order that was already confirmed or approved keeps its plan and approvals.
  const base: PendingOrder =
    answer && before ? { ...before, kind: 'wait', order, answer, version: fresh.version } : fresh
  const pending: PendingOrder = {
    ...base,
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

  // Find the unanswered questions that the order is waiting for, directly or indirectly, so that its card can show
  // them.
  const mayBeHeld = refusal !== undefined || order.follows !== undefined
  const requesterOrders = mayBeHeld ? await services.pendingOrders.listOf(order.requester) : []
  pending.heldBy = listHoldingQuestions(pending, indexByCard(requesterOrders))

  const questions = await readOutcomes(pending.heldBy, services)
  const others = dependencies.filter(({ card }) => !pending.heldBy?.includes(card))
  const awaited = await hideOthersArguments([...others, ...questions], order, services)
  await askOnCard(pending, buildWaitingCard(pending, awaited, refusal, services), services)
}

/**
 * Returns unsuccessful work that prevents the order from running, if there is any. That is either an earlier command of
 * its pasted block, or the creation of a guest that it refers to, which may have left the guest incomplete. After any
 * other failure, the order is planned as usual and the plan decides (see execute.ts).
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
    // A command that creates a guest declares that it uses `nextVmid`. The guests that it changes are then the new
    // ones.
    const created = uses.includes(nextVmid) ? listNames(changes, 'guest') : []
    return listGuestReferences(command, order.values).some((name) => created.includes(name))
  }
  return outcomes
    .filter(hasEndedBadly)
    .find((outcome) => order.follows?.includes(outcome.card) || createsNamedGuest(outcome))
}

/**
 * Returns whether enough has changed for the order to check its dependencies again. That check may end the wait, or may
 * just update the order's card.
 */
function isWaitOver(
  pending: PendingOrder,
  awaited: readonly OrderOutcome[],
  pendingByCard: PendingByCard,
  services: DispatchServices,
): boolean {
  if (pending.expiresAt < services.now()) return true

  const ended = awaited.filter(({ state }) => state !== 'open')
  return (
    hasDecisiveWorkEnded(pending, ended, services) ||
    isCardOutdated(pending, ended, pendingByCard) ||
    areAwaitedGuestsReleased(pending, awaited, services) ||
    hasEarlierOrderLostItsPlace(pending, pendingByCard)
  )
}

/** Returns whether the work that has ended so far may be enough to run the order, or to drop it. */
function hasDecisiveWorkEnded(
  pending: PendingOrder,
  ended: readonly OrderOutcome[],
  services: DispatchServices,
): boolean {
  const { waitsFor = [], needs = [] } = pending
  if (ended.length === new Set(waitsFor).size) return true
  if (findObstacle(pending, ended, services)) return true
  // Don't wait for all the commands that the order needs, because one of them may be enough.
  return ended.some(({ card }) => needs.includes(card))
}

/** Returns whether the order's card no longer shows what the order is waiting for. */
function isCardOutdated(pending: PendingOrder, ended: readonly OrderOutcome[], pendingByCard: PendingByCard): boolean {
  const { order, heldBy = [] } = pending
  // A stop command's card must only offer to cancel work that is still blocking it.
  if (isStopCommand(order.path) && ended.some(({ state }) => state === 'done')) return true
  // The order may now be waiting for a different set of unanswered questions.
  return listHoldingQuestions(pending, pendingByCard).join() !== heldBy.join()
}

/** Returns whether a job that works through many guests has released the ones that this order is waiting for. */
function areAwaitedGuestsReleased(
  { order, heldGuests = {} }: PendingOrder,
  awaited: readonly OrderOutcome[],
  { catalogue }: DispatchServices,
): boolean {
  const entry = catalogue.get(order.path)
  if (!entry) return false

  const laterWork = describeLaterWork(order, entry)
  return awaited.some(({ card, job }) => job !== undefined && hasReleasedGuests(job, heldGuests[card] ?? [], laterWork))
}

/** Returns whether an order that was ahead in the queue has lost its place, by asking for confirmation or input. */
function hasEarlierOrderLostItsPlace(
  { order, waitsFor = [], needs = [] }: PendingOrder,
  pendingByCard: PendingByCard,
): boolean {
  return waitsFor
    .filter((card) => !needs.includes(card) && !order.follows?.includes(card))
    .some((card) => pendingByCard.has(card) && !isAhead(pendingByCard.get(card)!, order, pendingByCard))
}

/**
 * Returns whether the first order has to be planned before `later`. One user's orders that waited for the same work are
 * planned one at a time, because only the plan may reveal that one affects the next. For example, after
 * `ha together a b`, `ha migrate a` moves `b` too.
 */
const isPlannedFirst = ({ order, waitsFor = [] }: PendingOrder, later: PendingOrder): boolean =>
  order.requester === later.order.requester && waitsFor.some((card) => later.waitsFor?.includes(card))

/**
 * Returns the function that runs one iteration of the polling loop. Each iteration calls `send` with an event for the
 * orders whose wait is over, and updates the lists of waiting orders on the cards of unanswered questions.
 */
export function watchWaitingOrders(
  services: DispatchServices,
  send: (end: Timer) => Promise<void>,
): () => Promise<void> {
  // The questions that had waiting orders in the previous iteration. We read them once more so that we can clear a
  // question's list after its last waiting order is gone.
  let listedQuestions: string[] = []
  // What we last listed on each waiting order's card, so that a card is only read when its list has changed.
  let shownWorkByCard = new Map<string, string>()

  /** Takes the work that has ended off the card of an order that goes on waiting, and notes the list in `shownWork`. */
  async function dropEndedWork(
    pending: PendingOrder,
    awaited: readonly OrderOutcome[],
    shownWork: Map<string, string>,
  ): Promise<void> {
    const ended = awaited.filter(({ state }) => state !== 'open')
    if (ended.length === 0) return

    const keys = listShownWork(pending, ended)
    if (shownWorkByCard.get(pending.order.card) !== keys.join()) await showAwaitedWork(pending, keys, services)
    shownWork.set(pending.order.card, keys.join())
  }

  return async () => {
    const waiting = await services.pendingOrders.listWaiting()
    // Read the state of everything that is being waited for, except for the waiting orders that we already have.
    const holdingQuestions = waiting.flatMap(({ heldBy = [] }) => heldBy)
    const awaitedCards = waiting.flatMap(({ waitsFor = [] }) => waitsFor)
    const cards = new Set([...awaitedCards, ...holdingQuestions, ...listedQuestions])
    for (const { order } of waiting) cards.delete(order.card)

    const outcomes = await readOutcomes([...cards], services)
    const otherOrders = outcomes.flatMap(({ state, pending }) => (state === 'open' && pending ? [pending] : []))
    const pendingByCard = indexByCard([...waiting, ...otherOrders])

    // Resume the orders whose wait is over. One that is already being executed needs no event, but still holds back the
    // orders that must be planned after it.
    const released: PendingOrder[] = []
    const shownWork = new Map<string, string>()
    for (const pending of waiting) {
      const awaited = outcomes.filter(({ card }) => pending.waitsFor?.includes(card))
      if (!isWaitOver(pending, awaited, pendingByCard, services)) {
        await dropEndedWork(pending, awaited, shownWork)
        continue
      }
      if (released.some((earlier) => isPlannedFirst(earlier, pending))) continue

      released.push(pending)
      if (!pending.hasBegun) await send(buildWaitEndEvent(pending))
    }

    // Update the list of waiting orders on each question's card.
    for (const question of otherOrders.filter(awaitsAnswer)) {
      const held = waiting.filter(({ heldBy }) => heldBy?.includes(question.order.card))
      await showHeldLines(question, held, services)
    }
    listedQuestions = holdingQuestions
    shownWorkByCard = shownWork
  }
}

/** Builds the inbox event that resumes a waiting order. Every bot derives the same event ID for it. */
const buildWaitEndEvent = ({ order: { card }, version }: PendingOrder): Timer => ({
  event: `wait:${card}:${version}`,
  card,
  ends: 'wait',
})

/**
 * Drops the order if it has waited too long or if work that it can't run without was unsuccessful. Otherwise returns
 * `goes-on`, and the caller should resume the order.
 */
export async function judgeWaitEnd(pending: PendingOrder, services: DispatchServices): Promise<'dropped' | 'goes-on'> {
  const outcomes = await readOutcomes(pending.waitsFor ?? [], services)
  // If the wait has timed out, the card names the last piece of awaited work as the reason.
  const overdue = pending.expiresAt < services.now() ? outcomes.at(-1) : undefined
  const obstacle = findObstacle(pending, outcomes, services) ?? overdue
  if (!obstacle) return 'goes-on'

  await dropLine(pending, obstacle, services)
  return 'dropped'
}
