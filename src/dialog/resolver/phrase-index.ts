/**
 * An index of the phrases with which people ask for each command, such as `(restart|bounce) {guest}`.
 *
 * Each alternative is written out and reduced to a pattern: its terms (the meanings of its words) and its places for
 * values. match.ts scores the patterns whose terms a sentence has.
 */

import type { Phrase } from '../../core/command.ts'
import { type Language, languages } from '../../core/language.ts'
import { normalizeWord } from '../../core/normalize-word.ts'
import type { Catalogue, Entry } from '../../syntax/catalogue.ts'
import { Lexicon, type Term } from './lexicon.ts'
import { isSilent } from './weights.ts'
import { readPhrase, type Word } from './words.ts'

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
  terms: readonly Term[]
  /** The kinds of value that it has a place for. */
  places: readonly string[]
}

/** People leave out these words of a command's name: "nodes" is "node list". In a phrase, only `show` may be left out. */
const optionalTerms: Term[] = ['list', 'show', 'status']

export const isOptional = (term: Term, { text, entry }: Wording): boolean =>
  term === 'show' || (text === entry.path && optionalTerms.includes(term))

/** It bounds the time that a line of many known words takes. */
const maxCandidates = 150

const placePattern = /(?<=\{)\w+(?=\})/g

export class PhraseIndex {
  readonly lexicon = new Lexicon()
  readonly #patterns: Pattern[]
  readonly #termsByKey = new Map<string, Set<Term>>()
  readonly #fillersByFile = new Map<string, readonly string[]>()

  constructor(catalogue: Catalogue) {
    // `ct start` is found as `vm start`, whose file has the phrases of both.
    const entries = catalogue.entries.filter(({ path, file }) => path === file)
    const names = entries.map((entry): Wording => ({ entry, language: 'en', text: entry.path, args: '' }))

    // An alias gets the term of its command's name, so the names are read first.
    const namePatterns = names.map((name) => compile(name, this.lexicon))
    for (const entry of entries) this.#learnAliases(entry, catalogue)

    const patterns = [...entries.flatMap(wordingsOf).map((wording) => compile(wording, this.lexicon)), ...namePatterns]
    const patternsByKey = new Map<string, Pattern>()
    for (const pattern of patterns) patternsByKey.set(toPatternKey(pattern), pattern)
    this.#patterns = [...patternsByKey.values()]

    for (const { file, command } of entries) {
      const read = (language: Language): string[] =>
        (command.phrases?.fillers?.[language].split(/,\s+/) ?? []).flatMap((word) =>
          word.startsWith('{') ? word : readPhrase(word, language, this.lexicon),
        )
      this.#fillersByFile.set(file, languages.flatMap(read))
    }
  }

  /**
   * The patterns that have the most in common with a sentence come first.
   * @param query terms, and kinds of value in braces
   */
  search(query: ReadonlySet<string>): Pattern[] {
    return this.#patterns
      .filter((pattern) => pattern.terms.every((term) => query.has(term) || isOptional(term, pattern)))
      .map((pattern) => {
        const parts = [...pattern.terms, ...pattern.places.map((place) => `{${place}}`)]
        return { pattern, size: parts.length, shared: parts.filter((part) => query.has(part)).length }
      })
      .filter(({ shared }) => shared > 0)
      .sort((a, b) => b.shared - a.shared || a.size - b.size)
      .slice(0, maxCandidates)
      .map(({ pattern }) => pattern)
  }

  /** Whether a word adds nothing to a request for this command. */
  isFillerOf({ file }: Entry, { term, thing, isCorrected }: Word): boolean {
    return !isCorrected && this.#fillersByFile.get(file)!.includes(thing ? `{${thing.kind}}` : term)
  }

  /**
   * The terms of a command's phrases.
   * @param args leaves out the phrases that imply other arguments than these, such as `overwrite:true`
   */
  termsOf({ path }: Entry, args?: string): ReadonlySet<Term> {
    const isCounted = (pattern: Pattern): boolean =>
      pattern.entry.path === path && (args === undefined || pattern.args === '' || pattern.args === args)

    const key = `${path} ${args}`
    const terms =
      this.#termsByKey.get(key) ?? new Set(this.#patterns.filter(isCounted).flatMap((pattern) => pattern.terms))
    this.#termsByKey.set(key, terms)
    return terms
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
}

function compile({ entry, language, text, args }: Wording, lexicon: Lexicon): Pattern {
  const terms = readPhrase(text, language, lexicon).filter(
    (term, index, all) => term !== 'value' && !isSilent(term) && all.indexOf(term) === index,
  )
  return { entry, language, text, args, terms, places: text.match(placePattern) ?? [] }
}

/** Most Spanish phrases have the same terms as an English one. */
function toPatternKey({ entry, terms, places, args, text }: Pattern): string {
  // "Frozen" and "degraded" are one term, so only its exact words tell which entry of the glossary is meant.
  if (entry.path === 'glossary') return `${entry.path} ${text}`
  return `${entry.path} ${terms.toSorted()} {${places}} ${args} ${text.endsWith('?')}`
}

/** Every wording of a command's phrases, with each `(a|b)` written out. */
export function wordingsOf(entry: Entry): Wording[] {
  return languages.flatMap((language) =>
    (entry.command.phrases?.[language] ?? []).flatMap((phrase: Phrase) => {
      const [text, args] = typeof phrase === 'string' ? [phrase, ''] : phrase
      return expand(text).map((expanded) => ({ entry, language, text: expanded, args }))
    }),
  )
}

function expand(text: string, expanded: string[] = []): string[] {
  const group = /\([^()]*\)/.exec(text)?.[0]
  if (group === undefined) expanded.push(text.replace(/ {2,}/g, ' ').trim())
  else for (const alternative of group.slice(1, -1).split('|')) expand(text.replace(group, alternative), expanded)
  return expanded
}

const indexes = new WeakMap<Catalogue, PhraseIndex>()

/** The index is built when the first inexact line arrives, so that workers never pay for it. */
export function getPhraseIndex(catalogue: Catalogue): PhraseIndex {
  const index = indexes.get(catalogue) ?? new PhraseIndex(catalogue)
  indexes.set(catalogue, index)
  return index
}
