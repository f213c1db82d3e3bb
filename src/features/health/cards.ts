/**
 * Renders the report of a cluster's health checks: as a card for all checks, as the card of one check, and as one line
 * in the `status` command.
 *
 * A finding is something that is wrong, such as an old backup; people can snooze it for a time. An "unknown" is
 * something that could not be checked. A card is green only without active findings and without a failed read. What
 * cannot be read on a healthy cluster either, such as a VM without an agent, is named and leaves it green. Chat
 * platforms limit a message's size, so what does not fit is attached as a file.
 *
 * People see one line for each cause, and then what was not checked. What was checked is on the card of each check.
 */

import { describeTokenFault, tokenTexts } from '../../cluster/access/token-faults.ts'
import { asDetail } from '../../core/cards/marks.ts'
import { joinFirstNames } from '../../core/cards/name-list.ts'
import { interpolate, type Language, type Locale } from '../../core/language.ts'
import { type Action, commandButton, type Field, type Message, optionalField, type State } from '../../core/message.ts'
import type { Template } from '../../core/placeholders.ts'
import type { Services } from '../../core/services.ts'
import { timestampMarkup, timestampsAsText } from '../../core/time.ts'
import { describeSignalCoverage, describeSignalGaps, isCurrent } from '../watch/signals/describe.ts'
import type { ClusterSignals } from '../watch/signals/signals.ts'
import { type CardScope, listCauses, showCauses } from './cause-lines.ts'
import { maxNamesPerCause } from './causes.ts'
import { type Check, type FindingKind, findingId } from './check.ts'
import { fileSystems } from './checks/file-systems.ts'
import { findSilentGuests, silentGuests } from './checks/silent-guests.ts'
import { toTokenFinding } from './checks/tokens.ts'
import { checks } from './checks.ts'
import { describeFileSystemCoverage, formatGuestName, isUnread, listGaps } from './file-systems/coverage.ts'
import { describeFinding, showFindings } from './finding-lines.ts'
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

/** A report as people see it. */
export interface Summary {
  cluster: string
  checkedAtMs: number
  active: ListedFinding[]
  snoozed: ListedFinding[]
  snoozes: Snoozes
  /** What could not be checked, and why. */
  unknowns: Reading['unknowns']
  /** Not all guests are read in each check. One that was never read has `readAtMs` 0. */
  guestReadings: Reading[]
  fileSystemReadings: FileSystemReadings
  /** Which guests are watched for answers. It is absent where no worker asks them, and on the cards of other checks. */
  signals?: ClusterSignals | undefined
}

/** Slack shows no more. */
const maxButtons = 10
const maxUnknownLines = 4
const maxNamedSubjects = 6
const maxLinesInFile = 1000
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

  // Tokens are tested far more often than a report is made, so their faults are not stored in it.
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
    fileSystemReadings: report.ofFileSystems ?? {},
    signals,
  }
}

/** Whether all was read that can be. Disks behind a RAID controller never have SMART data. */
export const isFullyRead = ({ unknowns, guestReadings, fileSystemReadings }: Summary): boolean =>
  unknowns.every(({ reason }) => reason === 'no-smart') &&
  guestReadings.every(({ readAtMs }) => readAtMs > 0) &&
  !Object.values(fileSystemReadings).some(isUnread)

/** Counts the findings in words, such as `3 findings (1 critical)`. Those with one cause count once. */
export function describeCount(summary: Summary, locale: Locale, scope: CardScope = 'all-checks'): string {
  const counted = listCauses(summary.active, scope, { ...locale, checkedAtMs: summary.checkedAtMs })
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

  let findings = interpolate([strings.none, strings.one][count] ?? strings.many, { count })
  if (criticalCount > 0) findings = interpolate(strings.critical, { findings, count: criticalCount })
  return isComplete ? findings : interpolate(strings.partlyUnknown, { findings })
}

function chooseState(summary: Summary): State {
  if (summary.active.some(({ kind }) => kind.severity !== 'notice')) return 'warning'
  return summary.active.length === 0 && isFullyRead(summary) ? 'ok' : 'info'
}

/** The line for `status`, from the last check. It asks nothing of the cluster. */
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

  const fault = faults.find((candidate) => (snoozes[findingId(toTokenFinding(candidate))] ?? 0) <= health.now())
  if (fault) {
    const problem = interpolate(tokenTexts[locale.language].inStatusTitle, { kind: fault.kind })
    return { name: strings.health, value: describeTokenFault(fault, locale.language), state: 'warning', problem }
  }
  if (!report) return { name: strings.health, value: strings.notChecked, state: 'info' }

  const summary = await summarize(health, cluster, report)
  const storedCount = summary.active.length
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

export function healthCard(summary: Summary, locale: Locale, scope: CardScope = 'all-checks'): Message {
  const { cluster, checkedAtMs, active } = summary
  const strings = texts[locale.language]
  const context = { ...locale, checkedAtMs }
  const { fields, actions, omitted } = showFindings(active, context)
  const causes = showCauses(active, scope, context)
  const unknownLines = describeUnknowns(summary, locale)
  const otherFields = [
    ...unknownLines.slice(0, maxUnknownLines).map((value) => ({ name: `❔ ${strings.unknown}`, value })),
    ...optionalField(strings.snoozed, describeSnoozed(summary, locale)).map(asDetail),
  ]
  if (scope === 'one-check') otherFields.push(...buildGapFields(summary, locale))
  const unchecked = optionalField(
    `❔ ${strings.unchecked}`,
    scope === 'all-checks' && describeUnchecked(summary, locale),
  )

  const card: Message = {
    title: interpolate(strings.title, { cluster, count: describeCount(summary, locale) }),
    state: chooseState(summary),
    fields: [...fields, ...otherFields],
    actions: mergeButtons(actions.slice(0, maxButtons), causes.actions),
    abridged: { fields: [...causes.fields, ...otherFields, ...unchecked], actions: causes.actions },
  }

  // With one address, a QDevice's votes can never all be read. For programs, such a site stays `ok`.
  const unknowns = summary.unknowns.filter(({ reason }) => reason !== 'out-of-reach')
  if (card.state === 'info' && chooseState({ ...summary, unknowns }) === 'ok') {
    card.state = 'ok'
    card.isPartlyUnknown = true
  }

  const sentences = [
    ...describeCoverage(summary, locale),
    ...describeFileSystemCoverage(summary.fileSystemReadings, checkedAtMs, locale),
    ...(summary.signals ? describeSignalCoverage(summary.signals, locale) : []),
  ]
  const shownSentences = scope === 'one-check' ? [...sentences] : []

  // What does not fit on the card is attached as a file.
  const omittedUnknownCount = unknownLines.slice(maxUnknownLines).length
  if (omitted.length + causes.omittedCount + omittedUnknownCount > 0 || causes.longestCount > maxNamesPerCause) {
    const findingLines = active.slice(0, maxLinesInFile).map((finding) => describeFinding(finding, context))
    card.files = [{ name: 'health.txt', text: timestampsAsText([...findingLines, ...unknownLines].join('\n')) }]
    sentences.push(...describeOmitted(omitted.length + omittedUnknownCount, summary, locale))
    shownSentences.push(...describeOmitted(causes.omittedCount + omittedUnknownCount, summary, locale))
  }

  if (sentences.length > 0) card.text = sentences.join(' ')
  if (shownSentences.length > 0) card.abridged!.text = shownSentences.join(' ')
  return card
}

function describeOmitted(count: number, { active }: Summary, { language }: Locale): string[] {
  if (count === 0) return []

  const sentences = [interpolate(texts[language].omitted, { count })]
  if (active.length > maxLinesInFile) sentences.push(interpolate(texts[language].fileLimit, { count: maxLinesInFile }))
  return sentences
}

/** A click is looked up among the buttons for programs, so those include the buttons that people see. */
const mergeButtons = (forPrograms: readonly Action[], shown: readonly Action[]): Action[] => [
  ...forPrograms,
  ...shown.filter(({ id }) => !forPrograms.some((action) => action.id === id)),
]

function describeUnchecked(summary: Summary, locale: Locale): string {
  const sentences = describeCoverage(summary, locale)
  const reasons = listGaps(summary.fileSystemReadings, locale).map(({ guests, brief }) => `${guests.length} ${brief}`)
  if (reasons.length > 0)
    sentences.push(interpolate(texts[locale.language].uncheckedFileSystems, { reasons: reasons.join(', ') }))
  if (summary.signals) sentences.push(...describeSignalGaps(summary.signals, locale))
  return sentences.join(' ')
}

/** The card of one check, which also has buttons to snooze its findings. */
export function checkCard(fullSummary: Summary, check: Check, locale: Locale): Message {
  const strings = texts[locale.language]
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
  const abridged = card.abridged!
  const hasGaps = listGaps(summary.fileSystemReadings, locale).length > 0

  // Here green would be a verdict on the very thing that cannot be seen.
  if (card.state === 'ok' && (hasGaps || summary.unknowns.length > 0)) card.state = 'info'
  if (check === silentGuests) {
    card.text ??= describeSignalCoverage(summary.signals, locale).join(' ')
    abridged.text ??= describeSignalCoverage(summary.signals, locale).join(' ')
    if (card.state === 'ok' && !isEveryGuestWatched(summary.signals)) card.state = 'info'
  }
  if (summary.active.length === 0) return card

  const snooze = writeSnoozeLine(check, summary.active)
  const buttons = [
    commandButton(`${snooze} for:7d`, strings.snoozeWeek),
    commandButton(`${snooze} for:30d`, strings.snoozeMonth),
  ]
  const hideable = summary.active.filter(({ kind }) => kind.mayBeIntended)
  if (hideable.length > 0)
    buttons.push(commandButton(`${writeSnoozeLine(check, hideable)} forever:true`, strings.hideForGood))

  abridged.actions = [...abridged.actions!, ...buttons]
  return { ...card, actions: mergeButtons(card.actions!.slice(0, maxButtons - buttons.length), abridged.actions) }
}

function writeSnoozeLine({ id }: Check, findings: readonly ListedFinding[]): string {
  const subjects = findings.map(({ finding }) => finding.subject).join(',')
  const canBeTyped = subjects.length <= maxSubjectListLength && /^[\w./,-]+$/.test(subjects)
  return canBeTyped ? `snooze ${id} ${subjects}` : `snooze ${id}`
}

const isEveryGuestWatched = (signals: ClusterSignals | undefined): boolean =>
  isCurrent(signals) && Object.keys(signals.coverage.unwatchedCounts).length === 0

/** Names the guests whose file systems are unknown, with what to do about it. */
function buildGapFields({ fileSystemReadings }: Summary, locale: Locale): Field[] {
  return listGaps(fileSystemReadings, locale).map(({ guests, explained }) => ({
    name: `❔ ${texts[locale.language].unknown}`,
    value: `${joinSubjects(guests.map(formatGuestName), locale.language)}: ${explained}`,
  }))
}

export function joinSubjects(subjects: readonly string[], language: Language): string {
  return joinFirstNames([...new Set(subjects)], language, maxNamedSubjects)
}

/** One line for each reason, missing privileges first. */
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
  const isForGood = ({ id }: ListedFinding): boolean => snoozes[id] === foreverMs
  function describe(group: ListedFinding[]): string {
    const check = group[0]!.check.title[locale.language]
    const subjects = joinSubjects(
      group.map(({ finding }) => finding.subject),
      locale.language,
    )
    if (group.every(isForGood)) return interpolate(strings.hiddenForGood, { check, subjects })

    const untilMs = Math.min(...new Set(group.map(({ id }) => snoozes[id]!)))
    return interpolate(strings.snoozedUntil, { check, subjects, time: timestampMarkup(untilMs, locale) })
  }

  const forATime = snoozed.filter((listed) => !isForGood(listed))
  return [forATime, snoozed.filter(isForGood)].flatMap((part) => groupFindings(part, 'check').map(describe)).join('; ')
}

/** Says how many guests were read and when, unless all were read now. */
function describeCoverage({ guestReadings, checkedAtMs }: Summary, locale: Locale): string[] {
  const strings = texts[locale.language]
  const olderTimes = guestReadings.map(({ readAtMs }) => readAtMs).filter((readAtMs) => readAtMs < checkedAtMs)
  if (olderTimes.length === 0) return []

  const earlierTimes = olderTimes.filter((readAtMs) => readAtMs > 0)
  const neverCount = olderTimes.length - earlierTimes.length
  const nowCount = guestReadings.length - olderTimes.length

  const sentences = [interpolate(strings.coverage, { nowCount, count: guestReadings.length })]
  if (earlierTimes.length > 0) {
    const oldestMs = Math.min(...new Set(earlierTimes))
    sentences.push(
      interpolate(strings.coverageEarlier, { count: earlierTimes.length, time: timestampMarkup(oldestMs, locale) }),
    )
  }
  if (neverCount > 0) sentences.push(interpolate(strings.coverageNever, { count: neverCount }))
  return sentences
}
