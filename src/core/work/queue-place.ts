/**
 * Decides which of two pending orders (user requests) goes first.
 *
 * An order normally joins the queue when it is typed. If it is waiting for a form, confirmation or approval, it has no
 * position until a user responds, and then it joins at the end. An order that must follow another is never ahead of it.
 *
 * All orders are compared by the same two timestamps (the queue time, then `askedAt`), so they can't end up waiting for
 * each other in a cycle.
 */

import type { PendingOrder } from '../cards/pending-order.ts'
import type { Order } from '../order.ts'

/** Pending orders, indexed by card key. */
export type PendingByCard = ReadonlyMap<string, PendingOrder>

export const indexByCard = (orders: readonly PendingOrder[]): PendingByCard =>
  new Map(orders.map((pending) => [pending.order.card, pending]))

/** Returns whether the order is waiting for a form, a confirmation or an approval. */
export const awaitsAnswer = ({ kind, hasBegun }: PendingOrder): boolean => kind !== 'wait' && !hasBegun

/** Returns when the order joined the queue, in milliseconds since the epoch. */
export const getQueueTime = ({ answeredAt, askedAt }: Order): number => answeredAt ?? askedAt

/** Returns the order and all pending orders that it must follow, directly or indirectly. */
function listWithPredecessors(pending: PendingOrder, all: PendingByCard): PendingOrder[] {
  const found = new Set([pending])
  // Iterating over a `Set` also visits the items added during the loop, so this finds indirect predecessors too.
  for (const { order, needs = [] } of found) {
    // Any one of the needed orders may be enough. Once one has left the queue, the order is going to be planned again,
    // so it no longer follows the others.
    const openNeeds = needs.every((card) => all.has(card)) ? needs : []
    for (const card of [...openNeeds, ...(order.follows ?? [])]) {
      const predecessor = all.get(card)
      if (predecessor) found.add(predecessor)
    }
  }
  return [...found]
}

/** Returns the card keys of the questions that must be answered before this order can continue. */
export const listHoldingQuestions = (pending: PendingOrder, all: PendingByCard): string[] =>
  listWithPredecessors(pending, all)
    .filter(awaitsAnswer)
    .map(({ order }) => order.card)
    .sort()

/** Returns whether `other` is ahead of `order` in the queue. */
export function isAhead(other: PendingOrder, order: Order, all: PendingByCard): boolean {
  if (other.hasBegun) return true

  // `other` can't go before the orders that it must follow, so it takes the latest queue time among them and itself.
  const chain = listWithPredecessors(other, all)
  if (chain.some(awaitsAnswer)) return false

  const otherTime = Math.max(...chain.map((pending) => getQueueTime(pending.order)))
  const orderTime = getQueueTime(order)
  return otherTime === orderTime ? other.order.askedAt < order.askedAt : otherTime < orderTime
}
