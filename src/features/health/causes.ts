/**
 * Groups the findings of the health checks by cause, and describes each group in one message line.
 *
 * Findings have the same cause if they are of the same kind and say the same thing about different guests or nodes. Two
 * backups that failed with the same error have one cause, while two that failed with different errors have two. We work
 * this out from the placeholders in the kind's texts, so a new kind of finding needs no rule of its own.
 */

import { joinInSentence } from '../../core/cards/name-list.ts'
import { interpolate } from '../../core/language.ts'
import { daySeconds } from './check.ts'
import { describeFinding, type LineContext } from './describe-finding.ts'
import type { ListedFinding } from './report.ts'
import { texts } from './texts.ts'

/** Placeholders that only say who is affected and since when, so they don't distinguish causes. */
const incidentalValues = new Set(['guest', 'name', 'vmid', 'node', 'subject', 'key', 'task', 'time', 'days', 'seconds'])

export const maxNamesPerCause = 15
/** The most subjects in one fix command. A command can have 4,000 characters, and a VMID up to nine digits. */
const maxSubjectsPerFix = 300

/** Returns a key that is equal for findings with the same cause: their text without the incidental values. */
function identifyCause({ id, kind, finding, readAtMs }: ListedFinding, { checkedAtMs }: LineContext): string {
  // Don't group a finding from an earlier run, because it is shown with the date on which it was read.
  if (readAtMs < checkedAtMs) return id

  const { says, advice = '' } = kind.en
  // Without a fix command, the line shows the advice, so the values in the advice must match too.
  const text = finding.fix === undefined ? `${says} ${advice}` : says
  const filled = text.replace(/\{(\w+)\}/g, (_, name: string) => {
    if (name !== 'day') return incidentalValues.has(name) ? '' : String(finding.values[name])
    // The day only matters if the kind has no text for several findings, since the first one's date is then shown.
    return kind.en.saysOfMany ? '' : String(Math.floor(Number(finding.values.atSeconds) / daySeconds))
  })
  // `omittedDiskCount` is the "and 3 more" after a list of disks, which is shown without being a placeholder.
  return `${kind.id} ${filled} ${finding.values.omittedDiskCount ?? 0}`
}

/** Groups the findings by cause, preserving their order. */
export function groupByCause(findings: readonly ListedFinding[], context: LineContext): ListedFinding[][] {
  const groups = Map.groupBy(findings, (listed) => identifyCause(listed, context))
  return [...groups.values()]
}

/**
 * Returns one command that fixes all these findings, and how many of them it covers (at most `maxSubjectsPerFix` if it
 * has to list them). Returns `undefined` if there is no such command.
 */
export function findSharedFix(findings: readonly ListedFinding[]): { line: string; count: number } | undefined {
  const { kind, finding } = findings[0]!
  if (finding.fix === undefined) return undefined
  if (findings.every((other) => other.finding.fix === finding.fix)) return { line: finding.fix, count: findings.length }

  const subjects = findings.slice(0, maxSubjectsPerFix).map((listed) => listed.finding.subject)
  return kind.fixMany && { line: kind.fixMany(subjects), count: subjects.length }
}

export const needsSeparateFixes = (findings: readonly ListedFinding[]): boolean =>
  findings[0]!.finding.fix !== undefined && !findSharedFix(findings)

/** Returns the name under which a finding's guest or node is listed, such as `web1` or `web1 (scsi0)`. */
function formatSubject({ finding: { subject, values } }: ListedFinding): string {
  const name = values.name ?? values.node ?? subject
  return String(values.label ?? (values.key === undefined ? name : `${name} (${values.key})`))
}

/** Describes what is wrong with a group of findings, with advice if no command fixes it. */
export function describeSharedCause(findings: readonly ListedFinding[], context: LineContext): string {
  const { language } = context
  const first = findings[0]!
  if (findings.length === 1) return describeFinding(first, context, { omitsFix: true })

  const names = findings.map(formatSubject)
  const { saysOfMany, button } = first.kind[language]
  // If the kind normally has a fix button but these findings don't, the text for several wouldn't explain why. Describe
  // the first one in full instead.
  const lacksFix = button !== undefined && first.finding.fix === undefined
  if (saysOfMany && !lacksFix)
    return interpolate(saysOfMany, { count: names.length, names: joinInSentence(names, language, maxNamesPerCause) })

  const addition = interpolate(texts[language].alsoAffected, {
    names: joinInSentence(names.slice(1), language, maxNamesPerCause),
  })
  return describeFinding(first, context, { omitsFix: true, addition })
}
