/**
 * Merges the values from a follow-up message into the previous request. After "create a vm called wiki", for example,
 * "with 4 cores" adds an argument, and "no, 8" then corrects it.
 *
 * Most values are assigned to arguments by the same code that parses a full sentence. Only a bare word or number needs
 * the previous request to work out which argument it belongs to.
 *
 * Messages are parsed into `Word`s. A word's `term` is its meaning, `form` is set on verbs, and `thing` is the value
 * that it denotes, such as a guest or a size.
 */

import type { Request } from '../../core/conversation.ts'
import { parseSize } from '../../core/values/size.ts'
import { listMissingArguments } from '../../syntax/parse.ts'
import { isPeriod } from '../resolver/days.ts'
import { findGuestNamed } from '../resolver/entities.ts'
import { hasTerm, isGrammar, type Term } from '../resolver/lexicon.ts'
import { toMemorySize } from '../resolver/quantities.ts'
import { type Candidate, takesRemarks } from '../resolver/reading.ts'
import type { Sentence } from '../resolver/sentence.ts'
import { isName, isUnknown, type Word } from '../resolver/words.ts'
import { listItems, type Resolver, readComplete } from './completion.ts'
import type { Relation } from './markers.ts'
import { type MergeRules, mergeArgument } from './merge-argument.ts'

/** How a follow-up relates to the request. */
export interface Manner {
  /** Whether the previous request is still waiting for an answer, or was rejected. */
  isOpen: boolean
  /** Whether the message has a marker such as "no", "sorry" or "same for". */
  isMarked: boolean
  /** Whether the message replaces the previous request, rather than making an additional one. */
  isCorrection: boolean
  relations: ReadonlySet<Relation>
  /** The value that the message retracts, such as `web1` in "not web1". */
  denied: string | undefined
}

type Values = Record<string, string>

/** The values that the resolver found in a follow-up, and the words that no argument took. */
type Filled = ReturnType<Resolver['fill']>

type Assignment =
  /** `unplaced` holds the words that we tolerate but can't assign. */
  | { kind: 'assigned'; values: Values; unplaced: Word[] }
  /** The message has words that this command can neither use nor tolerate. */
  | { kind: 'unfit' }

/** Terms that label a value, as in "4 cores" or "the vm web2". */
const labelTerms: Term[] = ['memory', 'cores', 'disk', 'space', 'vm', 'container', 'node', 'server', 'storage', 'group']
/** Terms that may remain after the values have been extracted, without needing an argument of their own. */
const linkingTerms = labelTerms.concat('filler', 'please', 'to', 'and', 'called', 'name', 'thanks', 'first', 'more')
/** Verbs that introduce a value for any command, as in "put it on pve2". `settingTerms` also covers "it needs 8G". */
const settingVerbs: Term[] = ['make', 'put', 'give', 'set', 'resize', 'add', 'rename', 'run', 'load']
const settingTerms: Term[] = [...settingVerbs, 'need', 'be', 'subject', 'what', 'fine']
/** The names of the arguments that hold a quantity. `for` is a duration. */
const amounts = ['for', 'cores', 'memory', 'disk', 'size']
/** The names of the arguments that say what a new guest is created from. */
const sources = ['iso', 'template', 'image', 'source']
/** Groups of mutually exclusive arguments. Setting one removes the others in its group. */
const alternatives = [sources, ['guest', 'vmids'], ['for', 'until']]

const isSourceLabel = ({ term }: Word): boolean => term === 'iso' || term === 'template'

function withoutSource({ values: { iso: _iso, template: _template, ...values }, ...request }: Request): Request {
  return { ...request, values }
}

/** Returns whether the word selects a variant of a command, such as "force" or "monthly". */
const isModifier = (word: Word): boolean => isPeriod(word) || hasTerm(word, 'force', 'gracefully')

/**
 * Returns the previous request with the follow-up's values merged in, or `undefined` if the message doesn't fit it.
 * Words that we tolerate but can't assign are returned in `unplaced`, so that the user can be asked about them.
 */
export function putValues(
  before: Candidate,
  sentence: Sentence,
  manner: Manner,
  reader: Resolver,
): Request | undefined {
  const request = convertCloneToCreate(before.request, sentence, reader)
  // Carry over an unresolved "iso" or "template". After "from an iso", "the debian one" means an ISO image, and we keep
  // asking until we have one.
  const pendingSourceLabels = reader.read(request.unplaced?.join(' ') ?? '').words.filter(isSourceLabel)
  const filled = reader.fill(request.path, withSourceLabels(sentence, pendingSourceLabels))

  const assignment = assignWords(filled, request, before, sentence, manner)
  // The words don't fit this command, but they may select a related one, as "by force" does.
  if (assignment.kind === 'unfit') return findRelatedCommand(before, sentence, manner, reader)

  const { values, unplaced } = assignment
  const changesNothing = Object.keys(values).length === 0 && unplaced.length === 0 && manner.denied === undefined
  if (changesNothing) return request

  // A name doesn't resolve the 5 in "create 5 vms".
  const hasUnresolvedCount = request.unplaced?.some((word) => /^\d$/.test(word))
  if (hasUnresolvedCount && !sentence.words.some(({ thing }) => thing)) return undefined

  // "More memory" for a guest that has already been created must not create it again.
  const isAlreadyCreated = !manner.isOpen && / (?:create|clone)$/.test(request.path)
  if (isAlreadyCreated && values.name === undefined) return undefined

  // If we still have to ask which ISO or template is meant, drop the one that the request had.
  const mentionsSource = sources.some((name) => name in values) || unplaced.some(isSourceLabel)
  const wordsToAsk = mentionsSource ? unplaced : [...unplaced, ...pendingSourceLabels]
  const base = wordsToAsk.some(isSourceLabel) ? withoutSource(request) : request
  const merged = merge(base, values, manner)
  return merged && { path: request.path, values: merged, unplaced: wordsToAsk.map(({ text }) => text) }
}

/** Appends `labels` to a sentence that names an operating system without saying "iso" or "template". */
function withSourceLabels(sentence: Sentence, labels: readonly Word[]): Sentence {
  const words = [...sentence.words]
  const namesSystem = words.some(({ thing }) => thing?.kind === 'system')
  if (namesSystem && !words.some(isSourceLabel)) words.push(...labels)
  return { ...sentence, words }
}

/**
 * Returns the follow-up's values, including a bare size, number or name.
 * @param request the request to amend, which differs from `before.request` if a clone has become a `vm create`
 */
function assignWords(
  filled: Filled,
  request: Request,
  before: Candidate,
  sentence: Sentence,
  manner: Manner,
): Assignment {
  // Of the words that no argument took, ignore those that only connect values or repeat the request.
  const mayHaveVerb = before.isChange && (manner.isOpen || manner.relations.has('repetition'))
  const contentWords = filled.left.filter((word) => !connectsValues(word))
  const unplaced = mayHaveVerb ? contentWords.filter((word) => !repeatsRequest(word, filled)) : contentWords

  // If exactly one word remains, try to use it as a bare number or name. When a name is missing, a message of one word
  // may be that name even if we would otherwise ignore the word.
  const mayBeBareName =
    sentence.words.length === 1 && listMissingArguments(before, before.entry.command).includes('name')
  const extraWords = mayBeBareName ? filled.left : unplaced
  const values = placeBareSize(filled.values, request, sentence)
  if (extraWords.length === 0) return { kind: 'assigned', values, unplaced: [] }

  const placed = extraWords.length === 1 ? placeWord(extraWords[0]!, before, sentence, manner) : undefined
  if (placed) return { kind: 'assigned', values: { ...values, ...placed }, unplaced: [] }

  // Commands that are usually phrased at length tolerate unknown words. We keep the values and ask about the rest in a
  // form.
  if (!mayHaveVerb || !takesRemarks(before.entry)) return { kind: 'unfit' }
  if (unplaced.some(({ form, thing }) => form || thing)) return { kind: 'unfit' }

  const hasValues = Object.keys(filled.values).length > 0
  const onlyLabelsSource = request.path === 'vm create' && unplaced.every(isSourceLabel)
  return hasValues || onlyLabelsSource ? { kind: 'assigned', values, unplaced } : { kind: 'unfit' }
}

/** Returns whether a word only labels or connects values, such as "cores", "and" or "for". */
function connectsValues(word: Word): boolean {
  const isLinkingTerm = word.term !== 'value' && !isUnknown(word) && linkingTerms.includes(word.term)
  return isLinkingTerm || /^(?:for|para|but|pero)\b/i.test(word.text)
}

/** Returns whether a word only restates the command, or introduces a value like "put" in "put it on pve2". */
function repeatsRequest(word: Word, { values, isOwnWord }: Filled): boolean {
  if (isOwnWord(word) && !isModifier(word)) return true

  const isVerbWithGuest = word.form && values.guest
  return settingTerms.includes(word.term) && !isVerbWithGuest
}

/**
 * Turns a `vm clone` of a template into a `vm create` if the follow-up asks for other hardware or an ISO, because a
 * clone always has its template's hardware.
 */
function convertCloneToCreate(request: Request, sentence: Sentence, reader: Resolver): Request {
  const { source = '', ...values } = request.values
  if (request.path !== 'vm clone' || !findGuestNamed(source, reader.inventory)?.template) return request

  const changesHardware = [...amounts, 'iso'].some((name) => name in reader.fill('vm create', sentence).values)
  return changesHardware ? { path: 'vm create', values: { ...values, template: source } } : request
}

/**
 * Merges new values into a request's values. A new value normally replaces the old one, but comma-separated lists can
 * also gain or lose items. Returns `undefined` if that would leave an argument empty.
 */
function merge({ values: oldValues, unplaced = [] }: Request, newValues: Values, manner: Manner): Values | undefined {
  const { relations, denied, isOpen } = manner
  // For an existing guest, "no, 4 cores" also retracts the other amounts, such as the memory requested before.
  const retractedGroups = relations.has('refusal') && 'guest' in oldValues ? [amounts] : []
  const replaced = [...alternatives, ...retractedGroups]
    .filter((names) => names.some((name) => name in newValues))
    .flat()
  const keptNames = Object.keys(oldValues).filter((name) => !replaced.includes(name))

  // Extend lists for "and …", or if one word was unrecognized. After "web1 and web9", a name replaces only the unknown
  // web9.
  const replacesUnknownWord = unplaced.length === 1 && relations.size === 0
  const isAddition = manner.isCorrection && (relations.has('addition') || replacesUnknownWord)
  const rules: MergeRules = { denied, isOpen, isAddition, setsNodes: Boolean(newValues.nodes) }

  const values: Values = {}
  for (const name of new Set([...Object.keys(newValues), ...keptNames])) {
    const oldValue = name === 'guest' ? (oldValues.guest ?? oldValues.vmids) : oldValues[name]
    const value = mergeArgument(name, oldValue, newValues[name], rules)
    if (value === undefined) return undefined
    values[name] = value
  }
  return values
}

/** A size without a label corrects an existing size if they differ by no more than this factor. */
const maxCorrectionFactor = 4

/**
 * Decides whether a lone size such as "8G" means the memory or the disk of a new guest, by picking the closer of the
 * request's current values. Returns `values` unchanged if neither is close.
 */
function placeBareSize(values: Values, request: Request, { words }: Sentence): Values {
  const [only, second] = words.filter(({ thing }) => thing)
  if (only?.thing?.kind !== 'size' || second || !('disk' in values || 'memory' in values) || 'guest' in request.values)
    return values

  // The distance is the logarithm of the ratio, so that 8G is as close to 4G as it is to 16G.
  const distanceTo = (name: string): number =>
    Math.abs(Math.log(parseSize(request.values[name] ?? '', 'G')! / parseSize(only.thing!.value, 'G')!))
  const [name] = ['memory', 'disk']
    .filter((argument) => distanceTo(argument) <= Math.log(maxCorrectionFactor))
    .sort((a, b) => distanceTo(a) - distanceTo(b))
  return name === undefined ? values : { [name]: only.thing.value }
}

/** Assigns a bare number or name to an argument. Returns `undefined` if it fits none. */
function placeWord(word: Word, before: Candidate, sentence: Sentence, manner: Manner): Values | undefined {
  if (word.thing?.kind === 'number') return placeNumber(word, before, sentence)
  return placeName(word, before, sentence, manner)
}

const withoutNumber = (name = ''): string => name.replace(/\d/g, '')

/**
 * Assigns a bare number to the amount that the message labels, or else to the request's last amount, keeping its unit.
 * If there is no amount, the number selects a node, so that "the 2" after pve1 means pve2.
 */
function placeNumber(
  { thing }: Word,
  { request: { values }, entry }: Candidate,
  { words }: Sentence,
): Values | undefined {
  const number = thing!.value
  const label = words.find(({ term }) => amounts.includes(term) && term in entry.command.args.shape)?.term
  const name = label ?? amounts.findLast((amount) => /^[+-]?\d/.test(values[amount] ?? ''))
  if (name === 'memory') return { memory: toMemorySize(Number(number)) }
  if (name !== undefined) return { [name]: number + (values[name]?.replace(/^[+-]?[\d.]+/, '') ?? 'G') }

  const numbered = ['host', 'node'].find((key) => /^\D+\d+$/.test(values[key] ?? '') && !('name' in values))
  return numbered ? { [numbered]: withoutNumber(values[numbered]) + number } : undefined
}

/**
 * Assigns a bare word to an argument. An unknown word may be small talk or even a password, so we only use it if a name
 * is expected, if it resembles a current value (web2 for web1), or if the message has a marker such as "no".
 */
function placeName(word: Word, before: Candidate, { words }: Sentence, manner: Manner): Values | undefined {
  const { values, unplaced } = before.request
  const { command } = before.entry
  const { text, thing } = word
  // First, find the argument that is waiting for this word: `name` after "called", or else one that is missing.
  const isNamed =
    words.some((word) => hasTerm(word, 'called', 'name', 'rename')) || unplaced?.includes(values.name ?? '')
  const missing = manner.isOpen && !before.defaults ? listMissingArguments(before, command) : []
  const wanted = (isNamed ? ['name'] : missing).find((name) => command.args.shape[name]?.safeParse(text).success)
  // Even a word that we know, such as "test" or "backup", can be a name if the message says little else.
  const mayBeName =
    (isNamed || words.every((other) => other === word || isGrammar(other.term) || /^pone?le$/i.test(other.text))) &&
    !isGrammar(word.term) &&
    !hasTerm(word, 'hello', 'help', 'thanks') &&
    (!word.form || hasTerm(word, 'test', 'backup'))
  // A name has to be set apart from other values. "wiki, 4 cores" contains one, but "que quede en pve3" doesn't.
  const isEmbedded =
    !isNamed &&
    word !== words[0] &&
    words.some((other) => other.clause === word.clause && other.endIndex > word.endIndex && !isGrammar(other.term))
  if ((thing && word.term === 'value') || isEmbedded) return undefined
  if (wanted !== undefined && (isUnknown(word) || (wanted === 'name' && mayBeName))) return { [wanted]: text }
  if (!isUnknown(word)) return undefined

  // Nothing is waiting for this unknown word. Let it replace a value that differs only in its digits, or, after a
  // marker such as "no", the request's name or target.
  const similar = Object.keys(values).find((name) => withoutNumber(values[name]) === withoutNumber(text))
  const isNewName =
    manner.isCorrection &&
    command.positionals?.includes('name') &&
    words.every((other) => other === word || other.term !== 'filler')
  const guessed = isNewName
    ? 'name'
    : ['guest', 'host', 'node'].find((name) => name in values && !(name === 'node' && 'name' in values))
  const name = similar ?? (manner.isMarked ? guessed : undefined)
  return name === undefined ? undefined : { [name]: text }
}

/**
 * Handles a follow-up that selects a different command or variant with the same verb, such as "by force", "last month"
 * or a node instead of a guest. We build a new sentence from the command, its target and the new words, and interpret
 * that.
 */
function findRelatedCommand(
  { entry, request }: Candidate,
  { words }: Sentence,
  manner: Manner,
  reader: Resolver,
): Request | undefined {
  const content = words.filter(({ term, text }) => !linkingTerms.includes(term) && !/^(?:for|para)\b/i.test(text))

  const isDestination = words.some(({ term }) => term === 'to') && manner.isCorrection
  if (!content.every((word) => isModifier(word) || (isName(word) && !isDestination))) return undefined

  const { guest, node, ...others } = request.values
  const target = content.some(isName) ? [] : (guest ?? node)?.split(',').join(' and ')
  // For example, `vm shutdown` of web1 and the word "force" become "shutdown web1 force".
  const candidate = readComplete(
    [entry.path.replace(/^(?:vm|ct|node) /, ''), target, ...content.map(({ text }) => text)].join(' '),
    reader,
  )
  const usedValues = listItems(candidate?.request.values ?? {})
  const usesAllNames = content.filter(isName).every(({ thing }) => usedValues.includes(thing!.value.toLowerCase()))
  if (!candidate || !usesAllNames) return undefined

  const keptValues = candidate.entry === entry ? others : {}
  return { ...candidate.request, values: { ...keptValues, ...candidate.request.values } }
}
