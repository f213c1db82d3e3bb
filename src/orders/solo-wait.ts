/**
 * Notifies a requester when their "solo wait" is over. If nobody else could approve an order, the requester may confirm
 * it a second time instead, but only after a waiting period.
 *
 * The end of the wait is a timer in the inbox, so it survives a restart. When it fires, we post a note below
 * the order's card, with the same buttons as that card.
 */

import { copyCardKey } from '../core/cards/card-keys.ts'
import { type Card, CardStage } from '../core/cards/outbox.ts'
import type { PendingOrder } from '../core/cards/pending-order.ts'
import { interpolate } from '../core/language.ts'
import type { Message } from '../core/message.ts'
import { timestampMarkup } from '../core/time.ts'
import { findAudience } from './audience.ts'
import type { DispatchServices } from './events.ts'
import { canMention } from './notify.ts'

/** Returns the note's key. It has the format of a card copy (`key~id`), so clicks on it go to the original order. */
const getNoteKey = ({ order, solo }: PendingOrder, { hash }: DispatchServices): string =>
  copyCardKey(order.card, hash(['solo', solo?.from]))

/**
 * Schedules the event that ends the wait at the time `from`. A redelivered confirmation schedules the same event ID,
 * which the inbox only stores once.
 */
export async function scheduleWaitEnd(
  { order }: PendingOrder,
  from: number,
  { startTimer, now }: DispatchServices,
): Promise<void> {
  const { card } = order
  const delayMs = Math.max(0, from - now())
  await startTimer?.({ event: `solo:${card}:${from}`, card, ends: 'solo-wait', soloFrom: from }, delayMs)
}

/** Posts the note that the wait is over, unless the order has been decided, has expired or has begun another wait. */
export async function notifyOfWaitEnd(card: string, soloFrom: number, services: DispatchServices): Promise<void> {
  const pending = await services.pendingOrders.find(card)
  if (!pending?.solo || pending.solo.from !== soloFrom || pending.expiresAt < services.now()) return

  const question = (await services.outbox.find(card))?.message
  if (!question?.actions) return

  const { requester, target, thread = card, language } = pending.order
  const { common } = services.strings[language]
  const message: Message = {
    title: interpolate(common.soloReadyTitle, { title: question.title }),
    state: 'waiting',
    text: interpolate(common.soloReadyText, { time: timestampMarkup(pending.expiresAt, pending.order) }),
    actions: question.actions,
  }

  const note: Card = { key: getNoteKey(pending, services), target, thread, language, message, stage: CardStage.waiting }
  note.audience = findAudience(pending.order, services)
  if (canMention(requester, target)) note.mentions = [requester]
  await services.outbox.put(note)
}

/** Removes the question and the buttons from the note, if one was posted. The order's own card shows the decision. */
export async function closeWaitNote(pending: PendingOrder, services: DispatchServices): Promise<void> {
  const note = await services.outbox.find(getNoteKey(pending, services))
  if (!note) return

  const { text: _text, actions: _actions, ...message } = note.message
  await services.outbox.put({ ...note, message: { ...message, state: 'info' }, stage: CardStage.decided })
}
