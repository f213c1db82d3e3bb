/** Builds the text of the push notification for a Slack or Discord message. */
import type { Card } from './outbox.ts'

/**
 * Returns the card's title. For an incident alert we append the text, because it names the guests that the title
 * only counts. The platform truncates whatever doesn't fit.
 */
export function pushTitleOf({ message, thread }: Pick<Card, 'message' | 'thread'>): string {
  const { title, text, incident } = message
  const isAlert = incident !== undefined && thread === undefined
  return isAlert && text ? `${title}. ${text.replace(/\s+/g, ' ')}` : title
}
