/**
 * Clocks, and the formatting of times and durations.
 *
 * The readers of one channel can be in different time zones, and each chat has its own markup for a local time. So a
 * time in a message is written as a neutral mark (`timestampMarkup`) that holds the Unix time and a fixed text. The
 * chat's renderer finds the marks with `splitTimestamps`, and uses the fixed text where it cannot do better.
 */
import type { Locale } from './language.ts'

/**
 * The monotonic clock for waits, rates and the age of caches, in milliseconds. It begins at the wall clock's time, but does not
 * follow when that is set. So its values mean nothing to another process: never store or show them.
 */
export const steadyNow = (): number => Math.floor(performance.timeOrigin + performance.now())

/** A stored time may be this far ahead because hosts' clocks differ. If it is further, the clock was set back since. */
export const clockSlackMs = 5000

/** A smaller difference between the two clocks may come from a pause between reading them. */
const minClockStepMs = 500

/** Returns a function that says whether the wall clock has been set back since this call. */
export function watchClockSetBack(): () => boolean {
  const offsetMs = Date.now() - steadyNow()
  return () => Date.now() - steadyNow() < offsetMs - minClockStepMs
}

const units = [
  ['d', 86_400],
  ['h', 3600],
  ['min', 60],
  ['s', 1],
] as const

/** `3 d 4 h`, `2 min 4 s`: the two largest units, the same in every language. */
export function formatDuration(seconds: number): string {
  let remainingSeconds = Math.max(0, Math.round(seconds))
  const parts: string[] = []

  for (const [unit, unitSeconds] of units) {
    const count = Math.floor(remainingSeconds / unitSeconds)
    if (count > 0) parts.push(`${count} ${unit}`)
    else if (parts.length > 0) break

    remainingSeconds -= count * unitSeconds
    if (parts.length === 2) break
  }

  return parts.join(' ') || '0 s'
}

const toIntlLocale = ({ language }: Locale) => (language === 'es' ? 'es-419' : 'en-GB')

/** What is shown of a moment: `time` 03:12, `minute` 17 Dec, 03:12, `second` 17 Dec, 03:12:04. */
export type TimestampStyle = 'time' | 'minute' | 'second'

const formatsByStyle: Record<TimestampStyle, Intl.DateTimeFormatOptions> = {
  time: { hour: '2-digit', minute: '2-digit' },
  minute: { day: 'numeric', month: 'short', hour: '2-digit', minute: '2-digit' },
  second: { day: 'numeric', month: 'short', hour: '2-digit', minute: '2-digit', second: '2-digit' },
}

/** Making a format takes long, so each is kept. */
const timeFormats = new Map<string, Intl.DateTimeFormat>()

/**
 * A moment (milliseconds since the epoch) as fixed text that names its zone: `17 Dec, 03:12 GMT-5`. For files and other
 * plain text; cards use `timestampMarkup`.
 */
export function formatTime(ms: number, reader: Locale, style: TimestampStyle = 'minute'): string {
  const key = `${reader.language} ${reader.tz} ${style}`
  const options = { ...formatsByStyle[style], timeZone: reader.tz, hourCycle: 'h23', timeZoneName: 'short' } as const
  const format = timeFormats.get(key) ?? new Intl.DateTimeFormat(toIntlLocale(reader), options)
  timeFormats.set(key, format)
  return format.format(ms)
}

/** A moment found in the text of a message. `text`: how `formatTime` writes it. */
export interface TimestampPart {
  seconds: number
  style: TimestampStyle
  text: string
}

/**
 * A moment in a text stands between U+FDD0 and U+FDD1. Unicode reserves both for use inside programs, so no text needs
 * them; `replaceTimestampMarks` takes them out of everything that comes from outside.
 */
const timestampPattern = /\uFDD0(\d+) (time|minute|second) ([^\uFDD0\uFDD1]*)\uFDD1/g
/** A moment that was cut in the middle, or a mark alone. */
const brokenMarkPattern = /\uFDD0[^\uFDD1]*$|[\uFDD0\uFDD1]/g

/**
 * A moment (milliseconds since the epoch) for the text of a message. Each chat shows it in the zone of its reader;
 * where that is impossible (button labels, notifications, code blocks) it is written in the zone of `reader`, named.
 */
export function timestampMarkup(ms: number, reader: Locale, style: TimestampStyle = 'minute'): string {
  return `\uFDD0${Math.floor(ms / 1000)} ${style} ${formatTime(ms, reader, style)}\uFDD1`
}

/** The text in its parts: plain text, and the moments in it. */
export function splitTimestamps(text: string): (string | TimestampPart)[] {
  const parts: (string | TimestampPart)[] = []
  let from = 0

  for (const match of text.matchAll(timestampPattern)) {
    const [markup, seconds, style, fixed] = match
    parts.push(text.slice(from, match.index).replace(brokenMarkPattern, ''))
    parts.push({ seconds: Number(seconds), style: style as TimestampStyle, text: fixed! })
    from = match.index + markup.length
  }

  parts.push(text.slice(from).replace(brokenMarkPattern, ''))
  return parts.filter((part) => part !== '')
}

export const hasTimestamps = (text: string): boolean => /[\uFDD0\uFDD1]/.test(text)

/** The text with its moments as fixed text, for places that take nothing else. */
export const timestampsAsText = (text: string): string =>
  text.replace(timestampPattern, '$3').replace(brokenMarkPattern, '')

/** JSON from outside with U+FFFD for the marks of a moment: nobody can write one into a card. */
export function replaceTimestampMarks(json: string): string {
  // An answer can have megabytes, and a plain search is much faster than the pattern.
  if (!['\\u', '\uFDD0', '\uFDD1'].some((part) => json.includes(part))) return json

  // Every escape is matched, so that `\\\\ufdd0`, a backslash and five letters, stays what it is.
  return json.replace(/\\(?:ufdd[01]|[\s\S])|[\uFDD0\uFDD1]/gi, (match) => (match.length === 2 ? match : '\uFFFD'))
}

export function isTimeZone(name: string): boolean {
  try {
    return new Intl.DateTimeFormat('en', { timeZone: name }).resolvedOptions().timeZone !== ''
  } catch {
    return false
  }
}

/** The day of a moment in the reader's zone: `3 Mar 2026`. */
export function formatDay(ms: number, reader: Locale): string {
  return new Intl.DateTimeFormat(toIntlLocale(reader), {
    timeZone: reader.tz,
    day: 'numeric',
    month: 'short',
    year: 'numeric',
  }).format(ms)
}
