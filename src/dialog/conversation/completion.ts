/**
 * Shared helpers for the code that completes a chat message from the earlier conversation, such as turning "reboot it"
 * into "reboot web1" (see complete-line.ts).
 *
 * They wrap the natural-language resolver, which splits a text into words and finds the commands that it may mean (the
 * "candidates"), and they edit a sentence's text word by word.
 */

import type { Inventory, Request } from '../../core/conversation.ts'
import type { Catalogue } from '../../syntax/catalogue.ts'
import { emptyInventory } from '../resolver/entities.ts'
import { findMeantCandidate, type Interpretation, interpret } from '../resolver/interpret.ts'
import { fillArguments } from '../resolver/match.ts'
import { getPhraseIndex } from '../resolver/phrase-index.ts'
import { type Candidate, parseRequest, readRequest } from '../resolver/reading.ts'
import { readSentence, type Sentence } from '../resolver/sentence.ts'
import { isName, type Word } from '../resolver/words.ts'

/** The natural-language resolver, bound to the names (`inventory`) that the user is allowed to see. */
export interface Resolver {
  inventory: Inventory
  /** Splits a text into words and looks up their meanings. */
  read(text: string): Sentence
  /** Finds the commands that a text may mean. */
  interpret(text: string): Interpretation
  /** Converts a stored request into a candidate. */
  readRequest(request: Request): Candidate
  /** Parses an exact command line. */
  parseRequest(line: string): Request | undefined
  /**
   * Assigns a sentence's words to the arguments of the command at `path`. The returned `isOwnWord` checks whether a
   * leftover word merely restates the command.
   */
  fill(path: string, sentence: Sentence): ReturnType<typeof fillArguments> & { isOwnWord(word: Word): boolean }
}

/**
 * Creates a `Resolver` that caches its results, because completing a message parses the same few sentences many times.
 */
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
      // Use the base command of a variant: `file` is `vm snapshot` for `ct snapshot` too.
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
  /** A sentence that needs no context. If `asks` is set, it contains the `blank` placeholder for the user's answer. */
  sentence: string
  /**
   * Set if we have to ask the user for a name. `subject-gone` means that the guest discussed earlier can't be found.
   */
  asks?: { choices: string[]; cause?: 'subject-gone' }
}

/** Returns the guests, nodes and hosts that a sentence mentions. */
export const listMentionedNames = (sentence: string, reader: Resolver): string[] =>
  reader.read(sentence).words.flatMap((word) => (isName(word) ? word.thing!.value : []))

/** Returns the command that a text means, if the interpretation is certain and no value is missing. */
export function readComplete(text: string, reader: Resolver): Candidate | undefined {
  const { verdict, candidates } = reader.interpret(text)
  return verdict === 'sure' && !candidates[0]!.isIncomplete ? candidates[0] : undefined
}

/**
 * Replaces the first of `words` with `replacement` and removes the others. The words must have been parsed from `text`.
 */
export function replaceWords(text: string, words: readonly Word[], replacement: string): string {
  let result = text
  // Work from right to left, so that the positions of the remaining words stay valid.
  for (const word of words.toSorted((a, b) => b.endIndex - a.endIndex)) {
    const start = text.lastIndexOf(word.text, word.endIndex - word.text.length)
    if (start === -1) continue
    result = result.slice(0, start) + (word === words[0] ? replacement : '') + result.slice(start + word.text.length)
  }
  return result.replace(/ +/g, ' ').trim()
}

/**
 * Inserts words at the end of the clause that contains the request, before any punctuation. Appending them to the whole
 * text could make them part of a reason, such as "because it hangs".
 */
export function append(text: string, addition: string, reader: Resolver): string {
  const { words, requested } = reader.read(text)
  const request = words.find((word) => requested.has(word) && (word.form === 'imperative' || word.term === 'need'))
  const last = words.findLast((word) => word.clause === request?.clause)
  const clause = last === words.at(-1) ? text : text.slice(0, last?.endIndex)

  const end = clause.split('').findLastIndex((character) => !'?!., '.includes(character)) + 1
  return `${text.slice(0, end)} ${addition}${text.slice(end)}`
}

/** Returns the command that a sentence means, but only if it acts on the guest or node `name`. */
export function readWithName(sentence: string, name: string, reader: Resolver): Candidate | undefined {
  const first = findMeantCandidate(reader.interpret(sentence))
  if (!first) return undefined

  const { name: _newName, text: _freeText, ...values } = first.request.values
  return listItems(values).includes(name.toLowerCase()) ? first : undefined
}

/** Returns all values in lower case, with comma-separated lists split into items and any leading `+` or `-` removed. */
export const listItems = (values: Request['values']): string[] =>
  Object.values(values).flatMap((value) => value.toLowerCase().split(/(?:^|,)[+-]?/))
