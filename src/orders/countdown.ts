/**
 * Implements countdowns: confirmations that go ahead automatically unless the user cancels them. They are used for the
 * `class cut` command, which is sent by scripts that never press a button.
 *
 * A countdown is a delayed click on Confirm that waits in the inbox. It therefore survives a restart and goes through
 * the same checks as a real click.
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

/**
 * Schedules the automatic click on Confirm. A redelivered command doesn't start a second countdown, because the inbox
 * stores each event only once.
 */
export async function startCountdown(
  { order, version }: PendingOrder,
  { countdowns }: DispatchServices,
): Promise<void> {
  const confirmClick: Click = {
    event: `countdown:${order.card}:${version}`,
    identity: order.requester,
    target: order.target,
    card: order.card,
    action: 'confirm',
    locales: [order.language],
    countdown: { version },
  }
  await countdowns?.clickLater(confirmClick, countdownSeconds * 1000)
}

/**
 * Returns whether the click comes from a countdown whose question has since been answered or replaced. Nobody is
 * waiting for a reply to such a click.
 */
export async function isOutdatedCountdown(
  { card, countdown }: Click,
  { pendingOrders }: DispatchServices,
): Promise<boolean> {
  if (!countdown) return false

  const pending = await pendingOrders.find(card)
  // An order that has already started isn't outdated, because it must still be completed after a crash.
  return pending?.version !== countdown.version && !pending?.hasBegun
}
