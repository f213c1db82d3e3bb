/**
 * Converts a recurring schedule written in English or Spanish to a cron pattern.
 *
 * For example, `every month on the first tuesday at 10:00` becomes `0 10 * * 2#1`. We extract the time, drop filler
 * words and then require every remaining word to be recognized. If one isn't, parsing fails, because a guessed schedule
 * could run at the wrong time.
 */
import { normalizeTimes, weekdays } from './times.ts'

/** Filler words that can be dropped without changing the meaning of a schedule. */
const englishFillers = 'every each from on the at of in month monthly weekly and'
const spanishFillers = 'cada de del a las los la el en mes mensual semanal todos todas y'
const fillers = new Set(`${englishFillers} ${spanishFillers}`.split(' '))

/** Cron's suffixes for the nth weekday of a month. The first Tuesday is `2#1`, and the last Tuesday is `2L`. */
const weekOfMonthSuffixes = [
  { suffix: '#1', words: ['first', '1st', 'primer', 'primero'] },
  { suffix: '#2', words: ['second', '2nd', 'segundo'] },
  { suffix: '#3', words: ['third', '3rd', 'tercer', 'tercero'] },
  { suffix: '#4', words: ['fourth', '4th', 'cuarto'] },
  { suffix: 'L', words: ['last', 'ultimo'] },
]

/** Matches one lowercase cron field, such as `0`, `1,15`, `2#1` or `mon-fri`. */
const cronFieldPattern = /^[\d*,/#l-]+$|^(?:[a-z]{3}[,-]?)+(?:#\d)?$/
const timeOfDayPattern = /(?<![\d:])([01]?\d|2[0-3]):([0-5]\d)(?![\d:])/g

const dailyWords = new Set(['day', 'days', 'daily', 'dia', 'dias', 'diario', 'diariamente'])
const quarterlyWords = new Set(['quarter', 'quarterly', 'trimestre', 'trimestral'])

/**
 * Parses a schedule written in words (`every monday 10:00`, `cada lunes 10:00`) or as five cron fields.
 * @returns The cron pattern, or `undefined` if the text isn't understood.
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
  const dateFields = buildDateFields(words)
  return dateFields && `${Number(minute)} ${Number(hour)} ${dateFields}`
}

const dayRangePattern = new RegExp(`(${weekdays.join('|')})(?:-|\\.\\.| to | a )(${weekdays.join('|')})\\b`, 'g')

/**
 * Expands weekday ranges, so that `mon to wed` and the Spanish `mon a wed` become `mon tue wed`. Otherwise `a` would be
 * dropped as a filler word and Tuesday would be lost.
 */
function expandDayRanges(text: string): string {
  // Repeat the week so that a range can wrap around, as in `fri-mon`.
  const twoWeeks = [...weekdays, ...weekdays]
  return text.replace(dayRangePattern, (_, first, last) => {
    const firstIndex = twoWeeks.indexOf(first)
    return twoWeeks.slice(firstIndex, twoWeeks.indexOf(last, firstIndex) + 1).join(' ')
  })
}

/**
 * Builds the last three cron fields (day of month, month and weekday), or returns `undefined` for unsupported words.
 */
function buildDateFields(words: readonly string[]): string | undefined {
  const isQuarterly = words.some((word) => quarterlyWords.has(word))
  const [first, ...rest] = words.filter((word) => !quarterlyWords.has(word))
  if (first === undefined) return undefined

  // Handle the nth weekday of a month, as in `first tuesday`.
  const weekOfMonth = weekOfMonthSuffixes.find((row) => row.words.includes(first))
  if (weekOfMonth) {
    const weekday = rest.length === 1 ? weekdays.indexOf(rest[0]!) : -1
    const months = isQuarterly ? '1,4,7,10' : '*'
    return weekday === -1 ? undefined : `* ${months} ${weekday}${weekOfMonth.suffix}`
  }

  // A quarterly schedule is only supported with an nth weekday, which was handled above.
  if (isQuarterly) return undefined

  if (dailyWords.has(first)) return rest.length === 0 ? '* * *' : undefined

  const days = [first, ...rest].map((word) => weekdays.indexOf(word))
  return days.includes(-1) ? undefined : `* * ${days.join(',')}`
}
