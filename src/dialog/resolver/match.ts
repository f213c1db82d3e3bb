/**
 * Matches a free-text sentence against one phrase of a command, and scores the match from 0 to 1. interpret.ts calls
 * this for every phrase that may fit, and picks the best.
 *
 * For "please restart web1" and the phrase `restart {guest}`, "restart" is a keyword and "web1" fills the `{guest}`
 * slot (called a "place"). The score is the weighted share of the sentence that the match accounts for, reduced for
 * anything that the command needs but the sentence doesn't provide.
 */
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
  /** This is `false` if the cluster's names couldn't be fetched, in which case any unknown word may be a name. */
  areNamesKnown: boolean
}

export interface Match {
  pattern: Pattern
  /** The pattern's command, or its `ct` equivalent if the guest is a container. */
  entry: Entry
  values: Record<string, string>
  /** The words that match the phrase's terms. */
  keywords: Word[]
  /** The keywords plus the words that the arguments took. */
  used: Set<Word>
  /** The words of side remarks in other clauses, such as the reason in "drain pve3, it needs a new fan". */
  asides: Set<Word>
  /** The phrase's slots for which the sentence has no value. */
  emptyPlaces: string[]
  /** Whether we used an unknown word as the name of the guest or node. */
  hasGuessedName: boolean
  /** How much of the sentence the phrase accounts for, from 0 to 1, reduced for anything that is missing. */
  score: number
}

/** Multipliers for a match's score. The last three apply to the weight of an unmatched word instead. */
const factors = {
  missingOptionalTerm: 0.96,
  emptyGuestPlace: 0.8,
  emptyPlace: 0.7,
  guessedName: 0.9,
  /** A read-only command with missing arguments would only open a form, and not answer the question. */
  incompleteRead: 0.5,
  /**
   * Penalizes read-only commands for how-to questions. "How do I remove a dead node" isn't asking which nodes are dead.
   */
  readAsHowTo: 0.85,
  /** Storages often have everyday names such as `vms` or `backups`, so such a word may not mean the storage. */
  wordAsStorage: 0.78,
  aside: 0.25,
  /** A description that precedes an instruction counts very little. It only breaks ties between changes. */
  asideBeforeOrder: 0.05,
  /** A word that occurs in another phrase of the same command. */
  relatedWord: 0.35,
}

/** For each kind of value, the words that merely label it, as in "the vm web" or "4G of memory". */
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

/**
 * Fills a phrase's arguments from the sentence and scores the result. Returns `undefined` if a required word is
 * missing.
 */
export function matchPattern(pattern: Pattern, context: MatchContext): Match | undefined {
  const { sentence } = context
  // Find a keyword for each of the phrase's terms, preferring a clause that contains all of them.
  const wordsPerTerm = pattern.terms.map((term) => sentence.words.filter((word) => standsFor(word, term, pattern)))
  const isInWholePhrase = ({ clause }: Word) =>
    wordsPerTerm.every((words) => words.some((other) => other.clause === clause))
  const keywords = wordsPerTerm.flatMap((words) => words.find(isInWholePhrase) ?? words[0] ?? [])
  const missingTerms = pattern.terms.filter((_, index) => wordsPerTerm[index]!.length === 0)
  if (!missingTerms.every((term) => isOptional(term, pattern))) return undefined

  const used = new Set(keywords)
  const asides = findAsides(sentence, keywords, pattern.entry)
  // Fill the arguments. A side remark may supply values, but not a guest or node if the main request has its own.
  const hasTargetOutsideAsides = sentence.words.some((word) => isTarget(word) && !asides.has(word) && !used.has(word))
  const available = sentence.words.filter(
    (word) => !asides.has(word) || (word.thing && !(hasTargetOutsideAsides && isTarget(word))),
  )

  const pool = new WordPool(available, used, pattern.places)
  const filler = new ArgumentFiller(pattern, context, pool)
  filler.fill()
  filler.fillNewName()
  // Without these names, a phrase such as "I need ana" is just everyday language.
  const requiredPlaces = pattern.terms.includes('group')
    ? ['colleague', 'grantee', 'host']
    : ['colleague', 'grantee', 'host', 'group']
  if (requiredPlaces.some((place) => pool.emptyPlaces.has(place))) return undefined

  const hasGuessedName = keywords.length > 0 && guessName(filler, pool, context)

  // "Reboot a node" deliberately leaves the slot empty for the form, so count "node" or "vm" as used.
  const placeholderWords = sentence.words.filter(({ term }) => pool.emptyPlaces.has(term === 'vm' ? 'guest' : term))
  for (const word of placeholderWords.filter(({ term }) => term === 'vm' || term === 'node')) used.add(word)

  const emptyPlaces = [...pool.emptyPlaces]
  // Reject a match that uses no words, or that rests on vague keywords and lacks something too.
  const isIncomplete = emptyPlaces.length > 0 || (missingTerms.length > 0 && used.size === keywords.length)
  const hasOnlyVagueWords = keywords.every(({ term }) => isVague(term))
  if (used.size === 0 || (hasOnlyVagueWords && isIncomplete)) return undefined

  // Switch to the `ct` variant of the command for a container, and compute the score.
  const kind = pool.guest?.kind ?? (sentence.words.some(({ term }) => term === 'container') ? 'lxc' : undefined)
  const entry = chooseEntry(pattern.entry, kind, context.catalogue)
  const match = { pattern, entry, values: filler.values, keywords, used, asides, hasGuessedName, emptyPlaces }
  const score = scoreCoverage(match, context) * scoreCompleteness(match, sentence)
  return { ...match, score: score * factors.missingOptionalTerm ** missingTerms.length }
}

/**
 * Extracts a command's arguments from a follow-up that matches none of its phrases, such as "with 4 cores". `left` has
 * the words that weren't used.
 */
export function fillArguments(entry: Entry, context: MatchContext): { values: Record<string, string>; left: Word[] } {
  const pool = new WordPool(context.sentence.words, new Set(), [])
  const filler = new ArgumentFiller({ entry, language: 'en', text: '', args: '', terms: [], places: [] }, context, pool)
  filler.fill()
  return { values: filler.values, left: pool.listUnused(({ term }) => !(term in filler.values)) }
}

/** Returns whether a word matches a phrase's term, directly or as an equivalent, such as "need" for `new`. */
function standsFor(word: Word, term: Term, { entry }: Pattern): boolean {
  if (word.term === term) return true
  if (term === 'new') return word.term === 'need' && entry.path.endsWith(' create')
  if (term === 'past') return word.form === 'past'
  // `backup run` takes containers too, although it has no `ct` variant.
  const takesContainers = entry.isInSeveralGroups === true || entry.path === 'backup run'
  return term === 'vm' && word.term === 'container' && takesContainers
}

const isTarget = ({ thing, term }: Word): boolean => term === 'value' && (thing?.kind === 'node' || !!thing?.guest)

/**
 * Returns the words of side remarks: clauses that have no keyword but some content of their own. A clause that gives an
 * instruction or adds details to the request isn't a side remark.
 */
function findAsides({ words, requested }: Sentence, keywords: readonly Word[], { path, command }: Entry): Set<Word> {
  const createsSomething = / (?:create|clone|add)$/.test(path)
  const isAside = (clause: number): boolean => {
    if (keywords.some((word) => word.clause === clause)) return false
    const clauseWords = words.filter((word) => word.clause === clause)
    const [first] = clauseWords.filter((word) => !hasTerm(word, 'filler', 'please', 'and'))
    const isAboutOtherThings = clauseWords.some(isUnknown) && !clauseWords.some(({ thing }) => thing)
    if (first?.form === 'imperative' && requested.has(first) && !isAboutOtherThings) return false

    // An address is an argument for the new guest even inside a statement, as in ", the gateway is 10.0.0.1".
    const hasAddress = clauseWords.some(({ thing }) => thing?.kind === 'address')
    if (hasAddress && 'ip' in command.args.shape && clause > keywords[0]!.clause) return false

    // In "new vm, wiki, ubuntu iso" and ", call it wiki", the later clauses continue the request.
    const isLabel = (word: Word) => hasTerm(word, 'name', 'iso', 'template', 'all') || word.thing?.kind === 'system'
    const isDetail =
      (clauseWords.some(isLabel) || clauseWords.length === 1) &&
      clause > keywords[0]!.clause &&
      !clauseWords.some((word) => hasTerm(word, 'be', 'because', 'subject'))
    if (clauseWords.some(({ isNewName, term }) => isNewName || term === 'nogroup') || (isDetail && createsSomething))
      return false
    // A clause with nothing but names, values and function words also belongs to the request.
    return clauseWords.some(({ term }) => term !== 'value' && !isGrammar(term))
  }

  return new Set(keywords.length === 0 ? [] : words.filter(({ clause }) => isAside(clause)))
}

/**
 * Uses an unknown word as the missing guest or node, so that the command itself can report that no such name exists.
 * There must be exactly one such word, and a sign that it is a name, such as a digit or a preceding "vm". Returns
 * whether a word was used.
 */
function guessName(filler: ArgumentFiller, { words, used, emptyPlaces }: WordPool, context: MatchContext): boolean {
  const place = ['guest', 'node'].find((kind) => emptyPlaces.has(kind))
  const mayBeName = (word: Word): boolean => (word.thing ? word.thing.kind === 'number' : isUnknown(word))
  const [only, second] = words.filter((word) => !used.has(word) && mayBeName(word))
  if (place === undefined || !only || second || !/^[\w.-]+$/.test(only.text)) return false
  if (isDottedNumber(only)) return false
  if (only.isNewName && words.some((word) => isWordOf('indefinite', word))) return false

  // Look for a sign that it is a name: "vm foo", a digit (for a node, "to pve9"), or a location ("reboot foo on pve1").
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

/**
 * Returns the node in a phrase such as "db on pve3", where it is the guest's location and not the target of the change.
 */
export function findLocation(guest: Word, words: readonly Word[]): Word | undefined {
  const after = words.slice(words.indexOf(guest) + 1)
  const node = after.find((word) => !hasTerm(word, 'filler', 'node', 'vm', 'server'))
  // Require a word such as "on" in between, so that "move db pve3" has no location.
  return node !== after[0] && node?.thing?.kind === 'node' ? node : undefined
}

type UnscoredMatch = Omit<Match, 'score'>

/**
 * Returns the words that neither the phrase nor its arguments account for. Labels and repetitions count as accounted
 * for.
 */
export function listUnmatchedWords({ keywords, used, values: { name } }: UnscoredMatch, { words }: Sentence): Word[] {
  const kinds = [...used].flatMap((word) => (keywords.includes(word) ? [] : (kindTerms[word.thing?.kind ?? ''] ?? [])))
  const accounted = new Set([...kinds, ...keywords.map(({ term }) => term)])
  if (name !== undefined) accounted.add('name')
  const values = [...used].map(({ thing }) => thing?.value)

  const isRepeated = (word: Word): boolean =>
    word.term === 'value' ? values.includes(word.thing?.value) : accounted.has(word.term) && !isPastDay(word)
  return words.filter((word) => !used.has(word) && !isRepeated(word))
}

/** Returns the weight of the used words as a fraction of the weight of all used and unmatched words. */
function scoreCoverage(match: UnscoredMatch, { sentence, index }: MatchContext): number {
  const related = index.termsOf(match.pattern.entry)

  // "I'm on it" remains an acknowledgement whatever the user adds to it.
  const isAcknowledgement = match.pattern.terms.includes('ack')
  // An instruction outweighs the description before it, however long that is. unaccounted.ts still checks those words.
  const imperative = [...sentence.requested].find(
    ({ form, clause }) => form === 'imperative' && match.keywords.some((keyword) => keyword.clause === clause),
  )
  const isInstruction = imperative !== undefined && isChange(match) && match.entry.command.risk !== 'destroys'
  const weighAside = ({ clause }: Word): number => {
    if (isAcknowledgement) return 0
    return isInstruction && clause < imperative.clause ? factors.asideBeforeOrder : factors.aside
  }

  let unmatchedWeight = 0
  for (const word of listUnmatchedWords(match, sentence)) {
    const isRelated = (related.has(word.term) && !isUnknown(word)) || index.isFillerOf(match.entry, word)
    unmatchedWeight +=
      weightWhenLeft(word) * (match.asides.has(word) ? weighAside(word) : 1) * (isRelated ? factors.relatedWord : 1)
  }

  const usedWeight = [...match.used].reduce((sum, word) => sum + weightWhenUsed(word), 0)
  return usedWeight / (usedWeight + unmatchedWeight)
}

/** Returns a multiplier of at most 1 that penalizes guesses and missing values. */
function scoreCompleteness(match: UnscoredMatch, { isHowTo }: Sentence): number {
  const { entry, values, used, keywords, hasGuessedName, emptyPlaces } = match
  let factor = hasGuessedName ? factors.guessedName : 1

  // A how-to question doesn't name a guest, so barely penalize its empty slots.
  for (const place of emptyPlaces) {
    const placeFactor = place === 'guest' || place === 'group' ? factors.emptyGuestPlace : factors.emptyPlace
    // The exponent moves the factor close to 1. For example, 0.7 becomes 0.96.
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
