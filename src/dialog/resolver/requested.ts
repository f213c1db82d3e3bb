/**
 * Decides whether a sentence really asks for the change whose phrase it matches. In doubt it does not.
 *
 * "Do not stop db", "why did db stop" and "stop the backup of db" all contain the phrase `stop {guest}`, and none asks
 * for `vm stop db`. So the verb must stand in a request, there must be no negation or condition, and every word that
 * the match leaves over must be harmless.
 */
import { isGrammar } from './lexicon.ts'
import { listUnmatchedWords, type Match, type MatchContext } from './match.ts'
import type { Sentence } from './sentence.ts'
import { isLooseTimeWord, postpones } from './time-of-change.ts'
import { isVague } from './weights.ts'
import { isUnknown, type Word } from './words.ts'

/** Words that ask to see something. */
const viewingTerms = ['list', 'show', 'status', 'check']

/** These give the reason for a change: "restart web it hangs". */
const harmlessTerms = [
  'unknown',
  'node',
  'trouble',
  'slow',
  'down',
  'failed',
  'stopped',
  'load',
  'force',
  'ack',
  'help',
]

const isPlural = ({ text }: Word): boolean => /s$/i.test(text)

const hasMistypedName = ({ used }: Match): boolean => [...used].some((word) => word.thing && word.isCorrected)

/** Such a phrase is a question itself, and its command answers it: "any updates?" */
const isQuestion = ({ pattern }: Match): boolean => pattern.text.endsWith('?')

/** Whether the sentence asks for this change, now, with everything that it names. */
export function isRequested(match: Match, { sentence, index }: MatchContext): boolean {
  const { pattern, entry, keywords, used, asides, values } = match

  // The text of a note may say anything.
  if (sentence.doubts.some((word) => !used.has(word))) return false
  if (!isQuestion(match) && !isOrdered(match, sentence)) return false
  if (hasMistypedName(match) && entry.command.risk === 'destroys') return false
  if (hasUnknownObject(match, sentence)) return false

  // "vm shutdown pve1" has the wrong word for the node, and does not mean all guests on it.
  const isOnAllGuestsOfNode = 'vmids' in entry.command.args.shape && values.node !== undefined
  if (isOnAllGuestsOfNode && keywords.some((word) => word.term === 'vm' && !isPlural(word))) return false

  const relatedTerms = index.termsOf(pattern.entry)
  return listUnmatchedWords(match, sentence).every((word) =>
    asides.has(word) ? !postpones(word, sentence) : canBeLeftOut(word, match, relatedTerms),
  )
}

/** Whether the verb, or without one the first keyword or quantity, stands where a request can be. */
function isOrdered({ keywords, used }: Match, { words, requested }: Sentence): boolean {
  const verbs = keywords.filter(({ form }) => form !== undefined)
  if (verbs.length > 0) return verbs.some((verb) => requested.has(verb))

  const candidates = keywords.length > 0 ? keywords : [...used].filter(({ thing }) => !thing?.guest)
  const first = words.find((word) => candidates.includes(word))
  if (first === undefined) return false

  // "Ana is back" tells of a colleague, and not of an incident.
  const before = words[words.indexOf(first) - 1]
  const isAboutColleague = before?.thing?.kind === 'person' && before.clause === first.clause && !used.has(before)
  return requested.has(first) && !isAboutColleague
}

/** "Restart nginx on web" and "reset the db password" are about something inside the guest. */
function hasUnknownObject({ keywords, used }: Match, { words }: Sentence): boolean {
  const verbIndex = words.findIndex((word) => keywords.includes(word) && word.form !== undefined)
  const targetIndex = words.findIndex((word) => used.has(word) && (word.thing?.guest || word.thing?.kind === 'node'))
  if (verbIndex === -1 || targetIndex === -1) return false

  const upToWordAfterTarget = words.slice(verbIndex, targetIndex + 2)
  return upToWordAfterTarget.some(
    (word) => word.clause === words[verbIndex]?.clause && isUnknown(word) && !used.has(word),
  )
}

/** @param relatedTerms those of all phrases of the command */
function canBeLeftOut(word: Word, match: Match, relatedTerms: ReadonlySet<string>): boolean {
  const { term, thing, isCorrected } = word
  if (term === 'past' || term === 'later') return relatedTerms.has(term)
  if (isLooseTimeWord(word)) return relatedTerms.has(term) && !isUnknown(word)
  if (isCorrected) return true
  if (viewingTerms.includes(term)) return isQuestion(match)

  // A change never drops a name, a size or a time that was typed.
  if (term === 'value') return thing?.kind === 'number' || thing?.kind === 'system'
  if (thing?.kind === 'person' && 'person' in match.entry.command.args.shape) return false
  if (term === 'vm' && !isPlural(word)) return true
  if (term === 'cluster') return relatedTerms.has(term) || [...match.used].some((usedWord) => usedWord.thing)

  // Any other known word asks for something else: "stop the backup of web" does not stop web.
  return isGrammar(term) || isVague(term) || harmlessTerms.includes(term) || relatedTerms.has(term)
}

/** A verb is everyday language unless something ties it to the cluster: "create a ticket", "stop it". Alone, it asks for its form. */
export function isLoneVerb({ keywords, used, emptyPlaces, hasGuessedName }: Match, { words }: Sentence): boolean {
  const [verb, second] = keywords
  if (!verb?.form || second || hasGuessedName || ['snapshot', 'backup'].includes(verb.term)) return false

  const objects = [...used].filter((word) => word !== verb)
  if (objects.length > 0) return objects.every((word) => isUnknown(word) && !word.thing && !/[\d-]/.test(word.text))
  return emptyPlaces.length > 0 && words.some(({ term }) => term === 'filler')
}
