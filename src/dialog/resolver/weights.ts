/**
 * How much each word counts when a sentence is scored against a command's phrase (match.ts).
 *
 * Words are given as terms, their meanings. Fillers count nothing and vague words little. A name or an imperative verb
 * that the phrase leaves over counts most, because the sentence then probably asks for something else.
 */
import type { Term } from './lexicon.ts'
import type { Word } from './words.ts'

const silentTerms = new Set<Term>(['filler', 'please', 'be', 'subject', 'because', 'called', 'to', 'and', 'howto'])

/** Words that ask to see something. */
export const viewingTerms: Term[] = ['list', 'show', 'status', 'check']
const vagueVerbs: Term[] = [...viewingTerms, 'get', 'make', 'put', 'run', 'need']
const vagueOpenings: Term[] = ['what', 'whatis', 'howmany', 'where', 'when', 'hello', 'thanks']
const vagueQualities: Term[] = ['fine', 'pending', 'all', 'more', 'another', 'new', 'gracefully', 'first']
/** These fit many commands. */
const vagueTerms = new Set<Term>([...vagueVerbs, ...vagueOpenings, ...vagueQualities, 'tool', 'cluster', 'server'])

export const isSilent = (term: Term): boolean => silentTerms.has(term)

export const isVague = (term: Term): boolean => vagueTerms.has(term)

const weights = { silent: 0, vague: 0.25, past: 0.5, unknown: 0.6, term: 1, name: 1.2, order: 1.5 }

/** The weight of a word that a candidate accounts for. */
export const weightWhenUsed = ({ thing }: Word): number => (thing ? weights.name : weights.term)

/** The weight of a word that a candidate does not account for. */
export function weightWhenLeft({ term, form, thing, isCorrected }: Word): number {
  if (isSilent(term)) return weights.silent
  if (term === 'unknown' || isCorrected) return weights.unknown
  if (isVague(term) || thing?.kind === 'number' || thing?.kind === 'system') return weights.vague
  if (term === 'past' || form === 'past') return weights.past
  if (form === 'imperative' && !thing) return weights.order
  return term === 'value' ? weights.name : weights.term
}
