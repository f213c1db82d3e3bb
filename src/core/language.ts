import { agreeWithCounts } from './plural.ts'

export const languages = ['en', 'es'] as const
export type Language = (typeof languages)[number]

/** How texts and times are written for somebody. */
export interface Locale {
  language: Language
  /** IANA time zone. */
  tz: string
}

/** Has the same keys as `T` with any texts, so that a missing translation is a type error. */
export type Translation<T> = T extends string
  ? string
  : T extends readonly string[]
    ? readonly string[]
    : { readonly [K in keyof T]: Translation<T[K]> }

/** Both languages; the second has exactly the keys of the first. */
export interface Bilingual<E> {
  readonly en: E
  readonly es: Translation<E>
}

export type Values = Readonly<Record<string, string | number | undefined>>

/** Puts values in the places `{name}` of a template; a place without a value stays visible as `{name}`. */
export function interpolate(template: string, values: Values = {}): string {
  return agreeWithCounts(template, values).replace(/\{(\w+)\}/g, (whole, key: string) => {
    const value = values[key]
    return value === undefined ? whole : String(value)
  })
}

/** Finds the first supported language among BCP 47 tags, such as `es-419`, `es_EC` or `en-US`. */
export function pickLanguage(...tags: (string | undefined)[]): Language | undefined {
  for (const tag of tags) {
    const primary = tag?.toLowerCase().split(/[-_]/)[0]
    const known = languages.find((language) => language === primary)
    if (known) return known
  }
  return undefined
}

/** Lists the languages of an `Accept-Language` header, most wanted first. */
export function acceptLanguage(header: string | undefined): string[] {
  if (!header) return []

  return header
    .split(',')
    .map(readWeightedTag)
    .filter(({ tag, weight }) => tag !== '' && weight > 0)
    .sort((a, b) => b.weight - a.weight)
    .map(({ tag }) => tag)
}

/** Reads one entry of that header, such as `es;q=0.8`. */
function readWeightedTag(entry: string): { tag: string; weight: number } {
  const [tag = '', ...parameters] = entry.trim().split(';')
  const weight = parameters.map((parameter) => /^\s*q=([\d.]+)/.exec(parameter)?.[1]).find(Boolean)
  return { tag, weight: weight === undefined ? 1 : Number(weight) }
}
