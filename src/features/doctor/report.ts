/**
 * Formats the results of `quorum doctor` for a terminal. There is a check for every command in every cluster, far more
 * than a screen holds, so the summary shows the worst problems with their next steps and counts the rest.
 */

import type { Verdict } from '../../cluster/nodes/node-check.ts'
import type { Language } from '../../core/language.ts'
import { type DoctorCheck, joinCauses, problemsFirst } from './port.ts'
import { createTranslator, type DoctorTexts } from './say.ts'

export const marks = { pass: '✓', warn: '!', fail: '✗', unknown: '?' } as const

/** A terminal of 24 rows also has to hold the typed line, the summary and the next prompt. */
const maxProblemRows = 18
const maxGrantLines = 3

export const nameOf = ({ cluster, what }: DoctorCheck): string => (cluster ? `${cluster} / ${what}` : what)

/** The worst results with their next steps, as many as fit on one screen, and then the counts. */
export function summaryLines(checks: readonly DoctorCheck[], language: Language, columnCount: number): string[] {
  const causeLines = explainUnknownCommands(checks, createTranslator(language))
  const problems = problemLines(checks, language, columnCount, maxProblemRows - countRows(causeLines, columnCount))
  return [...problems, ...causeLines, '', ...countLines(checks, language)]
}

const countRows = (lines: readonly string[], columnCount: number): number =>
  lines.reduce((sum, line) => sum + Math.ceil(line.length / columnCount), 0)

/** One line for the commands without a result, which the counts would otherwise leave unexplained. */
function explainUnknownCommands(checks: readonly DoctorCheck[], translate: DoctorTexts): string[] {
  const commands = checks.filter(({ area, verdict }) => area === 'command' && verdict === 'unknown')
  return commands.length === 0 ? [] : [`${marks.unknown} ${nameGroup(commands, translate)}: ${joinCauses(commands)}`]
}

function nameGroup(commands: readonly DoctorCheck[], translate: DoctorTexts): string {
  const first = commands[0]!.what
  return commands.length === 1 ? first : translate('commandGroup', { first, count: commands.length - 1 })
}

export function problemLines(
  checks: readonly DoctorCheck[],
  language: Language,
  columnCount: number,
  maxRows = maxProblemRows,
): string[] {
  const translate = createTranslator(language)
  const problems = problemsFirst([
    ...checks.filter(({ area, verdict }) => area !== 'command' && verdict !== 'pass'),
    ...groupCommands(checks, 'fail', translate),
    ...groupCommands(checks, 'warn', translate),
  ])
  const lines: string[] = []
  for (const [index, check] of problems.entries()) {
    const steps = check.next.map((step) => `    ${step}`).filter((line) => !lines.includes(line))
    const entry = [`${marks[check.verdict]} ${nameOf(check)}: ${check.found}`, ...steps]
    if (index > 0 && countRows([...lines, ...entry], columnCount) > maxRows) {
      lines.push(translate('moreResults', { count: problems.length - index }))
      break
    }
    lines.push(...entry)
  }
  return lines
}

export function countLines(checks: readonly DoctorCheck[], language: Language): string[] {
  const translate = createTranslator(language)
  const count = (verdict: Verdict): number => checks.filter((check) => check.verdict === verdict).length
  const counts = { fail: count('fail'), warn: count('warn'), unknown: count('unknown'), pass: count('pass') }
  return [translate('counts', counts), translate('showAll')]
}

/** One missing privilege fails dozens of commands, so each cluster gets one result for all of them. */
function groupCommands(checks: readonly DoctorCheck[], verdict: Verdict, translate: DoctorTexts): DoctorCheck[] {
  const commands = checks.filter((check) => check.area === 'command' && check.verdict === verdict)
  const clusters = new Set(commands.map(({ cluster }) => cluster))
  return [...clusters].map((cluster) => {
    const group = commands.filter((check) => check.cluster === cluster)
    const first = group[0]!
    const grants = [...new Set(group.flatMap(({ next }) => next))].filter((line) => line.startsWith('pveum'))
    const [reason = '', ...otherReasons] = new Set(group.flatMap(({ found }) => found.split('; ')))
    return {
      ...first,
      what: nameGroup(group, translate),
      found: otherReasons.length === 0 ? reason : `${reason}; …`,
      next: grants.length <= maxGrantLines ? grants : [translate('updateRole')],
    }
  })
}
