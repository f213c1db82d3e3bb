/**
 * Makes quick guesses about a chat message from its text alone, without querying the cluster: which language it is in,
 * and which command it probably means. Works for both exact commands and free text.
 */

import type { Language, Locale } from '../../core/language.ts'
import type { DispatchServices, Line } from '../../orders/events.ts'
import { readLocale } from '../../orders/read-order.ts'
import type { Catalogue, Entry } from '../../syntax/catalogue.ts'
import type { ParsedLine } from '../../syntax/parse-line.ts'
import { unwrapLine } from '../../syntax/pasted.ts'
import { detectLanguage, interpret } from './interpret.ts'

/**
 * Returns the locale for replying to a message: the message's own language if we can detect it, and otherwise the
 * user's.
 */
export async function readLocaleForLine({ typed, parsed }: Line, services: DispatchServices): Promise<Locale> {
  const locale = await readLocale(typed, services)
  return { ...locale, language: languageOfLine(parsed, services.catalogue) ?? locale.language }
}

/**
 * Detects a message's language. Returns `undefined` for an English command, because users of every language type those.
 */
export function languageOfLine(parsed: ParsedLine, catalogue: Catalogue): Language | undefined {
  return parsed.entry ? parsed.language : detectLanguage(unwrapLine(parsed.text), catalogue)
}

/** Returns the message's exact command or, for free text, the command that it clearly means regardless of any names. */
export function guessCommand({ text, entry }: ParsedLine, catalogue: Catalogue): Entry | undefined {
  if (entry) return entry

  const { verdict, candidates } = interpret(unwrapLine(text), catalogue)
  return verdict === 'sure' ? candidates[0]?.entry : undefined
}
