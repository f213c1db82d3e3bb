/**
 * The two languages of the chat, and how a text gets its values.
 *
 * Texts are tables of templates, English beside Spanish. The types of placeholders.ts make a missing translation, another
 * placeholder in Spanish and a missing value compile errors.
 *
 * @example
 * const texts = defineTexts({ en: { off: '{node} is off' }, es: { off: '{node} está apagado' } })
 * interpolate(texts[language].off, { node: 'pve1' })
 */
import type { Matching, Translation, ValueArguments, Values, ValuesOf } from './placeholders.ts'
import { agreeWithCounts } from './plural.ts'

export const languages = ['en', 'es'] as const
export type Language = (typeof languages)[number]

/** How texts and times are written for somebody. */
export interface Locale {
  language: Language
  /** IANA time zone. */
  tz: string
}

/** A table of texts in both languages. Make it with `defineTexts`, because an annotation alone does not check the Spanish. */
export type Bilingual<En> = Readonly<Record<Language, Translation<En>>>

/** Both languages as they are written. The Spanish must have the keys and the placeholders of the English. */
export interface WrittenTexts<En, Es> {
  en: En
  es: Es & NoInfer<Matching<En, Es>>
}

export function defineTexts<const En, const Es>(texts: WrittenTexts<En, Es>): Bilingual<En> {
  return texts as unknown as Bilingual<En>
}

/** The same check for a Spanish table that stands apart from the English one. */
export function defineTranslation<const En, const Es>(_en: En, es: WrittenTexts<En, Es>['es']): Translation<En> {
  return es as unknown as Translation<En>
}

/** Puts values in the placeholders of a text. A missing value is a compile error. */
export function interpolate<Text extends string>(text: Text, ...[values]: ValueArguments<NoInfer<Text>>): string {
  return interpolateUnchecked(text, values as Values | undefined)
}

/** For a text that is only known at run time, such as one of a lesson file. A placeholder without a value stays visible. */
export function interpolateUnchecked(text: string, values: Values = {}): string {
  return agreeWithCounts(text, values).replace(/\{(\w+)\}/g, (placeholder, name: string) => {
    const value = values[name]
    return value === undefined ? placeholder : String(value)
  })
}

/** Gives the text with this key, filled with its values. */
export type Translate<Table> = <Key extends keyof Table & string>(
  key: Key,
  ...values: ValueArguments<Table[Key]>
) => string

/**
 * For shared code that uses the texts of whoever calls it. A caller's `translate` fits if it has these keys, and their texts
 * need no value but the `Supplied` ones.
 */
export type TranslateWith<Key extends string, Supplied extends string = never> = (
  key: Key,
  values: ValuesOf<Supplied>,
) => string

/** A key that the table lacks is shown as `{key}`. Only code that handles any command or worker can meet one. */
export function createTranslate<Table extends Readonly<Record<string, string>> | undefined>(
  table: Table,
): Translate<Table> {
  return (key, ...[values]) => interpolateUnchecked(table?.[key] ?? `{${key}}`, values as Values | undefined)
}

/** The language of a table of texts that names it. */
export const getLanguage = (table: { language: string }): Language => pickLanguage(table.language) ?? 'en'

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
