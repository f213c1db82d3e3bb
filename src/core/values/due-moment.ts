/**
 * Turns a future time as a person typed it, such as `sat 22:00`, into a moment in that person's time zone.
 *
 * Days are added in local time, which is written as milliseconds as if the zone were UTC (see wall-clock.ts). Only the
 * result is converted back. Daylight saving time can skip that local time or repeat it: a skipped one is reported, and
 * of a repeated one the first that is still to come is taken.
 */
import type { Locale } from '../language.ts'
import { dateInYear, splitDate } from './dates.ts'
import { type ClockTime, parseLaterTime } from './later-time.ts'
import { fromWallClock, listMoments, toWallClock } from './wall-clock.ts'

export type DueMoment =
  | { kind: 'due' | 'past'; atMs: number }
  /** Daylight saving time skips it. `nextMs` is the first moment after the gap. */
  | { kind: 'skipped'; nextMs: number }
  | { kind: 'too-far' | 'day-alone' | 'unreadable' }

const minuteMs = 60_000
const dayMs = 86_400_000
/** A year, also one with a leap day. */
const maxAheadMs = 366 * dayMs

/** What `tonight` means. */
export const nightTime = '02:00'

/** @param askedAtMs when the person sent it: `in 2h` counts from then, and `02:00` is the first one after it */
export function findDueMoment(text: string, askedAtMs: number, locale: Locale): DueMoment {
  const time = parseLaterTime(text)
  if (!time) return { kind: 'unreadable' }

  switch (time.kind) {
    case 'day-alone':
      return time
    case 'delay':
      return judgeMoment(askedAtMs + time.ms, askedAtMs)
    case 'clock':
      return findClockMoment(time, askedAtMs, time.isUtc ? { ...locale, tz: 'UTC' } : locale)
    case 'tonight': {
      // The person has named no hour, so the first one after a gap is as good.
      const night = findDueMoment(nightTime, askedAtMs, locale)
      return night.kind === 'skipped' ? { kind: 'due', atMs: night.nextMs } : night
    }
  }
}

/** A moment as it can be typed in this time zone: `2027-01-03 02:00`. */
export const writeDueMoment = (atMs: number, tz: string): string =>
  new Date(toWallClock(atMs, tz)).toISOString().slice(0, 16).replace('T', ' ')

function judgeMoment(atMs: number, askedAtMs: number): DueMoment {
  if (atMs - askedAtMs > maxAheadMs) return { kind: 'too-far' }
  return { kind: atMs > askedAtMs ? 'due' : 'past', atMs }
}

function findClockMoment(time: ClockTime, askedAtMs: number, locale: Locale): DueMoment {
  const localNowMs = toWallClock(askedAtMs, locale.tz)
  const localMs = findLocalTime(time, localNowMs, locale)
  if (localMs === undefined) return { kind: 'unreadable' }
  if (localMs - localNowMs > maxAheadMs) return { kind: 'too-far' }

  // Of a time that occurs twice, the first one that is still to come is meant.
  const moments = listMoments(localMs, locale.tz)
  const atMs = moments.find((moment) => moment > askedAtMs)
  if (atMs !== undefined) return judgeMoment(atMs, askedAtMs)
  if (localMs <= localNowMs) return { kind: 'past', atMs: fromWallClock(localMs, locale.tz) }

  return { kind: 'skipped', nextMs: findEndOfGap(localMs, locale.tz) }
}

function findLocalTime({ day, minutes }: ClockTime, localNowMs: number, { language }: Locale): number | undefined {
  const todayMs = Math.floor(localNowMs / dayMs) * dayMs
  const timeMs = minutes * minuteMs
  const stepAhead = (localMs: number, stepMs: number): number => (localMs > localNowMs ? localMs : localMs + stepMs)

  switch (day.kind) {
    case 'next':
      return stepAhead(todayMs + timeMs, dayMs)
    case 'ahead':
      return todayMs + day.days * dayMs + timeMs
    case 'weekday': {
      const daysAhead = (day.index - new Date(todayMs).getUTCDay() + 7) % 7
      const days = daysAhead === 0 && day.skipsToday ? 7 : daysAhead
      return stepAhead(todayMs + days * dayMs + timeMs, 7 * dayMs)
    }
    case 'date': {
      const dateMs = findDate(day.text, todayMs, language)
      return dateMs === undefined ? undefined : dateMs + timeMs
    }
  }
}

/** A date without a year that was this recently is a mistake, and does not mean next year. */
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

function findEndOfGap(skippedLocalMs: number, tz: string): number {
  let localMs = skippedLocalMs
  while (listMoments(localMs, tz).length === 0) localMs += minuteMs
  return fromWallClock(localMs, tz)
}
