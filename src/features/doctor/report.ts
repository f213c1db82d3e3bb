/**
 * Formats the results of `quorum doctor`, Quorum's self-test, for a terminal.
 *
 * Every command is checked on every cluster, which yields far more results than fit on a screen. So the summary lists
 * the worst problems with their next steps, and only counts the rest:
 *
 *     ✗ Redis: persistence: appendonly no: a restart of Redis loses jobs, approvals and cards
 *         redis-cli -u "$REDIS_URL" config set appendonly yes && …
 *
 *     Problems: 1. Warnings: 0. Not checked: 0. Passed: 212.
 */

import type { Verdict } from '../../cluster/nodes/node-check.ts'
import type { Language } from '../../core/language.ts'
import { type DoctorCheck, joinCauses, problemsFirst } from './port.ts'
import { createTranslator, type DoctorTexts } from './say.ts'

export const marks = { pass: '✓', warn: '!', fail: '✗', unknown: '?' } as const

/**
 * The screen rows available for problems. The rest of a 24-row terminal holds the command, the counts and the prompt.
 */
const maxProblemRows = 18
/** The most `pveum` commands that we show for a group of commands. Beyond that, we suggest `quorum setup` instead. */
const maxGrantLines = 3

export const nameOf = ({ cluster, what }: DoctorCheck): string => (cluster ? `${cluster} / ${what}` : what)

/** Returns the worst results with their next steps, as many as fit on one screen, followed by the counts. */
export function summaryLines(checks: readonly DoctorCheck[], language: Language, columnCount: number): string[] {
  const causeLines = explainUnknownCommands(checks, createTranslator(language))
  const problems = problemLines(checks, language, columnCount, maxProblemRows - countRows(causeLines, columnCount))
  return [...problems, ...causeLines, '', ...countLines(checks, language)]
}

/** Returns how many screen rows the lines occupy when they wrap at `columnCount`. */
const countRows = (lines: readonly string[], columnCount: number): number =>
  lines.reduce((sum, line) => sum + Math.ceil(line.length / columnCount), 0)

/** Returns one line that explains why some commands couldn't be checked, or nothing if all of them were checked. */
function explainUnknownCommands(checks: readonly DoctorCheck[], translate: DoctorTexts): string[] {
  const commands = checks.filter(({ area, verdict }) => area === 'command' && verdict === 'unknown')
  return commands.length === 0
    ? []
    : [`${marks.unknown} ${formatGroupName(commands, translate)}: ${joinCauses(commands)}`]
}

/** Returns a label for several commands, such as "vm start and 12 more". */
function formatGroupName(commands: readonly DoctorCheck[], translate: DoctorTexts): string {
  const first = commands[0]!.what
  return commands.length === 1 ? first : translate('commandGroup', { first, count: commands.length - 1 })
}

/**
 * Lists the problems with their next steps, worst first. Once `maxRows` is reached, ends with "… and 3 more". The first
 * problem is always listed, however long it is.
 */
function problemLines(
  checks: readonly DoctorCheck[],
  language: Language,
  columnCount: number,
  maxRows: number,
): string[] {
  const translate = createTranslator(language)
  const problems = problemsFirst([
    ...checks.filter(({ area, verdict }) => area !== 'command' && verdict !== 'pass'),
    ...groupCommands(checks, 'fail', translate),
    ...groupCommands(checks, 'warn', translate),
  ])
  const lines: string[] = []
  for (const [index, check] of problems.entries()) {
    // Skip steps that an earlier problem has already suggested.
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

function countLines(checks: readonly DoctorCheck[], language: Language): string[] {
  const translate = createTranslator(language)
  const count = (verdict: Verdict): number => checks.filter((check) => check.verdict === verdict).length
  const counts = { fail: count('fail'), warn: count('warn'), unknown: count('unknown'), pass: count('pass') }
  return [translate('counts', counts), translate('showAll')]
}

/**
 * Merges the command checks with this verdict into one result per cluster, because a single missing privilege can fail
 * dozens of commands. The result shows the first reason, and the `pveum` commands that grant the privileges.
 */
function groupCommands(checks: readonly DoctorCheck[], verdict: Verdict, translate: DoctorTexts): DoctorCheck[] {
  const commands = checks.filter((check) => check.area === 'command' && check.verdict === verdict)
  const clusters = new Set(commands.map(({ cluster }) => cluster))
  return [...clusters].map((cluster) => {
    const group = commands.filter((check) => check.cluster === cluster)
    const first = group[0]!
    const grants = [...new Set(group.flatMap(({ next }) => next))].filter((line) => line.startsWith('pveum'))
    // A command's `found` joins its reasons with `; `. Split them again to find the distinct ones.
    const [reason = '', ...otherReasons] = new Set(group.flatMap(({ found }) => found.split('; ')))
    return {
      ...first,
      what: formatGroupName(group, translate),
      found: otherReasons.length === 0 ? reason : `${reason}; …`,
      next: grants.length <= maxGrantLines ? grants : [translate('updateRole')],
    }
  })
}
