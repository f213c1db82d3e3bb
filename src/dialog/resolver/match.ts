import type { Entry } from '../../syntax/catalogue.ts'
import { listMissingArguments } from '../../syntax/parse.ts'
import { isPastDay } from './days.ts'
import { ArgumentFiller, type FillContext } from './fill-arguments.ts'
import { hasTerm, isGrammar, isWordOf, type Term } from './lexicon.ts'
import { isOptional, type Pattern, type PhraseIndex } from './phrase-index.ts'
import { chooseEntry, isChange } from './reading.ts'
import type { Sentence } from './sentence.ts'
import { isVague, weightWhenLeft, weightWhenUsed } from './weights.ts'
import { WordPool } from './word-pool.ts'
import { isDottedNumber, isUnknown, type Word } from './words.ts'

export interface MatchContext extends FillContext {
  index: PhraseIndex
  /** If the cluster could not be read, no names are known, and any unknown word may be one. */
  areNamesKnown: boolean
}

export interface Match {
  pattern: Pattern
  /** The pattern's command, or the one for containers. */
  entry: Entry
  values: Record<string, string>
  /** The words that stand for the terms of the phrase. */
  keywords: Word[]
  /** The keywords and the words of the arguments. */
  used: Set<Word>
  /** Words of other clauses, which give a reason: "drain pve3, it needs a new fan". */
  asides: Set<Word>
  /** The places of the phrase that the sentence has no value for. */
  emptyPlaces: string[]
  /** Its guest or node is a word that the cluster has no name for. */
  hasGuessedName: boolean
  /** From 0 to 1: how much of the sentence the phrase accounts for, less what the sentence lacks. */
  score: number
}

/** Each circumstance multiplies the score of a match, or the weight of a word that is left over. */
const factors = {
  missingOptionalTerm: 0.96,
  emptyGuestPlace: 0.8,
  emptyPlace: 0.7,
  guessedName: 0.9,
  /** A read that would only open a form answers nothing. */
  incompleteRead: 0.5,
  /** "How do I remove a dead node" asks about the removal, not about dead nodes. */
  readAsHowTo: 0.85,
  /** Storages are often called after what they hold, such as `vms` and `backups`. */
  wordAsStorage: 0.78,
  aside: 0.25,
  /** A description that leads up to an order. It only decides between changes that fit the order equally. */
  asideBeforeOrder: 0.05,
  /** A word of another phrase of the same command. */
  relatedWord: 0.35,
}

/** The words that only say what kind of thing an argument is: "the vm web", "4G of memory". */
const kindTerms: Readonly<Record<string, readonly Term[]>> = {
  guest: ['vm', 'container', 'server'],
  template: ['vm', 'template'],
  system: ['template', 'iso'],
  node: ['node', 'server'],
  address: ['node', 'server', 'ip'],
  host: ['node', 'server'],
  group: ['group', 'ha', 'rule'],
  pool: ['pool'],
  tag: ['tag'],
  storage: ['storage'],
  iso: ['iso'],
  memory: ['memory'],
  disk: ['disk', 'space', 'storage'],
  device: ['disk'],
  cores: ['cores'],
  number: ['line'],
  grantee: ['team', 'group'],
  scope: ['vm', 'container', 'server', 'pool', 'node', 'storage'],
}

/** Fills a phrase from the sentence and scores it. There is no match if the sentence lacks a word that the phrase needs. */
export function matchPattern(pattern: Pattern, context: MatchContext): Match | undefined {
  const { sentence } = context
  const candidates = pattern.terms.map((term) => sentence.words.filter((word) => standsFor(word, term, pattern)))
  const isInWholePhrase = ({ clause }: Word) => candidates.every((words) => words.some((one) => one.clause === clause))
  const keywords = candidates.flatMap((words) => words.find(isInWholePhrase) ?? words[0] ?? [])
  const missingTerms = pattern.terms.filter((_, index) => candidates[index]!.length === 0)
  if (!missingTerms.every((term) => isOptional(term, pattern))) return undefined

  const used = new Set(keywords)
  const asides = findAsides(sentence, keywords, pattern.entry)
  const hasTargetOutsideAsides = sentence.words.some((word) => isTarget(word) && !asides.has(word) && !used.has(word))
  const available = sentence.words.filter(
    (word) => !asides.has(word) || (word.thing && !(hasTargetOutsideAsides && isTarget(word))),
  )

  const pool = new WordPool(available, used, pattern.places)
  const filler = new ArgumentFiller(pattern, context, pool)
  filler.fill()
  filler.fillNewName()
  // Such a phrase is everyday language without the name: "I need ana".
  const needed = pattern.terms.includes('group')
    ? ['colleague', 'grantee', 'host']
    : ['colleague', 'grantee', 'host', 'group']
  if (needed.some((place) => pool.emptyPlaces.has(place))) return undefined

  const hasGuessedName = keywords.length > 0 && guessName(filler, pool, context)

  // "Reboot a node" leaves the place empty on purpose, and the command's form asks for it.
  const announced = sentence.words.filter(({ term }) => pool.emptyPlaces.has(term === 'vm' ? 'guest' : term))
  for (const word of announced.filter(({ term }) => term === 'vm' || term === 'node')) used.add(word)

  const emptyPlaces = [...pool.emptyPlaces]
  const isIncomplete = emptyPlaces.length > 0 || (missingTerms.length > 0 && used.size === keywords.length)
  const hasOnlyVagueWords = keywords.every(({ term }) => isVague(term))
  if (used.size === 0 || (hasOnlyVagueWords && isIncomplete)) return undefined

  const kind = pool.guest?.kind ?? (sentence.words.some(({ term }) => term === 'container') ? 'lxc' : undefined)
  const entry = chooseEntry(pattern.entry, kind, context.catalogue)
  const match = { pattern, entry, values: filler.values, keywords, used, asides, hasGuessedName, emptyPlaces }
  const score = scoreCoverage(match, context) * scoreCompleteness(match, sentence)
  return { ...match, score: score * factors.missingOptionalTerm ** missingTerms.length }
}

/** What the arguments of a command take from a line that has none of its phrases, such as "with 4 cores". */
export function fillArguments(entry: Entry, context: MatchContext): { values: Record<string, string>; left: Word[] } {
  const pool = new WordPool(context.sentence.words, new Set(), [])
  const filler = new ArgumentFiller({ entry, language: 'en', text: '', args: '', terms: [], places: [] }, context, pool)
  filler.fill()
  return { values: filler.values, left: pool.listUnused(({ term }) => !(term in filler.values)) }
}

function standsFor(word: Word, term: Term, { entry }: Pattern): boolean {
  if (word.term === term) return true
  if (term === 'new') return word.term === 'need' && entry.path.endsWith(' create')
  if (term === 'past') return word.form === 'past'
  return term === 'vm' && word.term === 'container' && entry.command.also !== undefined
}

const isTarget = ({ thing, term }: Word): boolean => term === 'value' && (thing?.kind === 'node' || !!thing?.guest)

/** The words of the clauses that have no keyword and say something of their own. A clause that gives an order is no aside. */
function findAsides({ words, requested }: Sentence, keywords: readonly Word[], { path, command }: Entry): Set<Word> {
  const makesSomething = / (?:create|clone|add)$/.test(path)
  const isAside = (clause: number): boolean => {
    if (keywords.some((word) => word.clause === clause)) return false
    const clauseWords = words.filter((word) => word.clause === clause)
    const [first] = clauseWords.filter((word) => !hasTerm(word, 'filler', 'please', 'and'))
    const isAboutOtherThings = clauseWords.some(isUnknown) && !clauseWords.some(({ thing }) => thing)
    if (first?.form === 'imperative' && requested.has(first) && !isAboutOtherThings) return false

    // An address is an argument of the new guest even in a statement: ", the gateway is 10.0.0.1".
    const hasAddress = clauseWords.some(({ thing }) => thing?.kind === 'address')
    if (hasAddress && 'ip' in command.args.shape && clause > keywords[0]!.clause) return false

    // "New vm, wiki, ubuntu iso" and ", call it wiki" go on with the request.
    const isLabel = (word: Word) => hasTerm(word, 'name', 'iso', 'template', 'all') || word.thing?.kind === 'system'
    const isDetail =
      (clauseWords.some(isLabel) || clauseWords.length === 1) &&
      clause > keywords[0]!.clause &&
      !clauseWords.some((word) => hasTerm(word, 'be', 'because', 'subject'))
    if (clauseWords.some(({ isNewName, term }) => isNewName || term === 'nogroup') || (isDetail && makesSomething))
      return false
    return clauseWords.some(({ term }) => term !== 'value' && !isGrammar(term))
  }

  return new Set(keywords.length === 0 ? [] : words.filter(({ clause }) => isAside(clause)))
}

/**
 * Takes an unknown word for the guest or node that the phrase lacks, so that the command itself can say that there is none of
 * that name. Returns whether it did.
 */
function guessName(filler: ArgumentFiller, { words, used, emptyPlaces }: WordPool, context: MatchContext): boolean {
  const place = ['guest', 'node'].find((kind) => emptyPlaces.has(kind))
  const mayBeName = (word: Word): boolean => (word.thing ? word.thing.kind === 'number' : isUnknown(word))
  const [only, second] = words.filter((word) => !used.has(word) && mayBeName(word))
  if (place === undefined || !only || second || !/^[\w.-]+$/.test(only.text)) return false
  if (isDottedNumber(only)) return false
  if (only.isNewName && words.some((word) => isWordOf('indefinite', word))) return false

  const before = words[words.indexOf(only) - 1]
  const followsKindWord = before !== undefined && kindTerms[place]!.includes(before.term) && before.term !== 'server'
  const isDestination = before?.term === 'to' && /^\D+\d/.test(only.text)
  const looksLikeName = place === 'guest' ? /\d/.test(only.text) || !context.areNamesKnown : isDestination
  const location =
    (before?.form || isWordOf('definite', before)) && place === 'guest' ? findLocation(only, words) : undefined
  if (!followsKindWord && !looksLikeName && !location) return false

  if (followsKindWord) used.add(before)
  if (location) used.add(location)
  filler.fillPlace(place, only)
  return true
}

/** The node in "db on pve3", which is not what a change is about. */
export function findLocation(guest: Word, words: readonly Word[]): Word | undefined {
  const after = words.slice(words.indexOf(guest) + 1)
  const node = after.find((word) => !hasTerm(word, 'filler', 'node', 'vm', 'server'))
  return node !== after[0] && node?.thing?.kind === 'node' ? node : undefined
}

type UnscoredMatch = Omit<Match, 'score'>

/** The words that neither the phrase nor its arguments account for. */
export function listUnmatchedWords({ keywords, used, values: { name } }: UnscoredMatch, { words }: Sentence): Word[] {
  const kinds = [...used].flatMap((word) => (keywords.includes(word) ? [] : (kindTerms[word.thing?.kind ?? ''] ?? [])))
  const accounted = new Set([...kinds, ...keywords.map(({ term }) => term)])
  if (name !== undefined) accounted.add('name')
  const values = [...used].map(({ thing }) => thing?.value)

  const isRepeated = (word: Word): boolean =>
    word.term === 'value' ? values.includes(word.thing?.value) : accounted.has(word.term) && !isPastDay(word)
  return words.filter((word) => !used.has(word) && !isRepeated(word))
}

function scoreCoverage(match: UnscoredMatch, { sentence, index }: MatchContext): number {
  const related = index.termsOf(match.pattern.entry)

  // Whatever people add to "I'm on it", it stays an acknowledgement.
  const isAcknowledgement = match.pattern.terms.includes('ack')
  // An order outranks the description that leads up to it, however long that is. unaccounted.ts still checks its words.
  const order = [...sentence.requested].find(
    ({ form, clause }) => form === 'imperative' && match.keywords.some((keyword) => keyword.clause === clause),
  )
  const isOrder = order !== undefined && isChange(match) && match.entry.command.risk !== 'destroys'
  const weighAside = ({ clause }: Word): number => {
    if (isAcknowledgement) return 0
    return isOrder && clause < order.clause ? factors.asideBeforeOrder : factors.aside
  }

  let leftWeight = 0
  for (const word of listUnmatchedWords(match, sentence)) {
    const isRelated = (related.has(word.term) && !isUnknown(word)) || index.isFillerOf(match.entry, word)
    leftWeight +=
      weightWhenLeft(word) * (match.asides.has(word) ? weighAside(word) : 1) * (isRelated ? factors.relatedWord : 1)
  }

  const usedWeight = [...match.used].reduce((sum, word) => sum + weightWhenUsed(word), 0)
  return usedWeight / (usedWeight + leftWeight)
}

function scoreCompleteness(match: UnscoredMatch, { isHowTo }: Sentence): number {
  const { entry, values, used, keywords, hasGuessedName, emptyPlaces } = match
  let factor = hasGuessedName ? factors.guessedName : 1

  // A question about how to do something names no guest.
  for (const place of emptyPlaces) {
    const placeFactor = place === 'guest' || place === 'group' ? factors.emptyGuestPlace : factors.emptyPlace
    factor *= isHowTo ? placeFactor ** 0.1 : placeFactor
  }

  const isRead = !isChange(match)
  if (isRead && isHowTo) factor *= factors.readAsHowTo
  const isIncomplete = emptyPlaces.length > 0 || listMissingArguments({ values }, entry.command).length > 0
  if (isRead && isIncomplete) factor *= factors.incompleteRead

  const isWordAsStorage = (word: Word): boolean =>
    word.thing?.kind === 'storage' && word.term !== 'value' && !keywords.includes(word)
  return [...used].some(isWordAsStorage) ? factor * factors.wordAsStorage : factor
}
