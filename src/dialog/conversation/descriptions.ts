/**
 * Replaces the description of a guest by its name: "the second one", or "web" for web1.
 *
 * Where a description fits several guests, Quorum asks which one is meant.
 */

import { blank, type Inventory } from '../../core/conversation.ts'
import { normalizeWord } from '../../core/normalize-word.ts'
import { findNamed, listGuestsWithInitial } from '../resolver/entities.ts'
import { likeliestOf } from '../resolver/interpret.ts'
import { isGrammar } from '../resolver/lexicon.ts'
import { isVague } from '../resolver/weights.ts'
import { isUnknown } from '../resolver/words.ts'
import { type FullSentence, type Resolver, readComplete, readWithName, replaceWords } from './completion.ts'

const ordinals = [
  'first|1st|former|primer[oa]?',
  'second|2nd|segund[oa]',
  'third|3rd|tercer[oa]?',
  'fourth|4th|cuart[oa]',
  'fifth|5th|quint[oa]',
]
const last = 'last|latter|ultim[oa]'
const other = 'other|otr[oa]'

const ordinalPattern = new RegExp(
  `(?<article>\\b(?:the|el|la|al|del) )?\\b(?<ordinal>${[...ordinals, last, other].join('|')})\\b` +
    '(?<noun> (?:one|vm|machine|guest|container|option|maquina|contenedor|opcion)\\b| (?:node|nodo)\\b(?<!(?:other|otro) .*))?' +
    '(?: (?:of them|(?:in|on|of) the list|de la lista))?',
)

/** The entry of a list that the line means by its place, and the line with a `blank` there. */
export function findByPlace(
  text: string,
  list: readonly string[],
  current: readonly string[],
  reader: Resolver,
): { sentence: string; entry: string | undefined } | undefined {
  const match = ordinalPattern.exec(normalizeWord(text))
  if (!match) return undefined

  const { article, ordinal = '', noun } = match.groups!
  const before = text.slice(0, match.index)
  const after = text.slice(match.index + match[0].length)

  // "The last backup of db" and "start web first" count nothing.
  const [next] = /^[?!.,]/.test(after) ? [] : reader.read(after).words
  const endsHere = !next || (!/^(?:of|del?)$/i.test(next.text) && (isGrammar(next.term) || next.thing?.kind === 'size'))
  const standsAlone = reader.read(`${before} ${after}`).words.every(({ term }) => isGrammar(term))
  const isPlace =
    noun === undefined ? endsHere && (article !== undefined || standsAlone) : article !== undefined || noun === ' one'
  if (
    !isPlace ||
    /\b(?:as (?:the )?|a )(?:second|third)/i.test(text) ||
    reader.read(before).words.some(({ thing }) => thing?.kind === 'host') ||
    (list.length === 0 && noun !== ' one' && isAmong(last, ordinal))
  )
    return undefined

  const others = list.filter((entry) => !current.includes(entry))
  let entry = list[ordinals.findIndex((spellings) => isAmong(spellings, ordinal))]
  if (isAmong(last, ordinal)) entry = list.at(-1)
  if (isAmong(other, ordinal) && others.length === 1) entry = others[0]

  // "The second node" does not count in a list of guests.
  const isNode = ['node', 'host'].includes(findNamed(entry ?? '', reader.inventory)?.kind ?? '')
  if (noun !== undefined && !/one|op/.test(noun) && /nod/.test(noun) !== isNode) entry = undefined

  const preposition = { 'al ': 'a ', 'del ': 'de ' }[article ?? ''] ?? ''
  return { sentence: before + preposition + blank + after, entry }
}

const isAmong = (spellings: string, word: string): boolean => new RegExp(`^(?:${spellings})$`).test(word)

/** Each word searches all names, and a request has its target early. */
const maxCompletedWords = 12

/** Completes a word that is the beginning of names: "web" for web1 and web2. */
export function completeName(text: string, reader: Resolver): FullSentence | undefined {
  const understood = readComplete(text, reader)
  const { guest: _guest, node: _node, ...otherValues } = understood?.values ?? {}

  for (const word of reader.read(text).words.slice(0, maxCompletedWords)) {
    const isInUse = isUnknown(word) ? Object.values(otherValues).some((value) => value.includes(word.text)) : understood
    const hasMeaning = (word.thing && word.thing.kind !== 'group') || isGrammar(word.term) || isVague(word.term)
    if (hasMeaning || word.isNewName || isInUse || !/^[a-z]{2,}$/i.test(word.text)) continue

    const choices = listNamesBeginningWith(word.text.toLowerCase(), reader.inventory)
    if (choices.length === 0) continue

    const sentence = replaceWords(text, [word], blank)
    const withFirst = sentence.replace(blank, () => choices[0]!)
    if (!readWithName(withFirst, choices[0]!, reader)) continue

    // What destroys is never offered for a guessed name.
    const isCertain =
      choices.length === 1 && likeliestOf(reader.interpret(withFirst))?.entry.command.risk !== 'destroys'
    return isCertain ? { sentence: withFirst } : { sentence, asks: { choices } }
  }
  return undefined
}

function listNamesBeginningWith(word: string, inventory: Inventory): string[] {
  const begins = ({ name }: { name: string }): boolean => {
    // Digits, the hyphen and the dot sort before all letters.
    const next = name.charAt(word.length)
    return next !== '' && next <= '9' && name.slice(0, word.length).toLowerCase() === word
  }
  const guests = listGuestsWithInitial(word, inventory).filter((guest) => !guest.template && begins(guest))
  return [...guests, ...inventory.nodes.filter(begins)].map(({ name }) => name)
}
