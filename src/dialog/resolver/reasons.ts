/**
 * Tells the reason for a change from the rest of its request.
 *
 * In "drain pve3, the fan is broken" the second clause has no effect on the plan, and the offer quotes it as the reason. In
 * "delete web, but keep its disks" and "reboot web after the backup" it would have one, so it is no reason and must be asked about.
 */

import { normalizeWord } from '../../core/normalize-word.ts'
import { isPastDay } from './days.ts'
import { isGrammar } from './lexicon.ts'
import type { Match, MatchContext } from './match.ts'
import { takesRemarks } from './reading.ts'
import { isVague } from './weights.ts'
import { isUnknown, looksLikeName, type Word } from './words.ts'

/** These give the reason for a change also without a comma: "restart web it hangs". */
export const symptomTerms = ['trouble', 'slow', 'down', 'failed', 'stopped', 'load', 'ack', 'help']

/** These make a clause a statement. */
const statementTerms = ['be', 'subject', 'need', 'hello', 'thanks', 'unused', ...symptomTerms]

/** Besides unknown words, a remark about other things may have these: "ya terminó la práctica". */
const remarkTerms = ['filler', 'to', 'space', 'done', 'lesson', 'fine', 'team', 'more']
const minWordsOfRemark = 3

/** "Drain pve3, hay que cambiar la fuente" tells of work that people will do. */
const dutyPattern =
  /^(?:vamos a|hay que|tenemos que|tengo que|toca|gotta|have to|we['’]re|swapping|replacing|patching|fixing)$/i

/** What follows says when the change is wanted. */
export const conditionPattern = /^(?:after|until|while|despues|hasta|mientras|sin que)$/
const objectionPattern = /^(?:but|pero)$/
/** What follows may be a purpose as well as a value: "para el proveedor", "para pve4". */
const purposePattern = /^(?:for .*|para|before|antes)$/
/** What follows goes on with the request: ", also the mail server". */
const continuationPattern = /^(?:to|on|in|at|from|with|using|also|only|just|then|al?|en|del?|desde|con|tambien|solo)$/

export function listReasonWords(match: Match, context: MatchContext): Word[] {
  const listClause = (clause: number): Word[] => context.sentence.words.filter((word) => word.clause === clause)
  return [...match.asides].filter(({ clause }) => isReason(listClause(clause), match, context))
}

function isReason(words: readonly Word[], { keywords, pattern, used }: Match, { index }: MatchContext): boolean {
  const first = words[0]!
  const opening = normalizeWord(first.text)
  const isBeforeOrder = keywords.every(({ clause }) => clause > first.clause)

  // An acknowledgement has no target that other words could change.
  if (pattern.terms.includes('ack') && words.length > 1) return true
  if (first.term === 'because') {
    if (conditionPattern.test(opening)) return false
    if (objectionPattern.test(opening)) return isBeforeOrder && isStatement(words)
    return !purposePattern.test(opening) || !words.some((word) => looksLikeName(word) || isPastDay(word))
  }

  // "…, overwriting the original" is a part of the request, as the command's other phrases show.
  const isOwnWord = ({ term }: Word): boolean =>
    index.termsOf(pattern.entry).has(term) &&
    !isVague(term) &&
    ![...statementTerms, ...remarkTerms].includes(term) &&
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
    !continuationPattern.test(opening) &&
    words.filter(({ term }) => !isGrammar(term)).length > 1
  const isIdle = (word: Word): boolean => isUnknown(word) || remarkTerms.includes(word.term) || isTarget(word)
  return (
    isSentence && (takesRemarks(pattern.entry) ? !words.some(({ form }) => form === 'imperative') : words.every(isIdle))
  )
}

const isStatement = (words: readonly Word[]): boolean =>
  words.some(
    (word) =>
      !isUnknown(word) && (statementTerms.includes(word.term) || dutyPattern.test(word.text) || word.form === 'past'),
  )
