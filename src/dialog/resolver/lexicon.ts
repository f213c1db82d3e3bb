/**
 * Maps the words of English and Spanish to terms. A term is one meaning with many spellings, such as `shutdown` for
 * "halt" and "apagar".
 *
 * Sentences and the commands' phrases are both reduced to terms, so one phrase serves every synonym in both languages.
 * A verb also keeps its form, because "stop web" is an order and "web stopped" is not. The words come from the two
 * vocabularies and from the commands, and an unknown word can be corrected to a similar known one.
 */
import SearchableMap from 'minisearch/SearchableMap'
import { editDistance } from '../../core/closest-matches.ts'
import type { Language } from '../../core/language.ts'
import type { VerbForms, Vocabulary } from './vocabulary.ts'
import { english } from './vocabulary-en.ts'
import { spanish } from './vocabulary-es.ts'

type TermOf<Words extends Vocabulary> = keyof Words['grammar'] | keyof Words['actions'] | keyof Words['words']

/** The terms that code may name. Any other word of a phrase is a term of its own, as `impact`, `pool` and `tag` are. */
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
  /** Only a verb that can order a change has a form. */
  form?: keyof VerbForms
  /** The language that it gives away. English nouns and verbs give none away, since they are the commands' own words. */
  language?: Language
}

const sharedWords: Readonly<Record<string, Term>> = { a: 'to', me: 'filler', no: 'not', d: 'filler' }

/** These English words are no part of a command, so a line with them is English. */
const englishSmallTalk: Term[] = ['hello', 'thanks', 'abilities', 'newcomer']

const maxExpressionWords = 5
const minLengthToCorrect = 4
const minLengthForTwoTypos = 8

const splitList = (text: string): string[] => text.split(',').map((entry) => entry.trim())

const listTerms = (table: Readonly<Record<string, string>>) => Object.entries(table) as [Term, string][]

/** The meanings of all known words and expressions. */
export class Lexicon {
  readonly #meanings = new Map<string, Meaning>()
  /** The number of words in the longest expression that begins with a word. */
  readonly #expressionLengths = new Map<string, number>()
  /** The verbs whose particle may stand further on, as in "turn web off". */
  readonly separableVerbs = new Set<string>()
  /** What a mistyped word may be corrected to, by first letter. A letter's search tree is built for its first typo. */
  readonly #spellings = new Map<string, { words: string[]; tree?: SearchableMap<Meaning> | undefined }>()

  constructor() {
    for (const [word, term] of Object.entries(sharedWords)) this.#meanings.set(word, { term })

    this.#addWords(english, 'en')
    this.#addWords(spanish, 'es')
    this.#addVerbs(english, 'en')
    this.#addVerbs(spanish, 'es')
  }

  /** @param expression one or more words, in lower case and without accents */
  find(expression: string): Meaning | undefined {
    const meaning = this.#meanings.get(expression)
    if (meaning || !expression.endsWith('s')) return meaning

    const singulars = [expression.replace(/(?<=\w\w)s$/, ''), expression.replace(/(?<=\w\w[dlnrx])es$/, '')]
    return singulars.map((word) => this.#meanings.get(word)).find(hasPlural)
  }

  /** The longest expression of several adjacent words that these words begin with. */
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
   * Adds a word of a command or of a phrase, unless it is known.
   * @param term what it stands for, unless it is a term of its own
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

  /** The meaning of the word that was probably meant. The first letter must be right, so that `top` never becomes `stop`. */
  correct(typed: string): Meaning | undefined {
    if (typed.length < minLengthToCorrect || !/^[a-z-]{1,24}$/.test(typed)) return undefined

    const maxTypos = typed.length < minLengthForTwoTypos ? 1 : 2
    // The library counts two swapped letters as two edits, and `editDistance` as one.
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

    // One spelling can be two forms, and an imperative of any verb comes first: "respaldo" is a noun.
    for (const form of ['imperative', 'present', 'past'] as const) {
      for (const { term, infinitive, rest, forms } of verbs) {
        const meaning = { ...toMeaning(term, language), form }
        forms[form].forEach((conjugated, index) => {
          // Most forms are rare, and each would be one more wrong correction of an unknown word.
          const isCommon = form === 'imperative' && (index === 0 || conjugated.length < infinitive.length)
          if (isCommon) this.#add(conjugated + rest, meaning)
          else this.#addExact(conjugated + rest, meaning)
        })
      }
    }
  }

  /** Adds an entry that a mistyped word may be corrected to. */
  #add(entry: string, meaning: Meaning): void {
    if (!this.#addExact(entry, meaning) || entry.includes(' ')) return

    const spellings = this.#spellings.get(entry.charAt(0)) ?? { words: [] }
    spellings.words.push(entry)
    spellings.tree?.set(entry, meaning)
    this.#spellings.set(entry.charAt(0), spellings)
  }

  /** Returns false for a known entry, whose first meaning stays. */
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

/** The Spanish "dos" is no plural of the English "do". */
const hasPlural = (meaning: Meaning | undefined): boolean =>
  meaning !== undefined && !isGrammar(meaning.term) && meaning.term !== 'adjective'

const grammarTerms = new Set(['filler', ...Object.keys(english.grammar)])

/** Whether a term gives a sentence its form and not its subject. */
export const isGrammar = (term: Term): boolean => grammarTerms.has(term)

export const hasTerm = (word: Meaning | undefined, ...terms: Term[]): boolean => !!word && terms.includes(word.term)

/** Whether a word has one of the spellings of a class, in either language. */
export const isWordOf = (wordClass: keyof typeof english.classes, word: { key: string } | undefined): boolean =>
  !!word && `, ${english.classes[wordClass]}, ${spanish.classes[wordClass]},`.includes(`, ${word.key},`)

const toMeaning = (term: Term, language: Language): Meaning => (language === 'es' ? { term, language } : { term })

/** Swapped letters are the likeliest typo, then a missing letter. */
function rankTypo(typed: string, word: string): number {
  const sorted = (text: string): string => [...text].sort().join('')
  if (sorted(typed) === sorted(word)) return 0
  return word.length > typed.length ? 1 : 2
}
