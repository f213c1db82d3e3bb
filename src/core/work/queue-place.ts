/**
 * Decides which of two pending orders goes first.
 *
 * An order takes its place in the queue when it is typed. One that asks a question has no place until somebody answers,
 * and then goes to the end. An order that must follow another is never ahead of it. All orders are compared by the same
 * two times, so they cannot wait for each other in a circle.
 */
import type { Order, PendingOrder } from '../order.ts'

/** Pending orders by the key of their card. */
export type PendingByCard = ReadonlyMap<string, PendingOrder>

export const indexByCard = (orders: readonly PendingOrder[]): PendingByCard =>
  new Map(orders.map((pending) => [pending.order.card, pending]))

/** Whether the order waits for a form, a confirmation or an approval. */
export const awaitsAnswer = ({ kind, hasBegun }: PendingOrder): boolean => kind !== 'wait' && !hasBegun

/** When the order took its place in the queue, in milliseconds. */
export const getQueueTime = ({ answeredAt, askedAt }: Order): number => answeredAt ?? askedAt

/** Lists the order and the pending orders that it must follow, directly or through others. */
function listWithPredecessors(pending: PendingOrder, all: PendingByCard): PendingOrder[] {
  const found = new Set([pending])
  // A set also iterates over the items that are added meanwhile.
  for (const { order, needs = [] } of found) {
    for (const card of [...needs, ...(order.follows ?? [])]) {
      const predecessor = all.get(card)
      if (predecessor) found.add(predecessor)
    }
  }
  return [...found]
}

/** Lists the cards of the questions that must be answered before this order can go on. */
export const listHoldingQuestions = (pending: PendingOrder, all: PendingByCard): string[] =>
  listWithPredecessors(pending, all)
    .filter(awaitsAnswer)
    .map(({ order }) => order.card)
    .sort()

/** Whether `other` is ahead of `order` in the queue. */
export function isAhead(other: PendingOrder, order: Order, all: PendingByCard): boolean {
  if (other.hasBegun) return true

  const chain = listWithPredecessors(other, all)
  if (chain.some(awaitsAnswer)) return false

  const otherTime = Math.max(...chain.map((pending) => getQueueTime(pending.order)))
  const ownTime = getQueueTime(order)
  return otherTime === ownTime ? other.order.askedAt < order.askedAt : otherTime < ownTime
}
