/**
 * Defines how much each word counts when match.ts scores a free-text sentence against a command's phrase. The score is
 * based on the weight of the words that the phrase uses, compared with the weight of those left over.
 *
 * Words are identified by their terms (meanings). Leftover fillers such as "please" count for nothing, and vague words
 * such as "show" for little. A leftover name or imperative verb counts the most, because it suggests that the user is
 * asking for something else.
 */
import type { Term } from './lexicon.ts'
import type { Word } from './words.ts'

/** Terms that say nothing about which command is meant. */
const silentTerms = new Set<Term>(['filler', 'please', 'be', 'subject', 'because', 'called', 'to', 'and', 'howto'])

/** Terms that ask to see something. */
export const viewingTerms: Term[] = ['list', 'show', 'status', 'check']
const vagueVerbs: Term[] = [...viewingTerms, 'get', 'make', 'put', 'run', 'need']
const vagueOpenings: Term[] = ['what', 'whatis', 'howmany', 'where', 'when', 'hello', 'thanks']
const vagueQualities: Term[] = ['fine', 'pending', 'all', 'more', 'another', 'new', 'gracefully', 'first']
/** Terms that fit many different commands. */
const vagueTerms = new Set<Term>([...vagueVerbs, ...vagueOpenings, ...vagueQualities, 'tool', 'cluster', 'server'])

export const isSilent = (term: Term): boolean => silentTerms.has(term)

export const isVague = (term: Term): boolean => vagueTerms.has(term)

/** The weights by kind of word. `order` is an imperative verb, and `term` is any other known word. */
const weights = { silent: 0, vague: 0.25, past: 0.5, unknown: 0.6, term: 1, name: 1.2, order: 1.5 }

/** Returns the weight of a word that the match accounts for. */
export const weightWhenUsed = ({ thing }: Word): number => (thing ? weights.name : weights.term)

/** Returns the weight of a word that the match leaves over. */
export function weightWhenLeft({ term, form, thing, isCorrected }: Word): number {
  if (isSilent(term)) return weights.silent
  if (term === 'unknown' || isCorrected) return weights.unknown
  if (isVague(term) || thing?.kind === 'number' || thing?.kind === 'system') return weights.vague
  if (term === 'past' || form === 'past') return weights.past
  if (form === 'imperative' && !thing) return weights.order
  return term === 'value' ? weights.name : weights.term
}
