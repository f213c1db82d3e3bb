/**
 * Parses a future time as people type it in English or Spanish, such as `in 2h`, `sat 10pm` or `mañana a las 6`.
 *
 * The result is a delay, or a day and a time of day. It does not depend on the clock or the time zone; due-moment.ts
 * turns it into a moment. A time is parsed by taking out the part of the day ("evening"), then the clock time, and
 * reading the rest as the day.
 *
 * Jobs are scheduled by this, so ambiguous input such as a bare `2h` has no result.
 */
import { normalizeWord } from '../normalize-word.ts'
import { splitDate } from './dates.ts'
import { parseDurationMs } from './duration.ts'
import { normalizeTimes, weekdays } from './times.ts'

export type LaterDay =
  /** The first day on which the time is still to come. */
  | { kind: 'next' }
  | { kind: 'ahead'; days: number }
  /** `index` is 0 for Sunday. `next sat` is never today. */
  | { kind: 'weekday'; index: number; skipsToday: boolean }
  /** It stays text, because the meaning of `3/4` depends on the reader's language. */
  | { kind: 'date'; text: string }

export interface ClockTime {
  kind: 'clock'
  day: LaterDay
  /** Counted from the beginning of the day, so the night after it has more than 24 hours' worth. */
  minutes: number
  isUtc: boolean
}

export type LaterTime = ClockTime | { kind: 'delay'; ms: number } | { kind: 'tonight' } | { kind: 'day-alone' }

type DayPart = 'morning' | 'afternoon' | 'night'

/** No time is longer, and the limit bounds the work of the patterns. */
export const maxTimeLength = 80

const minutesOfHalfDay = 12 * 60
/** At night, an earlier hour is after midnight, and a later one is in the evening. */
const minutesOfDawn = 6 * 60

const dayPartPatterns: readonly (readonly [DayPart, RegExp])[] = [
  ['morning', /\b(?:(?:in the )?morning|(?:de|en|por) la (?:manana|madrugada))\b/g],
  ['afternoon', /\b(?:(?:in the )?(?:afternoon|evening)|(?:de|en|por) la tarde)\b/g],
  ['night', /\b(?:(?:at )?night|(?:de|en|por) la noche)\b/g],
]

const daysAheadPatterns: readonly RegExp[] = [
  /^(?:today|hoy)$/,
  /^(?:tomorrow|manana)$/,
  /^(?:day after tomorrow|pasado manana)$/,
]

/** Reads `02:00`, `sáb 10pm`, `in 2h`, `mañana a las 6`, `tonight` or `2027-01-03 02:00`. Other text has no result. */
export function parseLaterTime(input: string): LaterTime | undefined {
  // `3M` can be months or megabytes as well as minutes.
  if (input.length > maxTimeLength || /\d ?M\b/.test(input)) return undefined

  const text = normalizeWord(input.trim()).replace(/\s+/g, ' ')
  const delayMs = parseDelayMs(text)
  if (delayMs !== undefined) return { kind: 'delay', ms: delayMs }

  // Alone, `2h` can be a delay as well as two o'clock.
  if (/^(?:\d|1[0-2]) ?h\w?s?$/.test(text)) return undefined
  return parseDayAndTime(text)
}

function parseDelayMs(text: string): number | undefined {
  const duration = /^(?:in |en |dentro de |\+)(.+)$/.exec(text)?.[1]
  if (duration === undefined) return undefined

  const inDigits = duration
    .replace(/^(?:half an hour|media hora)$/, '30min')
    .replace(/^(?:an?|one|una?) /, '1 ')
    .replace(/^(?:two|dos) /, '2 ')
    .replace(/^(?:three|tres) /, '3 ')
    .replace(/(?<=hours?|horas?) (?:and a half|y media)$/, ' 30min')
    .replace(/ (?:and|y) (?=\d)/, ' ')
    .replace(/(?<=\dh)[0-5]\d$/, '$&min')

  // Months and years differ in length, so they are read only to be refused for their distance.
  const [, months, years] = /^(?:(\d+) ?(?:months|meses)|(\d+) ?(?:years|anos))$/.exec(inDigits) ?? []
  if (Number(months) > 12 || Number(years) > 1) return Infinity

  return parseDurationMs(inDigits)
}

function parseDayAndTime(text: string): LaterTime | undefined {
  const local = text.replace(/(?: utc|(?<=\d)z)$/, '')
  const spelledOut = spellOut(local)
  const [part, partPattern = /^$/] = dayPartPatterns.find(([, pattern]) => spelledOut.search(pattern) !== -1) ?? []
  const { dayText, minutes } = splitOffClock(spelledOut.replace(partPattern, ''))

  const day = parseDay(dayText)
  if (!day) return undefined

  const isTonight = part === 'night' && day.kind === 'ahead' && day.days === 0
  if (minutes === undefined && isTonight) return { kind: 'tonight' }
  if (minutes === undefined) return day.kind === 'next' ? undefined : { kind: 'day-alone' }

  const statesHalfOfDay = /\d ?[ap]\.? ?m\b|(?<![\d/-])0\d[:h.]/.test(local)
  const placed = placeInDay(statesHalfOfDay ? minutes : inferHalfOfDay(minutes, part), part)
  const time: ClockTime = { kind: 'clock', day, minutes: placed, isUtc: local !== text }

  // At 01:00, "tonight at 3" is in two hours, and not in the night after this day.
  const isAfterMidnight = placed >= 2 * minutesOfHalfDay
  const meansNext = isAfterMidnight && (isTonight || day.kind === 'next')
  return meansNext ? { ...time, day: { kind: 'next' }, minutes: placed - 2 * minutesOfHalfDay } : time
}

/** Writes words that hold both a day and a part of it as those two, and takes the `T` and the seconds out of an ISO time. */
const spellOut = (text: string): string =>
  text
    .replace(/^(\d{4}-\d\d-\d\d)t/, '$1 ')
    .replace(/\b(\d\d:\d\d):00(?:\.000)?$/, '$1')
    .replace(/\b(?:tonight|tonite|esta (?:noche|madrugada))\b/, 'today night')
    .replace(/\b(?:this (?:afternoon|evening)|esta tarde)\b/, 'today afternoon')
    .replace(/\b(?:a (?:la )?)?(?:midnight|medianoche)\b/, '00:00 night')
    .replace(/\b(?:al|a) (?=mediodia)/, '')

/** A number is an hour where it stands alone, after "at", or at the end after the name of a day. */
const bareHourPatterns: readonly RegExp[] = [
  /^\d\d?(?=$| y )/,
  /(?<=\b(?:at|a las?) )\d\d?\b(?![:/-])/,
  /(?<=\b(?:today|hoy|tomorrow|manana|sun|mon|tue|wed|thu|fri|sat) )\d\d?$/,
]
const bareHourPattern = new RegExp(bareHourPatterns.map(({ source }) => source).join('|'))

function splitOffClock(text: string): { dayText: string; minutes?: number } {
  const normal = normalizeTimes(text.replace(/ o['’]?clock\b| en punto\b/, ''))
    .replace(bareHourPattern, (hour) => `${hour.padStart(2, '0')}:00`)
    .replace(/:00 y media\b/, ':30')
    .replace(/:00 y cuarto\b/, ':15')

  const [clock, hours, minutes] = /(?<=^| )(?:at |a las? )?([01]\d|2[0-3]):([0-5]\d)(?=$|[ ,])/.exec(normal) ?? []
  if (clock === undefined) return { dayText: normal }
  return { dayText: normal.replace(clock, ''), minutes: Number(hours) * 60 + Number(minutes) }
}

/** `6 de la tarde` is 18:00, `tonight at 11` is 23:00, and `12 de la noche` is midnight. */
function inferHalfOfDay(minutes: number, part: DayPart | undefined): number {
  const isTwelve = Math.floor(minutes / 60) === 12
  if (isTwelve && part === 'night') return minutes - minutesOfHalfDay
  if (minutes >= minutesOfHalfDay) return minutes

  const isAfterNoon = part === 'afternoon' || (part === 'night' && minutes >= minutesOfDawn)
  return isAfterNoon ? minutes + minutesOfHalfDay : minutes
}

/** The small hours of Saturday night are on Sunday. */
const placeInDay = (minutes: number, part: DayPart | undefined): number =>
  part === 'night' && minutes < minutesOfHalfDay ? minutes + 2 * minutesOfHalfDay : minutes

function parseDay(input: string): LaterDay | undefined {
  const words = input.replace(/[, ]+/g, ' ').trim()
  if (words === '') return { kind: 'next' }

  const text = words.replace(/^(?:(?:on|the|this|el|este) )+/, '')
  const days = daysAheadPatterns.findIndex((pattern) => pattern.test(text))
  if (days !== -1) return { kind: 'ahead', days }
  if (/^(?:yesterday|ayer)$/.test(text)) return { kind: 'ahead', days: -1 }

  // Without a number, the Spanish `mar` is Tuesday and not March.
  const name = text.replace(/^(?:next|proximo) | (?:proximo|que viene)$/, '')
  const index = weekdays.indexOf(name === 'mar' ? 'tue' : name)
  if (index !== -1) return { kind: 'weekday', index, skipsToday: name !== text }

  const date = text.replace(/(?<=\d)(?:st|nd|rd|th)\b(?: of)?/, '')
  return splitDate(date, 'es') ? { kind: 'date', text: date } : undefined
}
