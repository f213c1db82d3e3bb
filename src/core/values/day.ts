/**
 * Parses a past day that a user typed in English or Spanish, such as `yesterday`, `lunes`, `3d` or `2026-12-24`.
 *
 * `parseDay` only parses the text and doesn't depend on the clock or time zone. `findDay` resolves the text to a date
 * in the user's time zone.
 */
import type { Language, Locale } from '../language.ts'
import { dateInYear, splitDate, type TypedDate } from './dates.ts'
import { parseDurationMs } from './duration.ts'
import { maxTimeLength } from './later-time.ts'
import { findPeriodWord, type PeriodWord } from './period-words.ts'
import { normalizeTimes, weekdays } from './times.ts'
import { toWallClock } from './wall-clock.ts'

export type Day =
  | { kind: 'ago'; days: number }
  /** `index` is 0 for Sunday. `skipsToday` is set for `last monday`, which never means today. */
  | { kind: 'weekday'; index: number; skipsToday: boolean }
  | { kind: 'date'; date: TypedDate }

const dayMs = 86_400_000
/** Used to validate dates without a year, so that February 29 is accepted. */
const leapYear = 2024
/** How many years back to search for a date without a year. The last February 29 can be up to eight years ago. */
const maxYearsAgo = 8

/** How many days ago each word refers to. `last night` is left out, because a night spans two days. */
const daysAgoByWord: Partial<Record<PeriodWord, number>> = { today: 0, yesterday: 1, 'day-before-yesterday': 2 }

/**
 * Parses a day, or returns `undefined` if the text doesn't identify a single day.
 * @param language Decides how `3/4` is handled. It is April 3 in Spanish, and is rejected as ambiguous in English.
 */
export function parseDay(input: string, language: Language = 'es'): Day | undefined {
  if (input.length > maxTimeLength) return undefined
  const text = normalizeTimes(input).replace(/^(?:(?:on|the|el) )+/, '')

  const days = countDaysAgo(text)
  if (days !== undefined) return { kind: 'ago', days }

  // Without a day number, the Spanish `mar` means Tuesday (martes) rather than March.
  const name = text.replace(/^(?:last|pasado)[ -]|[ -]pasado$/, '')
  const index = weekdays.indexOf(name === 'mar' ? 'tue' : name)
  if (index !== -1) return { kind: 'weekday', index, skipsToday: name !== text }

  // Remove an ordinal suffix first, so that `24th of december` becomes `24 december`.
  const date = splitDate(text.replace(/(?<=\d)(?:st|nd|rd|th)\b(?: of)?/, ''), language)
  const exists = date && dateInYear(date, Number(date.year ?? leapYear)) !== undefined
  return exists ? { kind: 'date', date } : undefined
}

function countDaysAgo(text: string): number | undefined {
  const word = findPeriodWord(text)
  if (word) return daysAgoByWord[word]

  // Only accept days and weeks, as in `3d`, `2 weeks ago` or `hace 3 dias`. Hours and minutes don't identify a day.
  const duration = /^(?:hace )?(\d{1,4} ?(?:[dw]|sem)[a-z]*)(?: ago)?$/.exec(text)?.[1]
  const ms = parseDurationMs(duration ?? '')
  return ms === undefined ? undefined : ms / dayMs
}

/** Formats a timestamp as a date in the given time zone, such as `2026-12-24`. These strings sort chronologically. */
export const writeDay = (atMs: number, tz: string): string => formatDate(toWallClock(atMs, tz))

const formatDate = (localMs: number): string => new Date(localMs).toISOString().slice(0, 10)

/**
 * Resolves the text to a date such as `2026-12-24`, relative to `nowMs`. A weekday or a date without a year means its
 * most recent occurrence. Returns `undefined` if the text isn't a day.
 */
export function findDay(text: string, nowMs: number, { language, tz }: Locale): string | undefined {
  const day = parseDay(text, language)
  return day && formatDate(findLocalTime(day, toWallClock(nowMs, tz)))
}

/** Returns a wall-clock time (see wall-clock.ts) that falls on the given day. */
function findLocalTime(day: Day, localNowMs: number): number {
  switch (day.kind) {
    case 'ago':
      return localNowMs - day.days * dayMs
    case 'weekday': {
      const days = (new Date(localNowMs).getUTCDay() - day.index + 7) % 7
      return localNowMs - (days === 0 && day.skipsToday ? 7 : days) * dayMs
    }
    case 'date': {
      if (day.date.year !== undefined) return dateInYear(day.date, Number(day.date.year))!

      const thisYear = new Date(localNowMs).getUTCFullYear()
      const dates = Array.from({ length: maxYearsAgo + 1 }, (_, years) => dateInYear(day.date, thisYear - years))
      return dates.find((dateMs) => dateMs !== undefined && dateMs <= localNowMs)!
    }
  }
}
