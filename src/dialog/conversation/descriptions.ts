/**
 * Resolves indirect references to a guest or node in a chat message, in English or Spanish:
 * - `findByPlace` handles a position in the list that we last showed, such as "the second one".
 * - `completeName` handles the start of a name, such as "web" for web1.
 *
 * If a reference fits several guests, the result has the `blank` placeholder in its place, so that we can ask which is
 * meant.
 */

import { blank, type Inventory } from '../../core/conversation.ts'
import { normalizeWord } from '../../core/normalize-word.ts'
import { findNamed, listGuestsWithInitial } from '../resolver/entities.ts'
import { likeliestOf } from '../resolver/interpret.ts'
import { isGrammar } from '../resolver/lexicon.ts'
import { isVague } from '../resolver/weights.ts'
import { isUnknown } from '../resolver/words.ts'
import { type FullSentence, type Resolver, readComplete, readWithName, replaceWords } from './completion.ts'

/** The spellings of each position, as regular expression alternatives. */
const ordinals = [
  'first|1st|former|primer[oa]?',
  'second|2nd|segund[oa]',
  'third|3rd|tercer[oa]?',
  'fourth|4th|cuart[oa]',
  'fifth|5th|quint[oa]',
]
const lastSpellings = 'last|latter|ultim[oa]'
const otherSpellings = 'other|otr[oa]'

/**
 * Matches a position with an optional article and noun, such as "the second one", "the last vm in the list" or "el
 * otro".
 */
const ordinalPattern = new RegExp(
  `(?<article>\\b(?:the|el|la|al|del) )?\\b(?<ordinal>${[...ordinals, lastSpellings, otherSpellings].join('|')})\\b` +
    '(?<noun> (?:one|vm|machine|guest|container|option|maquina|contenedor|opcion)\\b| (?:node|nodo)\\b(?<!(?:other|otro) .*))?' +
    '(?: (?:of them|(?:in|on|of) the list|de la lista))?',
)

/**
 * Finds a reference by position, and returns the list entry along with the sentence, in which `blank` replaces the
 * reference. Returns `undefined` if there is no such reference, and an `undefined` entry if the list has no match.
 * @param current the names that the conversation is about, which "the other one" excludes
 */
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

  // Not every ordinal is a position in a list. Rule out phrases such as "the last backup of db" and "start web first".
  const [next] = /^[?!.,]/.test(after) ? [] : reader.read(after).words
  // Without a noun, the ordinal must end its phrase, as in "stop the second" or "give the second 8G".
  const endsHere = !next || (!/^(?:of|del?)$/i.test(next.text) && (isGrammar(next.term) || next.thing?.kind === 'size'))
  const standsAlone = reader.read(`${before} ${after}`).words.every(({ term }) => isGrammar(term))
  const isPlace =
    noun === undefined ? endsHere && (article !== undefined || standsAlone) : article !== undefined || noun === ' one'
  // Also rule out "as the second node", an ordinal after the name of a host that has yet to join, and "the last vm"
  // when we have shown no list.
  if (
    !isPlace ||
    /\b(?:as (?:the )?|a )(?:second|third)/i.test(text) ||
    reader.read(before).words.some(({ thing }) => thing?.kind === 'host') ||
    (list.length === 0 && noun !== ' one' && isAmong(lastSpellings, ordinal))
  )
    return undefined

  // Pick the entry. "The other one" only works if exactly one entry remains.
  const others = list.filter((entry) => !current.includes(entry))
  let entry = list[ordinals.findIndex((spellings) => isAmong(spellings, ordinal))]
  if (isAmong(lastSpellings, ordinal)) entry = list.at(-1)
  if (isAmong(otherSpellings, ordinal) && others.length === 1) entry = others[0]

  // The noun must match the entry. "The second node" doesn't select from a list of guests.
  const isNode = ['node', 'host'].includes(findNamed(entry ?? '', reader.inventory)?.kind ?? '')
  if (noun !== undefined && !/one|op/.test(noun) && /nod/.test(noun) !== isNode) entry = undefined

  // Spanish merges "a" and "de" with the article, so keep the preposition when we remove the article.
  const preposition = { 'al ': 'a ', 'del ': 'de ' }[article ?? ''] ?? ''
  return { sentence: before + preposition + blank + after, entry }
}

const isAmong = (spellings: string, word: string): boolean => new RegExp(`^(?:${spellings})$`).test(word)

/**
 * How many leading words we try to complete. Each one needs a search of the names, and the target usually comes early.
 */
const maxCompletedWords = 12

/**
 * Expands a word that is the start of a guest or node name, such as "web". If it fits several names (web1 and web2),
 * the result asks the user to choose. Returns `undefined` if there is nothing to expand.
 */
export function completeName(text: string, reader: Resolver): FullSentence | undefined {
  const understood = readComplete(text, reader)
  // Collect the values that the sentence already gives to other arguments, such as a new snapshot's name.
  const { guest: _guest, node: _node, ...otherValues } = understood?.values ?? {}

  for (const word of reader.read(text).words.slice(0, maxCompletedWords)) {
    // Skip words that already have a meaning in the sentence.
    const isInUse = isUnknown(word) ? Object.values(otherValues).some((value) => value.includes(word.text)) : understood
    const hasMeaning = (word.thing && word.thing.kind !== 'group') || isGrammar(word.term) || isVague(word.term)
    if (hasMeaning || word.isNewName || isInUse || !/^[a-z]{2,}$/i.test(word.text)) continue

    const choices = listNamesBeginningWith(word.text.toLowerCase(), reader.inventory)
    if (choices.length === 0) continue

    const sentence = replaceWords(text, [word], blank)
    const withFirst = sentence.replace(blank, () => choices[0]!)
    if (!readWithName(withFirst, choices[0]!, reader)) continue

    // Never guess the target of a destructive command. Ask even if only one name fits.
    const isCertain =
      choices.length === 1 && likeliestOf(reader.interpret(withFirst))?.entry.command.risk !== 'destroys'
    return isCertain ? { sentence: withFirst } : { sentence, asks: { choices } }
  }
  return undefined
}

/** Returns the guests and nodes whose name is `word` plus a suffix, such as `web1` or `web-a`, but not `webmail`. */
function listNamesBeginningWith(word: string, inventory: Inventory): string[] {
  const begins = ({ name }: { name: string }): boolean => {
    // `next <= '9'` accepts a digit, hyphen or dot, since these sort before all letters.
    const next = name.charAt(word.length)
    return next !== '' && next <= '9' && name.slice(0, word.length).toLowerCase() === word
  }
  const guests = listGuestsWithInitial(word, inventory).filter((guest) => !guest.template && begins(guest))
  return [...guests, ...inventory.nodes.filter(begins)].map(({ name }) => name)
}
