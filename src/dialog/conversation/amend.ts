/**
 * Puts the values of a short line into the sentence before it. After "give web1 4G", "no, 8G" becomes "give web1 8G", and "same for
 * web2" becomes "give web2 4G".
 *
 * A value replaces the one of its kind, or is added if there is none. The sentence is amended and not its command, because
 * "2 more cores" is another total for another guest.
 */
import type { z } from 'zod'
import { normalizeWord } from '../../core/normalize-word.ts'
import { listMissingArguments } from '../../syntax/parse.ts'
import { isPastDay } from '../resolver/days.ts'
import type { Interpretation } from '../resolver/interpret.ts'
import { isGrammar } from '../resolver/lexicon.ts'
import type { Sentence } from '../resolver/sentence.ts'
import { findTimeOfChange } from '../resolver/time-of-change.ts'
import { looksLikeName } from '../resolver/unaccounted.ts'
import { isUnknown, type Word } from '../resolver/words.ts'
import { append, isName, type Reader, replaceWords } from './completion.ts'
import { type Relation, stripValueMarkers } from './markers.ts'

export interface Previous {
  sentence: string
  /** It waits for an answer, or was refused. A value then amends it without "no" or "same for". */
  isOpen: boolean
}

export interface Amendment {
  sentence: string
  /** It takes the place of the sentence before, and is no further request. */
  isCorrection: boolean
}

const linkingTerms = ['filler', 'please', 'to', 'and', 'called', 'name', 'thanks']
/** These say what a value is: "4 cores", "the vm web2". */
const labelTerms = [
  'memory',
  'cores',
  'disk',
  'space',
  'vm',
  'container',
  'node',
  'server',
  'storage',
  'template',
  'more',
]
/** These choose how: "gracefully". */
const mannerTerms = ['force', 'gracefully']

const sizeKinds = ['size', 'memory', 'disk']

export function amend(text: string, previous: Previous, reader: Reader): Amendment | undefined {
  const before = reader.read(previous.sentence)
  const withoutDenied = dropDeniedValue(text, before)
  const { rest, relations } = stripValueMarkers(withoutDenied)
  const isMarked = relations.size > 0 || withoutDenied !== text
  if (!isMarked && !previous.isOpen) return undefined

  const understood = reader.interpret(previous.sentence)
  const isAddition = relations.has('addition') && previous.isOpen && !relations.has('repetition')
  const isCorrection = isAddition || !(['repetition', 'addition'] as Relation[]).some((one) => relations.has(one))

  const timed = amendTime(rest, previous, before, reader)
  const fragment = reader.read(timed.rest)
  const isCalled = fragment.words.some(({ term }) => term === 'called' || term === 'name')
  const wantsName = isCalled || (previous.isOpen && understood.readings[0]?.isIncomplete === true)
  const values = listValues(fragment, wantsName)
  if (!values || (values.length === 0 && timed.sentence === previous.sentence)) return undefined

  // A word that means nothing is small talk, unless a name is expected.
  const isSmallTalk = values.some((word) => isUnknown(word) && !word.thing && !looksLikeName(word))
  if (isSmallTalk && !wantsName && !isMarked) return undefined

  const how = { understood, fragment, isAddition, isCorrection, isCalled, isRefusal: relations.has('refusal') }
  const sentence = values.length === 0 ? timed.sentence : putValues(timed.sentence, values, how, reader)
  return sentence === undefined ? undefined : { sentence, isCorrection }
}

/** Drops "not web1" from "web2, not web1", if web1 is a value of the sentence before. */
function dropDeniedValue(text: string, { words }: Sentence): string {
  const values = words.filter(({ thing }) => thing).map((word) => normalizeWord(word.text).replace(/[^\w -]/g, '\\$&'))
  if (values.length === 0) return text

  const value = `(?:(?:the|to|on|el|la|al?|en) )?(?:${values.join('|')})(?![\\w-])`
  const denial = new RegExp(
    `\\b(?:(?:and |y )?not?|instead of|rather than|en (?:vez|lugar) del?) ${value}|\\b${value} no\\b(?=,)`,
  )
  const match = denial.exec(normalizeWord(text))
  return match
    ? `${text.slice(0, match.index)} ${text.slice(match.index + match[0].length)}`.replace(/^[\s,]+|[\s,]+$/g, '')
    : text
}

/** The values of a line that has nothing else. Undefined for a line with a verb, a question or a negation. */
function listValues({ words }: Sentence, wantsName: boolean): Word[] | undefined {
  const content = words.filter(
    ({ term, thing, text }) => thing || !(linkingTerms.includes(term) || /^(?:for|para)\b/i.test(text)),
  )
  const isValue = (word: Word): boolean =>
    word.thing !== undefined || isUnknown(word) || isPastDay(word) || mannerTerms.includes(word.term)

  // A new guest may be called "wiki" or "test" as well.
  const [only, second] = content
  const mayBeName = only && !second && !isGrammar(only.term) && !['hello', 'help'].includes(only.term)
  if (wantsName && mayBeName && !isValue(only)) return [{ ...only, term: 'unknown' }]

  const values = content.filter(isValue)
  const isFragment = content.every((word) => isValue(word) || labelTerms.includes(word.term))
  return isFragment && values.filter((word) => isUnknown(word) && !word.thing).length <= 1 ? values : undefined
}

const dayPattern =
  /\b(?:(?:on|next|this|el|este) )?(?:today|tonight|tomorrow|hoy|esta noche|(?:pasado )?(?<!la )ma[nñ]ana|(?:mon|tues|wednes|thurs|fri|satur|sun)day|sat|sun|lunes|martes|mi[eé]rcoles|jueves|viernes|s[aá]bado|domingo)\b/i

/** Moves a time from the short line into the sentence. What it does not say stays: "11pm" keeps "saturday", and "a las 11" keeps "de la noche". */
function amendTime(
  text: string,
  previous: Previous,
  before: Sentence,
  reader: Reader,
): { sentence: string; rest: string } {
  const old = findTimeOfChange(before)
  const hour = /^(?:(?:at|a las?|para las?) )?([012]?\d(?::\d\d)?)[.!]?$/i.exec(text)?.[1]
  const hasOtherNumber = before.words.some(({ thing }) => [...sizeKinds, 'cores'].includes(thing?.kind ?? ''))
  if (old && hour !== undefined && /\d/.test(old.at) && (hour !== text || !hasOtherNumber)) {
    const at =
      Number.parseInt(hour, 10) > 12 && !/^(?:in|en) /i.test(old.at)
        ? joinTime(hour.includes(':') ? hour : `${hour}:00`, old.at)
        : old.at.replace(/\d+(?::\d\d)?/, hour)
    return { sentence: withTime(old.rest, at), rest: '' }
  }
  if (old && previous.isOpen && /^(?:right now|ahora mismo|ya)?\W*$/i.test(text))
    return { sentence: old.rest, rest: '' }

  const time = findTimeOfChange(reader.read(text))
  if (!time || !reader.interpret(previous.sentence).readings[0]?.isChange)
    return { sentence: previous.sentence, rest: text }
  return {
    sentence: withTime(old?.rest ?? previous.sentence, old ? joinTime(time.at, old.at) : time.at),
    rest: time.rest,
  }
}

const withTime = (sentence: string, at: string): string => append(sentence, `at:"${at}"`)

function joinTime(at: string, oldAt: string): string {
  const [day] = dayPattern.exec(at) ?? []
  const [oldDay] = dayPattern.exec(oldAt) ?? []
  const isDelay = [at, oldAt].some((time) => /^(?:in|en|dentro de) /i.test(time))
  if (isDelay || /^(?:tonight|esta noche)$/i.test(at)) return at

  if (day === undefined) return oldDay === undefined ? at : `${oldDay} ${at}`
  return day === at ? `${day} ${oldAt.replace(dayPattern, '')}`.trim().replace(/ +/g, ' ') : at
}

interface How {
  /** The sentence before, as it was understood. */
  understood: Interpretation
  fragment: Sentence
  isAddition: boolean
  isCorrection: boolean
  isCalled: boolean
  isRefusal: boolean
}

function putValues(sentence: string, values: readonly Word[], how: How, reader: Reader): string | undefined {
  const { verdict, unaccounted = [] } = reader.interpret(sentence)
  if (verdict === 'partial' && how.isCorrection)
    return replaceWords(sentence, unaccounted, values.map(({ text }) => text).join(' '))

  const guests = values.filter(({ thing }) => thing?.kind === 'guest')
  const steps = values.filter((word) => !guests.slice(1).includes(word))
  let result: string | undefined = sentence
  for (const word of steps) {
    const text = word === guests[0] ? guests.map(({ thing }) => thing!.value).join(' and ') : word.text
    result = result && putValue(result, word, text, how, reader)
  }
  return result
}

function putValue(sentence: string, word: Word, text: string, how: How, reader: Reader): string | undefined {
  const { words } = reader.read(sentence)
  const [reading] = how.understood.readings
  const kind = word.thing?.kind
  const label = how.fragment.words[how.fragment.words.indexOf(word) - 1]

  if (kind === 'guest' && how.isAddition) {
    const lastGuest = words.findLast(({ thing }) => thing?.kind === 'guest')
    if (lastGuest) return replaceWords(sentence, [lastGuest], `${lastGuest.text} and ${text}`)
  }

  const replaced = findReplaced(words, word, how)
  if (replaced.length > 0) return replaceWords(sentence, replaced, rewrite(replaced[0]!, word, text))
  if (!reading?.isChange) return isName(word) ? append(sentence, text) : undefined

  if (isUnknown(word) && !word.thing) {
    const { command } = reading.entry
    const accepts = (name: string): boolean => (command.args.shape[name] as z.ZodType).safeParse(text).success
    const missing = listMissingArguments(reading, command).find(accepts)
    return append(sentence, missing === undefined || missing === 'name' ? `called ${text}` : `${missing}:${text}`)
  }

  // "No, 4 cores" takes back the memory, so it is a sentence of its own.
  const hasAmount = words.some(({ thing }) => [...sizeKinds, 'cores'].includes(thing?.kind ?? ''))
  if (how.isRefusal && hasAmount && kind !== 'node' && reading.values.guest !== undefined) return undefined

  const labels = {
    cores: `${word.thing?.value} cores`,
    memory: `${word.thing?.value} ram`,
    disk: `${word.thing?.value} disk`,
  }
  const preposition = label && isGrammar(label.term) && (kind === 'node' || kind === 'template') ? `${label.text} ` : ''
  return append(sentence, labels[kind as keyof typeof labels] ?? preposition + text)
}

/** The words of the sentence before whose place a new value takes. */
function findReplaced(
  words: readonly Word[],
  word: Word,
  { understood, fragment, isCalled, isCorrection }: How,
): Word[] {
  const values = understood.readings[0]?.values ?? {}
  const kindOf = ({ thing }: Word): string =>
    thing?.kind === 'pair' ? findKindOfPair(thing.value) : (thing?.kind ?? '')
  const ofKind = (...kinds: string[]): Word[] => words.filter((one) => kinds.includes(kindOf(one)))
  const named = (value: string | undefined): Word[] =>
    words.filter(({ text }) => text === value || text.endsWith(`name:${value}`))
  const orElse = (...choices: Word[][]): Word[] => choices.find(({ length }) => length > 0) ?? []
  const kind = word.thing?.kind

  if (isCalled) return named(values.name)
  if (isPastDay(word)) return words.filter(isPastDay)
  if (kind === undefined) {
    if (!isUnknown(word) || understood.readings[0]?.isIncomplete) return []
    return orElse(
      isCorrection ? named(values.name) : [],
      /^\D*/.exec(word.text)![0] === /^\D*/.exec(ofKind('node').at(-1)?.text ?? ' ')![0]
        ? ofKind('node').slice(-1)
        : [],
      ofKind('guest'),
      ofKind('node').slice(-1),
    )
  }

  const wrongName = words.filter((one) => !one.thing && [values.guest, values.node].includes(one.text))
  if (kind === 'guest')
    return orElse(
      ofKind('guest'),
      wrongName,
      'guest' in values || understood.readings[0]?.isIncomplete
        ? ofKind('node').filter(({ text }) => text === values.guest)
        : ofKind('node'),
    )
  if (kind === 'node') {
    const isTarget =
      fragment.words.some(({ term }) => term === 'to') ||
      ('node' in (understood.readings[0]?.entry.command.args.shape ?? {}) &&
        isCorrection &&
        understood.readings[0]?.entry.command.positionals?.includes('node'))
    const nodes = ofKind('node').filter(
      ({ thing }) => !('guest' in values) || Object.values(values).some((value) => thing!.value.endsWith(value)),
    )
    return orElse(nodes.slice(-1), wrongName, isTarget ? [] : ofKind('guest'))
  }
  if (kind === 'number') return orElse(ofKind('cores', ...sizeKinds), ofKind('duration'), ofKind('number')).slice(-1)
  if (sizeKinds.includes(kind))
    return orElse(ofKind(kind), ofKind('size'), kind === 'size' ? ofKind(...sizeKinds) : []).slice(-1)
  return ofKind(kind).slice(-1)
}

/** `memory:4G` in an exact line is a size too. */
function findKindOfPair(pair: string): string {
  const [key = ''] = pair.split(/[:=]/)
  return { vmids: 'guest', size: 'disk', for: 'duration' }[key] ?? key
}

/** A bare number takes over the unit, and a value in an exact line keeps its key and its sign. */
function rewrite(old: Word, { thing }: Word, text: string): string {
  const [, key = '', sign = ''] = (old.thing?.kind === 'pair' ? /^(\w+[:=])(\+?)/ : /^()(\+?)/).exec(old.text) ?? []
  if (key.startsWith('vmids')) return text
  if (thing?.kind === 'number' && /\d/.test(old.text)) return old.text.replace(/[\d.,]+/, thing.value)
  if (!thing || thing.guest) return key + text

  const unit = thing.kind === 'cores' && /^\d+\D/.test(old.text) ? ' cores' : ''
  return key + (thing.value.startsWith('+') ? '' : sign) + thing.value + unit
}
