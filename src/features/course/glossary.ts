/**
 * Looks up terms in the course's Proxmox glossary, as in `glossary quorum`. Terms can be given in English or Spanish,
 * and if there's no match we suggest similar ones in case of a typo.
 */
import { closestMatches } from '../../core/closest-matches.ts'
import type { Language } from '../../core/language.ts'
import { normalizeWord } from '../../core/normalize-word.ts'
import { clusterTerms } from './terms/cluster.ts'
import { faultTerms } from './terms/faults.ts'
import { guestTerms } from './terms/guest.ts'
import { haTerms } from './terms/ha.ts'
import { storageTerms } from './terms/storage.ts'

/** A glossary entry in one language. */
interface Definition {
  name: string
  /** Synonyms of `name`. */
  also?: readonly string[]
  /**
   * Set for states such as "stopped". A user who asks "what is stopped" wants to know about the cluster, so that
   * question must not be treated as a glossary lookup.
   */
  isState?: true
  means: string
}

export type GlossaryTerm = Readonly<Record<Language, Definition>> & {
  /** A chat command that shows an example of the term. */
  command: string
}

export const terms: readonly GlossaryTerm[] = [
  ...clusterTerms,
  ...guestTerms,
  ...storageTerms,
  ...haTerms,
  ...faultTerms,
]

/** Finds a term by its name or a synonym, in either language. Plurals ending in `s` or `es` match too. */
export function findTerm(typed: string): GlossaryTerm | undefined {
  const wanted = normalizeWord(typed.trim())
  const matches = (name: string) => [name, `${name}s`, `${name}es`].includes(wanted)
  const isNamed = ({ name, also = [] }: Definition) =>
    [name, ...also].some((spelling) => matches(normalizeWord(spelling)))
  return terms.find((term) => isNamed(term.en) || isNamed(term.es))
}

const maxSuggestions = 3

/** Suggests terms whose name resembles the typed text, or one of its words (short words must match exactly). */
export function closestTerms(typed: string): GlossaryTerm[] {
  const names = terms
    .flatMap(({ en, es }) => [en, es])
    .flatMap(({ name, also = [] }) => [name, ...also].map(normalizeWord))
  const text = normalizeWord(typed.trim()).slice(0, 80)
  const parts = [text, ...text.split(/\s+/).filter((word) => word.length > 4 || findTerm(word))]
  const closest = parts.flatMap((part) => closestMatches(part, names)).flatMap((name) => findTerm(name) ?? [])
  return [...new Set(closest)].slice(0, maxSuggestions)
}
