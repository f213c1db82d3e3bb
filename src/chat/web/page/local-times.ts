/**
 * Shows the times in messages in the browser's time zone. The server writes each time as text in a named zone, and
 * lists these texts with their instants in `times`. They can be anywhere in a message, so they are replaced in its
 * JSON.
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

  function convert(part: object, dates: 'all' | 'otherDays'): object {
    let json = JSON.stringify(part)
    for (const { text, at, style } of times!) {
      const date = new Date(at)
      const omitsDate = dates === 'otherDays' && style === 'minute' && date.toDateString() === postedOn
      json = json.replaceAll(text, date.toLocaleString(language, formats[omitsDate ? 'time' : style]))
    }
    return JSON.parse(json)
  }
  // The channel shows the day of a card above it. Tables and files are read by themselves, so they keep their dates.
  const { text, fields, ...rest } = message
  return { ...listed, message: { ...message, ...convert(rest, 'all'), ...convert({ text, fields }, 'otherDays') } }
}
