/**
 * Normalizes the many ways of writing weekdays and times of day in English and Spanish, so that the date and schedule
 * parsers only have to handle one format.
 */
import { normalizeWord } from '../normalize-word.ts'

/**
 * The spellings of each weekday, in cron's order. The Spanish `mar` (Tuesday) is left out, because it means March in
 * cron.
 */
const weekdayNames = {
  sun: /\b(?:sundays?|domingos?|dom)\b/g,
  mon: /\b(?:mondays?|lunes|lun)\b/g,
  tue: /\b(?:tuesdays?|tues|martes)\b/g,
  wed: /\b(?:wednesdays?|miercoles|mie)\b/g,
  thu: /\b(?:thursdays?|thurs?|jueves|jue)\b/g,
  fri: /\b(?:fridays?|viernes|vie)\b/g,
  sat: /\b(?:saturdays?|sabados?|sab)\b/g,
}

export const weekdays: readonly string[] = Object.keys(weekdayNames)

/** Matches 12-hour times such as `10pm` or `9:30 a. m.`. */
const twelveHours = /(?<![\w:.])(0?[1-9]|1[0-2])(?:[:.]([0-5]\d))? ?([ap])\.? ?m\b\.?/g
/** Matches 24-hour times such as `22:00`, `22h00` or `22.00 hrs`. */
const hoursAndMinutes = /(?<![\w:./,])([01]?\d|2[0-3])[:h.]([0-5]\d)(?: ?(?:hr?s?|horas))?(?![\w:./])/g
/** Matches an hour such as `22h`, except in `every 2h`, which is an interval. */
const hoursAlone = /(?<![\w:./,]|(?:every|each|cada) )([01]?\d|2[0-3]) ?hr?s?\b/g

const formatClock = (hour: number, minute = '00'): string => `${String(hour).padStart(2, '0')}:${minute}`

/**
 * Rewrites the weekdays and times of day in a text to a canonical form. For example, `Sábado 10 p. m.` and
 * `Saturday 22h00` both become `sat 22:00`. Other words are kept, in lowercase and without accents, so that the caller
 * can reject any that it doesn't recognize.
 */
export function normalizeTimes(text: string): string {
  let normalized = normalizeWord(text.trim())
    .replace(/\s+/g, ' ')
    .replace(/ ?\p{Dash} ?/gu, '-')
  for (const [weekday, names] of Object.entries(weekdayNames)) normalized = normalized.replace(names, weekday)
  return normalized
    .replace(twelveHours, (_, hour, minute, half) => formatClock((Number(hour) % 12) + (half === 'p' ? 12 : 0), minute))
    .replace(hoursAndMinutes, (_, hour, minute) => formatClock(Number(hour), minute))
    .replace(hoursAlone, (_, hour) => formatClock(Number(hour)))
    .replace(/\b(?:noon|mediodia)\b/g, '12:00')
}

const weekdayGroup = `(${weekdays.join('|')})`

/**
 * Rewrites a schedule in Proxmox's calendar event syntax. For example, `from monday to friday at 9pm` and
 * `de lunes a viernes a las 9pm` both become `mon..fri 21:00`.
 */
export function normalizeCalendarEvent(text: string): string {
  // On its own, `2h` could be an interval or a time of day. Leave it unchanged, so that it is rejected later.
  if (/^\d+ ?h\w?s?$/i.test(text.trim())) return text
  // Drop the words that Proxmox doesn't need, then write ranges of days as `mon..fri` and lists as `mon,fri`.
  return normalizeTimes(text)
    .replace(/\b(?:at|a las?) (?=\d)/, '')
    .replace(/^(?:daily|every day|diario|cada dia|todos los dias) (?=\d)/, '')
    .replace(new RegExp(`^(?:every|on|from|cada|(?:todos )?los|el|de) (?=${weekdayGroup})`), '')
    .replace(new RegExp(`${weekdayGroup}(?:-| to | a )(?=${weekdayGroup})`, 'g'), '$1..')
    .replace(new RegExp(`${weekdayGroup}(?:, | and | y )(?=${weekdayGroup})`, 'g'), '$1,')
    .replace(new RegExp(`${weekdayGroup}, (?=\\d)`), '$1 ')
    .replace(/ utc$/, ' UTC')
}
