/**
 * Decides whether a sentence really asks for the change whose phrase it matches. In doubt it does not.
 *
 * "Do not stop db" and "why did db stop" both contain the phrase `stop {guest}`, and neither asks for `vm stop db`. So the verb
 * must stand in a request, and there must be no negation or condition. unaccounted.ts checks the rest of the sentence.
 */

import { hasTerm, isWordOf, type Term } from './lexicon.ts'
import { listUnmatchedWords, type Match, type MatchContext } from './match.ts'
import { takesRemarks } from './reading.ts'
import type { Sentence } from './sentence.ts'
import { isPlural, isQuestion } from './unaccounted.ts'
import { isUnknown, type Word } from './words.ts'

const hasMistypedName = ({ used }: Match): boolean => [...used].some((word) => word.thing && word.isCorrected)

export function isRequested(match: Match, { sentence }: MatchContext): boolean {
  const { entry, keywords, used, values } = match

  // The text of a note may say anything.
  if (sentence.doubts.some((word) => !used.has(word) && !isRemark(word, match, sentence))) return false
  if (!isQuestion(match) && !isOrdered(match, sentence)) return false
  if (hasMistypedName(match) && entry.command.risk === 'destroys') return false

  // "Create web from the template" has the words of "turn web into a template".
  const namesSource = /\b(?:from|using|with|desde|con|de) (?:\w+ ){0,2}(?:template|plantilla)/i.test(sentence.text)
  if (entry.file === 'vm template' && namesSource) return false

  // "vm shutdown pve1" has the wrong word for the node, and does not mean all guests on it.
  const isOnAllGuestsOfNode = 'vmids' in entry.command.args.shape && values.node !== undefined
  return !(isOnAllGuestsOfNode && keywords.some((word) => word.term === 'vm' && !isPlural(word)))
}

const otherKinds: Term[] = ['cluster', 'node', 'group', 'rule', 'pool', 'storage', 'network', 'team', 'container']

/** `vm create` takes any unknown word for a name, so the line must ask for something new, and name no other kind of thing. */
export function asksForNewVm(match: Match, sentence: Sentence): boolean {
  // In "start db on another node" and "a share for the vms", what follows the preposition is not what is asked for.
  const isPreposition = (word: Word): boolean =>
    (word.term === 'filler' && isWordOf('beforeName', word)) || isWordOf('purpose', word)
  const words = sentence.words.filter(({ clause }, index, all) => {
    const lead = all.slice(0, index + 1).findLast((one) => isPreposition(one) || one.form || one.term === 'need')
    return lead?.clause !== clause || !isPreposition(lead)
  })

  const says = (...terms: Term[]): boolean => words.some((word) => hasTerm(word, ...terms))
  const isIndefinite = words.some((word) => isWordOf('indefinite', word))
  const hasSource = sentence.words.some(({ term, thing }) =>
    ['iso', 'template', 'system'].includes(thing?.kind ?? term),
  )
  const isDescribed = hasSource || (!says('start') && ['cores', 'memory'].some((name) => name in match.values))
  const isVm = isDescribed || says('vm', 'server')
  // "Create app1" needs no noun, but "create a dashboard" has another one.
  const hasVerb = says('create', 'new', 'setup') || (isVm && says('add', 'make'))
  // "Launch db7" and "spin db7 back up" may well mean a guest that exists.
  const mayExist = !says('new') && sentence.words.some((word) => isWordOf('revival', word))
  const isNew = isIndefinite ? isVm : isDescribed || (hasVerb && !mayExist)

  // "A storage server" and "the cluster needs a vm" only describe the VM.
  const isOtherKind = (word: Word): boolean =>
    words.includes(word) &&
    hasTerm(word, ...otherKinds) &&
    !hasTerm(words[words.indexOf(word) + 1], 'vm', 'server', 'need') &&
    !(isVm && match.asides.has(word))
  return isNew && !listUnmatchedWords(match, sentence).some(isOtherKind)
}

/** The "not" in "put db in HA, it has no protection" belongs to the reason, which the offer quotes. */
function isRemark(doubt: Word, { entry, asides, pattern }: Match, { words }: Sentence): boolean {
  if (!asides.has(doubt) || !takesRemarks(entry) || entry.command.risk !== 'changes') return false
  if (pattern.terms.includes('ack')) return doubt.text !== 'no'

  const before = words.filter(({ clause, endIndex }) => clause === doubt.clause && endIndex < doubt.endIndex)
  return doubt.term === 'not' && before.some(({ term, text }) => term === 'subject' || /^(?:it['’]?s?|ya)$/i.test(text))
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

/** A verb is everyday language unless something ties it to the cluster: "create a ticket", "stop it". Alone, it asks for its form. */
export function isLoneVerb({ keywords, used, emptyPlaces, hasGuessedName }: Match, { words }: Sentence): boolean {
  const [verb, second] = keywords
  if (!verb?.form || second || hasGuessedName || hasTerm(verb, 'snapshot', 'backup')) return false

  const objects = [...used].filter((word) => word !== verb)
  if (objects.length > 0) return objects.every((word) => isUnknown(word) && !word.thing && !/[\d-]/.test(word.text))
  return emptyPlaces.length > 0 && words.some(({ term }) => term === 'filler')
}
