/**
 * Ends the cards that wait for something that is over, without anybody pressing a button on them.
 *
 * Each question is listed in `CardReviews` with the time at which it expires, and each open request for a role with
 * the time of its next check. The loop that resumes waiting orders also reviews the cards whose time has come. Pages
 * and handovers are followed by the workers instead, which also deliver them.
 */
import { interpolate } from '../../core/language.ts'
import type { Person } from '../../core/roles.ts'
import type { DispatchServices, Timer } from '../events.ts'
import { watchWaitingOrders } from '../waiting/wait.ts'
import { expireOffer, expireOrder } from './expiry.ts'
import { endRoleRequest, reviewRoleRequest } from './role-request.ts'
import { endTexts } from './texts.ts'

const reviewIntervalMs = 1000

/**
 * Returns the function that runs one iteration of the loop over everything that waits.
 * @param send puts the event that resumes a waiting order into the inbox
 */
export function watchWaits(services: DispatchServices, send: (end: Timer) => Promise<void>): () => Promise<void> {
  const resumeOrders = watchWaitingOrders(services, send)
  let reviewedAtMs = 0

  return async () => {
    await resumeOrders()

    // The difference is negative if the clock was set back.
    if (Math.abs(services.now() - reviewedAtMs) < reviewIntervalMs) return
    reviewedAtMs = services.now()
    await services.pendingOrders.reviews.runDue(reviewedAtMs, (key) => reviewCard(key, services))
  }
}

async function reviewCard(key: string, services: DispatchServices): Promise<void> {
  const { outbox, pendingOrders, now } = services
  const [card, pending] = await Promise.all([outbox.find(key), pendingOrders.find(key)])
  // A form that opened as a dialog has no card. It stays stored, so that a late submission is answered with its values.
  if (!card) return
  if (card.roleRequest) return reviewRoleRequest(key, services)
  if (!pending) return expireOffer(card, services)

  // waiting/wait.ts ends an order that waits for other work, and an order that has begun is no longer a question.
  if (pending.kind === 'wait' || pending.hasBegun) return
  if (now() <= pending.expiresAt) return pendingOrders.reviews.schedule(key, pending.expiresAt + 1)
  return card.message.kind === undefined ? expireOrder(pending, services) : expireOffer(card, services)
}

/** Closes a removed person's offers, and their requests for a role that nobody has taken. Counts those requests. */
export async function endCardsOf({ name, ids }: Person, services: DispatchServices): Promise<number> {
  const { outbox, pendingOrders } = services
  let requestCount = 0

  for (const key of await pendingOrders.reviews.list()) {
    const card = await outbox.find(key)
    if (card?.message.state !== 'waiting') continue

    if (card.roleRequest && ids.includes(card.roleRequest.asker)) {
      if (await endRoleRequest(card, 'removed', services)) requestCount++
    } else if (card.onlyTo !== undefined && ids.includes(card.onlyTo)) {
      await expireOffer(card, services, interpolate(endTexts[card.language ?? 'en'].removed, { who: name }))
    }
  }
  return requestCount
}
