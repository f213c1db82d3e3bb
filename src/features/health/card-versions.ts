/**
 * Builds the content of the two versions of a health card: the full one for API clients and the abridged one for users.
 * Whatever doesn't fit goes into an attached file. `healthCard` in cards.ts combines these parts into one message.
 */

import { interpolate, type Locale } from '../../core/language.ts'
import { type Action, type AttachedFile, type Field, optionalField } from '../../core/message.ts'
import { timestampMarkup, timestampsAsText } from '../../core/time.ts'
import { describeSignalCoverage, describeSignalGaps } from '../watch/signals/describe.ts'
import type { Summary } from './cards.ts'
import { type CardScope, showCauses } from './cause-lines.ts'
import { maxNamesPerCause } from './causes.ts'
import { describeFileSystemCoverage, listGaps } from './file-systems/coverage.ts'
import { describeFinding, showFindings } from './finding-lines.ts'
import { texts } from './texts.ts'

const maxLinesInFile = 1000

/** The fields about unknowns and snoozed findings, which follow the findings in both versions of a card. */
export interface CardNotes {
  fields: Field[]
  /** The number of lines about unknowns that didn't fit. */
  omittedCount: number
}

/** The content of a card's full or abridged version. */
interface Version {
  fields: Field[]
  actions: Action[]
  sentences: string[]
  /** Whether something didn't fit, so that the full list has to be attached as a file. */
  needsFile: boolean
}

/** Builds the version for API clients, which lays out the findings in full. */
export function buildFullVersion(summary: Summary, notes: CardNotes, locale: Locale): Version {
  const findings = showFindings(summary.active, { ...locale, checkedAtMs: summary.checkedAtMs })
  const omittedCount = findings.omitted.length + notes.omittedCount

  return {
    fields: [...findings.fields, ...notes.fields],
    actions: findings.actions,
    sentences: [...describeChecked(summary, locale), ...describeOmitted(omittedCount, summary, locale)],
    needsFile: omittedCount > 0,
  }
}

/** Builds the version for users, which groups the findings by cause. */
export function buildAbridgedVersion(summary: Summary, notes: CardNotes, locale: Locale, scope: CardScope): Version {
  const causes = showCauses(summary.active, scope, { ...locale, checkedAtMs: summary.checkedAtMs })
  const omittedCount = causes.omittedCount + notes.omittedCount

  const fields = [...causes.fields, ...notes.fields]
  if (scope === 'all-checks')
    fields.push(...optionalField(`❔ ${texts[locale.language].unchecked}`, describeUnchecked(summary, locale)))
  const checked = scope === 'one-check' ? describeChecked(summary, locale) : []

  return {
    fields,
    actions: causes.actions,
    sentences: [...checked, ...describeOmitted(omittedCount, summary, locale)],
    needsFile: omittedCount > 0 || causes.longestCount > maxNamesPerCause,
  }
}

/** Builds the file with the full list of findings and unknowns. */
export function buildFindingsFile(
  { active, checkedAtMs }: Summary,
  unknownLines: readonly string[],
  locale: Locale,
): AttachedFile {
  const context = { ...locale, checkedAtMs }
  const findingLines = active.slice(0, maxLinesInFile).map((finding) => describeFinding(finding, context))
  return { name: 'health.txt', text: timestampsAsText([...findingLines, ...unknownLines].join('\n')) }
}

function describeOmitted(count: number, { active }: Summary, { language }: Locale): string[] {
  if (count === 0) return []

  const sentences = [interpolate(texts[language].omitted, { count })]
  if (active.length > maxLinesInFile) sentences.push(interpolate(texts[language].fileLimit, { count: maxLinesInFile }))
  return sentences
}

/** Describes what was checked. */
function describeChecked(summary: Summary, locale: Locale): string[] {
  const sentences = [
    ...describeCoverage(summary, locale),
    ...describeFileSystemCoverage(summary.fileSystemReadings, summary.checkedAtMs, locale),
  ]
  if (summary.signals) sentences.push(...describeSignalCoverage(summary.signals, locale))
  return sentences
}

/** Describes briefly what wasn't checked. Returns an empty string if there are no gaps. */
function describeUnchecked(summary: Summary, locale: Locale): string {
  const sentences = describeCoverage(summary, locale)
  const reasons = listGaps(summary.fileSystemReadings, locale).map(({ guests, brief }) => `${guests.length} ${brief}`)
  if (reasons.length > 0)
    sentences.push(interpolate(texts[locale.language].uncheckedFileSystems, { reasons: reasons.join(', ') }))
  if (summary.signals) sentences.push(...describeSignalGaps(summary.signals, locale))
  return sentences.join(' ')
}

/** Describes how many guests were read and when. Returns nothing if all of them were read in this run. */
function describeCoverage({ guestReadings, checkedAtMs }: Summary, locale: Locale): string[] {
  const strings = texts[locale.language]
  const olderTimes = guestReadings.map(({ readAtMs }) => readAtMs).filter((readAtMs) => readAtMs < checkedAtMs)
  if (olderTimes.length === 0) return []

  // A `readAtMs` of 0 means that the guest has never been read.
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
