/**
 * Tells which findings have one cause, and words them as one.
 *
 * They have one cause if they are of one kind and say the same about different guests or nodes. So two backups that
 * failed with the same error have one cause, and two that failed with different errors have two. This follows from the
 * placeholders of a kind's texts, so a new kind needs no rule of its own.
 */

import { joinInSentence } from '../../core/cards/name-list.ts'
import { interpolate } from '../../core/language.ts'
import { groupBy } from '../../core/values/group-by.ts'
import { daySeconds } from './check.ts'
import { describeFinding, type LineContext } from './finding-lines.ts'
import type { ListedFinding } from './report.ts'
import { texts } from './texts.ts'

/** These say who is affected and since when. */
const incidentalValues = new Set(['guest', 'name', 'vmid', 'node', 'subject', 'key', 'task', 'time', 'days', 'seconds'])

export const maxNamesPerCause = 15
/** A command line has 4,000 characters, and a VMID up to nine. */
const maxSubjectsPerFix = 300

function identifyCause({ id, kind, finding, readAtMs }: ListedFinding, { checkedAtMs }: LineContext): string {
  // An older finding is shown with the date of its reading.
  if (readAtMs < checkedAtMs) return id

  const { says, advice = '' } = kind.en
  const text = finding.fix === undefined ? `${says} ${advice}` : says
  const filled = text.replace(/\{(\w+)\}/g, (_, name: string) => {
    if (name !== 'day') return incidentalValues.has(name) ? '' : String(finding.values[name])
    return kind.en.saysOfMany ? '' : String(Math.floor(Number(finding.values.atSeconds) / daySeconds))
  })
  return `${kind.id} ${filled} ${finding.values.omittedDiskCount ?? 0}`
}

/** The groups keep the order of the findings. */
export function groupByCause(findings: readonly ListedFinding[], context: LineContext): ListedFinding[][] {
  const groups = groupBy(findings, (listed) => identifyCause(listed, context))
  return [...groups.values()]
}

/** The command that fixes the findings together, and for how many of them it has room. */
export function findSharedFix(findings: readonly ListedFinding[]): { line: string; count: number } | undefined {
  const { kind, finding } = findings[0]!
  if (finding.fix === undefined) return undefined
  if (findings.every((other) => other.finding.fix === finding.fix)) return { line: finding.fix, count: findings.length }

  const subjects = findings.slice(0, maxSubjectsPerFix).map((listed) => listed.finding.subject)
  return kind.fixMany && { line: kind.fixMany(subjects), count: subjects.length }
}

export const needsSeparateFixes = (findings: readonly ListedFinding[]): boolean =>
  findings[0]!.finding.fix !== undefined && !findSharedFix(findings)

function nameSubject({ finding: { subject, values } }: ListedFinding): string {
  const name = values.name ?? values.node ?? subject
  return String(values.label ?? (values.key === undefined ? name : `${name} (${values.key})`))
}

/** What is wrong, and the advice if no command fixes it. */
export function describeSharedCause(findings: readonly ListedFinding[], context: LineContext): string {
  const { language } = context
  const first = findings[0]!
  if (findings.length === 1) return describeFinding(first, context, { omitsFix: true })

  const names = findings.map(nameSubject)
  const { saysOfMany, saysOfCause = saysOfMany, button } = first.kind[language]
  // Where a kind has a button, its text for many does not say why these have none.
  const lacksFix = button !== undefined && first.finding.fix === undefined
  if (saysOfCause && !lacksFix)
    return interpolate(saysOfCause, { count: names.length, names: joinInSentence(names, language, maxNamesPerCause) })

  const addition = interpolate(texts[language].alsoAffected, {
    names: joinInSentence(names.slice(1), language, maxNamesPerCause),
  })
  return describeFinding(first, context, { omitsFix: true, addition })
}
