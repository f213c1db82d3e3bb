/** Words failover gaps (gaps.ts) as the warnings of a plan or a finished job, each with the line that repairs it. */
import { joinInSentence } from '../../../core/cards/name-list.ts'
import { getLanguage, interpolate } from '../../../core/language.ts'
import { type Action, proposalButton } from '../../../core/message.ts'
import type { Strings } from '../../../core/ports.ts'
import { groupBy } from '../../../core/values/group-by.ts'
import { describePrediction } from '../../guests/prediction.ts'
import type { ClusterModel } from '../cluster-model.ts'
import type { MigrationFacts } from '../migration.ts'
import type { FailoverGap } from './gaps.ts'
import { findRepairLines } from './repairs.ts'
import { failoverTexts } from './texts.ts'

export interface GapNotice {
  warnings: string[]
  /** A button for each repair that takes only one line. */
  actions: Action[]
}

/** More warnings would not fit on a phone. The remaining guests are only named. */
const maxExplainedCauses = 3

export function describeGaps(
  gaps: readonly FailoverGap[],
  { model, facts }: { model: ClusterModel; facts: MigrationFacts },
  strings: Strings,
): GapNotice {
  const language = getLanguage(strings)
  const texts = failoverTexts[language]
  const explain = (gap: FailoverGap): string => describePrediction(gap, strings)[1]
  const joinNames = (some: readonly FailoverGap[]): string =>
    joinInSentence(
      some.map(({ name, sid }) => name || sid),
      language,
    )

  const causes = [...groupBy(gaps, identifyCause).values()]
  const notice: GapNotice = { warnings: [], actions: [] }

  for (const sameCause of causes.slice(0, maxExplainedCauses)) {
    const gap = sameCause[0]!
    const names = joinNames(sameCause)
    const reason = explain(gap)
    const sentences: string[] = []

    if (gap.outcome === 'unknown') sentences.push(interpolate(texts.mayStayDown, { names }))
    else if (sameCause.length > 1) sentences.push(interpolate(texts.severalStayDown, { names }))
    else sentences.push(interpolate(texts.staysDown, { name: names, node: gap.from }))
    const isSharedReason = sameCause.every((other) => explain(other) === reason)
    sentences.push(isSharedReason ? reason : interpolate(texts.reasonOf, { name: gap.name, reason }))

    const lines = findRepairLines(model, facts, sameCause)
    // Some reasons end with a line of their own, such as the one that ejects an ISO image.
    const unsaidLines = lines.filter((line) => !reason.includes(line)).map((line) => `\`${line}\``)
    if (unsaidLines.length > 0) sentences.push(interpolate(texts.repair, { lines: unsaidLines.join(texts.andThen) }))
    if (gap.cause === 'votes') sentences.push(texts.seeVotes)
    notice.warnings.push(sentences.reduce(appendSentence))

    const isNewButton = lines.length === 1 && notice.actions.every(({ line }) => line !== lines[0])
    if (isNewButton) notice.actions.push(proposalButton(lines[0]!, interpolate(texts.repairButton, { names })))
  }

  const further = causes.slice(maxExplainedCauses).flat()
  if (further.length > 0) notice.warnings.push(interpolate(texts.furtherGaps, { names: joinNames(further) }))
  return notice
}

/** Guests that the same rules hold back share a warning, but each guest's hardware needs a repair of its own. */
function identifyCause({ sid, cause, code, values }: FailoverGap): string {
  return cause === 'hardware' ? sid : [code, values.rule, values.preference].join()
}

/** A text that ends with a command has no full stop, so the next sentence gets a line of its own. */
const appendSentence = (text: string, sentence: string): string =>
  `${text}${text.endsWith('.') ? ' ' : '\n'}${sentence}`
