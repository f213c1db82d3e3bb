/** The interface of `doctor`, Quorum's self-test of its installation and clusters, and the order of its verdicts. */

import type { Verdict } from '../../cluster/nodes/node-check.ts'
import type { Language } from '../../core/language.ts'

/** One result, with texts in the caller's language. */
export interface DoctorCheck {
  area: 'installation' | 'redis' | 'chat' | 'cluster' | 'command'
  cluster?: string
  what: string
  verdict: Verdict
  found: string
  /** Why the check of a command has no result. Unlike `found`, these read the same for all commands with that cause. */
  causes?: readonly string[]
  /** Commands to paste, in order. A line that starts with `#` describes a manual step. */
  next: readonly string[]
}

export interface Doctor {
  /** Runs all checks. Failed checks are results too, so it never rejects. `clusters`: default all. */
  examine(ask: { language: Language; clusters?: readonly string[]; signal: AbortSignal }): Promise<DoctorCheck[]>
}

/** The worst result, for the title and the exit code. */
export const findOverallVerdict = (checks: readonly DoctorCheck[]): Verdict =>
  (['fail', 'warn', 'unknown'] as const).find((verdict) => checks.some((check) => check.verdict === verdict)) ?? 'pass'

const worstFirst: readonly Verdict[] = ['fail', 'warn', 'unknown', 'pass']

export const problemsFirst = (checks: readonly DoctorCheck[]): DoctorCheck[] =>
  checks.toSorted((a, b) => worstFirst.indexOf(a.verdict) - worstFirst.indexOf(b.verdict))

/** Why these checks have no result, each cause once. */
export const joinCauses = (checks: readonly DoctorCheck[]): string =>
  [...new Set(checks.flatMap(({ causes, found }) => causes ?? [found]))].join('; ')
