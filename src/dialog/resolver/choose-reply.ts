/**
 * Decides how to reply to a chat message that isn't an exact command: which of its candidates may be shown, and whether
 * the best one is run, offered or asked about. resolve-line.ts carries out the decision.
 */

import type { Inventory } from '../../core/conversation.ts'
import type { UserError } from '../../core/errors.ts'
import type { Entry } from '../../syntax/catalogue.ts'
import type { Interpretation } from './interpret.ts'
import { hasLimit } from './limits.ts'
import type { Candidate } from './reading.ts'

export interface InterpretedLine {
  interpretation: Interpretation
  inventory: Inventory | undefined
  /** The exact command that the message starts with, if any. */
  typedCommand: Entry | undefined
  /** The error with which the message was rejected as an exact command. */
  refusal: UserError
  isExplained: boolean
  /** Whether the message says something like "I'm on it" under an alert, which needs no confirmation. */
  isAcknowledgement: boolean
}

/**
 * The score needed to reinterpret an invalid command without its arguments. This keeps `vm list prod` from running
 * `vm list`.
 */
const minScoreForTypedCommand = 0.8

/**
 * Returns the candidates that may be shown instead of the parser's error. An empty list means that the error applies.
 */
export function selectCandidates(
  { verdict, candidates, blocked, unaccounted, hasUnknownWords }: Interpretation,
  typedCommand: Entry | undefined,
  refusal: UserError,
): Candidate[] {
  const offered = blocked ? [blocked] : candidates
  const [first] = offered
  if (verdict === 'refrain' || !first) return []
  // "Drain and reboot pve2" is two requests, even though it starts like the exact command `drain NODE`.
  const hasSecondRequest = refusal.code === 'left-over' && unaccounted?.some(({ form }) => form === 'imperative')
  if (!typedCommand || hasLimit(unaccounted) || hasSecondRequest) return offered

  // Keep the error for a mistyped name (`vm start wbe`), since it suggests similar names. `vm start pve1` may be
  // reinterpreted.
  const isAboutName = /^unknown-(?:guest|node)/.test(refusal.code) && refusal.others.length === 0
  if (isAboutName && hasUnknownWords) return []

  // Likewise, don't drop an invalid value from a change that was typed as an exact command.
  if (refusal.code.startsWith('bad-') && first.isChange && first.entry.file === typedCommand.file) return []

  const dropsWords = first.line === typedCommand.path && first.line !== 'hello' && first.score < minScoreForTypedCommand
  return verdict === 'sure' && !dropsWords ? offered : []
}

/**
 * Returns which list (HA groups or ISO images) couldn't be fetched, if the sentence may refer to something on it.
 * Without the list, such a name looks like an unknown word, and we could propose the wrong change.
 */
export function findUnreadList(
  { inventory, interpretation }: InterpretedLine,
  first: Candidate,
): 'group' | 'iso' | undefined {
  if (!first.isChange) return undefined
  const isInDoubt = interpretation.verdict === 'partial'
  const mayName = {
    group:
      /^(?:ha|cluster) /.test(first.line) &&
      (isInDoubt || first.isIncomplete || first.entry.command.risk === 'destroys'),
    iso: 'iso' in first.entry.command.args.shape && (isInDoubt || 'image' in first.values),
  }
  return inventory?.unread?.find((list) => mayName[list])
}

/**
 * - `ask-about-words`: ask about the words that the change would ignore.
 * - `offer-unplanned`: offer each meaning of an ambiguous name, without a dry run.
 * - `explain`: show the plan of a change, because the message has `--explain`.
 * - `acknowledge`: run `incident ack` immediately.
 * - `answer-read`: run a read-only command immediately.
 * - `offer-previews`: do a dry run of each candidate, and offer them as buttons.
 */
type ReplyKind = 'ask-about-words' | 'offer-unplanned' | 'explain' | 'acknowledge' | 'answer-read' | 'offer-previews'

/** Returns what to do with the candidates, of which `first` is the best. */
export function chooseReply(line: InterpretedLine, first: Candidate): ReplyKind {
  const { verdict } = line.interpretation
  if (verdict === 'partial') return 'ask-about-words'
  if (verdict === 'ambiguous') return 'offer-unplanned'

  if (verdict === 'sure') {
    // `--explain` is safe to run immediately, except for commands that do their work while planning.
    const mayExplain = first.isChange && !first.entry.command.alsoNeeds?.includes('click-after-sentence')
    if (line.isExplained && mayExplain) return 'explain'
    if (line.isAcknowledgement && first.entry.path === 'incident ack') return 'acknowledge'
  }

  // `nearest` is the closest read-only command to a question or a negation.
  const isCompleteGuess = verdict === 'nearest' && !first.isIncomplete
  const isConfident = verdict === 'sure' || isCompleteGuess
  return isConfident && !first.isChange ? 'answer-read' : 'offer-previews'
}
