/**
 * Parses the beginning of a period as people type it, in English or Spanish: `8h`, `last night`, `ayer`, `mon 09:00`.
 *
 * Days and times of day are meant in the reader's time zone. They are computed on "wall clock" milliseconds, which are
 * local time written as if it were UTC, and converted back at the end.
 */
import type { Locale } from '../../core/language.ts'
import { normalizeWord } from '../../core/normalize-word.ts'
import { dateInYear, splitDate } from '../../core/values/dates.ts'
import { parseDurationMs } from '../../core/values/duration.ts'
import { findPeriodWord, type PeriodWord } from '../../core/values/period-words.ts'
import { normalizeTimes, weekdays } from '../../core/values/times.ts'
import { fromWallClock, toWallClock } from '../../core/values/wall-clock.ts'

/** A period is no longer than the time for which Redis keeps the audit trail. */
export const maxDays = 30

const hourMs = 3600_000
const dayMs = 24 * hourMs

/** A night, and on Friday the weekend, begins at the end of the working day. */
const eveningMs = 18 * hourMs

const daysAgoByWord: Partial<Record<PeriodWord, number>> = { today: 0, yesterday: 1, 'day-before-yesterday': 2 }

const openingWords = /^(?:(?:since|from|past|last|the|on|desde|hace|el|las?|los|ultim[oa]s?) )+/

/**
 * The moment, in milliseconds, that `8h`, `ayer`, `22:00`, `mon 09:00`, `24 dec` or `2026-12-24` means for this reader. A weekday,
 * a time of day and a date without a year mean the last one. Other text has no result.
 */
export function parseSince(input: string, nowMs: number, locale: Locale): number | undefined {
  const typed = normalizeWord(input.trim()).replace(/\s+/g, ' ')
  const text = typed.replace(openingWords, '').replace(/ ago$/, '')

  const durationMs = parseDurationMs(
    findPeriodWord(text) ?? text.replace(/^(?:an? |una? )?(?=hour|hora|day$|dia$)/, '1'),
  )
  if (durationMs !== undefined) return nowMs - durationMs

  const isUtc = /^\d{4}-\d\d-\d\dt[\d:.]+z$/.test(text)
  if (isUtc) return Date.parse(text.toUpperCase()) || undefined

  const localMs = parseLocalTime(text, toWallClock(nowMs, locale.tz), locale)
  return localMs === undefined ? undefined : fromWallClock(localMs, locale.tz)
}

/** All times from here on are local ones, as `toWallClock` gives them. */
function parseLocalTime(text: string, nowMs: number, locale: Locale): number | undefined {
  const normalized = normalizeTimes(text.replace(/^(\d{4}-\d\d-\d\d)t/, '$1 ').replace(/^mar$/, 'tue'))
  const [, day = normalized, hours, minutes] = /^(.*?),? ?(?:\bat |\ba las? )?(\d\d):([0-5]\d)$/.exec(normalized) ?? []
  if (Number(hours) > 23) return undefined

  const timeMs = hours === undefined ? undefined : (Number(hours) * 60 + Number(minutes)) * 60_000
  const todayMs = Math.floor(nowMs / dayMs) * dayMs
  const stepBack = (atMs: number, stepMs: number): number => (atMs > nowMs ? atMs - stepMs : atMs)
  const findWeekday = (name: string, timeOfDayMs: number): number => {
    const daysAgo = (new Date(todayMs).getUTCDay() - weekdays.indexOf(name) + 7) % 7
    return stepBack(todayMs - daysAgo * dayMs + timeOfDayMs, 7 * dayMs)
  }

  if (day === '') return timeMs === undefined ? undefined : stepBack(todayMs + timeMs, dayMs)
  if (weekdays.includes(day)) return findWeekday(day, timeMs ?? 0)
  if (/^(?:tomorrow|manana)$/.test(day)) return todayMs + dayMs + (timeMs ?? 0)

  const word = findPeriodWord(day)
  if (word === 'last-night') {
    const isAfterMidnight = timeMs !== undefined && timeMs < dayMs / 2
    return isAfterMidnight ? stepBack(todayMs + timeMs, dayMs) : todayMs - dayMs + (timeMs ?? eveningMs)
  }
  if (word === 'weekend') return findWeekday('fri', timeMs ?? eveningMs)

  const daysAgo = word && daysAgoByWord[word]
  const dateMs = daysAgo === undefined ? parseDate(day, todayMs, locale) : todayMs - daysAgo * dayMs
  return dateMs === undefined ? undefined : dateMs + (timeMs ?? 0)
}

/** A date without a year that lies this little ahead is meant as the future, and not as the year before. */
const nearFutureMs = 180 * dayMs

function parseDate(text: string, todayMs: number, locale: Locale): number | undefined {
  const date = splitDate(text, locale.language)
  if (!date) return undefined

  const thisYear = new Date(todayMs).getUTCFullYear()
  const inThisYearMs = Date.UTC(thisYear, date.month - 1, date.day)
  const isOfLastYear = date.year === undefined && inThisYearMs > todayMs + nearFutureMs
  return dateInYear(date, isOfLastYear ? thisYear - 1 : Number(date.year ?? thisYear))
}
