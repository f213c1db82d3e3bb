/**
 * Converts the timers that format 4 stored in the inbox as clicks.
 *
 * One kind has no successor: the countdown of `class cut`, a delayed click on Confirm. Its order becomes an ordinary
 * question, which waits for the teacher.
 */
import type { Message } from '../../../core/message.ts'
import type { Click, Timer } from '../../../orders/events.ts'

type OldClick = Click & { endsWait?: true; soloFrom?: number; countdown?: { version: number } }

/** Returns the timer that a stored click stands for, or `undefined` if a user made the click. */
export function convertTimer({ event, card, endsWait, soloFrom, countdown }: OldClick): Timer | undefined {
  if (soloFrom !== undefined) return { event, card, ends: 'solo-wait', soloFrom }
  // BullMQ can't remove a job that a stopped process still holds, so a countdown stays in the queue as the end of a
  // wait. That does nothing to an order that is asking for confirmation.
  if (endsWait || countdown) return { event, card, ends: 'wait' }
  return undefined
}

const countdownPattern = / (?:This goes ahead in 30 s unless you cancel it|Se hará en 30 s, a menos que lo canceles)\./

/** Removes the sentence that announces a countdown from a card. Returns any other message unchanged. */
export function withoutCountdown(message: Message): Message {
  const { state, text = '' } = message
  if (state !== 'waiting' || !countdownPattern.test(text)) return message
  return { ...message, text: text.replace(countdownPattern, '') }
}
