/**
 * Normalizes the ways in which people write weekdays and times of day in English and Spanish, for the parsers of
 * schedules.
 */
import { normalizeWord } from '../normalize-word.ts'

/** In the order of cron. Spanish `mar` is left out, since it is March there. */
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

const twelveHours = /(?<![\w:.])(0?[1-9]|1[0-2])(?:[:.]([0-5]\d))? ?([ap])\.? ?m\b\.?/g
const hoursAndMinutes = /(?<![\w:./,])([01]?\d|2[0-3])[:h.]([0-5]\d)(?: ?(?:hr?s?|horas))?(?![\w:./])/g
/** `every 2h` is an interval, not two o'clock. */
const hoursAlone = /(?<![\w:./,]|(?:every|each|cada) )([01]?\d|2[0-3]) ?hr?s?\b/g

const formatClock = (hour: number, minute = '00'): string => `${String(hour).padStart(2, '0')}:${minute}`

/**
 * Writes the weekdays and times of day in a text in one form: `Sábado 10 p. m.` and `Saturday 22h00` become `sat 22:00`.
 * All other words stay, in lower case, so that the caller refuses those that it does not know.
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

const weekday = `(${weekdays.join('|')})`

/** A calendar event as Proxmox writes it: `de lunes a viernes a las 9pm` becomes `mon..fri 21:00`. */
export function normalizeCalendarEvent(text: string): string {
  // Alone, `2h` can be an interval as well as a time, so it stays as it is and is refused.
  if (/^\d+ ?h\w?s?$/i.test(text.trim())) return text
  return normalizeTimes(text)
    .replace(/\b(?:at|a las?) (?=\d)/, '')
    .replace(/^(?:daily|every day|diario|cada dia|todos los dias) (?=\d)/, '')
    .replace(new RegExp(`^(?:every|on|from|cada|(?:todos )?los|el|de) (?=${weekday})`), '')
    .replace(new RegExp(`${weekday}(?:-| to | a )(?=${weekday})`, 'g'), '$1..')
    .replace(new RegExp(`${weekday}(?:, | and | y )(?=${weekday})`, 'g'), '$1,')
    .replace(new RegExp(`${weekday}, (?=\\d)`), '$1 ')
    .replace(/ utc$/, ' UTC')
}
