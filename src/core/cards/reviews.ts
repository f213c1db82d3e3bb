/**
 * Declares the list of cards that wait for something, each with the time at which we next check whether it still does.
 * orders/flow/review-cards.ts does the checking. All times are in milliseconds since the epoch.
 */
import { isDirectMessage } from '../direct-messages.ts'
import type { Card } from './outbox.ts'

export interface CardReviews {
  /** Sets the time of a card's next review, replacing any earlier setting. */
  schedule(card: string, atMs: number): Promise<void>
  /**
   * Calls `review` for the cards whose time has come, and takes them off the list unless they were scheduled again in
   * the meantime. If the process crashes or `review` throws, the card is due again a little later.
   */
  runDue(nowMs: number, review: (card: string) => Promise<void>): Promise<void>
  /** Returns the keys of all listed cards. */
  list(): Promise<string[]>
}

/**
 * Returns whether a card can be edited without a click on it. Slack and Discord can't do that with a message in a
 * channel that only one user sees, so the edit would arrive as a new message.
 */
export const canEditUnasked = ({ onlyTo, target }: Card): boolean =>
  onlyTo === undefined || target.startsWith('web:') || isDirectMessage({ identity: onlyTo, target })
