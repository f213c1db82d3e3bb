/** Parses calendar dates that users type in English or Spanish. */
import type { Language } from '../language.ts'

/** A regex fragment for each month, matching the start of its English or Spanish name. */
const monthPrefixes = 'jan|ene feb mar apr|abr may jun jul aug|ago se[pt] oct nov dec|dic'.split(' ')

/** A date as the user typed it. It may not exist in the calendar; `dateInYear` checks that. */
export interface TypedDate {
  year?: string | undefined
  /** January is 1. */
  month: number
  day: number
}

/**
 * Parses a lowercase date such as `2026-12-24`, `24/12`, `dec 24` or `24 de diciembre`. Returns `undefined` if the text
 * isn't a date or is ambiguous.
 */
export function splitDate(text: string, language: Language): TypedDate | undefined {
  const iso = /^(\d{4})-(\d\d?)-(\d\d?)$/.exec(text)
  if (iso) return { year: iso[1], month: Number(iso[2]), day: Number(iso[3]) }

  const slashed = /^(\d\d?)\/(\d\d?)(?:\/(\d{4}))?$/.exec(text)
  if (slashed) {
    const [first, second, year] = [Number(slashed[1]), Number(slashed[2]), slashed[3]]
    if (second > 12) return { year, month: first, day: second }

    // In English, 3/4 can mean either March 4 or April 3, so only accept unambiguous dates.
    const isDayFirst = language === 'es' || first > 12 || first === second
    return isDayFirst ? { year, month: second, day: first } : undefined
  }

  // Rewrite `dec 24` as `24 dec`, so that one pattern handles both orders.
  const dayFirst = text.replace(/^([a-z]+) (\d\d?)\b,?/, '$2 $1')
  const [, day, monthName = '', year] = /^(\d\d?) ?(?:de )?([a-z]{3,10})(?: (?:de )?(\d{4}))?$/.exec(dayFirst) ?? []
  const month = monthPrefixes.findIndex((names) => new RegExp(`^(?:${names})`).test(monthName)) + 1
  return month === 0 ? undefined : { year, month, day: Number(day) }
}

/**
 * Returns the start of the date in the given year as a wall-clock time (see wall-clock.ts), or `undefined` if that year
 * has no such date.
 */
export function dateInYear({ month, day }: TypedDate, year: number): number | undefined {
  const dateMs = Date.UTC(year, month - 1, day)
  return new Date(dateMs).getUTCMonth() + 1 === month ? dateMs : undefined
}
