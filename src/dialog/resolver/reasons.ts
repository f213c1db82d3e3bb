/**
 * Decides whether an extra clause in a free-text request is merely the reason for the change, and so can be ignored.
 *
 * In "drain pve3, the fan is broken", the second clause doesn't affect the plan, so the reply just quotes it. In
 * "delete web, but keep its disks" or "reboot web after the backup", it does affect what the user wants, so we have to
 * ask about it.
 */

import { isPastDay } from './days.ts'
import { hasTerm, isGrammar, isWordOf, type Term } from './lexicon.ts'
import type { Match, MatchContext } from './match.ts'
import { takesRemarks } from './reading.ts'
import { isVague } from './weights.ts'
import { isUnknown, looksLikeName, type Word } from './words.ts'

/** Terms that describe a problem. They count as a reason even without a comma, as in "restart web it hangs". */
export const symptomTerms: Term[] = ['trouble', 'slow', 'down', 'failed', 'stopped', 'load', 'ack', 'help']

/** Terms that show that a clause is a statement rather than part of the request. */
const statementTerms: Term[] = ['be', 'subject', 'need', 'hello', 'thanks', 'unused', ...symptomTerms]

/**
 * Terms that an unrelated remark may contain besides unknown words, as in "ya terminó la práctica" (the lab is over).
 */
const remarkTerms: Term[] = ['filler', 'to', 'space', 'done', 'lesson', 'fine', 'team', 'more']
const minWordsOfRemark = 3

/** Returns the words of the match's side clauses (`asides`) that only give a reason. */
export function listReasonWords(match: Match, context: MatchContext): Word[] {
  const listClause = (clause: number): Word[] => context.sentence.words.filter((word) => word.clause === clause)
  return [...match.asides].filter(({ clause }) => isReason(listClause(clause), match, context))
}

/** Returns whether a clause, given as its words, is only a reason or remark. */
function isReason(words: readonly Word[], { keywords, pattern, used }: Match, { index }: MatchContext): boolean {
  const first = words[0]!
  const precedesRequest = keywords.every(({ clause }) => clause > first.clause)

  // An acknowledgement has no target, so other words can't change its meaning.
  if (pattern.terms.includes('ack') && words.length > 1) return true
  // The term `because` covers various conjunctions. A condition is never a reason, an objection only as a statement
  // before the request, and a purpose only if it has no name or day.
  if (first.term === 'because') {
    if (isWordOf('condition', first)) return false
    if (isWordOf('objection', first)) return precedesRequest && isStatement(words)
    return !isWordOf('purpose', first) || !words.some((word) => looksLikeName(word) || isPastDay(word))
  }

  // A word from the command's other phrases, as in "…, overwriting the original", makes the clause part of the request.
  const isCommandWord = ({ term }: Word): boolean =>
    index.termsOf(pattern.entry).has(term) &&
    !isVague(term) &&
    !hasTerm({ term }, ...statementTerms, ...remarkTerms) &&
    !keywords.some((keyword) => keyword.term === term)
  if (words.some(({ term }) => term === 'when') || (!precedesRequest && words.some(isCommandWord))) return false
  if (isStatement(words)) return true

  // A clause such as the first in "the update went badly, roll web back" describes what happened. It isn't a reason if
  // it has a value that the command didn't use.
  const isTarget = ({ thing }: Word): boolean =>
    thing !== undefined && [...used].some((word) => word.thing?.value === thing.value)
  if (words.some((word) => (word.thing && !isTarget(word)) || looksLikeName(word))) return false
  if (precedesRequest) return takesRemarks(pattern.entry) || !words.some(isCommandWord)

  // A clause after the request must be a full remark, with nothing that could be an instruction.
  const isSentence =
    words.length >= minWordsOfRemark &&
    !isWordOf('continuation', first) &&
    words.filter(({ term }) => !isGrammar(term)).length > 1
  const isHarmless = (word: Word): boolean => isUnknown(word) || remarkTerms.includes(word.term) || isTarget(word)
  return (
    isSentence &&
    (takesRemarks(pattern.entry) ? !words.some(({ form }) => form === 'imperative') : words.every(isHarmless))
  )
}

const isStatement = (words: readonly Word[]): boolean =>
  words.some(
    (word) =>
      !isUnknown(word) && (statementTerms.includes(word.term) || isWordOf('work', word) || word.form === 'past'),
  )
