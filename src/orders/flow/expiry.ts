/**
 * Ends the questions that nobody answered in time: forms, confirmations, approvals and offers. review-cards.ts calls
 * this when the time is up, and decisions.ts if a late click comes first.
 */
import { type Card, CardStage, canEditUnasked } from '../../core/cards/outbox.ts'
import type { PendingOrder } from '../../core/cards/pending-order.ts'
import { interpolate } from '../../core/language.ts'
import type { Message } from '../../core/message.ts'
import { closeCards } from '../approvals.ts'
import type { DispatchServices } from '../events.ts'
import { formatLineAsTitle } from '../order-card.ts'
import { auditOrder } from '../planning.ts'
import { endTexts } from './texts.ts'

/** Removes an expired order and closes all its cards. Does nothing if a click has changed the order meanwhile. */
export async function expireOrder(pending: PendingOrder, services: DispatchServices): Promise<void> {
  const { pendingOrders, now } = services
  const { order } = pending
  // A new version stops a click that is still being planned. The order is removed last, so a crash repeats the rest.
  const expired = { ...pending, version: pending.version + 1 }
  if (!(await pendingOrders.save(expired))) return

  const orderTitle = pending.shown?.title.replace(/^¿|\?$/g, '')
  await closeCards(expired, services, ({ common }, language) => {
    // The plan's title only exists in the order's language.
    const title = (language === order.language && orderTitle) || formatLineAsTitle(order)
    return { title: interpolate(endTexts[language].expired, { title }), state: 'warning', text: common.expiredText }
  })

  // `isDropped` keeps the later lines of a pasted block from running as if this one had succeeded.
  if (await pendingOrders.remove(expired, { at: now(), isDropped: true })) await auditOrder('expired', order, services)
}

/** Has a question without a pending order, such as an offer, closed once the time for a decision is over. */
export const scheduleExpiry = (card: string, services: DispatchServices): Promise<void> =>
  services.pendingOrders.reviews.schedule(card, services.now() + services.decisionTimeoutMs + 1)

/**
 * Closes a question that has no order behind it, such as an offer, unless a click is answering it.
 * @param reason replaces the sentence that nobody decided in time
 */
export async function expireOffer(
  card: Card & { version?: number },
  services: DispatchServices,
  reason?: string,
): Promise<void> {
  const { conversations, outbox, pendingOrders, strings } = services
  if (card.message.state !== 'waiting' || !canEditUnasked(card)) return
  if (!(await conversations.claim(card.key, 'expiry'))) return

  const { language = 'en' } = card
  const title = interpolate(endTexts[language].expired, { title: card.message.title.replace(/^¿|\?$/g, '') })
  const message: Message = { title, state: 'warning', text: reason ?? strings[language].common.expiredText }
  await outbox.put({ ...card, message, stage: card.stage + CardStage.decided }, { ifVersion: card.version })

  // An offer that lacks a value carries a form.
  const form = await pendingOrders.find(card.key)
  if (form) await pendingOrders.remove(form, { at: services.now(), isDropped: true })
}
