/**
 * Turns the findings of the health checks into the numbered lines and fix buttons of the full chat message, which API
 * clients receive. Users see the shorter version from `cause-lines.ts`.
 *
 * A cluster can have thousands of findings, but a message only has room for 2,400 characters of them. So findings with
 * a common fix or the same advice share a line, as in "12 guests have no backup", and the kinds of finding take turns
 * filling the available space.
 */

import { andMore } from '../../core/cards/name-list.ts'
import { interpolate, interpolateUnchecked, type Locale } from '../../core/language.ts'
import { type Action, commandButton, type Field } from '../../core/message.ts'
import { formatDay, timestampMarkup } from '../../core/time.ts'
import { groupFindings, type ListedFinding } from './report.ts'
import { texts } from './texts.ts'

/** The reader's locale, and when the latest run of the checks began. Older findings are shown with their date. */
export interface LineContext extends Locale {
  checkedAtMs: number
}

interface Line {
  findings: ListedFinding[]
  text: string
  /** The command that the line's button runs. */
  fix: string | undefined
}

/** The space for findings. Discord allows 4,000 characters per message, and the message has other parts too. */
const maxCharacters = 2400
export const maxLinesPerKind = 10
/** At least this many findings of one kind are merged into a shared line, if the kind has a text for that. */
const minFindingsToMerge = 4
const maxNamesPerLine = 15
const icons = { critical: '❌', warning: '⚠️', notice: 'ℹ️' }

/** Describes what is wrong and what to do about it, in one line. `addition` is inserted between the two. */
export function describeFinding(
  { finding, kind, readAtMs }: ListedFinding,
  context: LineContext,
  { omitsFix, addition }: { omitsFix?: true; addition?: string } = {},
): string {
  const { says, advice = '' } = kind[context.language]
  const values = { ...finding.values }
  // Only format a date if the text needs it, because that is slow and there can be thousands of findings.
  if (says.includes('{day}')) values.day = formatDay(Number(values.atSeconds) * 1000, context)
  if (says.includes('{time}')) values.time = timestampMarkup(Number(values.atSeconds) * 1000, context)
  // A stored finding is language-neutral, so add the translated "and N more" to its list of disks here.
  if (values.omittedDiskCount) values.disks += ` ${andMore(Number(values.omittedDiskCount), context.language)}`

  // The values come from storage and can't be type-checked here, but `finding()` checked them when it was created.
  const sentences = [interpolateUnchecked(says, values)]
  if (readAtMs < context.checkedAtMs)
    sentences.push(interpolate(texts[context.language].readAt, { time: timestampMarkup(readAtMs, context) }))
  if (addition !== undefined) sentences.push(addition)
  if (finding.fix === undefined) sentences.push(interpolateUnchecked(advice, values))
  else if (!omitsFix) sentences.push(`\`/pve ${finding.fix}\``)
  return sentences.join(' ')
}

/** Builds up to `maxLinesPerKind` lines for the findings of one kind, merged lines first. */
function buildLinesForKind(findings: readonly ListedFinding[], context: LineContext): Line[] {
  const { kind } = findings[0]!
  // A finding from an earlier run gets no button, because its VMID may belong to another guest by now.
  const findFix = ({ finding, readAtMs }: ListedFinding): string | undefined =>
    readAtMs < context.checkedAtMs ? undefined : finding.fix
  const toSingleLine = (listed: ListedFinding): Line => ({
    findings: [listed],
    text: describeFinding(listed, context),
    fix: findFix(listed),
  })

  // Findings share a line if they have the same advice, or if one command (`fixMany`) fixes them all. A merged line has
  // no date, so findings from earlier runs stay on their own lines.
  const { saysOfMany } = kind[context.language]
  const sharesAdvice = saysOfMany !== undefined && !kind.fixMany
  const isMergeable = (listed: ListedFinding): boolean =>
    sharesAdvice ? listed.readAtMs >= context.checkedAtMs : findFix(listed) !== undefined

  const mergeable = findings.filter(isMergeable)
  const lines: Line[] = []
  while (saysOfMany && mergeable.length >= minFindingsToMerge && lines.length < maxLinesPerKind) {
    const merged = mergeable.splice(0, maxNamesPerLine)
    const fix = kind.fixMany?.(merged.map(({ finding }) => finding.subject))
    const names = merged.map(({ finding: { values } }) => values.label ?? values.name).join(', ')
    const says = interpolate(saysOfMany, { count: merged.length, names })
    lines.push({ findings: merged, text: fix === undefined ? says : `${says} \`/pve ${fix}\``, fix })
  }

  const unmerged = [...mergeable, ...findings.filter((listed) => !isMergeable(listed))]
  return [...lines, ...unmerged.slice(0, maxLinesPerKind - lines.length).map(toSingleLine)]
}

/**
 * Chooses the lines that fit, taking one from each kind in turn so that many findings of one kind don't hide the
 * others. The first line of each kind is always included.
 */
export function chooseLines<Item extends { text: string }>(linesByKind: readonly Item[][]): Item[] {
  const chosen = new Set<Item>()
  let charactersLeft = maxCharacters
  for (let index = 0; index < maxLinesPerKind; index++) {
    for (const line of linesByKind.flatMap((lines) => lines[index] ?? [])) {
      charactersLeft -= line.text.length
      if (charactersLeft >= 0 || index === 0) chosen.add(line)
    }
  }
  return linesByKind.flat().filter((line) => chosen.has(line))
}

const buildLines = (findings: readonly ListedFinding[], context: LineContext): Line[] =>
  chooseLines(groupFindings(findings, 'kind').map((ofKind) => buildLinesForKind(ofKind, context)))

/** Returns the heading of a line, such as `⚠️ 2. Backups`. */
export const nameLine = ({ kind, check }: ListedFinding, index: number, { language }: Locale): string =>
  `${icons[kind.severity]} ${index + 1}. ${check.title[language]}`

/** Returns the numbered lines with their buttons, and the findings that didn't fit. */
export function showFindings(
  findings: readonly ListedFinding[],
  context: LineContext,
): { fields: Field[]; actions: Action[]; omitted: ListedFinding[] } {
  const { language } = context
  const lines = buildLines(findings, context)

  const fields: Field[] = []
  const actions: Action[] = []
  for (const [index, line] of lines.entries()) {
    const { kind } = line.findings[0]!
    fields.push({ name: nameLine(line.findings[0]!, index, context), value: line.text })

    const hasButton = actions.some((action) => action.line === line.fix)
    if (line.fix === undefined || hasButton) continue
    actions.push(commandButton(line.fix, `${index + 1}. ${kind[language].button}`))
  }

  const shown = new Set(lines.flatMap((line) => line.findings))
  return { fields, actions, omitted: findings.filter((listed) => !shown.has(listed)) }
}
