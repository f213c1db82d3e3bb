/**
 * Turns a recurring schedule in English or Spanish words into a cron pattern.
 *
 * For example, `every month on the first tuesday at 10:00` becomes `0 10 * * 2#1`. The time is taken out, filler words
 * are dropped, and every remaining word must be understood. Otherwise there is no result, because a guessed schedule
 * would run at the wrong time.
 */
import { normalizeTimes, weekdays } from './times.ts'

/** These words add nothing to `every month on the first tuesday at 10:00`. */
const englishFillers = 'every each from on the at of in month monthly weekly and'
const spanishFillers = 'cada de del a las los la el en mes mensual semanal todos todas y'
const fillers = new Set(`${englishFillers} ${spanishFillers}`.split(' '))

/** Cron writes the first Tuesday of a month as `2#1`, and the last as `2L`. */
const weekOfMonthSuffixes = [
  { suffix: '#1', words: ['first', '1st', 'primer', 'primero'] },
  { suffix: '#2', words: ['second', '2nd', 'segundo'] },
  { suffix: '#3', words: ['third', '3rd', 'tercer', 'tercero'] },
  { suffix: '#4', words: ['fourth', '4th', 'cuarto'] },
  { suffix: 'L', words: ['last', 'ultimo'] },
]

const cronFieldPattern = /^[\d*,/#l-]+$|^(?:[a-z]{3}[,-]?)+(?:#\d)?$/
const timeOfDayPattern = /(?<![\d:])([01]?\d|2[0-3]):([0-5]\d)(?![\d:])/g

const daily = new Set(['day', 'days', 'daily', 'dia', 'dias', 'diario', 'diariamente'])
const quarterly = new Set(['quarter', 'quarterly', 'trimestre', 'trimestral'])

/**
 * Accepts plain words (`cada lunes 10:00`) or the five fields of cron.
 * @returns undefined for anything else
 */
export function parseSchedule(text: string): string | undefined {
  const normalized = normalizeTimes(text)

  const fields = normalized.split(/\s+/)
  const isCronAlready = fields.length === 5 && fields.every((field) => cronFieldPattern.test(field))
  if (isCronAlready) return fields.join(' ').toUpperCase()

  const [time, ...otherTimes] = normalized.matchAll(timeOfDayPattern)
  if (!time || otherTimes.length > 0) return undefined
  const [timeText, hour, minute] = time

  const words = expandDayRanges(normalized.replace(timeText, ' '))
    .split(/[\s,]+/)
    .filter((word) => word !== '' && !fillers.has(word))
  const dateFields = readDateFields(words)
  return dateFields && `${Number(minute)} ${Number(hour)} ${dateFields}`
}

const dayRange = new RegExp(`(${weekdays.join('|')})(?:-|\\.\\.| to | a )(${weekdays.join('|')})\\b`, 'g')

/** `mon a wed` becomes `mon tue wed`. Otherwise the `a` would be dropped as a filler, and Tuesday with it. */
function expandDayRanges(text: string): string {
  const twoWeeks = [...weekdays, ...weekdays]
  return text.replace(dayRange, (_, first, last) => {
    const firstIndex = twoWeeks.indexOf(first)
    return twoWeeks.slice(firstIndex, twoWeeks.indexOf(last, firstIndex) + 1).join(' ')
  })
}

/** Reads the last three fields of a pattern: day of the month, month and weekday. */
function readDateFields(words: readonly string[]): string | undefined {
  const isQuarterly = words.some((word) => quarterly.has(word))
  const [first, ...rest] = words.filter((word) => !quarterly.has(word))
  if (first === undefined) return undefined

  // As in `first tuesday`.
  const weekOfMonth = weekOfMonthSuffixes.find((row) => row.words.includes(first))
  if (weekOfMonth) {
    const weekday = rest.length === 1 ? weekdays.indexOf(rest[0]!) : -1
    const months = isQuarterly ? '1,4,7,10' : '*'
    return weekday === -1 ? undefined : `* ${months} ${weekday}${weekOfMonth.suffix}`
  }

  // A quarterly schedule must name one day of the month.
  if (isQuarterly) return undefined

  if (daily.has(first)) return rest.length === 0 ? '* * *' : undefined

  const days = [first, ...rest].map((word) => weekdays.indexOf(word))
  return days.includes(-1) ? undefined : `* * ${days.join(',')}`
}
