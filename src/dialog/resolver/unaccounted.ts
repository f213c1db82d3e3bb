/**
 * Finds the words in a free-text request that the matched command doesn't use, so that we never ignore them silently.
 *
 * "Move web to pve4" matches the phrase `move {guest}` even if there is no pve4, but moving web to another node isn't
 * what the user asked for. So we only plan a change if its unused words are a reason or small talk. Any other unused
 * word is "unaccounted" for, and we ask the user about it, usually with the command's form.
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

/** Returns whether the matched phrase is itself a question that its command answers, such as "any updates?". */
export const isQuestion = ({ pattern }: Match): boolean => pattern.text.endsWith('?')

/**
 * Returns the unused words that the reply should quote. If no word of their clause was used, the whole clause is
 * included.
 */
export function listUnusedWords(match: Match, { sentence, index }: MatchContext): Word[] {
  const belongsToCommand = (word: Word): boolean =>
    index.isFillerOf(match.entry, word) || (index.termsOf(match.pattern.entry).has(word.term) && !word.isCorrected)
  const isInsignificant = (word: Word): boolean =>
    !hasTerm(word, 'not', 'later') &&
    !isPastDay(word) &&
    (isGrammar(word.term) || isVague(word.term) || belongsToCommand(word))
  const unused = listUnmatchedWords(match, sentence).filter((word) => !isInsignificant(word))

  const sharesClause = (words: Word[], { clause }: Word): boolean => words.some((word) => word.clause === clause)
  const used = [...match.used]
  return sentence.words.filter((word) =>
    sharesClause(used, word) ? unused.includes(word) : sharesClause(unused, word),
  )
}

/**
 * Returns the words that prevent us from planning a change. These are unmatched words that can't safely be ignored, and
 * matched words that the command would misuse.
 */
export function listUnaccountedWords(match: Match, context: MatchContext): Word[] {
  const reason = new Set(listReasonWords(match, context))

  const dropped = listUnmatchedWords(match, context.sentence).filter((word) => {
    if (!reason.has(word)) return !canBeLeftOut(word, match, context)

    // Even a reason may matter. In "roll back web, it worked yesterday", the day may be the most important part.
    const isWantedDay = isPastDay(word) && 'day' in match.entry.command.args.shape
    return isWantedDay || postpones(word, context.sentence)
  })

  // If a guest called test1 exists, "create test1" is probably a mistake, and Proxmox would create a second one.
  const isTakenName = ({ text, thing }: Word): boolean =>
    'vmid' in match.entry.command.args.shape && thing?.guest !== undefined && text === match.values.name
  // "Put web in the group" says that there is a group, but not which one.
  const isUnnamedGroup = ({ term }: Word): boolean =>
    term === 'group' && match.emptyPlaces.includes('group') && 'guest' in match.values
  // All words about the past share one term, so a phrase containing "someone" would also consume "yesterday".
  const swallowed = match.keywords.filter(
    (word) => isPastDay(word) && !match.pattern.text.includes(word.text.toLowerCase()),
  )
  const isUnfitAddress = (word: Word): boolean => findRefusingArgument(word, match) !== undefined
  const misused = [...match.used].filter(
    (word) => isTakenName(word) || isUnnamedGroup(word) || isRounded(word, match) || isUnfitAddress(word),
  )
  return [...dropped, ...swallowed, ...misused]
}

/** Returns whether we had to round the requested duration to one that the command allows. */
const isRounded = ({ thing }: Word, { values }: Match): boolean =>
  thing?.kind === 'duration' && values.for !== undefined && parseDurationMs(values.for) !== parseDurationMs(thing.value)

/** Returns whether an unmatched word can be ignored without changing the meaning of the request. */
function canBeLeftOut(word: Word, match: Match, { sentence, index }: MatchContext): boolean {
  const { term, thing, form } = word
  const { command } = match.entry
  const used = [...match.used]
  // A word is "related" if it occurs in one of the command's phrases. The first rule below that applies decides.
  const isRelated = index.termsOf(match.pattern.entry, match.pattern.args).has(term)
  const before = normalizeWord(sentence.words[sentence.words.indexOf(word) - 1]?.text ?? '')

  const hasTarget = used.some((usedWord) => usedWord.thing?.guest || usedWord.thing?.kind === 'node')
  // A person can be ignored if they are only who the change is for, as in "restart web for ana".
  const isBeneficiary = !hasTarget || /^(?:for|para|por)$/.test(before)

  if (index.isFillerOf(match.entry, word) && !isPastDay(word)) return true
  // "Accounting needs a vm called erp" and "a vm for dns" only say what the new VM is for.
  const isPurpose = before === 'for' || (word === sentence.words[0] && sentence.words[1]?.term === 'need')
  if (isPurpose && match.entry.path.endsWith(' create') && !thing && !isPastDay(word) && term !== 'later') return true
  // If the user wants a VM "from that", we must have found a source for it.
  const source = match.values.template ?? match.values.iso ?? match.values.source
  const pointsAtSource = /^(?:from|with|using|use|con|de) (?:it|that|this|es[aeo]|ella)$/.test(`${before} ${word.key}`)
  if (match.entry.path === 'vm create' && pointsAtSource) return source !== undefined || 'image' in match.values
  if (thing?.kind === 'person') return isBeneficiary && !('person' in command.args.shape)
  const takesSource = 'template' in command.args.shape || 'source' in command.args.shape
  // If an OS name is followed by an unused version, report both, so that the reply quotes them together.
  const next = sentence.words[sentence.words.indexOf(word) + 1]
  if (thing?.kind === 'system' && next && isDottedNumber(next) && !match.used.has(next)) return false
  // An OS name must match the chosen source. Compare three letters only, so that "windows" matches `Win11.iso`.
  if (thing?.kind === 'system') return !takesSource || !!source?.toLowerCase().includes(word.key.slice(0, 3))
  // From here on, decide by the word's term. An unused value, unknown word or past day always matters.
  if (term === 'value' || isUnknown(word) || isPastDay(word)) return false

  if (term === 'later' || term === 'when' || isLooseTimeWord(word)) return isRelated
  if (term === 'because') return !isWordOf('condition', word) || normalizeWord(match.pattern.text).includes(word.key)
  if (term === 'past') return isRelated
  if (term === 'all') return isRelated || !hasTarget
  if (viewingTerms.includes(term)) return isQuestion(match)

  if (term === 'vm' && !isPlural(word)) return true
  // "node start web" just uses the wrong command group, but "reboot the node of web" is about something else.
  if (term === 'node')
    return isRelated || word === sentence.words[0] || used.some((usedWord) => usedWord.thing?.kind === 'node')
  if (term === 'cluster') return isRelated || used.some((usedWord) => usedWord.thing)
  if (term === 'another') return isRelated || command.risk === 'changes'

  // "From the template" mentions an argument without giving it a value.
  if (form === undefined && term in command.args.shape && !(term in match.values)) return false

  // Any other known word changes the meaning. For example, "stop the backup of web" must not stop web.
  return isGrammar(term) || isVague(term) || symptomTerms.includes(term) || isRelated
}

/**
 * Returns whether an unknown word is probably small talk. It isn't if it is in the position of a name or of the verb's
 * object, as in "restart nginx on web" or "reset db password".
 */
export function mayBeSmallTalk(word: Word, words: readonly Word[]): boolean {
  const earlier = words.slice(0, words.indexOf(word)).filter(({ clause }) => clause === word.clause)
  const before = earlier.findLast((candidate) => !isWordOf('definite', candidate))
  // In English, a word right after the first name may be the real object, like "password" in "reset db password".
  const isCompound = before && before === earlier.find(isName) && earlier.every(({ language }) => language !== 'es')
  const isNamePlace = before?.form === 'imperative' || isWordOf('beforeName', before) || isCompound
  const next = words[words.indexOf(word) + 1]
  // An adverb is harmless, and so is an adjective between "the" and a name, as in "restart the pesky web".
  const describes = /(?:ly|mente)$/.test(word.key) || (before !== earlier.at(-1) && next && isName(next))
  // An unknown word before a name may be a preposition that reverses the meaning, as in "the vms barring mail".
  const object = words.slice(words.indexOf(word) + 1).find((candidate) => candidate.term !== 'filler')
  const mayGovernName = earlier.length > 0 && object?.clause === word.clause && isName(object)
  return isUnknown(word) && !word.thing && !looksLikeName(word) && (describes || !(isNamePlace || mayGovernName))
}
