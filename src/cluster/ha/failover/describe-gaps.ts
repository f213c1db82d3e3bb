/**
 * Turns failover gaps (guests that HA couldn't restart if their node failed, see `gaps.ts`) into warnings for the user.
 *
 * Each warning says who is affected, as in "web1 would stay down if pve1 failed", then why, and then which commands
 * would fix it, if any. Guests with the same cause share a warning.
 */
import { joinInSentence } from '../../../core/cards/name-list.ts'
import { getLanguage, interpolate } from '../../../core/language.ts'
import { type Action, proposalButton } from '../../../core/message.ts'
import { describeReason } from '../../../core/observed.ts'
import type { Strings } from '../../../core/ports.ts'
import { vmidOfSid } from '../../guests/ha-state.ts'
import { describePrediction } from '../../guests/prediction.ts'
import type { ClusterModel } from '../cluster-model.ts'
import type { MigrationFacts } from '../migration.ts'
import type { FailoverGap } from './gaps.ts'
import { findRepairLines } from './repairs.ts'
import { failoverTexts } from './texts.ts'

export interface GapNotice {
  warnings: string[]
  /** A button for each fix that needs only a single command. */
  actions: Action[]
}

/** How many causes we explain in full. More wouldn't fit on a phone screen, so we only list the remaining guests. */
const maxExplainedCauses = 3

export function describeGaps(
  gaps: readonly FailoverGap[],
  { model, facts }: { model: ClusterModel; facts: MigrationFacts },
  strings: Strings,
): GapNotice {
  const language = getLanguage(strings)
  const texts = failoverTexts[language]
  // `describePrediction` returns two texts: what happens to the guest, and why. We only need the second.
  const explain = (gap: FailoverGap): string => describePrediction(gap, strings)[1]
  const joinNames = (subset: readonly FailoverGap[]): string =>
    joinInSentence(
      subset.map(({ name, sid }) => name || sid),
      language,
    )

  const causes = [...Map.groupBy(gaps, identifyCause).values()]
  const notice: GapNotice = { warnings: [], actions: [] }

  for (const sameCause of causes.slice(0, maxExplainedCauses)) {
    const gap = sameCause[0]!
    const names = joinNames(sameCause)
    const reason = explain(gap)
    // Say who is affected, and why. If the reasons differ in detail, give the first guest's as an example.
    const sentences: string[] = []

    if (gap.outcome === 'unknown') sentences.push(interpolate(texts.mayStayDown, { names }))
    else if (sameCause.length > 1) sentences.push(interpolate(texts.severalStayDown, { names }))
    else sentences.push(interpolate(texts.staysDown, { name: names, node: gap.from }))
    const isSharedReason = sameCause.every((other) => explain(other) === reason)
    sentences.push(isSharedReason ? reason : interpolate(texts.reasonOf, { name: gap.name, reason }))

    const repairCommands = findRepairLines(model, facts, sameCause)
    // Skip commands that the reason already includes, such as the one that ejects an ISO image.
    const unmentionedCommands = repairCommands.filter((line) => !reason.includes(line)).map((line) => `\`${line}\``)
    if (unmentionedCommands.length > 0)
      sentences.push(interpolate(texts.repair, { lines: unmentionedCommands.join(texts.andThen) }))
    const snapshots = facts.snapshot.migration?.snapshots.get(vmidOfSid(gap.sid))
    if (gap.code === 'local-disk' && snapshots?.isKnown === false)
      sentences.push(interpolate(texts.snapshotsUnread, { reason: describeReason(snapshots.reason, language) }))
    if (gap.cause === 'votes') sentences.push(texts.seeVotes)
    notice.warnings.push(sentences.reduce(appendSentence))

    const isNewButton = repairCommands.length === 1 && notice.actions.every(({ line }) => line !== repairCommands[0])
    if (isNewButton) notice.actions.push(proposalButton(repairCommands[0]!, interpolate(texts.repairButton, { names })))
  }

  const remainingGaps = causes.slice(maxExplainedCauses).flat()
  if (remainingGaps.length > 0)
    notice.warnings.push(interpolate(texts.furtherGaps, { names: joinNames(remainingGaps) }))

  // Tell the user if we couldn't read the scheduler setting, which determines the node that HA picks for a guest. The
  // prediction then assumes that HA picks a node on which the guest can't start, so the warning may be too pessimistic.
  const dependsOnTarget = gaps.some(({ cause, code }) => cause === 'hardware' || code === 'may-not-start')
  if (dependsOnTarget && model.scheduler === 'unknown') notice.warnings.push(texts.schedulerUnread)
  return notice
}

/**
 * Returns a grouping key. Guests blocked by the same rules share a key, but a hardware problem is specific to one
 * guest.
 */
function identifyCause({ sid, cause, code, values }: FailoverGap): string {
  return cause === 'hardware' ? sid : [code, values.rule, values.preference].join()
}

/** Appends a sentence. If the text has no final period (it ends with a command), the sentence starts on a new line. */
const appendSentence = (text: string, sentence: string): string =>
  `${text}${text.endsWith('.') ? ' ' : '\n'}${sentence}`
