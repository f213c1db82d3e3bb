/**
 * Converts the times in messages to the browser's time zone.
 *
 * The server writes each time as text with a zone name, and lists those texts with their ISO timestamps in `times`.
 * They can appear anywhere in a message, so we replace them in its JSON.
 */
import type { Timeline } from './timeline.ts'
import type { ChatMessage } from './wire.ts'

const formats = {
  time: { timeStyle: 'short' },
  minute: { dateStyle: 'medium', timeStyle: 'short' },
  second: { dateStyle: 'medium', timeStyle: 'medium' },
} as const

export const withLocalTimes = (timeline: Timeline, language: string): Timeline =>
  new Map([...timeline].map(([id, listed]) => [id, localizeMessage(listed, language)]))

function localizeMessage(listed: ChatMessage, language: string): ChatMessage {
  const { times, message } = listed
  if (!times) return listed
  const postedOn = new Date(listed.at ?? '').toDateString()

  /** Localizes the times in `part`. With `otherDays`, a `minute` time omits its date if that is the day of the post. */
  function convert(part: object, dates: 'all' | 'otherDays'): object {
    let json = JSON.stringify(part)
    for (const { text, at, style } of times!) {
      const date = new Date(at)
      const omitsDate = dates === 'otherDays' && style === 'minute' && date.toDateString() === postedOn
      json = json.replaceAll(text, date.toLocaleString(language, formats[omitsDate ? 'time' : style]))
    }
    return JSON.parse(json)
  }
  // The message list already shows the day above a card, so its text and fields can omit that date. Tables and files
  // are read on their own, so they keep it.
  const { text, fields, ...rest } = message
  return { ...listed, message: { ...message, ...convert(rest, 'all'), ...convert({ text, fields }, 'otherDays') } }
}
