/** Helpers shared by the checks of `doctor`, Quorum's self-test, for translating texts and building results. */

import type { Verdict } from '../../cluster/nodes/node-check.ts'
import { createTranslate, type Language, type Translate } from '../../core/language.ts'
import type { DoctorCheck } from './port.ts'
import { strings } from './texts.ts'

export type DoctorTexts = Translate<typeof strings.en>

export type CheckResult = Omit<DoctorCheck, 'area' | 'cluster'>

export const createTranslator = (language: Language): DoctorTexts => createTranslate(strings[language])

/** Builds one row of the report from what was checked, what was found, and the next steps that fix the problem. */
export function result(verdict: Verdict, what: string, found: string, ...next: string[]): CheckResult {
  return { verdict, what, found, next }
}

/** Adds the area (such as `redis`) and, if given, the cluster to each result. */
export const assignArea = (
  scope: Pick<DoctorCheck, 'area' | 'cluster'>,
  results: readonly CheckResult[],
): DoctorCheck[] => results.map((check) => ({ ...scope, ...check }))

/** Returns the first line of an error message, cut to 200 characters so that it suits a table. */
export const summarizeError = (error: unknown): string =>
  (error instanceof Error ? error.message || error.name : String(error)).split('\n')[0]!.slice(0, 200)
