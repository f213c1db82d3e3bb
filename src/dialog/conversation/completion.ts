/** What the steps that complete a line have in common. */

import type { Inventory, Request } from '../../core/conversation.ts'
import type { Catalogue } from '../../syntax/catalogue.ts'
import { emptyInventory } from '../resolver/entities.ts'
import { findMeantCandidate, type Interpretation, interpret } from '../resolver/interpret.ts'
import { fillArguments } from '../resolver/match.ts'
import { getPhraseIndex } from '../resolver/phrase-index.ts'
import { type Candidate, parseRequest, readRequest } from '../resolver/reading.ts'
import { readSentence, type Sentence } from '../resolver/sentence.ts'
import { isName, type Word } from '../resolver/words.ts'

/** The resolver, with the names that the person may see. */
export interface Resolver {
  inventory: Inventory
  read(text: string): Sentence
  interpret(text: string): Interpretation
  readRequest(request: Request): Candidate
  parseRequest(line: string): Request | undefined
  /** `isOwnWord`: whether a word that is left only says the command again. */
  fill(path: string, sentence: Sentence): ReturnType<typeof fillArguments> & { isOwnWord(word: Word): boolean }
}

/** The steps ask about the same few sentences, so each is read once. */
export function createReader(
  inventory: Inventory | undefined,
  catalogue: Catalogue,
  teamNames: readonly string[],
): Resolver {
  const names = inventory ?? emptyInventory
  const index = getPhraseIndex(catalogue)
  const { lexicon } = index
  return {
    inventory: names,
    read: withCache((text) => readSentence(text, lexicon, names, teamNames)),
    interpret: withCache((text) => interpret(text, catalogue, inventory, teamNames)),
    readRequest: (request) => readRequest(request, catalogue, names),
    parseRequest: (line) => parseRequest(line, catalogue),
    fill(path, sentence) {
      const entry = catalogue.get(catalogue.get(path)!.file)!
      const isOwnWord = (word: Word): boolean =>
        !word.thing &&
        !word.isCorrected &&
        !(word.term in entry.command.args.shape) &&
        (index.isFillerOf(entry, word) || index.termsOf(entry, '').has(word.term))
      return {
        ...fillArguments(entry, { sentence, lexicon, inventory: names, catalogue, index, areNamesKnown: true }),
        isOwnWord,
      }
    },
  }
}

function withCache<T>(compute: (text: string) => T): (text: string) => T {
  const results = new Map<string, T>()
  return (text) => {
    if (!results.has(text)) results.set(text, compute(text))
    return results.get(text)!
  }
}

export interface FullSentence {
  /** It stands alone, unless Quorum must ask. Then it has a `blank` for the answer. */
  sentence: string
  asks?: { choices: string[]; cause?: 'subject-gone' }
}

export const listMentionedNames = (sentence: string, reader: Resolver): string[] =>
  reader.read(sentence).words.flatMap((word) => (isName(word) ? word.thing!.value : []))

/** The command that a sentence surely means, if nothing is missing. */
export function readComplete(text: string, reader: Resolver): Candidate | undefined {
  const { verdict, candidates } = reader.interpret(text)
  return verdict === 'sure' && !candidates[0]!.isIncomplete ? candidates[0] : undefined
}

/** Replaces words in the text that they were read from. The first gets the replacement, and the others are removed. */
export function replaceWords(text: string, words: readonly Word[], replacement: string): string {
  let result = text
  for (const word of words.toSorted((a, b) => b.endIndex - a.endIndex)) {
    const start = text.lastIndexOf(word.text, word.endIndex - word.text.length)
    if (start === -1) continue
    result = result.slice(0, start) + (word === words[0] ? replacement : '') + result.slice(start + word.text.length)
  }
  return result.replace(/ +/g, ' ').trim()
}

/** Adds words at the end of the clause that has the request, so that they do not become a part of its reason. */
export function append(text: string, addition: string, reader: Resolver): string {
  const { words, requested } = reader.read(text)
  const request = words.find((word) => requested.has(word) && (word.form === 'imperative' || word.term === 'need'))
  const last = words.findLast((word) => word.clause === request?.clause)
  const clause = last === words.at(-1) ? text : text.slice(0, last?.endIndex)

  const end = clause.split('').findLastIndex((character) => !'?!., '.includes(character)) + 1
  return `${text.slice(0, end)} ${addition}${text.slice(end)}`
}

/** The command that a sentence means, if that is one on this guest or node. */
export function readWithName(sentence: string, name: string, reader: Resolver): Candidate | undefined {
  const first = findMeantCandidate(reader.interpret(sentence))
  if (!first) return undefined

  const { name: _newName, text: _freeText, ...values } = first.request.values
  return listItems(values).includes(name.toLowerCase()) ? first : undefined
}

/** Each value, or each item of one that is a list, in lower case and without its sign. */
export const listItems = (values: Request['values']): string[] =>
  Object.values(values).flatMap((value) => value.toLowerCase().split(/(?:^|,)[+-]?/))
