import type { Message } from '../message.ts'

/** The line of a push notification. An alert's text names the guests that its title only counts; the platform cuts the rest. */
export function pushTitleOf({ title, text, incident, thread }: Message): string {
  const isAlert = incident !== undefined && thread === undefined
  return isAlert && text ? `${title}. ${text.replace(/\s+/g, ' ')}` : title
}
