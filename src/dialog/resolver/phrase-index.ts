/**
 * Indexes the phrases that users may say for each command, such as `(restart|bounce) {guest}`, so that we can find the
 * commands that a free-text sentence may mean.
 *
 * Each alternative is expanded and reduced to a `Pattern`, which has terms (the meanings of its words) and places
 * (slots for values). match.ts then scores the patterns whose terms occur in the sentence.
 */

import type { Phrase } from '../../core/command.ts'
import { type Language, languages } from '../../core/language.ts'
import { normalizeWord } from '../../core/normalize-word.ts'
import { type Catalogue, type Entry, listAliases } from '../../syntax/catalogue.ts'
import { Lexicon, type Term } from './lexicon.ts'
import { isSilent } from './weights.ts'
import { readPhrase, type Word } from './words.ts'

/** One expansion of a command's phrase. */
export interface Wording {
  entry: Entry
  language: Language
  /** The phrase, including its slots, such as `restart {guest}`. */
  text: string
  /** The arguments that the phrase implies. They may refer to slots too, as in `guest:{node}`. */
  args: string
}

export interface Pattern extends Wording {
  terms: readonly Term[]
  /** The names of the phrase's slots, such as `guest`. */
  places: readonly string[]
}

/**
 * Users often omit these words from a command's name, saying "nodes" for `node list`. In a phrase, only `show` is
 * optional.
 */
const optionalTerms: Term[] = ['list', 'show', 'status']

export const isOptional = (term: Term, { text, entry }: Wording): boolean =>
  term === 'show' || (text === entry.path && optionalTerms.includes(term))

/** Caps the number of patterns that we score, which bounds the time spent on a sentence with many known words. */
const maxCandidates = 150

/** Matches the name inside a slot, such as `guest` in `{guest}`. */
const placePattern = /(?<=\{)\w+(?=\})/g

export class PhraseIndex {
  readonly lexicon = new Lexicon()
  readonly #patterns: Pattern[]
  /** Caches the results of `termsOf`. */
  readonly #termsByKey = new Map<string, Set<Term>>()
  /** For each command, the terms and kinds of value that a request for it may contain without changing its meaning. */
  readonly #fillersByFile = new Map<string, readonly string[]>()

  constructor(catalogue: Catalogue) {
    // Index each command file once. `ct start` is found through `vm start`, whose file has the phrases of both.
    const entries = catalogue.entries.filter(({ path, file }) => path === file)
    const names = entries.map((entry): Wording => ({ entry, language: 'en', text: entry.path, args: '' }))

    // Compile the command names first, because an alias gets the same term as its command's name.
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
   * Returns the patterns whose required terms all occur in a sentence, best overlap first.
   * @param query the sentence's terms, and its kinds of value in braces, such as `{guest}`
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

  /** Returns whether a word can be ignored in a request for this command. */
  isFillerOf({ file }: Entry, { term, thing, isCorrected }: Word): boolean {
    return !isCorrected && this.#fillersByFile.get(file)!.includes(thing ? `{${thing.kind}}` : term)
  }

  /**
   * Returns all terms that occur in a command's phrases.
   * @param args if set, skips the phrases that imply different arguments, such as `overwrite:true`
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
      [path.split(' ').at(-1)!, listAliases(command)],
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

/** Returns a key for deduplicating patterns. Most Spanish phrases reduce to the same terms as an English one. */
function toPatternKey({ entry, terms, places, args, text }: Pattern): string {
  // Keep all glossary phrases. "Frozen" and "degraded" share a term, so only the exact words identify the entry.
  if (entry.path === 'glossary') return `${entry.path} ${text}`
  return `${entry.path} ${terms.toSorted()} {${places}} ${args} ${text.endsWith('?')}`
}

/** Returns all of a command's phrases in every language, with each `(a|b)` expanded. */
export function wordingsOf(entry: Entry): Wording[] {
  return languages.flatMap((language) =>
    (entry.command.phrases?.[language] ?? []).flatMap((phrase: Phrase) => {
      const [text, args] = typeof phrase === 'string' ? [phrase, ''] : phrase
      return expand(text).map((expanded) => ({ entry, language, text: expanded, args }))
    }),
  )
}

/** Recursively expands the innermost `(a|b)` group, and collects the results in `expanded`. */
function expand(text: string, expanded: string[] = []): string[] {
  const group = /\([^()]*\)/.exec(text)?.[0]
  if (group === undefined) expanded.push(text.replace(/ {2,}/g, ' ').trim())
  else for (const alternative of group.slice(1, -1).split('|')) expand(text.replace(group, alternative), expanded)
  return expanded
}

const indexes = new WeakMap<Catalogue, PhraseIndex>()

/** Returns the catalogue's index, building it on first use so that worker processes never pay for it. */
export function getPhraseIndex(catalogue: Catalogue): PhraseIndex {
  const index = indexes.get(catalogue) ?? new PhraseIndex(catalogue)
  indexes.set(catalogue, index)
  return index
}
