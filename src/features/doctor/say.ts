/** What all checks of `doctor` share: their texts in the reader's language, and the form of a result. */

import type { Verdict } from '../../cluster/nodes/node-check.ts'
import { createTranslate, type Language, type Translate } from '../../core/language.ts'
import type { DoctorCheck } from './port.ts'
import { strings } from './texts.ts'

export type DoctorTexts = Translate<typeof strings.en>

export type CheckResult = Omit<DoctorCheck, 'area' | 'cluster'>

export const createTranslator = (language: Language): DoctorTexts => createTranslate(strings[language])

/** One row of the report: what was checked, what was found, and the next steps that fix it. */
export function result(verdict: Verdict, what: string, found: string, ...next: string[]): CheckResult {
  return { verdict, what, found, next }
}

export const assignArea = (
  about: Pick<DoctorCheck, 'area' | 'cluster'>,
  found: readonly CheckResult[],
): DoctorCheck[] => found.map((check) => ({ ...about, ...check }))

/** The first line of an error, shortened for a table. */
export const summarizeError = (error: unknown): string =>
  (error instanceof Error ? error.message || error.name : String(error)).split('\n')[0]!.slice(0, 200)
