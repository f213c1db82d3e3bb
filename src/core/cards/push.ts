/** Builds the text of the push notification for a Slack or Discord message. */
import type { Message } from '../message.ts'

/**
 * Returns the message's title. For an incident alert we append the text, because it names the guests that the title
 * only counts. The platform truncates whatever doesn't fit.
 */
export function pushTitleOf({ title, text, incident, thread }: Message): string {
  const isAlert = incident !== undefined && thread === undefined
  return isAlert && text ? `${title}. ${text.replace(/\s+/g, ' ')}` : title
}
