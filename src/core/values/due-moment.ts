/**
 * Resolves a future time that a user typed, such as `sat 22:00`, to a timestamp, using the user's time zone.
 *
 * Date arithmetic is done in local wall-clock time, represented as milliseconds as if the zone were UTC (see
 * wall-clock.ts). Only the final result is converted back. If daylight saving time skips that local time, we report it
 * as `skipped`. If the time occurs twice, we use the first occurrence that is still in the future.
 */
import type { Locale } from '../language.ts'
import { dateInYear, splitDate } from './dates.ts'
import { type ClockTime, parseLaterTime } from './later-time.ts'
import { fromWallClock, listMoments, toWallClock } from './wall-clock.ts'

/** The resolved time (`due`), or the reason why it can't be used. `day-alone` is a day without a time of day. */
export type DueMoment =
  | { kind: 'due' | 'past'; atMs: number }
  /** Daylight saving time skips the requested time. `nextMs` is the first moment after the gap. */
  | { kind: 'skipped'; nextMs: number }
  | { kind: 'too-far' | 'day-alone' | 'unreadable' }

const minuteMs = 60_000
const dayMs = 86_400_000
/** How far ahead a time may be: one year, allowing for a leap day. */
const maxAheadMs = 366 * dayMs

/** The time of day that `tonight` resolves to. */
export const nightTime = '02:00'

/**
 * Parses the text and resolves it to a timestamp.
 * @param askedAtMs When the user sent the message. `in 2h` is relative to this, and `02:00` means the next 02:00 after
 *   it.
 */
export function findDueMoment(text: string, askedAtMs: number, locale: Locale): DueMoment {
  const time = parseLaterTime(text)
  if (!time) return { kind: 'unreadable' }

  switch (time.kind) {
    case 'day-alone':
      return time
    case 'delay':
      return classifyMoment(askedAtMs + time.ms, askedAtMs)
    case 'clock':
      return findClockMoment(time, askedAtMs, time.isUtc ? { ...locale, tz: 'UTC' } : locale)
    case 'tonight': {
      // The user didn't ask for a specific hour, so if daylight saving time skips it, use the end of the gap.
      const night = findDueMoment(nightTime, askedAtMs, locale)
      return night.kind === 'skipped' ? { kind: 'due', atMs: night.nextMs } : night
    }
  }
}

/** Formats a timestamp the way a user could type it in this time zone, such as `2027-01-03 02:00`. */
export const writeDueMoment = (atMs: number, tz: string): string =>
  new Date(toWallClock(atMs, tz)).toISOString().slice(0, 16).replace('T', ' ')

function classifyMoment(atMs: number, askedAtMs: number): DueMoment {
  if (atMs - askedAtMs > maxAheadMs) return { kind: 'too-far' }
  return { kind: atMs > askedAtMs ? 'due' : 'past', atMs }
}

function findClockMoment(time: ClockTime, askedAtMs: number, locale: Locale): DueMoment {
  const localNowMs = toWallClock(askedAtMs, locale.tz)
  const localMs = findLocalTime(time, localNowMs, locale)
  if (localMs === undefined) return { kind: 'unreadable' }
  if (localMs - localNowMs > maxAheadMs) return { kind: 'too-far' }

  // If the local time occurs twice, use the first occurrence that is still in the future.
  const moments = listMoments(localMs, locale.tz)
  const atMs = moments.find((moment) => moment > askedAtMs)
  if (atMs !== undefined) return classifyMoment(atMs, askedAtMs)
  if (localMs <= localNowMs) return { kind: 'past', atMs: fromWallClock(localMs, locale.tz) }

  return { kind: 'skipped', nextMs: findEndOfGap(localMs, locale.tz) }
}

/** Returns the requested day and time as a wall-clock time, or `undefined` if the date is invalid or ambiguous. */
function findLocalTime({ day, minutes }: ClockTime, localNowMs: number, { language }: Locale): number | undefined {
  const todayMs = Math.floor(localNowMs / dayMs) * dayMs
  const timeMs = minutes * minuteMs
  const advanceIfPast = (localMs: number, stepMs: number): number => (localMs > localNowMs ? localMs : localMs + stepMs)

  switch (day.kind) {
    case 'next':
      return advanceIfPast(todayMs + timeMs, dayMs)
    case 'ahead':
      return todayMs + day.days * dayMs + timeMs
    case 'weekday': {
      const daysAhead = (day.index - new Date(todayMs).getUTCDay() + 7) % 7
      const days = daysAhead === 0 && day.skipsToday ? 7 : daysAhead
      return advanceIfPast(todayMs + days * dayMs + timeMs, 7 * dayMs)
    }
    case 'date': {
      const dateMs = findDate(day.text, todayMs, language)
      return dateMs === undefined ? undefined : dateMs + timeMs
    }
  }
}

/** If a date without a year is at most this far in the past, we treat it as a mistake instead of assuming next year. */
const recentPastMs = 30 * dayMs

function findDate(text: string, todayMs: number, language: Locale['language']): number | undefined {
  const date = splitDate(text, language)
  if (!date) return undefined
  if (date.year !== undefined) return dateInYear(date, Number(date.year))

  const thisYear = new Date(todayMs).getUTCFullYear()
  return [thisYear - 1, thisYear, thisYear + 1]
    .map((year) => dateInYear(date, year))
    .find((dateMs) => dateMs !== undefined && dateMs >= todayMs - recentPastMs)
}

/** Returns the timestamp of the first local minute that exists after a daylight saving time gap. */
function findEndOfGap(skippedLocalMs: number, tz: string): number {
  let localMs = skippedLocalMs
  while (listMoments(localMs, tz).length === 0) localMs += minuteMs
  return fromWallClock(localMs, tz)
}
