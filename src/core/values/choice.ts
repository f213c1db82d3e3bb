import { normalizeWord } from '../normalize-word.ts'
import { spanishValues } from '../spanish-words.ts'
import { parseBoolean } from './boolean.ts'
import { parseDurationMs } from './duration.ts'

/** The option that a text means: `Admin` is `admin`, `120min` is `2h`, and `no` is `off`. */
export function parseChoice<Option extends string>(options: readonly Option[], text: string): Option | undefined {
  const typed = text.trim().toLowerCase()
  const exact = options.find((option) => option.toLowerCase() === typed)
  return (
    exact ?? findBySpanishWord(options, typed) ?? options.find((option) => parseMeaning(option) === parseMeaning(typed))
  )
}

/** The option that a Spanish word stands for: `bridge` for `puente`. */
export function findBySpanishWord<Option extends string>(options: readonly Option[], word: string): Option | undefined {
  const typed = normalizeWord(word)
  return options.find((option) => spanishValues.get(option)?.some((spanish) => normalizeWord(spanish) === typed))
}

const parseMeaning = (text: string): number | boolean | string => parseDurationMs(text) ?? parseBoolean(text) ?? text
