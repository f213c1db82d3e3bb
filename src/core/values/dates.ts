import type { Language } from '../language.ts'

const months = 'jan|ene feb mar apr|abr may jun jul aug|ago se[pt] oct nov dec|dic'.split(' ')

export interface TypedDate {
  year?: string | undefined
  /** January is 1. */
  month: number
  day: number
}

/** Reads `2026-12-24`, `24/12`, `dec 24` or `24 de diciembre` from a text in lower case. */
export function splitDate(text: string, language: Language): TypedDate | undefined {
  const iso = /^(\d{4})-(\d\d?)-(\d\d?)$/.exec(text)
  if (iso) return { year: iso[1], month: Number(iso[2]), day: Number(iso[3]) }

  const slashed = /^(\d\d?)\/(\d\d?)(?:\/(\d{4}))?$/.exec(text)
  if (slashed) {
    const [first, second, year] = [Number(slashed[1]), Number(slashed[2]), slashed[3]]
    if (second > 12) return { year, month: first, day: second }

    // In English, 3/4 is in March for some and in April for others.
    const isDayFirst = language === 'es' || first > 12 || first === second
    return isDayFirst ? { year, month: second, day: first } : undefined
  }

  const dayFirst = text.replace(/^([a-z]+) (\d\d?)\b,?/, '$2 $1')
  const [, day, monthName = '', year] = /^(\d\d?) ?(?:de )?([a-z]{3,10})(?: (?:de )?(\d{4}))?$/.exec(dayFirst) ?? []
  const month = months.findIndex((names) => new RegExp(`^(?:${names})`).test(monthName)) + 1
  return month === 0 ? undefined : { year, month, day: Number(day) }
}

/** The beginning of the day as a local time, if that year has such a day. */
export function dateInYear({ month, day }: TypedDate, year: number): number | undefined {
  const dateMs = Date.UTC(year, month - 1, day)
  return new Date(dateMs).getUTCMonth() + 1 === month ? dateMs : undefined
}
