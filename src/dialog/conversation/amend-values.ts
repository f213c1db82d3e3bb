/**
 * Puts the values of a follow-up into a request. The command's arguments take them as they would from a whole sentence, and only
 * a bare word or number needs the request to find its place.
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

/** How a follow-up relates to the request. */
export interface Manner {
  isOpen: boolean
  /** It has a word such as "no", "sorry" or "same for". */
  isMarked: boolean
  isCorrection: boolean
  relations: ReadonlySet<Relation>
  /** The value that it takes back: "not web1". */
  denied: string | undefined
}

type Values = Record<string, string>

/** These say what a value is: "4 cores", "the vm web2". */
const labelTerms: Term[] = ['memory', 'cores', 'disk', 'space', 'vm', 'container', 'node', 'server', 'storage', 'group']
const linkingTerms = labelTerms.concat('filler', 'please', 'to', 'and', 'called', 'name', 'thanks', 'first', 'more')
/** These lead to a value, whatever the command: "put it on pve2", "it needs 8G". */
const settingVerbs: Term[] = ['make', 'put', 'give', 'set', 'resize', 'add', 'rename', 'run', 'load']
const settingTerms: Term[] = [...settingVerbs, 'need', 'be', 'subject', 'what', 'fine']
const amounts = ['for', 'cores', 'memory', 'disk', 'size']
const sources = ['iso', 'template', 'image', 'source']
/** An argument of one of these sets takes the place of the others. */
const alternatives = [sources, ['guest', 'vmids'], ['for', 'until']]

const isSourceLabel = ({ term }: Word): boolean => term === 'iso' || term === 'template'

function withoutSource({ values: { iso: _iso, template: _template, ...values }, ...request }: Request): Request {
  return { ...request, values }
}

const isManner = (word: Word): boolean => isPeriod(word) || hasTerm(word, 'force', 'gracefully')

/** Undefined if a word has no place in the request. */
export function putValues(
  before: Candidate,
  sentence: Sentence,
  manner: Manner,
  reader: Resolver,
): Request | undefined {
  const request = widen(before.request, sentence, reader)
  // After "from an iso", "the debian one" is an ISO image, and Quorum keeps asking until it has one.
  const owed = reader.read(request.unplaced?.join(' ') ?? '').words.filter(isSourceLabel)
  const isDescribed =
    sentence.words.some(({ thing }) => thing?.kind === 'system') && !sentence.words.some(isSourceLabel)
  const { values, left, isOwnWord } = reader.fill(request.path, {
    ...sentence,
    words: [...sentence.words, ...(isDescribed ? owed : [])],
  })
  const mayHaveVerb = before.isChange && (manner.isOpen || manner.relations.has('repetition'))
  const isLink = (word: Word): boolean =>
    (word.term !== 'value' && !isUnknown(word) && linkingTerms.includes(word.term)) ||
    /^(?:for|para|but|pero)\b/i.test(word.text) ||
    (mayHaveVerb &&
      ((isOwnWord(word) && !isManner(word)) || (settingTerms.includes(word.term) && !(word.form && values.guest))))

  const isLone = sentence.words.length === 1 && listMissingArguments(before, before.entry.command).includes('name')
  const [loose, second] = isLone ? left : left.filter((word) => !isLink(word))
  const placed =
    loose && !second
      ? (loose.thing?.kind === 'number' ? placeNumber : placeName)(loose, before, sentence, manner)
      : undefined
  const unplaced = placed ? [] : left.filter((word) => !isLink(word))
  // The values of a long request are worth keeping, so its form asks about the other words.
  const isPartial =
    mayHaveVerb &&
    takesRemarks(before.entry) &&
    (Object.keys(values).length > 0 || (request.path === 'vm create' && unplaced.every(isSourceLabel))) &&
    !unplaced.some(({ form, thing }) => form || thing)
  if (loose && !placed && !isPartial) return askOtherCommand(before, sentence, manner, reader)

  const said = { ...placeBareSize(values, request, sentence), ...placed }
  if (Object.keys(said).length === 0 && unplaced.length === 0 && manner.denied === undefined) return request
  if (!sources.some((name) => name in said) && !unplaced.some(isSourceLabel)) unplaced.push(...owed)

  // A name does not explain the 5 in "create 5 vms", and a guest that has been created is not created again with more memory.
  const isCountLeft = request.unplaced?.some((word) => /^\d$/.test(word)) && !sentence.words.some(({ thing }) => thing)
  const isCreated = !manner.isOpen && / (?:create|clone)$/.test(request.path) && said.name === undefined
  const merged =
    isCountLeft || isCreated
      ? undefined
      : merge(unplaced.some(isSourceLabel) ? withoutSource(request) : request, said, manner)
  return merged && { path: request.path, values: merged, unplaced: unplaced.map(({ text }) => text) }
}

/** A clone has the hardware of its template, so with other hardware or an ISO it is a new VM. */
function widen(request: Request, sentence: Sentence, reader: Resolver): Request {
  const { source = '', ...values } = request.values
  if (request.path !== 'vm clone' || !findGuestNamed(source, reader.inventory)?.template) return request

  const isMore = [...amounts, 'iso'].some((name) => name in reader.fill('vm create', sentence).values)
  return isMore ? { path: 'vm create', values: { ...values, template: source } } : request
}

function merge({ values: old, unplaced = [] }: Request, said: Values, manner: Manner): Values | undefined {
  const { relations, denied } = manner
  // "No, 4 cores" takes back the memory of a guest that exists.
  const takesBack = relations.has('refusal') && 'guest' in old ? [amounts] : []
  const replaced = [...alternatives, ...takesBack].filter((names) => names.some((name) => name in said)).flat()
  const values: Values = {}
  // After "web1 and web9", a name takes the place of the one that was not found.
  const isAdded = manner.isCorrection && (relations.has('addition') || (unplaced.length === 1 && relations.size === 0))

  for (const name of new Set([...Object.keys(said), ...Object.keys(old).filter((name) => !replaced.includes(name))])) {
    const earlier = (name === 'guest' ? (old.guest ?? old.vmids) : old[name])?.split(',') ?? []
    const kept = earlier.filter((item) => item.replace(/^[+-]/, '').toLowerCase() !== denied)
    const items = said[name]?.split(',') ?? []
    const sign = /^[+-]/.exec(earlier.at(-1) ?? '')?.[0] ?? ''
    // "Add pve3" changes a whole list that is still on offer.
    const isDifference =
      name === 'nodes' && /^[+-]/.test(said.nodes ?? '') && earlier.length > 0 && manner.isOpen && sign === ''
    const isList = ['guest', 'guests', 'host', 'nodes'].includes(name) && (isAdded || kept.length < earlier.length)

    // After "add 10G", "25G" is an addition too.
    let list = items.map((item) => (/^[+-]/.test(item) || (said.nodes && items.length > 1) ? item : sign + item))
    if (isDifference)
      list = [
        ...kept.filter((item) => !items.includes(`-${item}`)),
        ...items.filter((item) => item[0] === '+').map((item) => item.slice(1)),
      ]
    else if (isList || items.length === 0) list = [...kept, ...list]

    if (list.length === 0) return undefined
    values[name] = [...new Set(list)].join()
  }
  return values
}

/** Within this factor, a size without a label corrects the one that the request has. */
const maxCorrectionFactor = 4

function placeBareSize(values: Values, request: Request, { words }: Sentence): Values {
  const [only, second] = words.filter(({ thing }) => thing)
  if (only?.thing?.kind !== 'size' || second || !('disk' in values || 'memory' in values) || 'guest' in request.values)
    return values

  const measure = (name: string): number =>
    Math.abs(Math.log(parseSize(request.values[name] ?? '', 'G')! / parseSize(only.thing!.value, 'G')!))
  const [name] = ['memory', 'disk']
    .filter((each) => measure(each) <= Math.log(maxCorrectionFactor))
    .sort((a, b) => measure(a) - measure(b))
  return name === undefined ? values : { [name]: only.thing.value }
}

const withoutNumber = (name = ''): string => name.replace(/\d/g, '')

/** A bare number is the last amount again, with its unit. Without an amount, "the 2" is pve2. */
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

/** An unknown word may be small talk or even a password, unless a name is expected or it resembles one. */
function placeName(word: Word, before: Candidate, { words }: Sentence, manner: Manner): Values | undefined {
  const { values, unplaced } = before.request
  const { command } = before.entry
  const { text, thing } = word
  const isNamed =
    words.some((word) => hasTerm(word, 'called', 'name', 'rename')) || unplaced?.includes(values.name ?? '')
  const missing = manner.isOpen && !command.phrases?.defaults ? listMissingArguments(before, command) : []
  const wanted = (isNamed ? ['name'] : missing).find((name) => command.args.shape[name]?.safeParse(text).success)
  const mayBeName =
    (isNamed || words.every((other) => other === word || isGrammar(other.term) || /^pone?le$/i.test(other.text))) &&
    !isGrammar(word.term) &&
    !hasTerm(word, 'hello', 'help', 'thanks') &&
    (!word.form || hasTerm(word, 'test', 'backup'))
  // A name stands apart from other values: "wiki, 4 cores", but not "que quede en pve3".
  const isEmbedded =
    !isNamed &&
    word !== words[0] &&
    words.some((other) => other.clause === word.clause && other.endIndex > word.endIndex && !isGrammar(other.term))
  if ((thing && word.term === 'value') || isEmbedded) return undefined
  if (wanted !== undefined && (isUnknown(word) || (wanted === 'name' && mayBeName))) return { [wanted]: text }
  if (!isUnknown(word)) return undefined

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

/** "By force", "last month" and a node in place of a guest choose another phrase or command with the same verb. */
function askOtherCommand(
  { entry, request }: Candidate,
  { words }: Sentence,
  manner: Manner,
  reader: Resolver,
): Request | undefined {
  const content = words.filter(({ term, text }) => !linkingTerms.includes(term) && !/^(?:for|para)\b/i.test(text))

  const isDestination = words.some(({ term }) => term === 'to') && manner.isCorrection
  if (!content.every((word) => isManner(word) || (isName(word) && !isDestination))) return undefined

  const { guest, node, ...others } = request.values
  const target = content.some(isName) ? [] : (guest ?? node)?.split(',').join(' and ')
  const asked = readComplete(
    [entry.path.replace(/^(?:vm|ct|node) /, ''), target, ...content.map(({ text }) => text)].join(' '),
    reader,
  )
  const taken = listItems(asked?.request.values ?? {})
  const isTaken = content.filter(isName).every(({ thing }) => taken.includes(thing!.value.toLowerCase()))
  if (!asked || !isTaken) return undefined
  return { ...asked.request, values: { ...(asked.entry === entry && others), ...asked.request.values } }
}
