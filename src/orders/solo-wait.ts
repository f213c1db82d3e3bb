/**
 * Tells a requester whom nobody else could approve that the wait before their second confirmation is over.
 *
 * The end of the wait is an event that waits in the inbox, so it survives a restart. It is answered by a note below the
 * order's card, which has the same buttons as that card.
 */

import { copyCardKey } from '../core/cards/card-keys.ts'
import { type Card, CardStage } from '../core/cards/outbox.ts'
import { interpolate } from '../core/language.ts'
import type { Message } from '../core/message.ts'
import type { PendingOrder } from '../core/order.ts'
import { timestampMarkup } from '../core/time.ts'
import type { Click, DispatchServices } from './events.ts'
import { canMention } from './notify.ts'

/** As for the copy of a card, a click on a key with `~` goes to the order before it. */
const getNoteKey = ({ order, solo }: PendingOrder, { hash }: DispatchServices): string =>
  copyCardKey(order.card, hash(['solo', solo?.from]))

/** A confirmation that is delivered again schedules the same event, which the inbox stores once. */
export async function scheduleWaitEnd(
  { order }: PendingOrder,
  from: number,
  { clickLater, now }: DispatchServices,
): Promise<void> {
  const end: Click = {
    event: `solo:${order.card}:${from}`,
    identity: order.requester,
    target: order.target,
    card: order.card,
    // A bot of an earlier release takes this event for a click, so its action must decide nothing.
    action: 'log',
    locales: [order.language],
    soloFrom: from,
  }
  await clickLater?.(end, Math.max(0, from - now()))
}

/** Posts the note, unless the order was decided, has expired or has begun another wait. */
export async function notifyOfWaitEnd({ card, soloFrom }: Click, services: DispatchServices): Promise<void> {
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
    thread,
  }

  const note: Card = { key: getNoteKey(pending, services), target, thread, language, message, order: CardStage.waiting }
  if (canMention(requester, target)) note.mentions = [requester]
  await services.outbox.put(note)
}

/** Takes the question and the buttons from the note, if there is one. The order's card shows what was decided. */
export async function closeWaitNote(pending: PendingOrder, services: DispatchServices): Promise<void> {
  const note = await services.outbox.find(getNoteKey(pending, services))
  if (!note) return

  const { text: _text, actions: _actions, ...message } = note.message
  await services.outbox.put({ ...note, message: { ...message, state: 'info' }, order: CardStage.decided })
}
