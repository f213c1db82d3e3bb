/**
 * Tells the reason for a change from the rest of its request.
 *
 * In "drain pve3, the fan is broken" the second clause has no effect on the plan, and the offer quotes it as the reason. In
 * "delete web, but keep its disks" and "reboot web after the backup" it would have one, so it is no reason and must be asked about.
 */

import { isPastDay } from './days.ts'
import { hasTerm, isGrammar, isWordOf, type Term } from './lexicon.ts'
import type { Match, MatchContext } from './match.ts'
import { takesRemarks } from './reading.ts'
import { isVague } from './weights.ts'
import { isUnknown, looksLikeName, type Word } from './words.ts'

/** These give the reason for a change also without a comma: "restart web it hangs". */
export const symptomTerms: Term[] = ['trouble', 'slow', 'down', 'failed', 'stopped', 'load', 'ack', 'help']

/** These make a clause a statement. */
const statementTerms: Term[] = ['be', 'subject', 'need', 'hello', 'thanks', 'unused', ...symptomTerms]

/** Besides unknown words, a remark about other things may have these: "ya terminó la práctica". */
const remarkTerms: Term[] = ['filler', 'to', 'space', 'done', 'lesson', 'fine', 'team', 'more']
const minWordsOfRemark = 3

export function listReasonWords(match: Match, context: MatchContext): Word[] {
  const listClause = (clause: number): Word[] => context.sentence.words.filter((word) => word.clause === clause)
  return [...match.asides].filter(({ clause }) => isReason(listClause(clause), match, context))
}

function isReason(words: readonly Word[], { keywords, pattern, used }: Match, { index }: MatchContext): boolean {
  const first = words[0]!
  const isBeforeOrder = keywords.every(({ clause }) => clause > first.clause)

  // An acknowledgement has no target that other words could change.
  if (pattern.terms.includes('ack') && words.length > 1) return true
  if (first.term === 'because') {
    if (isWordOf('condition', first)) return false
    if (isWordOf('objection', first)) return isBeforeOrder && isStatement(words)
    return !isWordOf('purpose', first) || !words.some((word) => looksLikeName(word) || isPastDay(word))
  }

  // "…, overwriting the original" is a part of the request, as the command's other phrases show.
  const isOwnWord = ({ term }: Word): boolean =>
    index.termsOf(pattern.entry).has(term) &&
    !isVague(term) &&
    !hasTerm({ term }, ...statementTerms, ...remarkTerms) &&
    !keywords.some((keyword) => keyword.term === term)
  if (words.some(({ term }) => term === 'when') || (!isBeforeOrder && words.some(isOwnWord))) return false
  if (isStatement(words)) return true

  // "The update went badly, roll web back" begins with what has happened.
  const isTarget = ({ thing }: Word): boolean =>
    thing !== undefined && [...used].some((word) => word.thing?.value === thing.value)
  if (words.some((word) => (word.thing && !isTarget(word)) || looksLikeName(word))) return false
  if (isBeforeOrder) return takesRemarks(pattern.entry) || !words.some(isOwnWord)

  const isSentence =
    words.length >= minWordsOfRemark &&
    !isWordOf('continuation', first) &&
    words.filter(({ term }) => !isGrammar(term)).length > 1
  const isIdle = (word: Word): boolean => isUnknown(word) || remarkTerms.includes(word.term) || isTarget(word)
  return (
    isSentence && (takesRemarks(pattern.entry) ? !words.some(({ form }) => form === 'imperative') : words.every(isIdle))
  )
}

const isStatement = (words: readonly Word[]): boolean =>
  words.some(
    (word) =>
      !isUnknown(word) && (statementTerms.includes(word.term) || isWordOf('work', word) || word.form === 'past'),
  )
