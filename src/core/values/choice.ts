/** Matches a user's input against a fixed list of options, allowing for Spanish words and equivalent spellings. */
import { normalizeWord } from '../normalize-word.ts'
import { spanishValues } from '../spanish-words.ts'
import { parseBoolean } from './boolean.ts'
import { parseDurationMs } from './duration.ts'

/**
 * Returns the option that the text refers to, or `undefined` if there is none. For example, `Admin` matches `admin`,
 * `120min` matches `2h`, and `no` matches `off`.
 */
export function parseChoice<Option extends string>(options: readonly Option[], text: string): Option | undefined {
  const typed = text.trim().toLowerCase()
  const exact = options.find((option) => option.toLowerCase() === typed)
  return (
    exact ?? findBySpanishWord(options, typed) ?? options.find((option) => toComparable(option) === toComparable(typed))
  )
}

/** Returns the option that a Spanish word translates to, such as `bridge` for `puente`. */
export function findBySpanishWord<Option extends string>(options: readonly Option[], word: string): Option | undefined {
  const typed = normalizeWord(word)
  return options.find((option) => spanishValues.get(option)?.some((spanish) => normalizeWord(spanish) === typed))
}

/** Converts durations and booleans to their values, so that different spellings compare as equal. */
const toComparable = (text: string): number | boolean | string => parseDurationMs(text) ?? parseBoolean(text) ?? text
