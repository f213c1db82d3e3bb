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

/** Parses a day, a time of day or both. This function and `parseDate` take and return wall clock milliseconds. */
function parseLocalTime(text: string, nowMs: number, locale: Locale): number | undefined {
  // Drop the `t` of an ISO timestamp, and read a lone `mar` as Tuesday (martes) rather than March.
  const normalized = normalizeTimes(text.replace(/^(\d{4}-\d\d-\d\d)t/, '$1 ').replace(/^mar$/, 'tue'))
  // Split text such as `mon at 09:00` into the day and the time. Without a time, the whole text is the day.
  const [, day = normalized, hours, minutes] = /^(.*?),? ?(?:\bat |\ba las? )?(\d\d):([0-5]\d)$/.exec(normalized) ?? []
  if (Number(hours) > 23) return undefined

  const timeMs = hours === undefined ? undefined : (Number(hours) * 60 + Number(minutes)) * 60_000
  const todayMs = Math.floor(nowMs / dayMs) * dayMs
  const stepBackIfFuture = (atMs: number, stepMs: number): number => (atMs > nowMs ? atMs - stepMs : atMs)
  const findWeekday = (name: string, timeOfDayMs: number): number => {
    const daysAgo = (new Date(todayMs).getUTCDay() - weekdays.indexOf(name) + 7) % 7
    return stepBackIfFuture(todayMs - daysAgo * dayMs + timeOfDayMs, 7 * dayMs)
  }

  if (day === '') return timeMs === undefined ? undefined : stepBackIfFuture(todayMs + timeMs, dayMs)
  if (weekdays.includes(day)) return findWeekday(day, timeMs ?? 0)
  if (/^(?:tomorrow|manana)$/.test(day)) return todayMs + dayMs + (timeMs ?? 0)

  const word = findPeriodWord(day)
  if (word === 'last-night') {
    // A time before noon, as in `last night 02:00`, means after midnight. Other times mean yesterday evening.
    const isAfterMidnight = timeMs !== undefined && timeMs < dayMs / 2
    return isAfterMidnight ? stepBackIfFuture(todayMs + timeMs, dayMs) : todayMs - dayMs + (timeMs ?? eveningMs)
  }
  if (word === 'weekend') return findWeekday('fri', timeMs ?? eveningMs)

  const daysAgo = word && daysAgoByWord[word]
  const dateMs = daysAgo === undefined ? parseDate(day, todayMs, locale) : todayMs - daysAgo * dayMs
  return dateMs === undefined ? undefined : dateMs + (timeMs ?? 0)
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
