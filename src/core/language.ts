/**
 * Provides localization for the chat's two languages, English and Spanish: defining texts, filling in their
 * placeholders, and choosing a language.
 *
 * Texts are defined as tables of templates, with both languages side by side. The types in placeholders.ts turn a
 * missing translation, a mismatched placeholder or a missing value into a compile error.
 *
 * @example
 *     const texts = defineTexts({ en: { off: '{node} is off' }, es: { off: '{node} está apagado' } })
 *     interpolate(texts[language].off, { node: 'pve1' })
 */
import type { Matching, Translation, ValueArguments, Values, ValuesOf } from './placeholders.ts'
import { agreeWithCounts } from './plural.ts'

export const languages = ['en', 'es'] as const
export type Language = (typeof languages)[number]

/** The language and time zone in which to show texts and times to a user. */
export interface Locale {
  language: Language
  /** IANA time zone. */
  tz: string
}

/** A table of texts in both languages. Create it with `defineTexts`, as a type annotation doesn't check the Spanish. */
export type Bilingual<En> = Readonly<Record<Language, Translation<En>>>

/** The input of `defineTexts`. The Spanish texts must have the same keys and placeholders as the English ones. */
export interface WrittenTexts<En, Es> {
  en: En
  es: Es & NoInfer<Matching<En, Es>>
}

/**
 * Defines a table of texts, and checks at compile time that the Spanish matches the English.
 *
 * A Spanish error may be a plain string instead of `{ says, hint }`. It then uses the English hint, which is enough
 * when the hint is only a command.
 */
export function defineTexts<const En, const Es>(texts: WrittenTexts<En, Es>): Bilingual<En> {
  addEnglishHints(texts.en, texts.es)
  return texts as unknown as Bilingual<En>
}

/** Like `defineTexts`, but for a Spanish table that is defined separately from the English one. */
export function defineTranslation<const En, const Es>(en: En, es: WrittenTexts<En, Es>['es']): Translation<En> {
  return defineTexts<En, Es>({ en, es }).es
}

/** Replaces each Spanish error that is a plain string with `{ says, hint }`, in place and at any depth. */
function addEnglishHints(en: unknown, es: unknown): void {
  if (!isTable(en) || !isTable(es)) return

  for (const key in en) {
    const english = en[key]
    const spanish = es[key]
    const isShortError = isTable(english) && typeof spanish === 'string'
    if (isShortError) es[key] = { says: spanish, hint: english.hint }
    else addEnglishHints(english, spanish)
  }
}

const isTable = (value: unknown): value is Record<string, unknown> => typeof value === 'object' && value !== null

/** Fills in the placeholders of a text. A missing value is a compile error. */
export function interpolate<Text extends string>(text: Text, ...[values]: ValueArguments<NoInfer<Text>>): string {
  return interpolateUnchecked(text, values as Values | undefined)
}

/**
 * Like `interpolate`, but for a text that is only known at run time, such as one from a lesson file. A placeholder
 * without a value is left as it is. In both functions, the words after a value of 1 are made singular.
 */
export function interpolateUnchecked(text: string, values: Values = {}): string {
  return agreeWithCounts(text, values).replace(/\{(\w+)\}/g, (placeholder, name: string) => {
    const value = values[name]
    return value === undefined ? placeholder : String(value)
  })
}

/** Returns the text with the given key, with its placeholders filled in. */
export type Translate<Table> = <Key extends keyof Table & string>(
  key: Key,
  ...values: ValueArguments<Table[Key]>
) => string

/**
 * A `Translate` function for shared code that uses its caller's texts. The caller's `translate` is assignable to this
 * type if it has the given keys, and their texts need only the `Supplied` values.
 */
export type TranslateWith<Key extends string, Supplied extends string = never> = (
  key: Key,
  values: ValuesOf<Supplied>,
) => string

/**
 * Creates a `Translate` function for a table. A missing key is shown as `{key}`, which can only happen in generic code
 * that handles any command or worker.
 */
export function createTranslate<Table extends Readonly<Record<string, string>> | undefined>(
  table: Table,
): Translate<Table> {
  return (key, ...[values]) => interpolateUnchecked(table?.[key] ?? `{${key}}`, values as Values | undefined)
}

/** Returns the language that a table of texts declares, falling back to English. */
export const getLanguage = (table: { language: string }): Language => pickLanguage(table.language) ?? 'en'

/** Returns the first supported language among BCP 47 tags such as `es-419`, `es_EC` or `en-US`. */
export function pickLanguage(...tags: (string | undefined)[]): Language | undefined {
  for (const tag of tags) {
    const primary = tag?.toLowerCase().split(/[-_]/)[0]
    const supported = languages.find((language) => language === primary)
    if (supported) return supported
  }
  return undefined
}

/** Returns the language tags in an `Accept-Language` header, most preferred first. */
export function acceptLanguage(header: string | undefined): string[] {
  if (!header) return []

  return header
    .split(',')
    .map(readWeightedTag)
    .filter(({ tag, weight }) => tag !== '' && weight > 0)
    .sort((a, b) => b.weight - a.weight)
    .map(({ tag }) => tag)
}

/** Parses one entry of an `Accept-Language` header, such as `es;q=0.8`. */
function readWeightedTag(entry: string): { tag: string; weight: number } {
  const [tag = '', ...parameters] = entry.trim().split(';')
  const weight = parameters.map((parameter) => /^\s*q=([\d.]+)/.exec(parameter)?.[1]).find(Boolean)
  return { tag, weight: weight === undefined ? 1 : Number(weight) }
}
