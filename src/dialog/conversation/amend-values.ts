/**
 * Puts names and amounts into a sentence. Each takes the place of the one of its kind, or is added if there is none.
 *
 * The sentence may be an exact line, so `memory:4G` counts as a size too.
 */

import type { z } from 'zod'
import { listMissingArguments } from '../../syntax/parse.ts'
import { isPastDay, isPeriod } from '../resolver/days.ts'
import type { Reading } from '../resolver/interpret.ts'
import { likeliestOf } from '../resolver/interpret.ts'
import { isGrammar } from '../resolver/lexicon.ts'
import { isAddition } from '../resolver/quantities.ts'
import { isUnknown, type Word } from '../resolver/words.ts'
import { append, isAmount, isName, type Reader, replaceWords, sizeKinds } from './completion.ts'

/** What the short line says about its values. */
export interface Manner {
  /** All its words. */
  words: readonly Word[]
  /** "And web2" under an open offer. */
  addsGuest: boolean
  isCorrection: boolean
  isRefusal: boolean
  /** "Call it app2". */
  isNewName: boolean
}

/** Undefined if a value has no place in the sentence. */
export function putValues(
  sentence: string,
  values: readonly Word[],
  manner: Manner,
  reader: Reader,
): string | undefined {
  const { verdict, unaccounted = [] } = reader.interpret(sentence)
  const reading = likeliestOf(reader.interpret(sentence))
  if (!reading) return undefined

  // The card has asked about some words, so the line may be what they should have been.
  const isCountLeft = unaccounted.some(({ thing }) => thing && !thing.guest) && !values.some(({ thing }) => thing)
  if (verdict === 'partial' && manner.isCorrection && !isCountLeft) {
    const answered = replaceWords(sentence, unaccounted, values.map(({ text }) => text).join(' '))
    if (reader.interpret(answered).verdict === 'sure') return answered
  }

  const guests = values.filter(({ thing }) => thing?.kind === 'guest')
  let result: string | undefined = sentence
  for (const word of values.filter((value) => !guests.slice(1).includes(value))) {
    const text = word === guests[0] ? guests.map((guest) => guest.text).join(' and ') : word.text
    result &&= putValue(result, { word, text }, reading, manner, reader)
  }
  return result
}

function putValue(
  sentence: string,
  { word, text }: { word: Word; text: string },
  reading: Reading,
  manner: Manner,
  reader: Reader,
): string | undefined {
  const { words } = reader.read(sentence)
  const lastGuest = words.findLast(({ thing }) => thing?.kind === 'guest')
  if (lastGuest && manner.addsGuest && word.thing?.kind === 'guest') {
    return replaceWords(sentence, [lastGuest], `${lastGuest.text} and ${text}`)
  }

  const replaced = findReplaced(words, word, reading, manner)
  if (replaced.length > 0) return replaceWords(sentence, replaced, rewrite(replaced[0]!, word, text))
  if (!reading.isChange) return isName(word) || takesPeriod(word, reading) ? append(sentence, text, reader) : undefined

  // "No, 4 cores" takes back the memory, so it is a sentence of its own.
  const takesBackAmount = manner.isRefusal && isAmount(word) && words.some(isAmount) && 'guest' in reading.values
  return takesBackAmount ? undefined : append(sentence, introduce(word, text, reading, manner), reader)
}

/** The words of the sentence whose place a value takes. */
function findReplaced(words: readonly Word[], word: Word, reading: Reading, manner: Manner): Word[] {
  const { values, isIncomplete, entry } = reading
  const ofKind = (...kinds: string[]): Word[] => words.filter((one) => kinds.includes(findKind(one)))
  const firstOf = (...choices: Word[][]): Word[] => choices.find(({ length }) => length > 0) ?? []

  const newName = words.filter(({ text }) => text === values.name || text === `name:${values.name}`)
  const wrongName = words.filter(({ text, thing }) => !thing && [values.guest, values.node].includes(text))
  // In "restart web on pve1" the node is no argument.
  const node = ofKind('node')
    .filter(({ thing }) => Object.values(values).some((value) => thing!.value.endsWith(value)))
    .slice(-1)

  if (manner.isNewName && !word.thing) return newName
  if (takesPeriod(word, reading)) return words.filter(isPeriod)

  switch (word.thing?.kind) {
    case undefined: {
      if (!isUnknown(word) || (isIncomplete && manner.isCorrection)) return []
      const looksLikeNode = node[0] !== undefined && withoutNumber(node[0].text) === withoutNumber(word.text)
      // After "roll back web to yesterday", a word that looks like no guest is the snapshot.
      const looksLikeGuest = withoutNumber(values.guest ?? '') === withoutNumber(word.text)
      const isFirstName = manner.isCorrection && 'name' in entry.command.args.shape && !values.name && !looksLikeGuest
      if (isFirstName && entry.command.positionals?.includes('name')) return words.filter(isPastDay)
      return firstOf(manner.isCorrection ? newName : [], looksLikeNode ? node : [], ofKind('guest'), wrongName, node)
    }
    case 'guest':
      return firstOf(ofKind('guest'), wrongName, isIncomplete ? [] : node)
    case 'node': {
      const takesNode = 'node' in entry.command.args.shape && !('vmids' in entry.command.args.shape)
      const isDestination = manner.words.some(({ term }) => term === 'to') || (manner.isCorrection && takesNode)
      return firstOf(node, wrongName, isDestination ? [] : ofKind('guest'))
    }
    case 'number':
      return firstOf(ofKind('cores', ...sizeKinds), ofKind('duration'), ofKind('number')).slice(-1)
    case 'size':
      return ofKind(...sizeKinds).slice(-1)
    case 'memory':
    case 'disk':
      return firstOf(
        ofKind(word.thing.kind),
        word.thing.kind in values || 'size' in values ? ofKind('size') : [],
      ).slice(-1)
    default:
      return ofKind(findKind(word)).slice(-1)
  }
}

const takesPeriod = (word: Word, { entry }: Reading): boolean =>
  isPeriod(word) && ['day', 'period', 'since'].some((name) => name in entry.command.args.shape)

export const withoutNumber = (name: string): string => name.replace(/\d/g, '')

const kindsByKey = new Map([
  ['vmids', 'guest'],
  ['size', 'disk'],
  ['for', 'duration'],
])

function findKind({ thing }: Word): string {
  if (thing?.kind !== 'pair') return thing?.kind ?? ''

  const [key = ''] = thing.value.split(/[:=]/)
  return kindsByKey.get(key) ?? key
}

/** A bare number takes over the unit, and a value in an exact line keeps its key and its sign. */
function rewrite(old: Word, { thing }: Word, text: string): string {
  const [, key = '', sign = ''] = (old.thing?.kind === 'pair' ? /^(\w+[:=])(\+?)/ : /^()(\+?)/).exec(old.text) ?? []
  if (key.startsWith('vmids') || thing?.kind === 'pair') return text
  if (thing?.kind === 'number' && /\d/.test(old.text)) return old.text.replace(/[\d.,]+/, thing.value)
  if (!thing || thing.guest) return key + text

  const unit = thing.kind === 'cores' && /^\d+\D/.test(old.text) ? ' cores' : ''
  return key + (thing.value.startsWith('+') ? '' : sign) + thing.value + unit
}

const unitWords = new Map([
  ['cores', ' cores'],
  ['memory', ' ram'],
  ['disk', ' disk'],
])

/** A value with the words that tell the resolver what it is. */
function introduce(word: Word, text: string, reading: Reading, { words }: Manner): string {
  const { command } = reading.entry
  const { thing } = word

  if (!thing && isUnknown(word)) {
    const accepts = (name: string): boolean => (command.args.shape[name] as z.ZodType).safeParse(text).success
    const missing = listMissingArguments(reading, command).find(accepts) ?? 'name'
    return missing === 'name' ? `called ${text}` : `${missing}:${text}`
  }

  if (thing && (isAmount(word) || thing.kind === 'number')) {
    // After "db needs more memory", a bare "6G" is the new total.
    const total = 'memory' in command.args.shape ? 'to ' : ''
    return (isAddition(words, word) ? 'by ' : total) + thing.value + (unitWords.get(thing.kind) ?? '')
  }

  const before = words[words.indexOf(word) - 1]
  return before && isGrammar(before.term) && thing?.kind !== 'guest' ? `${before.text} ${text}` : text
}
