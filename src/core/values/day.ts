/**
 * Parses a past day as people type it in English or Spanish, such as `yesterday`, `lunes`, `3d` or `2026-12-24`.
 *
 * `parseDay` depends on neither the clock nor the time zone. `findDay` turns the text into a date of the person's calendar.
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
  /** `index` is 0 for Sunday. `last monday` is never today. */
  | { kind: 'weekday'; index: number; skipsToday: boolean }
  | { kind: 'date'; date: TypedDate }

const dayMs = 86_400_000
const leapYear = 2024
/** The 29th of February can be this many years ago. */
const maxYearsAgo = 8

/** `last night` is missing, because a night belongs to two days. */
const daysAgoByWord: Partial<Record<PeriodWord, number>> = { today: 0, yesterday: 1, 'day-before-yesterday': 2 }

/**
 * Undefined for a text that names no single day.
 * @param language English has no result for `3/4`, which Spanish reads as the 3rd of April
 */
export function parseDay(input: string, language: Language = 'es'): Day | undefined {
  if (input.length > maxTimeLength) return undefined
  const text = normalizeTimes(input).replace(/^(?:(?:on|the|el) )+/, '')

  const days = countDaysAgo(text)
  if (days !== undefined) return { kind: 'ago', days }

  // Without a number, the Spanish `mar` is Tuesday and not March.
  const name = text.replace(/^(?:last|pasado)[ -]|[ -]pasado$/, '')
  const index = weekdays.indexOf(name === 'mar' ? 'tue' : name)
  if (index !== -1) return { kind: 'weekday', index, skipsToday: name !== text }

  const date = splitDate(text.replace(/(?<=\d)(?:st|nd|rd|th)\b(?: of)?/, ''), language)
  const exists = date && dateInYear(date, Number(date.year ?? leapYear)) !== undefined
  return exists ? { kind: 'date', date } : undefined
}

function countDaysAgo(text: string): number | undefined {
  const word = findPeriodWord(text)
  if (word) return daysAgoByWord[word]

  // Hours and minutes name a moment and not a day.
  const duration = /^(?:hace )?(\d{1,4} ?(?:[dw]|sem)[a-z]*)(?: ago)?$/.exec(text)?.[1]
  const ms = parseDurationMs(duration ?? '')
  return ms === undefined ? undefined : ms / dayMs
}

/** The date of a moment in a time zone: `2026-12-24`. Such texts sort by time. */
export const writeDay = (atMs: number, tz: string): string => writeDate(toWallClock(atMs, tz))

const writeDate = (localMs: number): string => new Date(localMs).toISOString().slice(0, 10)

/** The date that a text means at `nowMs`, as `writeDay` writes it. A weekday or a date without a year is the most recent one. */
export function findDay(text: string, nowMs: number, { language, tz }: Locale): string | undefined {
  const day = parseDay(text, language)
  return day && writeDate(findLocalTime(day, toWallClock(nowMs, tz)))
}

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
