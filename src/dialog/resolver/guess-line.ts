/** What the words of a line show even if it is no exact command: its language, and the command that it means. */

import type { Language, Locale } from '../../core/language.ts'
import type { DispatchServices, TypedLine } from '../../orders/events.ts'
import { readLocale, tryReadLine } from '../../orders/read-order.ts'
import type { Catalogue, Entry } from '../../syntax/catalogue.ts'
import { unwrapLine } from '../../syntax/pasted.ts'
import { detectLanguage, interpret } from './interpret.ts'

/** How to answer a line: in the language that it is written in, if its words tell, else in the person's. */
export async function readLocaleForLine(typed: TypedLine, services: DispatchServices): Promise<Locale> {
  const locale = await readLocale(typed, services)
  return { ...locale, language: languageOfLine(typed.text, services.catalogue) ?? locale.language }
}

/** Finds the language that the words of a line show. An English command shows none, because everybody types those. */
export function languageOfLine(text: string, catalogue: Catalogue): Language | undefined {
  const read = tryReadLine(text, catalogue)
  return read ? read.language : detectLanguage(unwrapLine(text), catalogue)
}

/** The command that a line orders, or that it most likely means whatever the names in the cluster are. */
export function guessCommand(text: string, catalogue: Catalogue): Entry | undefined {
  const read = tryReadLine(text, catalogue)
  if (read) return read.entry

  const { verdict, candidates } = interpret(unwrapLine(text), catalogue)
  return verdict === 'sure' ? candidates[0]?.entry : undefined
}
