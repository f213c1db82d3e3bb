/**
 * Parses a future time that a user typed in English or Spanish, such as `in 2h`, `sat 10pm` or `mañana a las 6`.
 *
 * The result is either a delay, or a day and a time of day. It doesn't depend on the clock or time zone; due-moment.ts
 * resolves it to a timestamp. To parse a time, we first extract the part of the day ("evening"), then the clock time,
 * and treat the rest as the day.
 *
 * The result is used to schedule jobs, so ambiguous input such as a plain `2h` is rejected.
 */
import { normalizeWord } from '../normalize-word.ts'
import { splitDate } from './dates.ts'
import { parseDurationMs } from './duration.ts'
import { normalizeTimes, weekdays } from './times.ts'

export type LaterDay =
  /** The next day on which the time is still in the future: today or tomorrow. */
  | { kind: 'next' }
  | { kind: 'ahead'; days: number }
  /** `index` is 0 for Sunday. `skipsToday` is set for `next sat`, which never means today. */
  | { kind: 'weekday'; index: number; skipsToday: boolean }
  /** The date is kept as text, because the meaning of `3/4` depends on the user's language. */
  | { kind: 'date'; text: string }

export interface ClockTime {
  kind: 'clock'
  day: LaterDay
  /** Minutes since the start of `day`. This can exceed 24 hours: 2 a.m. on Saturday night is 26 hours into Saturday. */
  minutes: number
  isUtc: boolean
}

/** A parsed time. `day-alone` means that the user gave a day but no time of day. */
export type LaterTime = ClockTime | { kind: 'delay'; ms: number } | { kind: 'tonight' } | { kind: 'day-alone' }

type DayPart = 'morning' | 'afternoon' | 'night'

/** The maximum input length. No valid time is longer, and the limit bounds the cost of the regular expressions. */
export const maxTimeLength = 80

const halfDayMinutes = 12 * 60
/** 06:00. Combined with "night", an earlier hour means after midnight, and a later one means the evening. */
const dawnMinutes = 6 * 60

const dayPartPatterns: readonly (readonly [DayPart, RegExp])[] = [
  ['morning', /\b(?:(?:in the )?morning|(?:de|en|por) la (?:manana|madrugada))\b/g],
  ['afternoon', /\b(?:(?:in the )?(?:afternoon|evening)|(?:de|en|por) la tarde)\b/g],
  ['night', /\b(?:(?:at )?night|(?:de|en|por) la noche)\b/g],
]

/** The index of each pattern is the number of days from today. */
const daysAheadPatterns: readonly RegExp[] = [
  /^(?:today|hoy)$/,
  /^(?:tomorrow|manana)$/,
  /^(?:day after tomorrow|pasado manana)$/,
]

/**
 * Parses a time such as `02:00`, `sáb 10pm`, `in 2h`, `mañana a las 6`, `tonight` or `2027-01-03 02:00`. Returns
 * `undefined` if the text is invalid or ambiguous.
 */
export function parseLaterTime(input: string): LaterTime | undefined {
  // Also reject `3M`, which could mean months, megabytes or minutes.
  if (input.length > maxTimeLength || /\d ?M\b/.test(input)) return undefined

  const text = normalizeWord(input.trim()).replace(/\s+/g, ' ')
  const delayMs = parseDelayMs(text)
  if (delayMs !== undefined) return { kind: 'delay', ms: delayMs }

  // On its own, `2h` could mean either a delay or two o'clock.
  if (/^(?:\d|1[0-2]) ?h\w?s?$/.test(text)) return undefined
  return parseDayAndTime(text)
}

/** Parses a delay such as `in 2h`, `in half an hour` or `+1h30`. Returns `undefined` if the text isn't a delay. */
function parseDelayMs(text: string): number | undefined {
  const duration = /^(?:in |en |dentro de |\+)(.+)$/.exec(text)?.[1]
  if (duration === undefined) return undefined

  // Rewrite words as digits: `two hours and a half` becomes `2 hours 30min`, and `1h30` becomes `1h30min`.
  const inDigits = duration
    .replace(/^(?:half an hour|media hora)$/, '30min')
    .replace(/^(?:an?|one|una?) /, '1 ')
    .replace(/^(?:two|dos) /, '2 ')
    .replace(/^(?:three|tres) /, '3 ')
    .replace(/(?<=hours?|horas?) (?:and a half|y media)$/, ' 30min')
    .replace(/ (?:and|y) (?=\d)/, ' ')
    .replace(/(?<=\dh)[0-5]\d$/, '$&min')

  // Months and years vary in length, so we don't support them. We only recognize delays of more than a year, so that
  // they can be rejected as too far ahead.
  const [, months, years] = /^(?:(\d+) ?(?:months|meses)|(\d+) ?(?:years|anos))$/.exec(inDigits) ?? []
  if (Number(months) > 12 || Number(years) > 1) return Infinity

  return parseDurationMs(inDigits)
}

function parseDayAndTime(text: string): LaterTime | undefined {
  // Split the text into the part of the day, the clock time and the day. `sat evening at 6` gives `afternoon`, 06:00
  // and Saturday.
  const withoutUtcSuffix = text.replace(/(?: utc|(?<=\d)z)$/, '')
  const expanded = expandShorthands(withoutUtcSuffix)
  const [part, partPattern = /^$/] = dayPartPatterns.find(([, pattern]) => expanded.search(pattern) !== -1) ?? []
  const { dayText, minutes } = splitOffClock(expanded.replace(partPattern, ''))

  const day = parseDay(dayText)
  if (!day) return undefined

  // Without a clock time, the text is either `tonight` or just a day.
  const isTonight = part === 'night' && day.kind === 'ahead' && day.days === 0
  if (minutes === undefined && isTonight) return { kind: 'tonight' }
  if (minutes === undefined) return day.kind === 'next' ? undefined : { kind: 'day-alone' }

  // An am/pm suffix or a leading zero (`06:00`) makes the hour unambiguous.
  const isHourUnambiguous = /\d ?[ap]\.? ?m\b|(?<![\d/-])0\d[:h.]/.test(withoutUtcSuffix)
  const minutesFromDayStart = shiftPastMidnight(isHourUnambiguous ? minutes : inferHalfOfDay(minutes, part), part)
  const time: ClockTime = { kind: 'clock', day, minutes: minutesFromDayStart, isUtc: withoutUtcSuffix !== text }

  // At 01:00, "tonight at 3" means in two hours, not during the following night. So use the next occurrence.
  const isAfterMidnight = minutesFromDayStart >= 2 * halfDayMinutes
  const meansNext = isAfterMidnight && (isTonight || day.kind === 'next')
  return meansNext ? { ...time, day: { kind: 'next' }, minutes: minutesFromDayStart - 2 * halfDayMinutes } : time
}

/**
 * Expands words that imply a part of the day, so that `tonight` becomes `today night`. Also removes the `T` and zero
 * seconds from an ISO timestamp.
 */
const expandShorthands = (text: string): string =>
  text
    .replace(/^(\d{4}-\d\d-\d\d)t/, '$1 ')
    .replace(/\b(\d\d:\d\d):00(?:\.000)?$/, '$1')
    .replace(/\b(?:tonight|tonite|esta (?:noche|madrugada))\b/, 'today night')
    .replace(/\b(?:this (?:afternoon|evening)|esta tarde)\b/, 'today afternoon')
    .replace(/\b(?:a (?:la )?)?(?:midnight|medianoche)\b/, '00:00 night')
    .replace(/\b(?:al|a) (?=mediodia)/, '')

/** The positions in which a plain number is an hour: on its own, after "at", or at the end after the name of a day. */
const bareHourPatterns: readonly RegExp[] = [
  /^\d\d?(?=$| y )/,
  /(?<=\b(?:at|a las?) )\d\d?\b(?![:/-])/,
  /(?<=\b(?:today|hoy|tomorrow|manana|sun|mon|tue|wed|thu|fri|sat) )\d\d?$/,
]
const bareHourPattern = new RegExp(bareHourPatterns.map(({ source }) => source).join('|'))

/** Splits the text into a clock time (minutes since midnight, if there is one) and the rest, which names the day. */
function splitOffClock(text: string): { dayText: string; minutes?: number } {
  const normalized = normalizeTimes(text.replace(/ o['’]?clock\b| en punto\b/, ''))
    .replace(bareHourPattern, (hour) => `${hour.padStart(2, '0')}:00`)
    .replace(/:00 y media\b/, ':30')
    .replace(/:00 y cuarto\b/, ':15')

  const [clock, hours, minutes] = /(?<=^| )(?:at |a las? )?([01]\d|2[0-3]):([0-5]\d)(?=$|[ ,])/.exec(normalized) ?? []
  if (clock === undefined) return { dayText: normalized }
  return { dayText: normalized.replace(clock, ''), minutes: Number(hours) * 60 + Number(minutes) }
}

/**
 * Converts a 12-hour time to 24 hours using the part of the day. For example, `6 in the afternoon` is 18:00,
 * `tonight at 11` is 23:00, and `12 at night` is midnight.
 */
function inferHalfOfDay(minutes: number, part: DayPart | undefined): number {
  const isTwelve = Math.floor(minutes / 60) === 12
  if (isTwelve && part === 'night') return minutes - halfDayMinutes
  if (minutes >= halfDayMinutes) return minutes

  const isAfterNoon = part === 'afternoon' || (part === 'night' && minutes >= dawnMinutes)
  return isAfterNoon ? minutes + halfDayMinutes : minutes
}

/**
 * Adds 24 hours to a morning time that was given with "night", because the early hours of "Saturday night" fall on
 * Sunday.
 */
const shiftPastMidnight = (minutes: number, part: DayPart | undefined): number =>
  part === 'night' && minutes < halfDayMinutes ? minutes + 2 * halfDayMinutes : minutes

function parseDay(input: string): LaterDay | undefined {
  const words = input.replace(/[, ]+/g, ' ').trim()
  if (words === '') return { kind: 'next' }

  const text = words.replace(/^(?:(?:on|the|this|el|este) )+/, '')
  const days = daysAheadPatterns.findIndex((pattern) => pattern.test(text))
  if (days !== -1) return { kind: 'ahead', days }
  if (/^(?:yesterday|ayer)$/.test(text)) return { kind: 'ahead', days: -1 }

  // Without a day number, the Spanish `mar` means Tuesday (martes) rather than March.
  const name = text.replace(/^(?:next|proximo) | (?:proximo|que viene)$/, '')
  const index = weekdays.indexOf(name === 'mar' ? 'tue' : name)
  if (index !== -1) return { kind: 'weekday', index, skipsToday: name !== text }

  const date = text.replace(/(?<=\d)(?:st|nd|rd|th)\b(?: of)?/, '')
  // Spanish accepts `3/4`, so this only checks the format. The date is parsed again later in the user's language.
  return splitDate(date, 'es') ? { kind: 'date', text: date } : undefined
}
