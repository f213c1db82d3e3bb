/**
 * A full-text index of the phrases with which people ask for each command, such as `(restart|bounce) {guest}`.
 *
 * Each alternative is written out and reduced to a pattern: its terms (the meanings of its words) and its places for
 * values. Comparing a sentence with every pattern would be slow, so MiniSearch first picks candidates by BM25, its
 * ranking by shared rare words. match.ts then scores those.
 */
import MiniSearch from 'minisearch'
import type { Phrase } from '../../core/command.ts'
import { type Language, languages } from '../../core/language.ts'
import { normalizeWord } from '../../core/normalize-word.ts'
import type { Catalogue, Entry } from '../../syntax/catalogue.ts'
import type { Inventory } from './entities.ts'
import { Lexicon } from './lexicon.ts'
import { isSilent } from './weights.ts'
import { readWords } from './words.ts'

/** One wording of a command's phrase. */
export interface Wording {
  entry: Entry
  language: Language
  /** With its places: `restart {guest}`. */
  text: string
  /** The arguments that it implies, which may have places too: `guest:{node}`. */
  args: string
}

export interface Pattern extends Wording {
  terms: readonly string[]
  /** The kinds of value that it has a place for. */
  places: readonly string[]
}

export const emptyInventory: Inventory = { guests: [], nodes: [], storages: [] }

/** The best matches by BM25 are compared word by word. */
const maxCandidates = 150

const placePattern = /\{(\w+)\}/g

export class PhraseIndex {
  readonly lexicon = new Lexicon()
  readonly #patterns: Pattern[]
  readonly #termsByPath = new Map<string, Set<string>>()
  readonly #search = new MiniSearch<{ id: number; text: string }>({
    fields: ['text'],
    tokenize: (text) => text.split(' '),
  })

  constructor(catalogue: Catalogue) {
    // `ct start` is found as `vm start`, whose file has the phrases of both.
    const entries = catalogue.entries.filter(({ path, file }) => path === file)
    const names = entries.map((entry): Wording => ({ entry, language: 'en', text: entry.path, args: '' }))
    const wordings = entries.flatMap(wordingsOf)

    for (const name of names) this.#learnWords(name)
    for (const entry of entries) this.#learnAliases(entry, catalogue)
    for (const wording of wordings) this.#learnWords(wording)

    const patterns = [...wordings, ...names].map((wording) => this.#compile(wording))
    this.#patterns = [...new Map(patterns.map((pattern) => [toPatternKey(pattern), pattern])).values()]

    for (const [id, { entry, terms, places }] of this.#patterns.entries()) {
      this.#search.add({ id, text: [...terms, ...places.map((place) => `{${place}}`)].join(' ') })
      this.#termsByPath.set(entry.path, new Set([...this.termsOf(entry), ...terms]))
    }
  }

  /** @param query terms, and kinds of value in braces */
  search(query: readonly string[]): Pattern[] {
    const results = this.#search.search([...new Set(query)].join(' '))

    // BM25 favours phrases with many words of the query, but only one that the query has nearly whole can be meant.
    const patterns = results.map(({ id, terms }) => ({ pattern: this.#patterns[id]!, matchCount: terms.length }))
    return patterns
      .filter(({ pattern, matchCount }) => pattern.terms.length - matchCount <= 1)
      .slice(0, maxCandidates)
      .map(({ pattern }) => pattern)
  }

  /** The terms of all phrases of a command. */
  termsOf({ path }: Entry): ReadonlySet<string> {
    return this.#termsByPath.get(path) ?? new Set()
  }

  #read(text: string): ReturnType<typeof readWords> {
    // A number keeps the words before and after a place from being read as one expression.
    return readWords(text.replace(placePattern, '0'), this.lexicon, emptyInventory)
  }

  #learnWords({ text, language }: Wording): void {
    // Most wordings have only known words, and reading them all would double the time to build the index.
    const singleWords = normalizeWord(text.replace(placePattern, ' ')).match(/[^\s?,]+/g) ?? []
    if (singleWords.every((word) => this.lexicon.find(word))) return

    const newWords = this.#read(text).filter(({ term, isCorrected }) => term === 'unknown' || isCorrected)
    for (const word of newWords) this.lexicon.learn(normalizeWord(word.text).replace(/['’]/g, ''), language)
  }

  #learnAliases({ path, group, command }: Entry, catalogue: Catalogue): void {
    const aliasesByWord = [
      [path.split(' ').at(-1)!, command.aliases],
      [group ?? '', catalogue.groups.get(group ?? '')?.aliases],
    ] as const

    for (const [word, aliases] of aliasesByWord) {
      for (const language of languages) {
        for (const alias of aliases?.[language] ?? [])
          this.lexicon.learn(normalizeWord(alias), language, this.lexicon.find(word)?.term)
      }
    }
  }

  #compile(wording: Wording): Pattern {
    const terms = this.#read(wording.text)
      .map(({ term }) => term)
      .filter((term) => term !== 'value' && !isSilent(term))
    const places = [...wording.text.matchAll(placePattern)].map(([, place]) => place!)
    return { ...wording, terms: [...new Set(terms)], places }
  }
}

/** Most Spanish phrases have the same terms as an English one. */
const toPatternKey = ({ entry, terms, places, args, text }: Pattern): string =>
  [entry.path, ...terms.toSorted(), `{${places}}`, args, text.endsWith('?')].join(' ')

/** Every wording of a command's phrases, with each `(a|b)` written out. */
export function wordingsOf(entry: Entry): Wording[] {
  return languages.flatMap((language) =>
    (entry.command.phrases?.[language] ?? []).flatMap((phrase: Phrase) => {
      const [text, args] = typeof phrase === 'string' ? [phrase, ''] : phrase
      return expand(text).map((expanded) => ({ entry, language, text: expanded, args }))
    }),
  )
}

function expand(text: string): string[] {
  const [group, alternatives] = /\(([^()]*)\)/.exec(text) ?? []
  if (group === undefined || alternatives === undefined) return [text.replace(/ +/g, ' ').trim()]
  return alternatives.split('|').flatMap((alternative) => expand(text.replace(group, alternative)))
}

const indexes = new WeakMap<Catalogue, PhraseIndex>()

/** The index is built when the first inexact line arrives, so that workers never pay for it. */
export function getPhraseIndex(catalogue: Catalogue): PhraseIndex {
  const index = indexes.get(catalogue) ?? new PhraseIndex(catalogue)
  indexes.set(catalogue, index)
  return index
}
