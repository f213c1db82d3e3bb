/**
 * Finds the words of a sentence that a command does not use. They are always named, and never dropped.
 *
 * "Move web to pve4" fits the phrase `move {guest}`, but a move to any other node is not what was asked. So a change is planned
 * only if its unused words are a reason or small talk. Any other is "unaccounted", and gets the command's form instead.
 */

import { normalizeWord } from '../../core/normalize-word.ts'
import { parseDurationMs } from '../../core/values/duration.ts'
import { findRefusingArgument } from './addresses.ts'
import { isPastDay } from './days.ts'
import { hasTerm, isGrammar, isWordOf } from './lexicon.ts'
import { listUnmatchedWords, type Match, type MatchContext } from './match.ts'
import { listReasonWords, symptomTerms } from './reasons.ts'
import { isLooseTimeWord, postpones } from './time-of-change.ts'
import { isVague, viewingTerms } from './weights.ts'
import { isDottedNumber, isName, isUnknown, looksLikeName, type Word } from './words.ts'

export const isPlural = ({ text }: Word): boolean => /s$/i.test(text)

/** Such a phrase is a question itself, and its command answers it: "any updates?" */
export const isQuestion = ({ pattern }: Match): boolean => pattern.text.endsWith('?')

/** The words that the card of an answer or an offer names. A clause of which nothing is used is named whole. */
export function listUnusedWords(match: Match, { sentence, index }: MatchContext): Word[] {
  const isOwn = (word: Word): boolean =>
    index.isFillerOf(match.entry, word) || (index.termsOf(match.pattern.entry).has(word.term) && !word.isCorrected)
  const isIdle = (word: Word): boolean =>
    !hasTerm(word, 'not', 'later') && !isPastDay(word) && (isGrammar(word.term) || isVague(word.term) || isOwn(word))
  const unused = listUnmatchedWords(match, sentence).filter((word) => !isIdle(word))

  const reaches = (words: Word[], { clause }: Word): boolean => words.some((word) => word.clause === clause)
  const used = [...match.used]
  return sentence.words.filter((word) => (reaches(used, word) ? unused.includes(word) : reaches(unused, word)))
}

export function listUnaccountedWords(match: Match, context: MatchContext): Word[] {
  const reason = new Set(listReasonWords(match, context))

  const dropped = listUnmatchedWords(match, context.sentence).filter((word) => {
    if (!reason.has(word)) return !canBeLeftOut(word, match, context)

    // In "roll back web, it worked yesterday" the day may be what matters most.
    const isWantedDay = isPastDay(word) && 'day' in match.entry.command.args.shape
    return isWantedDay || postpones(word, context.sentence)
  })

  // In "create test1" the name may be a slip, or a guest that was meant in another way. Proxmox would make a second one.
  const isTakenName = ({ text, thing }: Word): boolean =>
    'vmid' in match.entry.command.args.shape && thing?.guest !== undefined && text === match.values.name
  const isUnnamedGroup = ({ term }: Word): boolean =>
    term === 'group' && match.emptyPlaces.includes('group') && 'guest' in match.values
  // All words of the past are one term, so a phrase with "someone" would take "yesterday" for it.
  const swallowed = match.keywords.filter(
    (word) => isPastDay(word) && !match.pattern.text.includes(word.text.toLowerCase()),
  )
  const isUnfitAddress = (word: Word): boolean => findRefusingArgument(word, match) !== undefined
  const misused = [...match.used].filter(
    (word) => isTakenName(word) || isUnnamedGroup(word) || isRounded(word, match) || isUnfitAddress(word),
  )
  return [...dropped, ...swallowed, ...misused]
}

/** The command allows only some durations, and would take another one than this. */
const isRounded = ({ thing }: Word, { values }: Match): boolean =>
  thing?.kind === 'duration' && values.for !== undefined && parseDurationMs(values.for) !== parseDurationMs(thing.value)

function canBeLeftOut(word: Word, match: Match, { sentence, index }: MatchContext): boolean {
  const { term, thing, form } = word
  const { command } = match.entry
  const used = [...match.used]
  const isRelated = index.termsOf(match.pattern.entry, match.pattern.args).has(term)
  const before = normalizeWord(sentence.words[sentence.words.indexOf(word) - 1]?.text ?? '')

  const hasTarget = used.some((one) => one.thing?.guest || one.thing?.kind === 'node')
  const isBeneficiary = !hasTarget || /^(?:for|para|por)$/.test(before)

  if (index.isFillerOf(match.entry, word) && !isPastDay(word)) return true
  // "Accounting needs a vm called erp" and "a vm for dns" only say what it is for.
  const isPurpose = before === 'for' || (word === sentence.words[0] && sentence.words[1]?.term === 'need')
  if (isPurpose && match.entry.path.endsWith(' create') && !thing && !isPastDay(word) && term !== 'later') return true
  // A VM "from that" must not be created from nothing.
  const source = match.values.template ?? match.values.iso ?? match.values.source
  const pointsAtSource = /^(?:from|with|using|use|con|de) (?:it|that|this|es[aeo]|ella)$/.test(`${before} ${word.key}`)
  if (match.entry.path === 'vm create' && pointsAtSource) return source !== undefined || 'image' in match.values
  if (thing?.kind === 'person') return isBeneficiary && !('person' in command.args.shape)
  const takesSource = 'template' in command.args.shape || 'source' in command.args.shape
  // A system is named together with a version that has no effect, so that the card quotes them once.
  const next = sentence.words[sentence.words.indexOf(word) + 1]
  if (thing?.kind === 'system' && next && isDottedNumber(next) && !match.used.has(next)) return false
  if (thing?.kind === 'system') return !takesSource || !!source?.toLowerCase().includes(word.key.slice(0, 3))
  if (term === 'value' || isUnknown(word) || isPastDay(word)) return false

  if (term === 'later' || term === 'when' || isLooseTimeWord(word)) return isRelated
  if (term === 'because') return !isWordOf('condition', word) || normalizeWord(match.pattern.text).includes(word.key)
  if (term === 'past') return isRelated
  if (term === 'all') return isRelated || !hasTarget
  if (viewingTerms.includes(term)) return isQuestion(match)

  if (term === 'vm' && !isPlural(word)) return true
  // "node start web" only has the wrong group, but "reboot the node of web" is about another thing.
  if (term === 'node') return isRelated || word === sentence.words[0] || used.some((one) => one.thing?.kind === 'node')
  if (term === 'cluster') return isRelated || used.some((one) => one.thing)
  if (term === 'another') return isRelated || command.risk === 'changes'

  // "From the template" names an argument, and gives it no value.
  if (form === undefined && term in command.args.shape && !(term in match.values)) return false

  // Any other known word asks for something else: "stop the backup of web" does not stop web.
  return isGrammar(term) || isVague(term) || symptomTerms.includes(term) || isRelated
}

/** Whether a word may well be small talk. A name or the verb's object is none: "restart nginx on web", "reset db password". */
export function mayBeSmallTalk(word: Word, words: readonly Word[]): boolean {
  const earlier = words.slice(0, words.indexOf(word)).filter(({ clause }) => clause === word.clause)
  const before = earlier.findLast((one) => !isWordOf('definite', one))
  const isCompound = before && before === earlier.find(isName) && earlier.every(({ language }) => language !== 'es')
  const isNamePlace = before?.form === 'imperative' || isWordOf('beforeName', before) || isCompound
  const next = words[words.indexOf(word) + 1]
  const describes = /(?:ly|mente)$/.test(word.key) || (before !== earlier.at(-1) && next && isName(next))
  // Before a name it may be a preposition that reverses the wish: "the vms barring mail".
  const object = words.slice(words.indexOf(word) + 1).find((one) => one.term !== 'filler')
  const mayGovernName = earlier.length > 0 && object?.clause === word.clause && isName(object)
  return isUnknown(word) && !word.thing && !looksLikeName(word) && (describes || !(isNamePlace || mayGovernName))
}
