/**
 * Parses the start of a recap's period as users type it, in English or Spanish: `8h`, `last night`, `ayer`,
 * `mon 09:00`.
 *
 * Days and times of day are in the user's time zone. We calculate with "wall clock" milliseconds, which represent local
 * time as if it were UTC, and convert back at the end.
 */
import type { Locale } from '../../core/language.ts'
import { normalizeWord } from '../../core/normalize-word.ts'
import { dateInYear, splitDate } from '../../core/values/dates.ts'
import { parseDurationMs } from '../../core/values/duration.ts'
import { findPeriodWord, type PeriodWord } from '../../core/values/period-words.ts'
import { normalizeTimes, weekdays } from '../../core/values/times.ts'
import { fromWallClock, toWallClock } from '../../core/values/wall-clock.ts'

/** The longest period that a recap can cover, which is how long Redis keeps the audit trail. */
export const maxDays = 30

const hourMs = 3600_000
const dayMs = 24 * hourMs

/** The time of day at which "last night" begins, and "the weekend" on a Friday: the end of the working day. */
const eveningMs = 18 * hourMs

const daysAgoByWord: Partial<Record<PeriodWord, number>> = { today: 0, yesterday: 1, 'day-before-yesterday': 2 }

/** Filler words at the start of the input, such as `since last` in `since last monday`. */
const openingWords = /^(?:(?:since|from|past|last|the|on|desde|hace|el|las?|los|ultim[oa]s?) )+/

/**
 * Parses input such as `8h`, `ayer`, `22:00`, `mon 09:00`, `24 dec` or `2026-12-24` into a timestamp in milliseconds,
 * or returns `undefined` if it isn't understood. A weekday or time of day means its most recent occurrence. The result
 * can be in the future, as with `tomorrow`.
 */
export function parseSince(input: string, nowMs: number, locale: Locale): number | undefined {
  const typed = normalizeWord(input.trim()).replace(/\s+/g, ' ')
  const text = typed.replace(openingWords, '').replace(/ ago$/, '')

  // Try a duration first. `an hour` and a bare `day` get an explicit count of 1.
  const durationMs = parseDurationMs(
    findPeriodWord(text) ?? text.replace(/^(?:an? |una? )?(?=hour|hora|day$|dia$)/, '1'),
  )
  if (durationMs !== undefined) return nowMs - durationMs

  // Matches an ISO timestamp in UTC, which is lowercase by now: `2026-12-24t22:00z`.
  const isUtc = /^\d{4}-\d\d-\d\dt[\d:.]+z$/.test(text)
  if (isUtc) return Date.parse(text.toUpperCase()) || undefined

  const localMs = parseLocalTime(text, toWallClock(nowMs, locale.tz), locale)
  return localMs === undefined ? undefined : fromWallClock(localMs, locale.tz)
}

/** Parses a day, a time of day or both. This function and those below take and return wall clock milliseconds. */
function parseLocalTime(text: string, nowMs: number, locale: Locale): number | undefined {
  const { day, timeMs } = splitDayAndTime(normalizeDayAndTime(text))
  // Reject hours above 23.
  if (timeMs !== undefined && timeMs >= dayMs) return undefined

  if (day === '') return timeMs === undefined ? undefined : findLatestTimeOfDay(timeMs, nowMs)
  if (weekdays.includes(day)) return findLatestWeekday(day, timeMs ?? 0, nowMs)

  const word = findPeriodWord(day)
  if (word === 'last-night') return findTimeLastNight(timeMs ?? eveningMs, nowMs)
  if (word === 'weekend') return findLatestWeekday('fri', timeMs ?? eveningMs, nowMs)

  const midnightMs = parseDay(day, floorToDay(nowMs), locale)
  return midnightMs === undefined ? undefined : midnightMs + (timeMs ?? 0)
}

function normalizeDayAndTime(text: string): string {
  // Read a lone `mar` as Tuesday (martes) rather than March.
  if (text === 'mar') return 'tue'

  // Drop the `t` of an ISO timestamp, as in `2026-12-24t22:00`.
  return normalizeTimes(text.replace(/^(\d{4}-\d\d-\d\d)t/, '$1 '))
}

/** Matches a time such as `09:00` at the end of the text, along with a comma, `at` or `a las` that leads up to it. */
const trailingTime = /,? ?(?:\bat |\ba las? )?(\d\d):([0-5]\d)$/

/** Splits text such as `mon at 09:00` into the day and the time of day. Either can be missing. */
function splitDayAndTime(text: string): { day: string; timeMs?: number } {
  const match = trailingTime.exec(text)
  if (!match) return { day: text }

  const [, hours, minutes] = match
  return { day: text.slice(0, match.index), timeMs: Number(hours) * hourMs + Number(minutes) * 60_000 }
}

const floorToDay = (atMs: number): number => Math.floor(atMs / dayMs) * dayMs

/** Returns that time today, or yesterday if it is still to come. */
function findLatestTimeOfDay(timeMs: number, nowMs: number): number {
  const atMs = floorToDay(nowMs) + timeMs
  return atMs > nowMs ? atMs - dayMs : atMs
}

/** Returns the most recent occurrence of that time on that weekday. */
function findLatestWeekday(weekday: string, timeMs: number, nowMs: number): number {
  const todayMs = floorToDay(nowMs)
  const daysAgo = (new Date(todayMs).getUTCDay() - weekdays.indexOf(weekday) + 7) % 7
  const atMs = todayMs - daysAgo * dayMs + timeMs
  return atMs > nowMs ? atMs - 7 * dayMs : atMs
}

function findTimeLastNight(timeMs: number, nowMs: number): number {
  // A time before noon, as in `last night 02:00`, means after midnight. Other times mean yesterday evening.
  const isAfterMidnight = timeMs < dayMs / 2
  return isAfterMidnight ? findLatestTimeOfDay(timeMs, nowMs) : floorToDay(nowMs) - dayMs + timeMs
}

/** Parses a word such as `yesterday` or a date such as `24 dec`, and returns the start of that day. */
function parseDay(text: string, todayMs: number, locale: Locale): number | undefined {
  if (text === 'tomorrow' || text === 'manana') return todayMs + dayMs

  const word = findPeriodWord(text)
  const daysAgo = word && daysAgoByWord[word]
  return daysAgo === undefined ? parseDate(text, todayMs, locale) : todayMs - daysAgo * dayMs
}

/** A date without a year means this year, unless that is further in the future than this. Then it means last year. */
const nearFutureMs = 180 * dayMs

function parseDate(text: string, todayMs: number, locale: Locale): number | undefined {
  const date = splitDate(text, locale.language)
  if (!date) return undefined

  const thisYear = new Date(todayMs).getUTCFullYear()
  const inThisYearMs = Date.UTC(thisYear, date.month - 1, date.day)
  const isOfLastYear = date.year === undefined && inThisYearMs > todayMs + nearFutureMs
  return dateInYear(date, isOfLastYear ? thisYear - 1 : Number(date.year ?? thisYear))
}
