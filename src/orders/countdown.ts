/**
 * A countdown is a confirmation that goes ahead unless it is cancelled. It serves `class cut`, which scripts send without ever
 * pressing a button. Its end is a click on Confirm that waits in the inbox, so it survives a restart and passes the same checks.
 */

import { defineTexts, interpolate } from '../core/language.ts'
import type { PendingOrder } from '../core/order.ts'
import type { Click, DispatchServices } from './events.ts'

const countdownSeconds = 30

const texts = defineTexts({
  en: { goesAhead: 'Nothing has been done yet. This goes ahead in {seconds} s unless you cancel it.' },
  es: { goesAhead: 'Todavía no se hizo nada. Se hará en {seconds} s, a menos que lo canceles.' },
})

export const describeCountdown = ({ order }: PendingOrder): string =>
  interpolate(texts[order.language].goesAhead, { seconds: countdownSeconds })

/** A line that is delivered again starts the same countdown, because the inbox stores each event once. */
export async function startCountdown(
  { order, version }: PendingOrder,
  { countdowns }: DispatchServices,
): Promise<void> {
  const end: Click = {
    event: `countdown:${order.card}:${version}`,
    identity: order.requester,
    target: order.target,
    card: order.card,
    action: 'confirm',
    locales: [order.language],
    countdown: { version },
  }
  await countdowns?.clickLater(end, countdownSeconds * 1000)
}

/** Whether this is the end of a countdown whose question was answered or replaced meanwhile. Nobody waits for a reply to it. */
export async function isOutdatedCountdown(
  { card, countdown }: Click,
  { pendingOrders }: DispatchServices,
): Promise<boolean> {
  if (!countdown) return false

  const pending = await pendingOrders.find(card)
  // After a crash, an order that has begun must still be finished.
  return pending?.version !== countdown.version && !pending?.hasBegun
}
