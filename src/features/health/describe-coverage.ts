/** Describes how much of a cluster the health checks have covered, for the cards that cards.ts builds. */

import { interpolate, type Locale } from '../../core/language.ts'
import { timestampMarkup } from '../../core/time.ts'
import { describeSignalCoverage, describeSignalGaps } from '../watch/signals/describe.ts'
import type { Summary } from './cards.ts'
import { describeFileSystemCoverage, listGaps } from './file-systems/coverage.ts'
import { texts } from './texts.ts'

/** Describes what was checked. */
export function describeChecked(summary: Summary, locale: Locale): string[] {
  const sentences = [
    ...describeCoverage(summary, locale),
    ...describeFileSystemCoverage(summary.fileSystemReadings, summary.checkedAtMs, locale),
  ]
  if (summary.signals) sentences.push(...describeSignalCoverage(summary.signals, locale))
  return sentences
}

/** Describes briefly what wasn't checked. Returns an empty string if there are no gaps. */
export function describeUnchecked(summary: Summary, locale: Locale): string {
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
