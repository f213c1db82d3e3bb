/**
 * Looks up the Proxmox terms that the course explains, in English or Spanish, and suggests similar ones after a typing
 * error.
 */
import { closestMatches } from '../../core/closest-matches.ts'
import type { Language } from '../../core/language.ts'
import { normalizeWord } from '../../core/normalize-word.ts'
import { clusterTerms } from './terms/cluster.ts'
import { faultTerms } from './terms/faults.ts'
import { guestTerms } from './terms/guest.ts'
import { haTerms } from './terms/ha.ts'
import { storageTerms } from './terms/storage.ts'

interface Explained {
  name: string
  /** Other words for it. */
  also?: readonly string[]
  /** "What is stopped" asks about the cluster, and not about the word. */
  isState?: true
  means: string
}

export type GlossaryTerm = Readonly<Record<Language, Explained>> & {
  /** A command that shows it. */
  command: string
}

export const terms: readonly GlossaryTerm[] = [
  ...clusterTerms,
  ...guestTerms,
  ...storageTerms,
  ...haTerms,
  ...faultTerms,
]

/** A term by any of its names in either language; the plural is understood too. */
export function findTerm(typed: string): GlossaryTerm | undefined {
  const wanted = normalizeWord(typed.trim())
  const matches = (name: string) => [name, `${name}s`, `${name}es`].includes(wanted)
  const isNamed = ({ name, also = [] }: Explained) =>
    [name, ...also].some((spelling) => matches(normalizeWord(spelling)))
  return terms.find((term) => isNamed(term.en) || isNamed(term.es))
}

const maxSuggestions = 3

/** The terms with a name that is like the typed text, or like one of its longer words. */
export function closestTerms(typed: string): GlossaryTerm[] {
  const names = terms
    .flatMap(({ en, es }) => [en, es])
    .flatMap(({ name, also = [] }) => [name, ...also].map(normalizeWord))
  const text = normalizeWord(typed.trim()).slice(0, 80)
  const parts = [text, ...text.split(/\s+/).filter((word) => word.length > 4 || findTerm(word))]
  const closest = parts.flatMap((part) => closestMatches(part, names)).flatMap((name) => findTerm(name) ?? [])
  return [...new Set(closest)].slice(0, maxSuggestions)
}
