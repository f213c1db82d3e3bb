/** Describes one finding of the health checks, for the health cards, their attached file and `quorum check`. */

import { andMore } from '../../core/cards/name-list.ts'
import { interpolate, interpolateUnchecked, type Locale } from '../../core/language.ts'
import { formatDay, timestampMarkup } from '../../core/time.ts'
import type { ListedFinding } from './report.ts'
import { texts } from './texts.ts'

/** The reader's locale, and when the latest run of the checks began. Older findings are shown with their date. */
export interface LineContext extends Locale {
  checkedAtMs: number
}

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
