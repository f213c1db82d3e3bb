import type { Language } from '../core/language.ts'
import { normalizeWord } from '../core/normalize-word.ts'
import { keywords, spanishKeys, spanishValues } from '../core/spanish-words.ts'
import { describeArg } from '../core/values/args.ts'
import { findBySpanishWord } from '../core/values/choice.ts'
import type { Argument } from './typed-value.ts'

/** One word can stand for different keys in different commands: `tipo` is `type` or `kind`. */
const keysBySpanishWord = new Map<string, string[]>()
for (const [key, words] of spanishKeys) {
  for (const word of words.map(normalizeWord))
    keysBySpanishWord.set(word, [...(keysBySpanishWord.get(word) ?? []), key])
}

/** The key among `keys` that a Spanish word stands for: `memory` for `memoria`, and `cluster` for `clúster`. */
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

/** Reads `red` as `network`, but only where the argument has that option. Names stay as they are. */
export function readSpanishValue(argument: Argument, value: string): string {
  if (describeArg(argument.schema).kind === 'boolean') return value
  return mapItems(value, (item) => findBySpanishWord(fixedValuesOf(argument), item) ?? item)
}

/** The inverse of `readSpanishValue`. */
export function spellValue(argument: Argument, value: string, language: Language): string {
  return mapItems(value, (item) => (fixedValuesOf(argument).includes(item) ? spellOption(item, language) : item))
}

/** The Spanish description of an argument, with Spanish words for the values that it names. Discord shows it with the English ones. */
export function spellDescription(argument: Argument, description: string, language: Language): string {
  return description.replace(/(?<![\p{L}:-])[a-z-]{3,}(?![\p{L}-])/gu, (word) => spellValue(argument, word, language))
}

const fixedValuesOf = ({ name, schema }: Argument): readonly string[] =>
  describeArg(schema).options ?? keywords.get(name) ?? []

const mapItems = (list: string, change: (item: string) => string): string => list.split(',').map(change).join(',')
