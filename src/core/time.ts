/**
 * Clock utilities, and formatting of times and durations.
 *
 * Users in one channel can be in different time zones, and each chat platform has its own markup for local times. So
 * `timestampMarkup` writes a time in a platform-neutral markup that contains both the Unix time and a preformatted
 * text. Each platform's renderer extracts these with `splitTimestamps`, and falls back to the preformatted text where
 * it can't show a local time.
 */
import type { Locale } from './language.ts'

/**
 * Returns the time in milliseconds on a monotonic clock, for use in timeouts, rate limits and cache ages.
 *
 * The clock starts at the wall-clock time but ignores later adjustments to it. Its values are therefore meaningless to
 * other processes, so never store or display them.
 */
export const steadyNow = (): number => Math.floor(performance.timeOrigin + performance.now())

/**
 * How far a stored timestamp may be in the future because of clock differences between hosts. If it is further ahead,
 * we assume that the clock has been set back.
 */
export const clockSlackMs = 5000

/**
 * The smallest backward jump of the wall clock that we detect. A smaller difference may just be a delay between reading
 * the two clocks.
 */
const minClockStepMs = 500

/** Returns a function that checks whether the wall clock has been set back since this call. */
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

/**
 * Formats a duration with up to two adjacent units, such as `3 d 4 h` or `2 min 4 s`, regardless of language. The rest
 * is dropped, so 3 days and 5 minutes is just `3 d`.
 */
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

/** How much of a timestamp to show: `time` (03:12), `minute` (17 Dec, 03:12) or `second` (17 Dec, 03:12:04). */
export type TimestampStyle = 'time' | 'minute' | 'second'

const formatsByStyle: Record<TimestampStyle, Intl.DateTimeFormatOptions> = {
  time: { hour: '2-digit', minute: '2-digit' },
  minute: { day: 'numeric', month: 'short', hour: '2-digit', minute: '2-digit' },
  second: { day: 'numeric', month: 'short', hour: '2-digit', minute: '2-digit', second: '2-digit' },
}

/** Formatters by language, time zone and style. They are cached because creating one is slow. */
const timeFormats = new Map<string, Intl.DateTimeFormat>()

/**
 * Formats a time (in milliseconds since the epoch) as plain text that includes the time zone, such as
 * `17 Dec, 03:12 GMT-5`. Use this for files and other plain text, and `timestampMarkup` for cards.
 */
export function formatTime(ms: number, reader: Locale, style: TimestampStyle = 'minute'): string {
  const key = `${reader.language} ${reader.tz} ${style}`
  const options = { ...formatsByStyle[style], timeZone: reader.tz, hourCycle: 'h23', timeZoneName: 'short' } as const
  const format = timeFormats.get(key) ?? new Intl.DateTimeFormat(toIntlLocale(reader), options)
  timeFormats.set(key, format)
  return format.format(ms)
}

/** A timestamp that was extracted from the text of a message. */
export interface TimestampPart {
  seconds: number
  style: TimestampStyle
  /** The fallback text, as produced by `formatTime`. */
  text: string
}

/**
 * Matches the output of `timestampMarkup`, which is delimited by U+FDD0 and U+FDD1. Unicode reserves both code points
 * for internal use, so real text doesn't need them. `replaceTimestampMarks` removes them from external input.
 */
const timestampPattern = /\uFDD0(\d+) (time|minute|second) ([^\uFDD0\uFDD1]*)\uFDD1/g
/** Matches timestamp markup that was truncated, or a stray delimiter. */
const brokenMarkPattern = /\uFDD0[^\uFDD1]*$|[\uFDD0\uFDD1]/g

/**
 * Returns the markup for a time (in milliseconds since the epoch) in a chat message. The chat platform shows it in each
 * user's own time zone. Where that isn't possible (button labels, notifications and code blocks), it is shown in the
 * time zone of `reader`, with the zone's name.
 */
export function timestampMarkup(ms: number, reader: Locale, style: TimestampStyle = 'minute'): string {
  return `\uFDD0${Math.floor(ms / 1000)} ${style} ${formatTime(ms, reader, style)}\uFDD1`
}

/** Splits a message's text into plain strings and timestamps. Broken timestamp markup is dropped. */
export function splitTimestamps(text: string): (string | TimestampPart)[] {
  const parts: (string | TimestampPart)[] = []
  let plainTextStart = 0

  for (const match of text.matchAll(timestampPattern)) {
    const [markup, seconds, style, fallbackText] = match
    parts.push(text.slice(plainTextStart, match.index).replace(brokenMarkPattern, ''))
    parts.push({ seconds: Number(seconds), style: style as TimestampStyle, text: fallbackText! })
    plainTextStart = match.index + markup.length
  }

  parts.push(text.slice(plainTextStart).replace(brokenMarkPattern, ''))
  return parts.filter((part) => part !== '')
}

export const hasTimestamps = (text: string): boolean => /[\uFDD0\uFDD1]/.test(text)

/** Replaces all timestamp markup with its fallback text, for places that only support plain text. */
export const timestampsAsText = (text: string): string =>
  text.replace(timestampPattern, '$3').replace(brokenMarkPattern, '')

/**
 * Replaces the timestamp delimiters in external JSON with U+FFFD, so that nobody can inject timestamp markup into a
 * card.
 */
export function replaceTimestampMarks(json: string): string {
  // Check with a plain search first. It is much faster than the regular expression, and a response can be megabytes
  // long.
  if (!['\\u', '\uFDD0', '\uFDD1'].some((part) => json.includes(part))) return json

  // Match every escape sequence, so that `\\ufdd0` (an escaped backslash followed by plain text) is left unchanged.
  return json.replace(/\\(?:ufdd[01]|[\s\S])|[\uFDD0\uFDD1]/gi, (match) => (match.length === 2 ? match : '\uFFFD'))
}

export function isTimeZone(name: string): boolean {
  try {
    return new Intl.DateTimeFormat('en', { timeZone: name }).resolvedOptions().timeZone !== ''
  } catch {
    return false
  }
}

/** Formats the date of a timestamp in the reader's time zone, such as `3 Mar 2026`. */
export function formatDay(ms: number, reader: Locale): string {
  return new Intl.DateTimeFormat(toIntlLocale(reader), {
    timeZone: reader.tz,
    day: 'numeric',
    month: 'short',
    year: 'numeric',
  }).format(ms)
}
