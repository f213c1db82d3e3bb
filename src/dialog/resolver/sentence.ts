/**
 * Finds out what kind of sentence a line is, so that only a request can lead to a change.
 *
 * "Restart web" and "web needs restarting" are requests, while "web is restarting" is a statement and "did web restart"
 * a question. A small state machine follows each clause word by word (its `Stance`), and collects the words that stand
 * where a request can be. There is no full grammar.
 */

import type { Inventory } from '../../core/conversation.ts'
import type { Language } from '../../core/language.ts'
import { normalizeWord } from '../../core/normalize-word.ts'
import { findNamed, isSameName } from './entities.ts'
import { labelGrant } from './grants.ts'
import { hasTerm, isGrammar, isWordOf, type Lexicon, type Term } from './lexicon.ts'
import { labelQuantities } from './quantities.ts'
import { isName, isTooLong, isUnknown, readWords, type Word } from './words.ts'

export interface Sentence {
  text: string
  words: readonly Word[]
  /** It asks how something is done. */
  isHowTo: boolean
  /** A part of it asks for an answer, as a polite request does not. */
  isQuestion: boolean
  /** The words that begin a negation, a condition or an exception. */
  doubts: readonly Word[]
  /** The words that stand where a request can be: in no statement, and in no question. */
  requested: ReadonlySet<Word>
}

export const questionTerms: Term[] = ['what', 'whatis', 'howmany', 'where', 'when', 'who', 'why']

const nouns: Term[] = ['vm', 'container', 'server', 'cluster', 'node', 'disk', 'storage']

export function readSentence(
  text: string,
  lexicon: Lexicon,
  inventory: Inventory,
  teamNames: readonly string[] = [],
): Sentence {
  const words = isTooLong(text) ? [] : readWords(text, lexicon, inventory)
  labelNodeNumbers(words, inventory)
  labelByNeighbors(words, inventory)
  labelQuantities(words)
  labelColleagues(words, teamNames)
  labelExceptions(words)
  labelSequence(words)
  labelGrant(words, inventory)
  markRepetition(words)

  const opening = words.find((word) => !hasTerm(word, 'filler', 'hello', 'please', 'and', 'need', 'subject'))
  for (const word of words) {
    // Inside a sentence, the Spanish "como" means "as".
    if (word.term === 'howto' && word !== opening && !word.text.includes(' ')) word.term = 'called'
  }

  const isTopic = (word: Word): boolean => word !== opening && !isGrammar(word.term)
  const asksForHelpWith = opening?.term === 'help' && words.some(isTopic)
  if (asksForHelpWith) opening.term = 'howto'
  if (opening?.term === 'howto' && !words.some(isTopic)) opening.term = 'help'

  const { requested, isQuestion } = findRequested(words, text)
  labelStates(words, requested)
  // The condition in "so it restarts if pve1 dies" is none of the request's.
  const isInPurpose = (clause: number): boolean =>
    clause > 0 &&
    isWordOf(
      'goal',
      words.find((word) => word.clause === clause),
    )

  const doubts = words.filter(({ term, clause }) => term === 'not' || (term === 'if' && !isInPurpose(clause)))
  return { text, words, isHowTo: words.some(({ term }) => term === 'howto'), doubts, requested, isQuestion }
}

/** "node 2" is the only node whose name ends with that number. */
function labelNodeNumbers(words: readonly Word[], inventory: Inventory): void {
  const names = [...inventory.nodes.map(({ name }) => name), ...(inventory.listed?.host ?? [])]
  for (const [index, word] of words.entries()) {
    const isOfNode = words[index - 1]?.term === 'node' || names.includes(words[index - 1]?.text + word.text)
    if (word.thing?.kind !== 'number' || !isOfNode) continue

    const [only, second] = names.filter((name) => Number(/\d{1,9}$/.exec(name)?.[0]) === Number(word.thing?.value))
    if (only && !second) word.thing = findNamed(only, inventory)!
  }
}

/** The word next to a name tells its kind: "the group web", "pool lab". "Prod" describes a name that follows, and is one otherwise. */
function labelByNeighbors(words: readonly Word[], { listed, groups = [] }: Inventory): void {
  const [empty, otherEmpty] = groups.filter(({ sids }) => sids.length === 0)
  for (const [index, word] of words.entries()) {
    const next = words[index + 1]
    const isLabeled = (kind = ''): boolean =>
      [words[index - 1], next].some((label) => label?.term === (kind === 'guest' ? 'vm' : kind))
    const labeled = [word.thing?.namesake, word.thing].find((thing) => isLabeled(thing?.kind))
    if (labeled) word.thing = { ...labeled, namesake: undefined }

    for (const kind of (['pool', 'tag'] as const).filter(isLabeled)) {
      const value = listed?.[kind]?.find((name) => isSameName(name, word.text))
      if (value !== undefined && !word.thing?.guest) Object.assign(word, { term: 'value', thing: { kind, value } })
    }

    if (word.term === 'emptygroup' && empty && !otherEmpty)
      Object.assign(word, { term: 'value', thing: { kind: 'group', value: empty.name } })
    if (word.term !== 'adjective') continue
    const describes = next?.clause === word.clause && hasTerm(next, 'value', 'unknown', 'adjective', 'test', ...nouns)
    word.term = word.thing ? 'value' : 'unknown'
    if (describes && !isLabeled('group') && next.thing?.kind !== 'node') word.term = 'filler'
  }
}

/** A colleague's name is no typo. It stays an unknown word, so that "restart web for ana" may leave it out. */
function labelColleagues(words: Word[], teamNames: readonly string[]): void {
  const names = new Set(teamNames.map(normalizeWord))

  for (const [index, word] of words.entries()) {
    if (!isUnknown(word) || !names.has(normalizeWord(word.text))) continue

    const { text, key, clause, endIndex } = word
    words[index] = { text, key, clause, endIndex, term: 'unknown', thing: { kind: 'person', value: text } }
  }
}

/** In "all but web" and "todas menos web", the guest is the one that is not meant. */
function labelExceptions(words: readonly Word[]): void {
  for (const [index, word] of words.entries()) {
    const next = words.slice(index + 1).find((word) => !hasTerm(word, 'filler', 'to', 'vm', 'node'))
    const isBeforeName = (next && isName(next)) || isWordOf('definite', words[index + 1])
    const isStatement = words.some(({ term, clause }) => term === 'be' && clause === word.clause)
    if (isWordOf('exception', word) && isBeforeName && !isStatement) word.term = 'not'
  }
}

/** Between two orders, the Spanish "y luego" and "y después" mean "and then", and put nothing off until later. */
function labelSequence(words: readonly Word[]): void {
  for (const [index, word] of words.entries()) {
    const joinsOrders = words[index - 1]?.term === 'and' && words[index + 1]?.form === 'imperative'
    if (joinsOrders && ['luego', 'despues'].includes(word.key)) word.term = 'filler'
  }
}

/** "On saturdays" and "los viernes" say "every" without that word. */
function markRepetition(words: Word[]): void {
  const isWeekdays = (word: Word, index: number): boolean =>
    word.thing?.kind === 'time' && (isWordOf('weekdays', word) || words[index - 1]?.key === 'los')

  const index = words.findIndex(isWeekdays)
  if (index === -1) return
  const { text, key, clause, endIndex } = words[index]!
  words.splice(index, 0, { text, key, clause, endIndex, term: 'regular' })
  if (words[index - 2]?.term === 'all') words[index - 2]!.term = 'regular'
}

const statesByVerb = new Map<Term, Term>([
  ['off', 'stopped'],
  ['snapshot', 'snapshots'],
])

/** In "is web off?" and "does web have a snapshot?", these words order nothing. */
function labelStates(words: readonly Word[], requested: ReadonlySet<Word>): void {
  if (words[0]?.term !== 'be' && words[1]?.term !== 'be') return
  if (!words.some(({ thing }) => thing?.guest)) return

  for (const word of words.filter((one) => statesByVerb.has(one.term) && !requested.has(one))) {
    word.term = statesByVerb.get(word.term)!
    delete word.form
  }
}

type Stance = 'opening' | 'order' | 'request' | 'statement' | 'question'

/** A question plans no change, so none of its words is requested. */
function findRequested(words: readonly Word[], text: string): Pick<Sentence, 'requested' | 'isQuestion'> {
  const requested = new Set<Word>()
  let stance: Stance = 'opening'
  let isQuestion = false

  for (const [index, word] of words.entries()) {
    const continuesQuestion: boolean = stance === 'question' && word.term === 'because'
    const isOrderAfterIf = words[0]?.term === 'if' && word.form === 'imperative'
    if ((word.clause !== words[index - 1]?.clause && !continuesQuestion) || isOrderAfterIf) stance = 'opening'
    const isWish = beginsWish(word, words[index + 1]) || isPoliteOrder(word, words[index - 1])
    stance = stance === 'opening' && isWish ? 'request' : nextStance(stance, word)
    if (isAsked(word, words, text)) stance = 'question'
    isQuestion ||= stance === 'question' && (index === 0 || text.includes('?'))

    // "web needs restarting" and "quiero que reinicie web" are requests, although their verbs are no imperatives.
    const hasFormOfOrder = word.form !== 'past' && (word.form !== 'present' || stance === 'request')
    if (hasFormOfOrder && stance !== 'statement' && stance !== 'question') requested.add(word)
  }

  return { requested, isQuestion }
}

/** Whether the next punctuation is a question mark, other than that of "can you restart web?" or "¿me reinicias web?". */
function isAsked({ endIndex, clause }: Word, words: readonly Word[], text: string): boolean {
  const isPolite = (word: Word, index: number): boolean =>
    hasTerm(word, 'please', 'need') ? !isWordOf('duty', word) : word.key === 'me' && !!words[index + 1]?.form
  const [punctuation = ''] = /[,.;:!?]{1,3}(?= |$)/.exec(text.slice(Math.max(0, endIndex - '?!'.length))) ?? []
  const said = words.filter((word) => word.clause <= clause)
  const asksToBeTold = said.some((word) => hasTerm(word, 'what', 'check', 'show') && word.key !== 'que')
  return punctuation.includes('?') && (asksToBeTold || !said.some(isPolite))
}

/** "Que web arranque sola" is a wish, and no question. */
const beginsWish = ({ text }: Word, next: Word | undefined): boolean =>
  text.toLowerCase() === 'que' && (next?.term === 'value' || isWordOf('definite', next))

/** "Agregue db" is an order to usted. With its accent, or after "ya", it tells what somebody has done. */
const isPoliteOrder = ({ form, language, text }: Word, before: Word | undefined): boolean =>
  form === 'present' &&
  language === 'es' &&
  /[ea]$/i.test(text) &&
  (before === undefined || hasTerm(before, 'please', 'hello'))

function nextStance(stance: Stance, { term, form, text }: Word): Stance {
  if (stance === 'question') return stance
  if (term === 'please' || term === 'need') return 'request'
  if (stance === 'order' || stance === 'request') return stance

  if (questionTerms.includes(term) || (stance === 'opening' && /^will$/i.test(text))) return 'question'
  if (term === 'be' || term === 'past') return stance === 'opening' ? 'question' : 'statement'
  if (term === 'subject') return 'statement'
  return form === 'imperative' && stance === 'opening' ? 'order' : stance
}

/** The language with more words in the sentence. Undefined if no word belongs to only one, as in `restart web`. */
export function detectSentenceLanguage({ words }: Sentence): Language | undefined {
  const countWords = (language: Language): number =>
    words.filter((word) => word.language === language && !word.thing && !word.isCorrected).length

  const lead = countWords('es') - countWords('en')
  if (lead === 0) return words.find(({ isCorrected }) => isCorrected)?.language
  return lead > 0 ? 'es' : 'en'
}
