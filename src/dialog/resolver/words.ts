/**
 * The tokenizer of the natural-language resolver. It splits a chat message into words and looks up what each one means.
 *
 * A word gets a `term` from the lexicon (`reboot` for "bounce"), a `thing` if it denotes a value (the guest `web1`, the
 * size `4G`), or both. The longest known expression wins, and its parts may be separated, as in "turn web off". A word
 * that is still unknown is corrected if it looks like a typo of a name or of a known word.
 */

import { editDistance } from '../../core/closest-matches.ts'
import type { Inventory } from '../../core/conversation.ts'
import type { Language } from '../../core/language.ts'
import { normalizeWord } from '../../core/normalize-word.ts'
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
 * A word or multi-word expression in a sentence. Its term is `unknown` if we don't recognize it, and `value` if it only
 * denotes a thing. A guest called `backup` has both a regular term and a thing.
 */
export interface Word extends Meaning {
  /** The word as it was typed, without surrounding punctuation. */
  text: string
  /** The word in lower case, without accents or apostrophes. */
  key: string
  thing?: Entity
  /** Set if we found the term or thing by correcting a typo, so it may be wrong. */
  isCorrected?: true
  /** Set if the word follows "called", which makes it a name regardless of its usual meaning. */
  isNewName?: true
  /** The number of the word's clause. Punctuation and words such as "because" start a new clause. */
  clause: number
  /** The character offset just after the word and its punctuation. */
  endIndex: number
}

/** Returns whether a word is unknown or was corrected. A corrected word may really be a name that doesn't exist yet. */
export const isUnknown = ({ term, isCorrected }: Word): boolean => term === 'unknown' || isCorrected === true

/** Returns whether an unknown word has a digit, underscore or hyphen, which ordinary words don't. */
export const looksLikeName = (word: Word): boolean => isUnknown(word) && !word.thing && /[\d_-]/.test(word.text)

/**
 * Returns whether a word is a version such as `24.04` or a mistyped address. It has digits, but isn't a guest or node
 * name.
 */
export const isDottedNumber = ({ text }: Word): boolean => /^v?\d+[.,:/]\d/i.test(text)

export const isName = ({ thing }: Word): boolean =>
  thing?.guest !== undefined || thing?.kind === 'node' || thing?.kind === 'host'

/** Formats words for quoting back to the user, with a comma wherever other words were skipped. */
export function quoteWords(words: readonly Word[]): string {
  const hasGap = (word: Word, next = word): boolean => next.endIndex - next.text.length - word.endIndex > ', '.length
  return words.map((word, index) => (hasGap(word, words[index + 1]) ? `${word.text},` : word.text)).join(' ')
}

/** A raw token, before its meaning has been looked up. */
type Piece = Pick<Word, 'text' | 'key' | 'endIndex'> & { endsClause: boolean }

/** A longer text isn't treated as a request. The limit also bounds the time spent on one message. */
const maxWords = 60
const maxWordLength = 300
/**
 * Stop correcting typos after this many unknown words. It is slow, and such a message is about something else anyway.
 */
const maxCorrectedWords = 8
/** The maximum number of words between a verb and its particle. "Turn the web vm off" has three. */
const maxParticleGap = 3

const closingPunctuation = "?!.,;:…)`'”’»"

/** Splits on whitespace, but keeps a quoted string together and separates joined amounts such as `4gb/2cores`. */
const matchPieces = (sentence: string): RegExpExecArray[] => [
  ...sentence.matchAll(/[^\s"]{0,300}"[^"]*"|[a-z]{0,20}\d{1,3}[a-z]{0,5}[,/+](?=[a-z]|(?<=[a-z].)\d)|\S+/gi),
]

export function isTooLong(sentence: string): boolean {
  const pieces = sentence.split(/\s+/).filter(Boolean)
  return pieces.length > maxWords || pieces.some(({ length }) => length > maxWordLength)
}

/** Converts a command's phrase to terms. Unknown words are added to the lexicon instead of being treated as typos. */
export function readPhrase(phrase: string, language: Language, lexicon: Lexicon): Term[] {
  // Replace each slot with a number, so that the words on either side can't merge into one expression.
  const sentence = phrase.replace(/\{\w+\}/g, '0')
  return readWords(sentence, lexicon, emptyInventory, (key) => lexicon.learn(key, language)).map(({ term }) => term)
}

/**
 * Splits a sentence into words with their meanings.
 * @param readUnknown handles a word that we don't recognize. By default it tries to correct a typo.
 */
export function readWords(sentence: string, lexicon: Lexicon, inventory: Inventory, readUnknown = correctTypo): Word[] {
  const unread = splitIntoPieces(sentence).flatMap((piece) => splitJoinedCommand(piece, lexicon, inventory))
  const words: Word[] = []
  let clause = 0

  while (unread.length > 0) {
    // Read the next word or expression, which may span several pieces. If it is unknown, try to correct it.
    const parsed = readNewName(words, unread[0]!, inventory) ?? readNext(unread, lexicon, inventory)
    const mayBeTypo =
      parsed.term === 'unknown' && !parsed.isNewName && words.filter(isUnknown).length < maxCorrectedWords
    const { length, ...found } = mayBeTypo ? { ...readUnknown(unread[0]!.key, lexicon, inventory), length: 1 } : parsed

    const pieces = unread.splice(0, length)
    const last = pieces.at(-1)!

    // Some words depend on their position. After a name or an amount, the Spanish "que" introduces a reason.
    if (last.key === 'que' && length === 1 && endsRequest(words)) found.term = 'because'
    // At the start of a message, "porque" (because) is a misspelled "por qué" (why).
    if (last.key === 'porque' && words.length === 0) found.term = 'why'
    // "Drop" lowers a value if "to" or "by" follows ("drop the memory to 4G"), and otherwise removes something from a
    // group.
    if (last.key === 'drop' && !unread.some(({ key }) => key === 'to' || key === 'by')) found.term = 'takeout'
    // At the start, "para", "activa" and "corre" are imperatives. Look up their infinitives by appending "r".
    const isOpening = (word: Word): boolean => word.clause < clause || isWordOf('opening', word)
    const mayBeImperative = length === 1 && ['activa', 'corre'].includes(last.key) && !sentence.includes('?')
    const isImperative = last.key === 'para' ? words.length === 0 : mayBeImperative && words.every(isOpening)
    if (isImperative) Object.assign(found, lexicon.find(`${last.key}r`))

    // In "a vm for my class called lab1", "called" ends the reason and continues the request.
    const endsReason = found.term === 'called' && words.find((word) => word.clause === clause)?.term === 'because'
    if (found.term === 'because' || endsReason) clause += 1
    const text = pieces.map((piece) => piece.text).join(' ')
    const key = pieces.map((piece) => piece.key).join(' ')
    words.push({ text, key, clause, endIndex: last.endIndex, ...found })
    if (last.endsClause) clause += 1
  }

  return words
}

/** Treats the piece as a new name if it follows a word such as "called". Otherwise returns `undefined`. */
function readNewName(words: readonly Word[], piece: Piece, inventory: Inventory): ParsedWord | undefined {
  const { term, text = '' } = words.at(-1) ?? {}
  // "As a test" and "the vm called web" (an existing guest) don't introduce a new name.
  const isAnnounced = term === 'called' && !/^as$/i.test(text) && /^[a-z][\w.-]+$/.test(piece.key)
  const isNotNewName =
    isAnnounced &&
    (['guest', 'template', 'group', 'host', 'node'].includes(findName(piece, inventory)?.kind ?? '') ||
      /^(?:the|an?|it|as|to|el|la|un|una|de|como)$/.test(piece.key))
  return isAnnounced && !isNotNewName ? { term: 'unknown', isNewName: true, length: 1 } : undefined
}

/**
 * Returns whether the words so far could be a complete request, because they end in a value or a noun such as "disk".
 */
const endsRequest = (words: readonly Word[]): boolean =>
  words.at(-1)?.term === 'value' ||
  (words[0]?.form === 'imperative' && hasTerm(words.at(-1), 'cores', 'memory', 'disk', 'ha', 'cluster'))

function splitIntoPieces(sentence: string): Piece[] {
  return matchPieces(sentence).flatMap(({ 0: typed, index }) => {
    const endIndex = index + typed.length
    // A fast path for words that need no cleanup, since we tokenize thousands of command phrases at startup.
    if (/^(?!q$|pa$)[a-z\d]+$/.test(typed)) return { text: typed, key: typed, endIndex, endsClause: false }

    // Strip the surrounding punctuation and quotes. The closing punctuation tells us whether the clause ends here.
    const clean = cleanName(typed).replace(/^[¿¡(`'“‘«]+|(?<=^\w{1,30})[/+]$/g, '')
    const bareLength = clean.split('').findLastIndex((character) => !closingPunctuation.includes(character)) + 1
    const bare = clean.slice(0, bareLength)
    const punctuation = clean.slice(bareLength)

    const text = bare.replace(/^"(.*)"$/s, '$1')
    // Normalize the word, and expand the Spanish abbreviations "q" and "pa".
    const key = normalizeWord(text).replace(/['’]/g, '').replace(/^q$/, 'que').replace(/^pa$/, 'para')
    return /[\p{L}\d&+]/u.test(text) ? { text, key, endIndex, endsClause: /[?!.,;:…]/.test(punctuation) } : []
  })
}

/** Splits a command that is missing its space, such as `vmlist`. */
function splitJoinedCommand(piece: Piece, lexicon: Lexicon, inventory: Inventory): Piece[] {
  const [, group, verb] = /^(vm|ct|node|ha|ceph|job|task)([a-z]{3,})$/.exec(piece.key) ?? []
  if (group === undefined || verb === undefined || !lexicon.find(verb)) return [piece]
  if (lexicon.find(piece.key) || findName(piece, inventory)) return [piece]

  return [
    { ...piece, text: group, key: group, endsClause: false },
    { ...piece, text: verb, key: verb },
  ]
}

/** A word's meaning, and the number of pieces that it spans. */
type ParsedWord = Omit<Word, 'text' | 'key' | 'clause' | 'endIndex'> & { length: number }

/**
 * Parses the word or expression at the start of `unread`. If it is a verb with a separate particle, this also removes
 * the particle from `unread`.
 */
function readNext(unread: Piece[], lexicon: Lexicon, inventory: Inventory): ParsedWord {
  const clauseEnd = unread.findIndex(({ endsClause }) => endsClause)
  const keys = unread.slice(0, clauseEnd === -1 ? undefined : clauseEnd + 1).map(({ key }) => key)
  const first = unread[0]!

  // Try the readings in order: a quantity, an expression, a verb with a particle, an option, and a single word. A name
  // beats a quantity of one word, so that `100` is the guest with that VMID.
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

/** Looks up a name in the cluster. Also accepts forms such as `vm:100`, `vm/web`, `#100` and "web's". */
function findName({ text }: Piece, inventory: Inventory): Entity | undefined {
  const name = text.toLowerCase().replace(/^(?:(?:vm|ct|node|pod|deployment)[:/]|#)|['’]s$/g, '')
  const vmid = /^vm(\d+)$/.exec(name)?.[1]
  return findNamed(name, inventory) ?? (vmid === undefined ? undefined : findNamed(vmid, inventory))
}

/** Returns whether "on" or "off" is a preposition because a name follows, as in "switch the bridge on pve1". */
const isPreposition = (word: string | undefined, next: string | undefined, lexicon: Lexicon): boolean =>
  (word === 'on' || word === 'off') && next !== undefined && lexicon.find(next) === undefined

/**
 * Finds and removes a verb's particle, so that "turn web off" is read as "turn off web". Returns the combined meaning.
 */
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

/** Parses `--memory 4096` as `memory:4096`. Returns `undefined` for an option without a value. */
function readOption([first, second]: readonly Piece[], inventory: Inventory): ParsedWord | undefined {
  const [, key, attached] = /^--?([a-z][\w-]+)(?:=(.+))?$/i.exec(first?.text ?? '') ?? []
  if (key === undefined) return undefined
  if (attached !== undefined) return { term: 'value', thing: { kind: 'pair', value: `${key}:${attached}` }, length: 1 }

  // In `--force web`, the guest's name is the command's target, not the option's value.
  const isTarget =
    second !== undefined && findName(second, inventory)?.guest !== undefined && !/^\d+$/.test(second.text)
  if (second === undefined || second.text.startsWith('-') || isTarget) return undefined
  return { term: 'value', thing: { kind: 'pair', value: `${key}:${second.text}` }, length: 2 }
}

function readSingle(piece: Piece, named: Entity | undefined, lexicon: Lexicon): Omit<ParsedWord, 'length'> {
  const isOption = piece.key.startsWith('-')
  const meaning = lexicon.find(piece.key.replace(/^-+/, ''))
  // Ignore flags such as `--online` or `-a`, which say how to do something rather than what. `--force` is the
  // exception.
  if (isOption) return { term: meaning?.term === 'force' ? 'force' : 'filler' }

  // A name with a digit or hyphen, such as `local-lvm`, can't also be meant as an ordinary word.
  if (named && /[\d-]/.test(piece.key)) return { term: 'value', thing: named }
  if (named) return { term: 'value', ...meaning, thing: named }

  const shaped = findByShape(piece.text)
  if (shaped) return { term: 'value', thing: shaped }
  return meaning ?? { term: 'unknown' }
}

/** Corrects an unknown word to a similar name in the cluster, operating system or known word, in that order. */
function correctTypo(key: string, lexicon: Lexicon, inventory: Inventory): Omit<ParsedWord, 'length'> {
  const mistypedName = findMistypedName(key, inventory)
  if (mistypedName) return { term: 'value', thing: mistypedName, isCorrected: true }

  const system = systems.find((name) => !/\d/.test(key) && editDistance(name, key) === 1)
  if (system && key.length > 5) return { term: 'value', thing: { kind: 'system', value: system } }

  const corrected = lexicon.correct(key) ?? (key.endsWith('s') ? lexicon.correct(key.slice(0, -1)) : undefined)
  return corrected ? { ...corrected, isCorrected: true } : { term: 'unknown' }
}
