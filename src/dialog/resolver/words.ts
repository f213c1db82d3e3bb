/**
 * Splits a sentence into words, and finds what each of them means.
 *
 * A word gets a term from the lexicon (`reboot` for "bounce"), a thing if it names a value (the guest `web1`, the size
 * `4G`), or both. The longest known expression wins, and its parts may be apart, as in "turn web off". A word that is
 * still unknown is corrected if a name or a known word is a typo away.
 */

import { editDistance } from '../../core/closest-matches.ts'
import type { Inventory } from '../../core/conversation.ts'
import type { Language } from '../../core/language.ts'
import { normalizeWord } from '../../core/normalize-word.ts'
import { redact } from '../../core/redact.ts'
import { cleanName } from '../../syntax/pasted.ts'
import {
  type Entity,
  emptyInventory,
  findByShape,
  findMistypedName,
  findNamed,
  findQuantity,
  systems,
} from './entities.ts'
import { hasTerm, isWordOf, type Lexicon, type Meaning, type Term } from './lexicon.ts'

/**
 * A word or an expression of a sentence. Its term is `unknown` if it has no meaning, and `value` if it is only a thing. A guest
 * that is called `backup` has a term and a thing.
 */
export interface Word extends Meaning {
  /** As it was typed, without punctuation. */
  text: string
  /** In lower case, without accents and apostrophes. */
  key: string
  thing?: Entity
  /** Its term or its thing was found by correcting a typo, so it may be something else. */
  isCorrected?: true
  /** It follows "called", so it is a name whatever it means elsewhere. */
  isNewName?: true
  /** Punctuation and words such as "because" begin the next clause. */
  clause: number
  /** Where the rest of the sentence begins, in characters. */
  endIndex: number
}

/** A corrected word may be no typo at all, but a name that the cluster does not have yet. */
export const isUnknown = ({ term, isCorrected }: Word): boolean => term === 'unknown' || isCorrected === true

/** No everyday word has digits or hyphens. */
export const looksLikeName = (word: Word): boolean => isUnknown(word) && !word.thing && /[\d_-]/.test(word.text)

/** A version such as `24.04`, or a mistyped address. It has digits like a name, but no guest or node is called so. */
export const isDottedNumber = ({ text }: Word): boolean => /^v?\d+[.,:/]\d/i.test(text)

export const isName = ({ thing }: Word): boolean =>
  thing?.guest !== undefined || thing?.kind === 'node' || thing?.kind === 'host'

/** The words as they were typed, with a comma where others stood between them. */
export function quoteWords(words: readonly Word[]): string {
  const hasGap = (word: Word, next = word): boolean => next.endIndex - next.text.length - word.endIndex > ', '.length
  return redact(words.map((word, index) => (hasGap(word, words[index + 1]) ? `${word.text},` : word.text)).join(' '))
}

type Piece = Pick<Word, 'text' | 'key' | 'endIndex'> & { endsClause: boolean }

/** A longer text is no request. The limit also bounds the time that a line takes. */
const maxWords = 60
const maxWordLength = 300
/** Correcting is slow, and a line with more unknown words is about something else. */
const maxCorrectedWords = 8
/** In "turn the web vm off", three words stand between the verb and its particle. */
const maxParticleGap = 3

const closingPunctuation = "?!.,;:…)`'”’»"

const matchPieces = (sentence: string): RegExpExecArray[] => [
  ...sentence.matchAll(/[^\s"]{0,300}"[^"]*"|[a-z]{0,20}\d{1,3}[a-z]{0,5}[,/+](?=[a-z]|(?<=[a-z].)\d)|\S+/gi),
]

export function isTooLong(sentence: string): boolean {
  const pieces = sentence.split(/\s+/).filter(Boolean)
  return pieces.length > maxWords || pieces.some(({ length }) => length > maxWordLength)
}

/** The terms of a command's phrase. A word that the lexicon does not know is no typo there, and is learned. */
export function readPhrase(phrase: string, language: Language, lexicon: Lexicon): Term[] {
  // A number keeps the words before and after a place from being read as one expression.
  const sentence = phrase.replace(/\{\w+\}/g, '0')
  return readWords(sentence, lexicon, emptyInventory, (key) => lexicon.learn(key, language)).map(({ term }) => term)
}

export function readWords(sentence: string, lexicon: Lexicon, inventory: Inventory, readUnknown = correctTypo): Word[] {
  const unread = splitIntoPieces(sentence).flatMap((piece) => splitJoinedCommand(piece, lexicon, inventory))
  const words: Word[] = []
  let clause = 0

  while (unread.length > 0) {
    const read = readNewName(words, unread[0]!, inventory) ?? readNext(unread, lexicon, inventory)
    const mayBeTypo = read.term === 'unknown' && !read.isNewName && words.filter(isUnknown).length < maxCorrectedWords
    const { length, ...found } = mayBeTypo ? { ...readUnknown(unread[0]!.key, lexicon, inventory), length: 1 } : read

    const pieces = unread.splice(0, length)
    const last = pieces.at(-1)!

    // After a name or an amount, the Spanish "que" gives a reason. At the start, "para" is the order to stop and no preposition.
    if (last.key === 'que' && length === 1 && endsRequest(words)) found.term = 'because'
    // At the start, "porque" is "por qué" without its space.
    if (last.key === 'porque' && words.length === 0) found.term = 'why'
    // One drops the memory to 4G, or a node from a group.
    if (last.key === 'drop' && !unread.some(({ key }) => key === 'to' || key === 'by')) found.term = 'takeout'
    const isOpening = (word: Word): boolean => word.clause < clause || isWordOf('opening', word)
    const mayBeOrder = length === 1 && ['activa', 'corre'].includes(last.key) && !sentence.includes('?')
    const isOrder = last.key === 'para' ? words.length === 0 : mayBeOrder && words.every(isOpening)
    if (isOrder) Object.assign(found, lexicon.find(`${last.key}r`))

    // In "a vm for my class called lab1", the request goes on after its reason.
    const endsReason = found.term === 'called' && words.find((word) => word.clause === clause)?.term === 'because'
    if (found.term === 'because' || endsReason) clause += 1
    const text = pieces.map((piece) => piece.text).join(' ')
    const key = pieces.map((piece) => piece.key).join(' ')
    words.push({ text, key, clause, endIndex: last.endIndex, ...found })
    if (last.endsClause) clause += 1
  }

  return words
}

function readNewName(words: readonly Word[], piece: Piece, inventory: Inventory): ParsedWord | undefined {
  const { term, text = '' } = words.at(-1) ?? {}
  // "As a test" and "the vm called web" name nothing new.
  const isAnnounced = term === 'called' && !/^as$/i.test(text) && /^[a-z][\w.-]+$/.test(piece.key)
  const isOther =
    isAnnounced &&
    (['guest', 'template', 'group', 'host', 'node'].includes(findName(piece, inventory)?.kind ?? '') ||
      /^(?:the|an?|it|as|to|el|la|un|una|de|como)$/.test(piece.key))
  return isAnnounced && !isOther ? { term: 'unknown', isNewName: true, length: 1 } : undefined
}

const endsRequest = (words: readonly Word[]): boolean =>
  words.at(-1)?.term === 'value' ||
  (words[0]?.form === 'imperative' && hasTerm(words.at(-1), 'cores', 'memory', 'disk', 'ha', 'cluster'))

function splitIntoPieces(sentence: string): Piece[] {
  return matchPieces(sentence).flatMap(({ 0: typed, index }) => {
    const endIndex = index + typed.length
    // The thousands of phrases are read when the bot starts, and most of their words need no cleaning.
    if (/^(?!q$|pa$)[a-z\d]+$/.test(typed)) return { text: typed, key: typed, endIndex, endsClause: false }

    const clean = cleanName(typed).replace(/^[¿¡(`'“‘«]+|(?<=^\w{1,30})[/+]$/g, '')
    const bareLength = clean.split('').findLastIndex((character) => !closingPunctuation.includes(character)) + 1
    const bare = clean.slice(0, bareLength)
    const punctuation = clean.slice(bareLength)

    const text = bare.replace(/^"(.*)"$/s, '$1')
    const key = normalizeWord(text).replace(/['’]/g, '').replace(/^q$/, 'que').replace(/^pa$/, 'para')
    return /[\p{L}\d&+]/u.test(text) ? { text, key, endIndex, endsClause: /[?!.,;:…]/.test(punctuation) } : []
  })
}

/** Puts back the space that is missing in `vmlist`. */
function splitJoinedCommand(piece: Piece, lexicon: Lexicon, inventory: Inventory): Piece[] {
  const [, group, verb] = /^(vm|ct|node|ha|ceph|job|task)([a-z]{3,})$/.exec(piece.key) ?? []
  if (group === undefined || verb === undefined || !lexicon.find(verb)) return [piece]
  if (lexicon.find(piece.key) || findName(piece, inventory)) return [piece]

  return [
    { ...piece, text: group, key: group, endsClause: false },
    { ...piece, text: verb, key: verb },
  ]
}

type ParsedWord = Omit<Word, 'text' | 'key' | 'clause' | 'endIndex'> & { length: number }

/** Reads the word or expression that begins with the first unread piece. A verb's particle is taken out of `unread`, wherever it stands. */
function readNext(unread: Piece[], lexicon: Lexicon, inventory: Inventory): ParsedWord {
  const clauseEnd = unread.findIndex(({ endsClause }) => endsClause)
  const keys = unread.slice(0, clauseEnd === -1 ? undefined : clauseEnd + 1).map(({ key }) => key)
  const first = unread[0]!

  const named = inventory === emptyInventory ? undefined : findName(first, inventory)
  const quantity = findQuantity(keys)
  if (quantity && (!named || quantity.length > 1)) return { term: 'value', ...quantity }

  const expression = lexicon.findExpression(keys)
  if (expression) return expression

  const separable = named || !lexicon.separableVerbs.has(first.key) ? undefined : takeParticle(unread, keys, lexicon)
  if (separable) return { ...separable, length: 1 }

  const option = readOption(unread, inventory)
  if (option) return option

  return { ...readSingle(first, named, lexicon), length: 1 }
}

/** Also finds `vm:100`, `vm/web`, `#100` and "web's". */
function findName({ text }: Piece, inventory: Inventory): Entity | undefined {
  const name = text.toLowerCase().replace(/^(?:(?:vm|ct|node|pod|deployment)[:/]|#)|['’]s$/g, '')
  const vmid = /^vm(\d+)$/.exec(name)?.[1]
  return findNamed(name, inventory) ?? (vmid === undefined ? undefined : findNamed(vmid, inventory))
}

/** Before a name, "on" and "off" are prepositions: "switch the bridge on pve1". */
const isPreposition = (word: string | undefined, next: string | undefined, lexicon: Lexicon): boolean =>
  (word === 'on' || word === 'off') && next !== undefined && lexicon.find(next) === undefined

/** Reads "turn web off" as "turn off web". */
function takeParticle(unread: Piece[], keys: readonly string[], lexicon: Lexicon): Meaning | undefined {
  for (let index = 2; index <= maxParticleGap + 1 && index < keys.length; index++) {
    for (const length of [2, 1].filter((count) => index + count <= keys.length)) {
      const meaning = lexicon.find([keys[0], '…', ...keys.slice(index, index + length)].join(' '))
      if (!meaning || isPreposition(keys[index + length - 1], keys[index + length], lexicon)) continue

      const particle = unread.splice(index, length).at(-1)!
      unread[index - 1]!.endsClause = particle.endsClause
      return meaning
    }
  }
  return undefined
}

/** Reads `--memory 4096` as `memory:4096`. An option without a value is a word like any other. */
function readOption([first, second]: readonly Piece[], inventory: Inventory): ParsedWord | undefined {
  const [, key, attached] = /^--?([a-z][\w-]+)(?:=(.+))?$/i.exec(first?.text ?? '') ?? []
  if (key === undefined) return undefined
  if (attached !== undefined) return { term: 'value', thing: { kind: 'pair', value: `${key}:${attached}` }, length: 1 }

  const isTarget =
    second !== undefined && findName(second, inventory)?.guest !== undefined && !/^\d+$/.test(second.text)
  if (second === undefined || second.text.startsWith('-') || isTarget) return undefined
  return { term: 'value', thing: { kind: 'pair', value: `${key}:${second.text}` }, length: 2 }
}

function readSingle(piece: Piece, named: Entity | undefined, lexicon: Lexicon): Omit<ParsedWord, 'length'> {
  const isOption = piece.key.startsWith('-')
  const meaning = lexicon.find(piece.key.replace(/^-+/, ''))
  // `--online` and `-a` say how, not what.
  if (isOption) return { term: meaning?.term === 'force' ? 'force' : 'filler' }

  // A name with a digit or a hyphen, such as `local-lvm`, is not meant as a word.
  if (named && /[\d-]/.test(piece.key)) return { term: 'value', thing: named }
  if (named) return { term: 'value', ...meaning, thing: named }

  const shaped = findByShape(piece.text)
  if (shaped) return { term: 'value', thing: shaped }
  return meaning ?? { term: 'unknown' }
}

/** Finds the name or the word that is one typo away, if there is one. */
function correctTypo(key: string, lexicon: Lexicon, inventory: Inventory): Omit<ParsedWord, 'length'> {
  const mistypedName = findMistypedName(key, inventory)
  if (mistypedName) return { term: 'value', thing: mistypedName, isCorrected: true }

  const system = systems.find((name) => !/\d/.test(key) && editDistance(name, key) === 1)
  if (system && key.length > 5) return { term: 'value', thing: { kind: 'system', value: system } }

  const corrected = lexicon.correct(key) ?? (key.endsWith('s') ? lexicon.correct(key.slice(0, -1)) : undefined)
  return corrected ? { ...corrected, isCorrected: true } : { term: 'unknown' }
}
