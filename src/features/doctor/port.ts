/**
 * The interface of `doctor`, Quorum's self-test of its installation and clusters, and helpers for sorting and
 * summarizing its results. Used by the `doctor` chat command and by `quorum doctor` in a terminal.
 */

import type { Verdict } from '../../cluster/nodes/node-check.ts'
import type { Language } from '../../core/language.ts'

/** The result of one check. Its texts are already translated into the caller's language. */
export interface DoctorCheck {
  area: 'installation' | 'redis' | 'chat' | 'cluster' | 'command'
  cluster?: string
  /** The name of what was checked, such as "Data directory". */
  what: string
  verdict: Verdict
  /** What the check found, such as "/var/lib/quorum is writable". */
  found: string
  /**
   * Why we couldn't check a command. Unlike `found`, the text is the same for all commands with the same cause, so
   * duplicates can be merged.
   */
  causes?: readonly string[]
  /** The next steps: shell commands to paste, in order. A line that starts with `#` describes a manual step. */
  next: readonly string[]
}

export interface Doctor {
  /** Runs all checks, on all clusters unless `clusters` is set. Never rejects: failures are returned as results. */
  examine(options: { language: Language; clusters?: readonly string[]; signal: AbortSignal }): Promise<DoctorCheck[]>
}

/** Returns the worst verdict among the checks, which determines the report's title and the exit code. */
export const findOverallVerdict = (checks: readonly DoctorCheck[]): Verdict =>
  (['fail', 'warn', 'unknown'] as const).find((verdict) => checks.some((check) => check.verdict === verdict)) ?? 'pass'

const worstFirst: readonly Verdict[] = ['fail', 'warn', 'unknown', 'pass']

export const problemsFirst = (checks: readonly DoctorCheck[]): DoctorCheck[] =>
  checks.toSorted((a, b) => worstFirst.indexOf(a.verdict) - worstFirst.indexOf(b.verdict))

/** Joins the reasons why these checks are inconclusive into one string, without duplicates. */
export const joinCauses = (checks: readonly DoctorCheck[]): string =>
  [...new Set(checks.flatMap(({ causes, found }) => causes ?? [found]))].join('; ')
