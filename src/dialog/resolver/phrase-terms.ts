/**
 * Reduces the wording of a phrase to its terms, and teaches the lexicon the words that are new.
 *
 * The result is that of `readWords`, which takes half a second for the thousands of wordings. Nearly all of them consist of
 * a thousand plain words, so each of these is examined once, and only the other wordings are left to `readWords`.
 */

import type { Inventory } from '../../core/conversation.ts'
import type { Language } from '../../core/language.ts'
import { normalizeWord } from '../../core/normalize-word.ts'
import { findByShape, findQuantity, mayBeginQuantity } from './entities.ts'
import type { Lexicon } from './lexicon.ts'
import { readWords, type Word } from './words.ts'

export const emptyInventory: Inventory = { guests: [], nodes: [], storages: [] }

/** A number keeps the words before and after a place from being read as one expression. */
const placeKey = '0'
const placePattern = /\{\w+\}/g

type Found = { term: string; length: number }

interface Token {
  key: string
  /** It has no punctuation, which would end a clause, and is neither an option nor two words such as `vmstat`. */
  isPlain: boolean
  isValue: boolean
  mayBeginQuantity: boolean
}

const toKey = (text: string): string => normalizeWord(text).replace(/['’]/g, '')

export class PhraseReader {
  readonly #lexicon: Lexicon
  readonly #tokens = new Map<string, Token>()

  constructor(lexicon: Lexicon) {
    this.#lexicon = lexicon
  }

  /** The term of each word or expression. A word that the lexicon does not know becomes a term of its own. */
  read(text: string, language: Language): string[] {
    return this.#readPlain(text, language) ?? this.#readAsSentence(text, language)
  }

  #readAsSentence(text: string, language: Language): string[] {
    const read = (): Word[] => readWords(text.replace(placePattern, placeKey), this.#lexicon, emptyInventory)

    const words = read()
    const newWords = words.filter(({ term, isCorrected }) => term === 'unknown' || isCorrected)
    for (const word of newWords) this.#lexicon.learn(toKey(word.text), language)
    return (newWords.length > 0 ? read() : words).map(({ term }) => term)
  }

  /** Undefined if the wording needs one of the other rules of `readWords`. */
  #readPlain(text: string, language: Language): string[] | undefined {
    const tokens = (text.endsWith('?') ? text.slice(0, -1) : text).split(' ').map((typed) => this.#examine(typed))
    const keys = tokens.map(({ key }) => key)
    if (!tokens.every(({ isPlain }) => isPlain) || keys[0] === 'para' || keys[0] === 'porque') return undefined

    const terms: string[] = []
    for (let index = 0; index < keys.length; ) {
      const token = tokens[index]!
      const quantity = token.mayBeginQuantity ? this.#findQuantity(keys, index) : undefined
      const found = quantity ?? this.#lexicon.findExpression(keys, index)

      const isReason = token.key === 'que' && terms.at(-1) === 'value'
      if (!found && (isReason || this.#lexicon.hasDistantParticle(keys, index))) return undefined

      terms.push(found?.term ?? this.#readSingle(token, language))
      index += found?.length ?? 1
    }
    return terms
  }

  #findQuantity(keys: readonly string[], start: number): Found | undefined {
    const quantity = findQuantity(keys.slice(start))
    return quantity && { term: 'value', length: quantity.length }
  }

  #readSingle({ key, isValue }: Token, language: Language): string {
    if (isValue) return 'value'

    const known = this.#lexicon.find(key)
    if (known) return known.term

    this.#lexicon.learn(key, language)
    return this.#lexicon.find(key)!.term
  }

  #examine(typed: string): Token {
    const known = this.#tokens.get(typed)
    if (known) return known

    const text = typed.replace(placePattern, placeKey)
    const key = /^[a-z]+$/.test(text) ? text : toKey(text)
    const mayBeJoined = /^(?:vm|ct|node|ha|ceph|job|task)[a-z]{3}/.test(key) && !this.#lexicon.find(key)
    const token = {
      key,
      isPlain: /^[a-z\d]+(?:-[a-z\d]+)*$/.test(key) && !mayBeJoined,
      isValue: findByShape(text) !== undefined,
      mayBeginQuantity: mayBeginQuantity(key),
    }
    this.#tokens.set(typed, token)
    return token
  }
}
