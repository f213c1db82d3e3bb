/** What all checks of `doctor` share: their texts in the reader's language, and the form of a result. */
import { createTranslate, type Language, type Translate as TranslateTable } from '../../core/language.ts'
import type { Check, Verdict } from './port.ts'
import { strings } from './texts.ts'

export type Translate = TranslateTable<typeof strings.en>

export type CheckResult = Omit<Check, 'area' | 'cluster'>

export const createTranslator = (language: Language): Translate => createTranslate(strings[language])

/** One row of the report: what was checked, what was found, and the next steps that fix it. */
export function result(verdict: Verdict, what: string, found: string, ...next: string[]): CheckResult {
  return { verdict, what, found, next }
}

export const assignArea = (about: Pick<Check, 'area' | 'cluster'>, found: readonly CheckResult[]): Check[] =>
  found.map((check) => ({ ...about, ...check }))

/** The first line of an error, shortened for a table. */
export const summarizeError = (error: unknown): string =>
  (error instanceof Error ? error.message || error.name : String(error)).split('\n')[0]!.slice(0, 200)
