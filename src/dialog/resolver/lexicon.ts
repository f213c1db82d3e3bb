/**
 * The dictionary of the natural-language resolver. It maps English and Spanish words to terms. A term is one meaning
 * with many spellings, such as `shutdown` for "halt" and "apagar".
 *
 * We reduce both the user's sentences and the commands' phrases to terms, so a single phrase covers every synonym in
 * both languages. A verb also keeps its grammatical form, because "stop web" is an instruction and "web stopped" isn't.
 * The words come from the two vocabularies and from the commands. An unknown word can be corrected to a similar known
 * one.
 */
import SearchableMap from 'minisearch/SearchableMap'
import { editDistance } from '../../core/closest-matches.ts'
import type { Language } from '../../core/language.ts'
import type { VerbForms, Vocabulary } from './vocabulary.ts'
import { english } from './vocabulary-en.ts'
import { spanish } from './vocabulary-es.ts'

type TermOf<Words extends Vocabulary> = keyof Words['grammar'] | keyof Words['actions'] | keyof Words['words']

/**
 * The terms that code can refer to. At runtime, any other word in a phrase also becomes a term, as `pool` and `tag` do.
 */
export type Term =
  | TermOf<typeof english>
  | TermOf<typeof spanish>
  | 'filler'
  | 'value'
  | 'unknown'
  | 'console'
  | 'impact'
  | 'pool'
  | 'tag'

export interface Meaning {
  term: Term
  /** The grammatical form. Only set for verbs that can request a change. */
  form?: keyof VerbForms
  /**
   * The language that the word reveals. English nouns and verbs reveal none, because the commands themselves use them.
   */
  language?: Language
}

/** Words that don't reveal a language, such as "a" and "no", which exist in both. */
const sharedWords: Readonly<Record<string, Term>> = { a: 'to', me: 'filler', no: 'not', d: 'filler' }

/** English terms that no command uses, so they do reveal that a message is in English. */
const englishSmallTalk: Term[] = ['hello', 'thanks', 'abilities', 'newcomer']

const maxExpressionWords = 5
const minLengthToCorrect = 4
const minLengthForTwoTypos = 8

const splitList = (text: string): string[] => text.split(',').map((entry) => entry.trim())

const listTerms = (table: Readonly<Record<string, string>>) => Object.entries(table) as [Term, string][]

/** The meanings of all known words and expressions. */
export class Lexicon {
  readonly #meanings = new Map<string, Meaning>()
  /** Maps a word to the length, in words, of the longest expression that starts with it. */
  readonly #expressionLengths = new Map<string, number>()
  /**
   * Verbs whose particle may come later in the sentence, as in "turn web off". The vocabulary writes these as
   * `turn … off`.
   */
  readonly separableVerbs = new Set<string>()
  /** The targets for typo correction, grouped by first letter. Each letter's search tree is built on first use. */
  readonly #spellings = new Map<string, { words: string[]; tree?: SearchableMap<Meaning> | undefined }>()

  constructor() {
    for (const [word, term] of Object.entries(sharedWords)) this.#meanings.set(word, { term })

    this.#addWords(english, 'en')
    this.#addWords(spanish, 'es')
    this.#addVerbs(english, 'en')
    this.#addVerbs(spanish, 'es')
  }

  /**
   * Looks up a word or expression, falling back to its singular.
   * @param expression one or more words, in lower case and without accents
   */
  find(expression: string): Meaning | undefined {
    const meaning = this.#meanings.get(expression)
    if (meaning || !expression.endsWith('s')) return meaning

    // Try removing an English or Spanish plural ending: "disks" becomes "disk", and "servidores" becomes "servidor".
    const singulars = [expression.replace(/(?<=\w\w)s$/, ''), expression.replace(/(?<=\w\w[dlnrx])es$/, '')]
    return singulars.map((word) => this.#meanings.get(word)).find(hasPlural)
  }

  /** Returns the longest multi-word expression at the start of `words`, with its length. */
  findExpression(words: readonly string[]): (Meaning & { length: number }) | undefined {
    const first = words[0]!
    const maxLength = Math.min(this.#expressionLengths.get(first) ?? 0, words.length, maxExpressionWords)

    for (let length = maxLength; length > 1; length--) {
      const rest = words.slice(1, length).join(' ')
      const meaning = this.find(`${first} ${rest}`) ?? this.find(`${first} … ${rest}`)
      if (meaning) return { ...meaning, length }
    }
    return undefined
  }

  /**
   * Adds a word from a command or phrase if it isn't known yet, and returns its meaning.
   * @param term the word's meaning. If omitted, the word's singular becomes a new term.
   */
  learn(word: string, language: Language, term?: Term): Meaning {
    const known = this.find(word)
    if (known) return known

    const singular = word.replace(/(?<=\w\w[^su])s$/, '')
    const meaning = toMeaning(term ?? (singular as Term), language)
    this.#add(word, meaning)
    this.#add(singular, meaning)
    return meaning
  }

  /** Returns the meaning of the closest known word. The first letter must match, so that `top` never becomes `stop`. */
  correct(typed: string): Meaning | undefined {
    if (typed.length < minLengthToCorrect || !/^[a-z-]{1,24}$/.test(typed)) return undefined

    const maxTypos = typed.length < minLengthForTwoTypos ? 1 : 2
    // Search with a distance of 2, because the library counts swapped letters as two edits. `editDistance` counts them
    // as one.
    const candidates = [...this.#getSpellings(typed[0]!).fuzzyGet(typed, 2)]
      .map(([word, [meaning]]) => ({ word, meaning, typos: editDistance(typed, word) }))
      .filter(({ typos }) => typos <= maxTypos)

    const [likeliest] = candidates.sort(
      (a, b) => a.typos - b.typos || rankTypo(typed, a.word) - rankTypo(typed, b.word),
    )
    return likeliest?.meaning
  }

  #getSpellings(letter: string): SearchableMap<Meaning> {
    const spellings = this.#spellings.get(letter) ?? { words: [] }
    spellings.tree ??= SearchableMap.from(spellings.words.map((word) => [word, this.#meanings.get(word)!]))
    return spellings.tree
  }

  #addWords({ fillers, grammar, words }: Vocabulary, language: Language): void {
    for (const [term, entries] of listTerms({ ...grammar, filler: fillers })) {
      for (const entry of splitList(entries)) this.#addExact(entry, { term, language })
    }

    for (const [term, entries] of listTerms(words)) {
      const meaning = englishSmallTalk.includes(term) ? { term, language } : toMeaning(term, language)
      for (const entry of splitList(entries)) this.#add(entry, meaning)
    }
  }

  #addVerbs({ actions, conjugate }: Vocabulary, language: Language): void {
    const verbs = listTerms(actions).flatMap(([term, entries]) =>
      splitList(entries).map((entry) => {
        const infinitive = entry.split(' ', 1)[0]!
        return { term, infinitive, rest: entry.slice(infinitive.length), forms: conjugate(infinitive) }
      }),
    )

    // Some spellings are several forms at once. The first meaning wins, so add the imperatives of all verbs first.
    for (const form of ['imperative', 'present', 'past'] as const) {
      for (const { term, infinitive, rest, forms } of verbs) {
        const meaning = { ...toMeaning(term, language), form }
        forms[form].forEach((conjugated, index) => {
          // Only correct typos to the common forms. Each rare form would be another chance to miscorrect an unknown
          // word.
          const isCommon = form === 'imperative' && (index === 0 || conjugated.length < infinitive.length)
          if (isCommon) this.#add(conjugated + rest, meaning)
          else this.#addExact(conjugated + rest, meaning)
        })
      }
    }
  }

  /** Adds an entry and, if it is a single word, makes it a target for typo correction. */
  #add(entry: string, meaning: Meaning): void {
    if (!this.#addExact(entry, meaning) || entry.includes(' ')) return

    const spellings = this.#spellings.get(entry.charAt(0)) ?? { words: [] }
    spellings.words.push(entry)
    spellings.tree?.set(entry, meaning)
    this.#spellings.set(entry.charAt(0), spellings)
  }

  /**
   * Adds an entry that must be typed exactly. Returns `false` if it already exists, in which case it keeps its first
   * meaning.
   */
  #addExact(entry: string, meaning: Meaning): boolean {
    if (this.#meanings.has(entry)) return false

    this.#meanings.set(entry, meaning)
    if (entry.includes(' ')) this.#indexExpression(entry.split(' '))
    return true
  }

  #indexExpression(words: readonly string[]): void {
    const first = words[0]!
    this.#expressionLengths.set(first, Math.max(words.length, this.#expressionLengths.get(first) ?? 0))
    if (words[1] === '…') this.separableVerbs.add(first)
  }
}

/**
 * Returns whether a word with this meaning can have a plural. This stops the Spanish "dos" from matching the English
 * "do".
 */
const hasPlural = (meaning: Meaning | undefined): boolean =>
  meaning !== undefined && !isGrammar(meaning.term) && meaning.term !== 'adjective'

const grammarTerms = new Set(['filler', ...Object.keys(english.grammar)])

/** Returns whether a term is a function word, such as "to" or "and", rather than one that carries content. */
export const isGrammar = (term: Term): boolean => grammarTerms.has(term)

export const hasTerm = (word: Meaning | undefined, ...terms: Term[]): boolean => !!word && terms.includes(word.term)

/**
 * Returns whether a word belongs to one of the vocabularies' word classes, such as `origin` for "from", in either
 * language.
 */
export const isWordOf = (wordClass: keyof typeof english.classes, word: { key: string } | undefined): boolean =>
  !!word && `, ${english.classes[wordClass]}, ${spanish.classes[wordClass]},`.includes(`, ${word.key},`)

/** Records the language only for Spanish, since English nouns and verbs don't reveal one (see `Meaning.language`). */
const toMeaning = (term: Term, language: Language): Meaning => (language === 'es' ? { term, language } : { term })

/** Ranks a correction, lower being more likely: swapped letters, then a missing letter, then anything else. */
function rankTypo(typed: string, word: string): number {
  const sorted = (text: string): string => [...text].sort().join('')
  if (sorted(typed) === sorted(word)) return 0
  return word.length > typed.length ? 1 : 2
}
