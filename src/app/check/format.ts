/**
 * Formats the result of `quorum check` as text: first the findings, then what would happen if each node failed, then
 * what couldn't be checked.
 */
import { interpolate, type Language } from '../../core/language.ts'
import { marks } from '../../features/doctor/report.ts'
import { describeFindingCount } from '../../features/health/cards.ts'
import { texts as healthTexts } from '../../features/health/texts.ts'
import type { CheckFinding } from './outages.ts'
import type { CheckReport } from './result.ts'
import { texts } from './texts.ts'

const severityMarks = { critical: marks.fail, warning: marks.warn, notice: '·' } as const
const stateMarks = { failed: marks.fail, warning: marks.warn, ok: marks.pass } as const

/** A large cluster can have thousands of findings of one kind, so we limit them to keep the others visible. */
const maxLinesPerKind = 10

export function formatResult(result: CheckReport, language: Language): string[] {
  const { cluster, version, nodeCount, guestCount, findings, impact, unread, isComplete } = result
  const strings = texts[language]
  const count = describeFindingCount(findings, { isComplete, language })
  const section = (title: string, lines: string[]): string[] => (lines.length > 0 ? ['', title, ...lines] : [])
  const findingLines = findings.length > 0 ? ['', ...formatFindings(findings, language)] : []

  return [
    interpolate(healthTexts[language].title, { cluster, count }),
    interpolate(strings.size, { version, nodeCount, guestCount }),
    ...findingLines,
    ...section(
      strings.impact,
      impact.map(({ node, state, text }) => `${stateMarks[state]} ${node}: ${text.replaceAll('\n', '. ')}`),
    ),
    ...section(
      strings.unread,
      unread.map((line) => `${marks.unknown} ${line}`),
    ),
    '',
    strings.next,
  ]
}

function formatFindings(findings: readonly CheckFinding[], language: Language): string[] {
  const kinds = new Set(findings.map(({ kind }) => kind))
  return [...kinds].flatMap((kind) => {
    const findingsOfKind = findings.filter((finding) => finding.kind === kind)
    const lines = findingsOfKind
      .slice(0, maxLinesPerKind)
      .map(({ severity, topic, text }) => `${severityMarks[severity]} ${topic}: ${text}`)
    const count = findingsOfKind.length - lines.length
    return count > 0 ? [...lines, `  ${interpolate(texts[language].more, { count })}`] : lines
  })
}

/**
 * Joins the lines, replacing control characters. Names and errors come from the cluster, and could otherwise manipulate
 * the terminal.
 */
export const toTerminalText = (lines: readonly string[]): string =>
  lines.map((line) => line.replace(/[\p{Cc}\p{Cf}]/gu, ' ')).join('\n')
