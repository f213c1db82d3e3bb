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

/** What a word or an expression means. */
export interface Meaning {
  term: string
  /** Only a verb that can order a change has a form. */
  form?: keyof VerbForms
  /** The language that it gives away. English nouns and verbs give none away, since they are the commands' own words. */
  language?: Language
}

/** Words that both languages have. */
const sharedWords: Readonly<Record<string, string>> = { a: 'to', me: 'filler', no: 'not', d: 'filler' }

/** These English words are no part of a command, so a line with them is English. */
const englishSmallTalk = ['hello', 'thanks', 'abilities', 'newcomer']

/** words.ts finds no longer expression in a sentence. */
const maxExpressionWords = 5
const minLengthToCorrect = 4
const minLengthForTwoTypos = 8

const splitList = (text: string): string[] => text.split(',').map((entry) => entry.trim())

/** The meanings of all known words and expressions. */
export class Lexicon {
  readonly #meanings = new Map<string, Meaning>()
  /** The number of words in the longest expression that begins with a word. */
  readonly #expressionLengths = new Map<string, number>()
  /** What can follow the dots behind a verb, such as `off` behind `turn`. */
  readonly #particles = new Map<string, Set<string>>()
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

  /** The longest expression of several adjacent words that begins at `start`. */
  findExpression(words: readonly string[], start: number): { term: string; length: number } | undefined {
    const first = words[start]!
    const maxLength = Math.min(this.#expressionLengths.get(first) ?? 0, words.length - start, maxExpressionWords)

    for (let length = maxLength; length > 1; length--) {
      const rest = words.slice(start + 1, start + length).join(' ')
      const meaning =
        this.find(`${first} ${rest}`) ?? (this.#particles.has(first) ? this.find(`${first} … ${rest}`) : undefined)
      if (meaning) return { term: meaning.term, length }
    }
    return undefined
  }

  /** Whether the word at `start` is a verb whose particle may stand further on, as in "turn web off". */
  hasDistantParticle(words: readonly string[], start: number): boolean {
    const particles = this.#particles.get(words[start]!)
    return particles !== undefined && words.slice(start + 2).some((word) => particles.has(word))
  }

  /**
   * Adds a word of a command or of a phrase, unless it is known.
   * @param term what it stands for, unless it is a term of its own
   */
  learn(word: string, language: Language, term?: string): void {
    if (this.find(word)) return

    const singular = word.replace(/(?<=\w\w[^su])s$/, '')
    const meaning = toMeaning(term ?? singular, language)
    this.#add(word, meaning)
    this.#add(singular, meaning)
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
    for (const [term, entries] of Object.entries({ ...grammar, filler: fillers })) {
      for (const entry of splitList(entries)) this.#addExact(entry, { term, language })
    }

    for (const [term, entries] of Object.entries(words)) {
      const meaning = englishSmallTalk.includes(term) ? { term, language } : toMeaning(term, language)
      for (const entry of splitList(entries)) this.#add(entry, meaning)
    }
  }

  #addVerbs({ actions, conjugate }: Vocabulary, language: Language): void {
    const verbs = Object.entries(actions).flatMap(([term, entries]) =>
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
    if (words[1] === '…') this.#particles.set(first, (this.#particles.get(first) ?? new Set<string>()).add(words[2]!))
  }
}

/** The Spanish "dos" is no plural of the English "do". */
const hasPlural = (meaning: Meaning | undefined): boolean =>
  meaning !== undefined && !isGrammar(meaning.term) && meaning.term !== 'adjective'

const grammarTerms = new Set(['filler', ...Object.keys(english.grammar)])

/** Whether a term gives a sentence its form and not its subject. */
export const isGrammar = (term: string): boolean => grammarTerms.has(term)

const toMeaning = (term: string, language: Language): Meaning => (language === 'es' ? { term, language } : { term })

/** Swapped letters are the likeliest typo, then a missing letter. */
function rankTypo(typed: string, word: string): number {
  const sorted = (text: string): string => [...text].sort().join('')
  if (sorted(typed) === sorted(word)) return 0
  return word.length > typed.length ? 1 : 2
}
