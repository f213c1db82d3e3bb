/**
 * Parses a free-text chat message into a `Sentence`, and works out which parts of it make a request, so that only a
 * request can lead to a change.
 *
 * "Restart web" and "web needs restarting" are requests, while "web is restarting" is a statement and "did web restart"
 * is a question. There is no full grammar. First, the `label…` functions refine each word's meaning (`term`) and value
 * (`thing`) in place, based on its neighbors. Then a small state machine (`Stance`) walks through each clause and
 * collects the words that are part of a request.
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
  /** Whether the sentence asks how to do something. */
  isHowTo: boolean
  /** Whether any part of the sentence is a question. A polite request such as "can you restart web?" doesn't count. */
  isQuestion: boolean
  /** The words that start a negation, a condition or an exception. */
  doubts: readonly Word[]
  /** The words that may be part of a request, because they aren't in a statement or a question. */
  requested: ReadonlySet<Word>
}

export const questionTerms: Term[] = ['what', 'whatis', 'howmany', 'where', 'when', 'who', 'why']

const nouns: Term[] = ['vm', 'container', 'server', 'cluster', 'node', 'disk', 'storage']

/** Parses a message. A message that is too long has no words. */
export function readSentence(
  text: string,
  lexicon: Lexicon,
  inventory: Inventory,
  teamNames: readonly string[] = [],
): Sentence {
  const words = isTooLong(text) ? [] : readWords(text, lexicon, inventory)
  // Refine the words' meanings in place. Later steps see the changes made by earlier ones.
  labelNodeNumbers(words, inventory)
  labelByNeighbors(words, inventory)
  labelQuantities(words)
  labelColleagues(words, teamNames)
  labelExceptions(words)
  labelSequence(words)
  labelGrant(words, inventory)
  markRepetition(words)

  // Detect a how-to question from the first meaningful word.
  const opening = words.find((word) => !hasTerm(word, 'filler', 'hello', 'please', 'and', 'need', 'subject'))
  for (const word of words) {
    // The Spanish "como" only means "how" at the start of a sentence. Elsewhere it means "as".
    if (word.term === 'howto' && word !== opening && !word.text.includes(' ')) word.term = 'called'
  }

  // "Help" with a topic is a how-to question, and a how-to question without a topic is just "help".
  const isTopic = (word: Word): boolean => word !== opening && !isGrammar(word.term)
  const asksForHelpWith = opening?.term === 'help' && words.some(isTopic)
  if (asksForHelpWith) opening.term = 'howto'
  if (opening?.term === 'howto' && !words.some(isTopic)) opening.term = 'help'

  // Work out which words make a request, and which of them cast doubt on it.
  const { requested, isQuestion } = findRequested(words, text)
  labelStates(words, requested)
  // Ignore a condition inside a statement of purpose, as in "so it restarts if pve1 dies". It doesn't restrict the
  // request.
  const isInPurpose = (clause: number): boolean =>
    clause > 0 &&
    isWordOf(
      'goal',
      words.find((word) => word.clause === clause),
    )

  const doubts = words.filter(({ term, clause }) => term === 'not' || (term === 'if' && !isInPurpose(clause)))
  return { text, words, isHowTo: words.some(({ term }) => term === 'howto'), doubts, requested, isQuestion }
}

/** Resolves "node 2" to the node whose name ends in that number, if there is exactly one. */
function labelNodeNumbers(words: readonly Word[], inventory: Inventory): void {
  const names = [...inventory.nodes.map(({ name }) => name), ...(inventory.listed?.host ?? [])]
  for (const [index, word] of words.entries()) {
    const isOfNode = words[index - 1]?.term === 'node' || names.includes(words[index - 1]?.text + word.text)
    if (word.thing?.kind !== 'number' || !isOfNode) continue

    const [only, second] = names.filter((name) => Number(/\d{1,9}$/.exec(name)?.[0]) === Number(word.thing?.value))
    if (only && !second) word.thing = findNamed(only, inventory)!
  }
}

/**
 * Uses neighboring words to determine what a word refers to:
 * - A label gives a name's kind, as in "the group web" or "pool lab".
 * - "The empty group" is the HA group without guests, if there is exactly one.
 * - An adjective such as "prod" is ignored if it describes the next word, and is treated as a name otherwise.
 */
function labelByNeighbors(words: readonly Word[], { listed, groups = [] }: Inventory): void {
  // `sids` lists a group's guests by their HA IDs, such as `vm:100`.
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

/**
 * Marks team members' names as people, undoing any typo correction. They keep the term `unknown`, so that "restart web
 * for ana" can ignore the name.
 */
function labelColleagues(words: Word[], teamNames: readonly string[]): void {
  const names = new Set(teamNames.map(normalizeWord))

  for (const [index, word] of words.entries()) {
    if (!isUnknown(word) || !names.has(normalizeWord(word.text))) continue

    const { text, key, clause, endIndex } = word
    words[index] = { text, key, clause, endIndex, term: 'unknown', thing: { kind: 'person', value: text } }
  }
}

/** Marks "but" in "all but web", or "menos" in "todas menos web", as a negation. */
function labelExceptions(words: readonly Word[]): void {
  for (const [index, word] of words.entries()) {
    const next = words.slice(index + 1).find((word) => !hasTerm(word, 'filler', 'to', 'vm', 'node'))
    const isBeforeName = (next && isName(next)) || isWordOf('definite', words[index + 1])
    const isStatement = words.some(({ term, clause }) => term === 'be' && clause === word.clause)
    if (isWordOf('exception', word) && isBeforeName && !isStatement) word.term = 'not'
  }
}

/** Ignores "luego" and "después" in "y luego <verb>". There they mean "and then", not "later". */
function labelSequence(words: readonly Word[]): void {
  for (const [index, word] of words.entries()) {
    const joinsInstructions = words[index - 1]?.term === 'and' && words[index + 1]?.form === 'imperative'
    if (joinsInstructions && ['luego', 'despues'].includes(word.key)) word.term = 'filler'
  }
}

/** Inserts the term `regular` ("every") before "saturdays" or "los viernes", which imply it. */
function markRepetition(words: Word[]): void {
  const isWeekdays = (word: Word, index: number): boolean =>
    word.thing?.kind === 'time' && (isWordOf('weekdays', word) || words[index - 1]?.key === 'los')

  const index = words.findIndex(isWeekdays)
  if (index === -1) return
  const { text, key, clause, endIndex } = words[index]!
  words.splice(index, 0, { text, key, clause, endIndex, term: 'regular' })
  // In "all saturdays" or "todos los viernes", "all" also means "every".
  if (words[index - 2]?.term === 'all') words[index - 2]!.term = 'regular'
}

const statesByVerb = new Map<Term, Term>([
  ['off', 'stopped'],
  ['snapshot', 'snapshots'],
])

/**
 * Turns verbs into states in questions such as "is web off?" or "does web have a snapshot?", so that they request
 * nothing.
 */
function labelStates(words: readonly Word[], requested: ReadonlySet<Word>): void {
  if (words[0]?.term !== 'be' && words[1]?.term !== 'be') return
  if (!words.some(({ thing }) => thing?.guest)) return

  for (const word of words.filter((candidate) => statesByVerb.has(candidate.term) && !requested.has(candidate))) {
    word.term = statesByVerb.get(word.term)!
    delete word.form
  }
}

/**
 * What the current clause is so far. Every clause starts as `opening`, which means undecided. `order` is an imperative
 * ("stop web"), and `request` is phrased with "please" or "need".
 */
type Stance = 'opening' | 'order' | 'request' | 'statement' | 'question'

/** Runs the state machine over the words, and returns those that aren't in a statement or question. */
function findRequested(words: readonly Word[], text: string): Pick<Sentence, 'requested' | 'isQuestion'> {
  const requested = new Set<Word>()
  let stance: Stance = 'opening'
  let isQuestion = false

  for (const [index, word] of words.entries()) {
    // Each clause starts afresh, except a reason within a question. So does the verb in "if it is idle stop db".
    const continuesQuestion: boolean = stance === 'question' && word.term === 'because'
    const isInstructionAfterIf = words[0]?.term === 'if' && word.form === 'imperative'
    if ((word.clause !== words[index - 1]?.clause && !continuesQuestion) || isInstructionAfterIf) stance = 'opening'
    const isWish = beginsWish(word, words[index + 1]) || isFormalImperative(word, words[index - 1])
    stance = stance === 'opening' && isWish ? 'request' : nextStance(stance, word)
    if (isInQuestion(word, words, text)) stance = 'question'
    isQuestion ||= stance === 'question' && (index === 0 || text.includes('?'))

    // Allow present-tense verbs in a request, as in "web needs restarting" or "quiero que reinicie web".
    const hasRequestForm = word.form !== 'past' && (word.form !== 'present' || stance === 'request')
    if (hasRequestForm && stance !== 'statement' && stance !== 'question') requested.add(word)
  }

  return { requested, isQuestion }
}

/**
 * Returns whether the next punctuation after a word is a question mark, except in a polite request such as "can you
 * restart web?" or "¿me reinicias web?".
 */
function isInQuestion({ endIndex, clause }: Word, words: readonly Word[], text: string): boolean {
  const isPolite = (word: Word, index: number): boolean =>
    hasTerm(word, 'please', 'need') ? !isWordOf('duty', word) : word.key === 'me' && !!words[index + 1]?.form
  // Start two characters early, because `endIndex` may lie after the word's own punctuation.
  const [punctuation = ''] = /[,.;:!?]{1,3}(?= |$)/.exec(text.slice(Math.max(0, endIndex - '?!'.length))) ?? []
  const wordsSoFar = words.filter((word) => word.clause <= clause)
  const asksToBeTold = wordsSoFar.some((word) => hasTerm(word, 'what', 'check', 'show') && word.key !== 'que')
  return punctuation.includes('?') && (asksToBeTold || !wordsSoFar.some(isPolite))
}

/** Returns whether an unaccented "que" starts a wish rather than a question, as in "que web arranque sola". */
const beginsWish = ({ text }: Word, next: Word | undefined): boolean =>
  text.toLowerCase() === 'que' && (next?.term === 'value' || isWordOf('definite', next))

/**
 * Returns whether a Spanish verb is a formal imperative, as in "agregue db". With an accent, or after a word such as
 * "ya", the same spelling reports what someone did.
 */
const isFormalImperative = ({ form, language, text }: Word, before: Word | undefined): boolean =>
  form === 'present' &&
  language === 'es' &&
  /[ea]$/i.test(text) &&
  (before === undefined || hasTerm(before, 'please', 'hello'))

/**
 * Returns the clause's stance after one more word. A question stays a question, and an order or request never becomes a
 * statement. Until then, "please" or "need" starts a request, and "I" or "we" starts a statement.
 */
function nextStance(stance: Stance, { term, form, text }: Word): Stance {
  if (stance === 'question') return stance
  if (term === 'please' || term === 'need') return 'request'
  if (stance === 'order' || stance === 'request') return stance

  if (questionTerms.includes(term) || (stance === 'opening' && /^will$/i.test(text))) return 'question'
  if (term === 'be' || term === 'past') return stance === 'opening' ? 'question' : 'statement'
  if (term === 'subject') return 'statement'
  return form === 'imperative' && stance === 'opening' ? 'order' : stance
}

/**
 * Returns the language that more of the words belong to. Typo-corrected words only break a tie. Returns `undefined` if
 * the words reveal no language, as in `restart web`.
 */
export function detectSentenceLanguage({ words }: Sentence): Language | undefined {
  const countWords = (language: Language): number =>
    words.filter((word) => word.language === language && !word.thing && !word.isCorrected).length

  const spanishLead = countWords('es') - countWords('en')
  if (spanishLead === 0) return words.find(({ isCorrected }) => isCorrected)?.language
  return spanishLead > 0 ? 'es' : 'en'
}
