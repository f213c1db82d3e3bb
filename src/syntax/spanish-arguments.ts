/**
 * Translates argument keys and fixed values between English and Spanish, so that users can type `memoria:8G` for
 * `memory:8G`. The `read…` functions turn Spanish input into English, and the `spell…` functions turn English into the
 * user's language.
 */
import type { Language } from '../core/language.ts'
import { normalizeWord } from '../core/normalize-word.ts'
import { keywords, spanishKeys, spanishValues } from '../core/spanish-words.ts'
import { describeArg } from '../core/values/args.ts'
import { findBySpanishWord } from '../core/values/choice.ts'
import type { Argument } from './typed-value.ts'

/**
 * The English keys for each Spanish word. There can be several: `tipo` means `type` or `kind`, depending on the
 * command.
 */
const keysBySpanishWord = new Map<string, string[]>()
for (const [key, words] of spanishKeys) {
  for (const word of words.map(normalizeWord))
    keysBySpanishWord.set(word, [...(keysBySpanishWord.get(word) ?? []), key])
}

/** Returns the key in `keys` that a Spanish word means, such as `memory` for `memoria` or `cluster` for `clúster`. */
export function readSpanishKey(word: string, keys: Iterable<string>): string | undefined {
  const typed = normalizeWord(word)
  const meanings = keysBySpanishWord.get(typed) ?? [typed]
  return [...keys].find((key) => meanings.includes(key))
}

export function spellKey(key: string, language: Language): string {
  return language === 'es' ? (spanishKeys.get(key)?.[0] ?? key) : key
}

export function spellOption(option: string, language: Language): string {
  return language === 'es' ? (spanishValues.get(option)?.[0] ?? option) : option
}

/**
 * Translates a Spanish value to English, such as `red` to `network`, but only if the argument has that option. Other
 * values, such as names, are returned unchanged.
 */
export function readSpanishValue(argument: Argument, value: string): string {
  if (describeArg(argument.schema).kind === 'boolean') return value
  return mapItems(value, (item) => findBySpanishWord(fixedValuesOf(argument), item) ?? item)
}

/** Translates an argument's fixed values into the user's language. This is the inverse of `readSpanishValue`. */
export function spellValue(argument: Argument, value: string, language: Language): string {
  return mapItems(value, (item) => (fixedValuesOf(argument).includes(item) ? spellOption(item, language) : item))
}

/**
 * Translates the English values mentioned in an argument's Spanish description. Discord shows the description with the
 * English values instead.
 */
export function spellDescription(argument: Argument, description: string, language: Language): string {
  return description.replace(/(?<![\p{L}:-])[a-z-]{3,}(?![\p{L}-])/gu, (word) => spellValue(argument, word, language))
}

/** Returns the argument's options, or its reserved words (such as `none`) if it accepts free-form values. */
const fixedValuesOf = ({ name, schema }: Argument): readonly string[] =>
  describeArg(schema).options ?? keywords.get(name) ?? []

const mapItems = (list: string, transform: (item: string) => string): string => list.split(',').map(transform).join(',')
