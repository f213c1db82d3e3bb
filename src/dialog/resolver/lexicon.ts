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

const minLengthToCorrect = 4
const minLengthForTwoTypos = 8

const splitList = (text: string): string[] => text.split(',').map((entry) => entry.trim())

/** The meanings of all known words and expressions. */
export class Lexicon {
  readonly #meanings = new Map<string, Meaning>()
  /** What a mistyped word may be corrected to. */
  readonly #spellings = new SearchableMap<Meaning>()

  constructor() {
    for (const [word, term] of Object.entries(sharedWords)) this.#meanings.set(word, { term })

    this.#addWords(english, 'en')
    this.#addWords(spanish, 'es')
    this.#addVerbs(english, 'en')
    this.#addVerbs(spanish, 'es')
  }

  /** @param expression one or more words, in lower case and without accents */
  find(expression: string): Meaning | undefined {
    const singulars = [expression.replace(/(?<=\w\w)s$/, ''), expression.replace(/(?<=\w\w[dlnrx])es$/, '')]
    const singular = singulars.map((word) => this.#meanings.get(word)).find(hasPlural)
    return this.#meanings.get(expression) ?? singular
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
    const candidates = [...this.#spellings.fuzzyGet(typed, 2)]
      .map(([word, [meaning]]) => ({ word, meaning, typos: editDistance(typed, word) }))
      .filter(({ word, typos }) => word[0] === typed[0] && typos <= maxTypos)

    const [likeliest] = candidates.sort(
      (a, b) => a.typos - b.typos || rankTypo(typed, a.word) - rankTypo(typed, b.word),
    )
    return likeliest?.meaning
  }

  #addWords({ fillers, grammar, words }: Vocabulary, language: Language): void {
    for (const [term, entries] of Object.entries({ ...grammar, filler: fillers })) {
      for (const entry of splitList(entries)) {
        if (!this.#meanings.has(entry)) this.#meanings.set(entry, { term, language })
      }
    }

    for (const [term, entries] of Object.entries(words)) {
      const meaning = englishSmallTalk.includes(term) ? { term, language } : toMeaning(term, language)
      for (const entry of splitList(entries)) this.#add(entry, meaning)
    }
  }

  #addVerbs({ actions, conjugate }: Vocabulary, language: Language): void {
    // One spelling can be two forms, and an imperative of any verb comes first: "respaldo" is a noun.
    for (const form of ['imperative', 'present', 'past'] as const) {
      for (const [term, entries] of Object.entries(actions)) {
        const meaning = { ...toMeaning(term, language), form }
        for (const entry of splitList(entries)) this.#addVerb(entry, conjugate, meaning)
      }
    }
  }

  #addVerb(entry: string, conjugate: Vocabulary['conjugate'], meaning: Meaning & { form: keyof VerbForms }): void {
    const [verb = '', ...rest] = entry.split(' ')

    for (const [index, conjugated] of conjugate(verb)[meaning.form].entries()) {
      const expression = [conjugated, ...rest].join(' ')
      // Most forms are rare, and each would be one more wrong correction of an unknown word.
      const isCommon = meaning.form === 'imperative' && (index === 0 || conjugated.length < verb.length)
      if (isCommon) this.#add(expression, meaning)
      else if (!this.#meanings.has(expression)) this.#meanings.set(expression, meaning)
    }
  }

  /** The first meaning of a word stays. */
  #add(entry: string, meaning: Meaning): void {
    if (this.#meanings.has(entry)) return

    this.#meanings.set(entry, meaning)
    if (!entry.includes(' ')) this.#spellings.set(entry, meaning)
  }
}

/** The Spanish "dos" is no plural of the English "do". */
const hasPlural = (meaning: Meaning | undefined): boolean => meaning !== undefined && !isGrammar(meaning.term)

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
