/**
 * Converts the times in messages to the browser's time zone.
 *
 * The server writes each time as text with a zone name, and lists those texts with their ISO timestamps in `times`.
 * They can appear anywhere in a message, so we replace them in its JSON.
 */
import type { ListedTime } from '../../../core/message.ts'
import type { Timeline } from './timeline.ts'
import type { ChatMessage } from './wire.ts'

export const withLocalTimes = (timeline: Timeline, language: string): Timeline =>
  new Map([...timeline].map(([id, listed]) => [id, localizeMessage(listed, language)]))

function localizeMessage(listed: ChatMessage, language: string): ChatMessage {
  const { times, message } = listed
  if (!times) return listed
  const postedAt = new Date(listed.at ?? '')

  let json = JSON.stringify(message)
  for (const { text, at, style } of times) {
    const date = new Date(at)
    json = json.replaceAll(text, date.toLocaleString(language, chooseFormat(date, style, postedAt)))
  }
  // Files are read elsewhere, so they keep their dates and zones.
  return { ...listed, message: { ...JSON.parse(json), files: message.files } }
}

/** Leaves out the date and the year that a time shares with its card, since the list shows the day above each card. */
function chooseFormat(date: Date, style: ListedTime['style'], postedAt: Date): Intl.DateTimeFormatOptions {
  const format: Intl.DateTimeFormatOptions = { hour: 'numeric', minute: '2-digit' }
  if (style === 'second') format.second = '2-digit'
  if (style === 'time' || date.toDateString() === postedAt.toDateString()) return format

  if (date.getFullYear() !== postedAt.getFullYear()) format.year = 'numeric'
  return { ...format, day: 'numeric', month: 'short' }
}
