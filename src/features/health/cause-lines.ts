/**
 * Lays out the findings of the health checks on a card. Findings with the same cause, such as two backups that failed
 * with the same error, share one numbered line with at most one button. A cluster can have thousands of findings, so
 * the kinds of finding take turns filling the available space.
 *
 * If no single command fixes a cause, its button opens the message (card) for that check, which has a fix for each
 * guest or node.
 */
import { interpolate } from '../../core/language.ts'
import { type Action, commandButton, type Field, maxButtons } from '../../core/message.ts'
import { describeSharedCause, findSharedFix, groupByCause, needsSeparateFixes } from './causes.ts'
import type { LineContext } from './describe-finding.ts'
import { groupFindings, type ListedFinding } from './report.ts'
import { texts } from './texts.ts'

export type CardScope = 'all-checks' | 'one-check'

/** The card for one check needs two of its buttons for snoozing. The other fixes are shown as commands. */
const maxFixButtons: Record<CardScope, number> = { 'all-checks': maxButtons, 'one-check': maxButtons - 2 }
/** The space for findings. Discord allows 4,000 characters per message, and the message has other parts too. */
const maxCharacters = 2400
const maxLinesPerKind = 10
const icons = { critical: '❌', warning: '⚠️', notice: 'ℹ️' }

/** The findings that share one line. */
type Cause = ListedFinding[]

/**
 * Groups the findings by kind, and those of each kind by cause. On the card for one check, findings that need separate
 * fixes stay separate.
 */
export function listCausesByKind(
  findings: readonly ListedFinding[],
  scope: CardScope,
  context: LineContext,
): Cause[][] {
  return groupFindings(findings, 'kind').map((ofKind) => {
    const causes = groupByCause(ofKind, context)
    if (scope === 'all-checks') return causes
    return causes.flatMap((cause) => (needsSeparateFixes(cause) ? cause.map((listed) => [listed]) : [cause]))
  })
}

/**
 * Chooses the lines that fit, taking one from each kind in turn so that many findings of one kind don't hide the
 * others. The first line of each kind is always included.
 */
function chooseLines<Line extends { text: string }>(linesByKind: readonly Line[][]): Line[] {
  const chosen = new Set<Line>()
  let charactersLeft = maxCharacters
  for (let index = 0; index < maxLinesPerKind; index++) {
    for (const line of linesByKind.flatMap((lines) => lines[index] ?? [])) {
      charactersLeft -= line.text.length
      if (charactersLeft >= 0 || index === 0) chosen.add(line)
    }
  }
  return linesByKind.flat().filter((line) => chosen.has(line))
}

/** Returns the command and label of a cause's button, or `undefined` if its findings have no fix. */
function chooseCommand(
  findings: readonly ListedFinding[],
  { language }: LineContext,
): { line: string; label: string } | undefined {
  const { kind, check } = findings[0]!
  const strings = texts[language]
  if (needsSeparateFixes(findings)) return { line: `health ${check.id}`, label: strings.showEach }

  const fix = findSharedFix(findings)
  const label = kind[language].button ?? ''
  if (!fix) return undefined
  if (fix.count === findings.length) return { line: fix.line, label }
  return { line: fix.line, label: interpolate(strings.fixFirst, { label, count: fix.count }) }
}

/**
 * Builds the lines and buttons. `omittedCount` is the number of causes that didn't fit, and `longestCount` is the
 * largest number of findings on one line.
 */
export function showCauses(
  findings: readonly ListedFinding[],
  scope: CardScope,
  context: LineContext,
): { fields: Field[]; actions: Action[]; omittedCount: number; longestCount: number } {
  // Choose the lines that fit, taking turns between the kinds of finding, and then give each line its button.
  const causesByKind = listCausesByKind(findings, scope, context)
  const lines = chooseLines(
    causesByKind.map((causes) =>
      causes.slice(0, maxLinesPerKind).map((cause) => ({ cause, text: describeSharedCause(cause, context) })),
    ),
  )

  const actions: Action[] = []
  const fields = lines.map(({ cause, text }, index): Field => {
    const { kind, check } = cause[0]!
    const name = `${icons[kind.severity]} ${index + 1}. ${check.title[context.language]}`
    const command = chooseCommand(cause, context)
    if (!command) return { name, value: text }

    // Show the command as text if there can't be a button. A finding from an earlier run gets none, because its VMID
    // may belong to another guest by now.
    const isOld = cause[0]!.readAtMs < context.checkedAtMs
    if (isOld || actions.length === maxFixButtons[scope] || actions.some(({ line }) => line === command.line))
      return { name, value: `${text} \`/pve ${command.line}\`` }

    const button = commandButton(command.line, `${index + 1}. ${command.label}`)
    actions.push(actions.length === 0 ? { ...button, style: 'primary' } : button)
    return { name, value: text }
  })

  const longestCount = Math.max(0, ...lines.map(({ cause }) => cause.length))
  return { fields, actions, omittedCount: causesByKind.flat().length - lines.length, longestCount }
}
