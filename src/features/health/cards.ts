/**
 * Renders a cluster's health report in three forms: a chat message (card) for all checks, a card for one check, and one
 * line in the `status` command.
 *
 * A finding is something that is wrong, such as an old backup, and users can snooze it for a while. An "unknown" is
 * something that we couldn't check. A card is only green if there are no active findings and no read has failed. Things
 * that can't be read even on a healthy cluster, such as a VM without a guest agent, are mentioned but leave it green.
 *
 * A card has one line for each cause, followed by what wasn't checked. What was checked is only on the card of each
 * check. Chat platforms limit the size of a message, so whatever doesn't fit is attached as a file.
 */

import { describeTokenFault, tokenTexts } from '../../cluster/access/token-faults.ts'
import { asDetail } from '../../core/cards/marks.ts'
import { joinFirstNames } from '../../core/cards/name-list.ts'
import { interpolate, type Language, type Locale } from '../../core/language.ts'
import {
  type AttachedFile,
  commandButton,
  type Field,
  type Message,
  optionalField,
  type State,
} from '../../core/message.ts'
import type { Template } from '../../core/placeholders.ts'
import type { Services } from '../../core/services.ts'
import { timestampMarkup, timestampsAsText } from '../../core/time.ts'
import { describeSignalCoverage, isCurrent } from '../watch/signals/describe.ts'
import type { ClusterSignals } from '../watch/signals/signals.ts'
import { type CardScope, listCausesByKind, showCauses } from './cause-lines.ts'
import { maxNamesPerCause } from './causes.ts'
import { type Check, type FindingKind, findingId } from './check.ts'
import { fileSystems } from './checks/file-systems.ts'
import { findSilentGuests, silentGuests } from './checks/silent-guests.ts'
import { toTokenFinding } from './checks/tokens.ts'
import { checks } from './checks.ts'
import { describeChecked, describeUnchecked } from './describe-coverage.ts'
import { describeFinding } from './describe-finding.ts'
import { formatGuestName, isUnread, listGaps } from './file-systems/coverage.ts'
import type { HealthStore } from './health-store.ts'
import { withoutOutdatedFindings } from './outdated-findings.ts'
import {
  type FileSystemReadings,
  foreverMs,
  groupFindings,
  isSnoozed,
  type ListedFinding,
  listFindings,
  listReadings,
  neverRead,
  type Reading,
  type Report,
  type Snoozes,
} from './report.ts'
import { texts } from './texts.ts'
import type { Unknown } from './unknown.ts'

/** A report prepared for display, with its findings split into active and snoozed ones. */
export interface Summary {
  cluster: string
  checkedAtMs: number
  active: ListedFinding[]
  snoozed: ListedFinding[]
  snoozes: Snoozes
  /** What couldn't be checked, and why. Empty on the cards that announce new findings. */
  unknowns: Reading['unknowns']
  /** The latest result for each guest. Not every guest is read in every run, and `readAtMs` is 0 if it never was. */
  guestReadings: Reading[]
  fileSystemReadings: FileSystemReadings
  /** Which guests are monitored for responses. Undefined if no worker polls them, and on the cards of other checks. */
  signals?: ClusterSignals | undefined
}

const maxLinesInFile = 1000
const maxUnknownLines = 4
const maxNamedSubjects = 6
const maxSubjectListLength = 1500

export async function summarize(
  health: Pick<HealthStore, 'now' | 'snoozes' | 'tokens' | 'signals'>,
  cluster: string,
  report: Report,
): Promise<Summary> {
  const [snoozes, { faults }, signals] = await Promise.all([
    health.snoozes(cluster),
    health.tokens(cluster),
    health.signals?.(cluster),
  ])

  // Token faults and unresponsive guests aren't stored in the report, because both are tested far more often. Add them
  // here, as if they were the readings of two more checks.
  const ofTokens = { ...neverRead, readAtMs: report.checkedAtMs, findings: faults.map(toTokenFinding) }
  const ofSignals = { ...ofTokens, findings: findSilentGuests(signals, cluster) }
  const findings = listFindings({ ...report, ofChecks: { ...report.ofChecks, ofTokens, ofSignals } })
  const nowMs = health.now()

  return {
    cluster,
    checkedAtMs: report.checkedAtMs,
    active: findings.filter((finding) => !isSnoozed(finding, snoozes, nowMs)),
    snoozed: findings.filter((finding) => isSnoozed(finding, snoozes, nowMs)),
    snoozes,
    unknowns: listReadings(report).flatMap(({ unknowns }) => unknowns),
    guestReadings: Object.values(report.ofGuests),
    fileSystemReadings: report.ofFileSystems,
    signals,
  }
}

/** Returns whether we have read everything that can be read. Disks behind a RAID controller never have SMART data. */
export const isFullyRead = ({ unknowns, guestReadings, fileSystemReadings }: Summary): boolean =>
  unknowns.every(({ reason }) => reason === 'no-smart') &&
  guestReadings.every(({ readAtMs }) => readAtMs > 0) &&
  !Object.values(fileSystemReadings).some(isUnread)

/** Formats the number of findings, such as `3 findings (1 critical)`. Findings with the same cause count as one. */
export function describeCount(summary: Summary, locale: Locale, scope: CardScope = 'all-checks'): string {
  const counted = listCausesByKind(summary.active, scope, { ...locale, checkedAtMs: summary.checkedAtMs }).flat()
  return describeFindingCount(
    counted.map((cause) => cause[0]!.kind),
    { isComplete: isFullyRead(summary), language: locale.language },
  )
}

export function describeFindingCount(
  counted: readonly Pick<FindingKind, 'severity'>[],
  { isComplete, language }: { isComplete: boolean; language: Language },
): string {
  const strings = texts[language]
  const count = counted.length
  const criticalCount = counted.filter(({ severity }) => severity === 'critical').length

  // Pick the text for zero, one or several findings.
  let findings = interpolate([strings.none, strings.one][count] ?? strings.many, { count })
  if (criticalCount > 0) findings = interpolate(strings.critical, { findings, count: criticalCount })
  return isComplete ? findings : interpolate(strings.partlyUnknown, { findings })
}

function chooseState(summary: Summary): State {
  if (summary.active.some(({ kind }) => kind.severity !== 'notice')) return 'warning'
  return summary.active.length === 0 && isFullyRead(summary) ? 'ok' : 'info'
}

/** Returns the health line for the `status` command. Uses the stored report and sends no request to the cluster. */
export async function readHealthLine(
  { health, incidents }: Pick<Services, 'health' | 'incidents'>,
  cluster: string,
  locale: Locale,
  quorumState?: State,
): Promise<Field & { state: State; problem?: string }> {
  const strings = texts[locale.language]
  const [report, snoozes, { faults }] = await Promise.all([
    health.report(cluster),
    health.snoozes(cluster),
    health.tokens(cluster),
  ])

  // A broken API token takes priority over the report, unless it has been snoozed.
  const fault = faults.find((candidate) => (snoozes[findingId(toTokenFinding(candidate))] ?? 0) <= health.now())
  if (fault) {
    const problem = interpolate(tokenTexts[locale.language].inStatusTitle, { kind: fault.kind })
    return { name: strings.health, value: describeTokenFault(fault, locale.language), state: 'warning', problem }
  }
  if (!report) return { name: strings.health, value: strings.notChecked, state: 'info' }

  const summary = await summarize(health, cluster, report)
  const storedCount = summary.active.length
  // The report may be hours old, so drop the findings that `status` checks afresh and those whose problem has ended
  // since.
  summary.active = await withoutOutdatedFindings(summary.active, report, { incidents, cluster, quorumState })

  const count = describeCount(summary, locale)
  const template = summary.active.length < storedCount ? strings.inStatusWithoutOutdated : strings.inStatus
  const value = interpolate(template, { count, time: timestampMarkup(report.checkedAtMs, locale) })
  return {
    name: strings.health,
    value,
    state: chooseState(summary),
    problem: interpolate(strings.inStatusTitle, { count }),
  }
}

/** Builds the card for a summary. `checkCard` also uses this, with the scope `one-check`. */
export function healthCard(summary: Summary, locale: Locale, scope: CardScope = 'all-checks'): Message {
  const strings = texts[locale.language]
  const causes = showCauses(summary.active, scope, { ...locale, checkedAtMs: summary.checkedAtMs })
  const unknownLines = describeUnknowns(summary, locale)

  const card: Message = {
    title: interpolate(strings.title, { cluster: summary.cluster, count: describeCount(summary, locale, scope) }),
    state: chooseState(summary),
    fields: [...causes.fields, ...listNotes(summary, unknownLines, locale, scope)],
    actions: causes.actions,
  }

  const sentences = scope === 'one-check' ? describeChecked(summary, locale) : []
  const omittedCount = causes.omittedCount + unknownLines.slice(maxUnknownLines).length
  if (omittedCount > 0) sentences.push(...describeOmitted(omittedCount, summary, locale))
  if (sentences.length > 0) card.text = sentences.join(' ')

  const isShortened = omittedCount > 0 || causes.longestCount > maxNamesPerCause
  if (isShortened) card.files = [buildFindingsFile(summary, unknownLines, locale)]
  return card
}

/** Returns the fields that follow the findings: what is unknown, what is snoozed and what wasn't checked. */
function listNotes(summary: Summary, unknownLines: readonly string[], locale: Locale, scope: CardScope): Field[] {
  const strings = texts[locale.language]
  const unchecked =
    scope === 'one-check'
      ? buildGapFields(summary, locale)
      : optionalField(`❔ ${strings.unchecked}`, describeUnchecked(summary, locale))
  return [
    ...unknownLines.slice(0, maxUnknownLines).map((value) => ({ name: `❔ ${strings.unknown}`, value })),
    ...optionalField(strings.snoozed, describeSnoozed(summary, locale)).map(asDetail),
    ...unchecked,
  ]
}

function describeOmitted(count: number, { active }: Summary, { language }: Locale): string[] {
  const sentences = [interpolate(texts[language].omitted, { count })]
  if (active.length > maxLinesInFile) sentences.push(interpolate(texts[language].fileLimit, { count: maxLinesInFile }))
  return sentences
}

/** Builds the file with the full list of findings and unknowns. */
function buildFindingsFile(
  { active, checkedAtMs }: Summary,
  unknownLines: readonly string[],
  locale: Locale,
): AttachedFile {
  const context = { ...locale, checkedAtMs }
  const findingLines = active.slice(0, maxLinesInFile).map((finding) => describeFinding(finding, context))
  return { name: 'health.txt', text: timestampsAsText([...findingLines, ...unknownLines].join('\n')) }
}

/** Builds the card for one check, which also has buttons to snooze its findings. */
export function checkCard(fullSummary: Summary, check: Check, locale: Locale): Message {
  const strings = texts[locale.language]
  // Narrow the summary down to this check. Keep the unknowns of `visibility`, since what our token can't see affects
  // every check.
  const summary: Summary = {
    ...fullSummary,
    active: fullSummary.active.filter((listed) => listed.check === check),
    snoozed: fullSummary.snoozed.filter((listed) => listed.check === check),
    unknowns: fullSummary.unknowns.filter((unknown) => [check.id, 'visibility'].includes(unknown.check)),
    guestReadings: check.checkGuests ? fullSummary.guestReadings : [],
    fileSystemReadings: check === fileSystems ? fullSummary.fileSystemReadings : {},
    signals: check === silentGuests ? fullSummary.signals : undefined,
  }

  const title = interpolate(strings.titleOfCheck, {
    check: check.title[locale.language],
    cluster: fullSummary.cluster,
    count: describeCount(summary, locale, 'one-check'),
  })
  const card = { ...healthCard(summary, locale, 'one-check'), title }
  const hasGaps = listGaps(summary.fileSystemReadings, locale).length > 0

  // Don't show green if part of this check's own subject couldn't be read, as that would claim it is fine.
  if (card.state === 'ok' && (hasGaps || summary.unknowns.length > 0)) card.state = 'info'
  // This check only covers the guests that are monitored for responses, so say which those are.
  if (check === silentGuests) {
    card.text ??= describeSignalCoverage(summary.signals, locale).join(' ')
    if (card.state === 'ok' && !isEveryGuestWatched(summary.signals)) card.state = 'info'
  }
  if (summary.active.length === 0) return card

  // Add the snooze buttons. Only findings that may be intended can be hidden for good.
  const snooze = writeSnoozeLine(check, summary.active)
  const buttons = [commandButton(`${snooze} for:7d`, strings.snoozeWeek)]
  const hideable = summary.active.filter(({ kind }) => kind.mayBeIntended)
  if (hideable.length > 0)
    buttons.push(commandButton(`${writeSnoozeLine(check, hideable)} forever:true`, strings.hideForGood))

  return { ...card, actions: [...(card.actions ?? []), ...buttons] }
}

/** Returns the `snooze` command for these findings, or for the whole check if their subjects don't fit in a command. */
function writeSnoozeLine({ id }: Check, findings: readonly ListedFinding[]): string {
  const subjects = findings.map(({ finding }) => finding.subject).join(',')
  const canBeTyped = subjects.length <= maxSubjectListLength && /^[\w./,-]+$/.test(subjects)
  return canBeTyped ? `snooze ${id} ${subjects}` : `snooze ${id}`
}

const isEveryGuestWatched = (signals: ClusterSignals | undefined): boolean =>
  isCurrent(signals) && Object.keys(signals.coverage.unwatchedCounts).length === 0

/** Lists the guests whose file systems couldn't be read, with advice for each reason. */
function buildGapFields({ fileSystemReadings }: Summary, locale: Locale): Field[] {
  return listGaps(fileSystemReadings, locale).map(({ guests, explained }) => ({
    name: `❔ ${texts[locale.language].unknown}`,
    value: `${joinSubjects(guests.map(formatGuestName), locale.language)}: ${explained}`,
  }))
}

export function joinSubjects(subjects: readonly string[], language: Language): string {
  return joinFirstNames([...new Set(subjects)], language, maxNamedSubjects)
}

/** Describes what couldn't be checked, with one line per reason and missing privileges first. */
export function describeUnknowns(
  { unknowns }: Summary,
  { language }: Locale,
  reasons: Record<Unknown['reason'], Template<'detail'>> = texts[language].reasons,
): string[] {
  const privilegesFirst = [
    ...unknowns.filter(({ reason }) => reason === 'privilege'),
    ...unknowns.filter(({ reason }) => reason !== 'privilege'),
  ]

  const byReason = new Map<string, Summary['unknowns']>()
  for (const unknown of privilegesFirst) {
    const reason = interpolate(reasons[unknown.reason], { detail: unknown.detail })
    if (!byReason.has(reason)) byReason.set(reason, [])
    byReason.get(reason)!.push(unknown)
  }

  return [...byReason].map(([reason, group]) => {
    const affectedChecks = checks.filter(({ id }) => group.some(({ check }) => check === id))
    const titles = affectedChecks.map(({ title }) => title[language])
    const subjects = joinSubjects(
      group.map(({ subject }) => subject),
      language,
    )
    return `${titles.join(', ')} (${subjects}): ${reason}`
  })
}

function describeSnoozed({ snoozed, snoozes }: Summary, locale: Locale): string {
  const strings = texts[locale.language]
  const isPermanent = ({ id }: ListedFinding): boolean => snoozes[id] === foreverMs
  function describe(group: ListedFinding[]): string {
    const check = group[0]!.check.title[locale.language]
    const subjects = joinSubjects(
      group.map(({ finding }) => finding.subject),
      locale.language,
    )
    if (group.every(isPermanent)) return interpolate(strings.hiddenForGood, { check, subjects })

    const untilMs = Math.min(...new Set(group.map(({ id }) => snoozes[id]!)))
    return interpolate(strings.snoozedUntil, { check, subjects, time: timestampMarkup(untilMs, locale) })
  }

  const temporary = snoozed.filter((listed) => !isPermanent(listed))
  return [temporary, snoozed.filter(isPermanent)]
    .flatMap((part) => groupFindings(part, 'check').map(describe))
    .join('; ')
}
