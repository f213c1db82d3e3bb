/**
 * Decides whether a sentence really asks for the change whose phrase it matches. When in doubt, we assume that it
 * doesn't.
 *
 * "Do not stop db" and "why did db stop" both contain the phrase `stop {guest}`, but neither asks for `vm stop db`. So
 * the verb must be in a part of the sentence that makes a request, and there must be no negation or condition
 * (`doubts`). unaccounted.ts checks the rest of the sentence.
 */

import { hasTerm, isWordOf, type Term } from './lexicon.ts'
import { listUnmatchedWords, type Match, type MatchContext } from './match.ts'
import { takesRemarks } from './reading.ts'
import type { Sentence } from './sentence.ts'
import { isPlural, isQuestion } from './unaccounted.ts'
import { isUnknown, type Word } from './words.ts'

const hasMistypedName = ({ used }: Match): boolean => [...used].some((word) => word.thing && word.isCorrected)

/** Returns whether the sentence asks for the matched change. */
export function isRequested(match: Match, { sentence }: MatchContext): boolean {
  const { entry, keywords, used, values } = match

  // Reject negations and conditions, unless they are in a side remark or in an argument, such as the text of a note.
  if (sentence.doubts.some((word) => !used.has(word) && !isRemark(word, match, sentence))) return false
  if (!isQuestion(match) && !isPhrasedAsRequest(match, sentence)) return false
  if (hasMistypedName(match) && entry.command.risk === 'destroys') return false

  // "Create web from the template" has the same words as "turn web into a template", but doesn't ask for that.
  const namesSource = /\b(?:from|using|with|desde|con|de) (?:\w+ ){0,2}(?:template|plantilla)/i.test(sentence.text)
  if (entry.file === 'vm template' && namesSource) return false

  // "vm shutdown pve1" mistakenly calls the node a VM. It doesn't mean every guest on that node.
  const isOnAllGuestsOfNode = 'vmids' in entry.command.args.shape && values.node !== undefined
  return !(isOnAllGuestsOfNode && keywords.some((word) => word.term === 'vm' && !isPlural(word)))
}

const otherKinds: Term[] = ['cluster', 'node', 'group', 'rule', 'pool', 'storage', 'network', 'team', 'container']

/**
 * Returns whether the sentence really asks for a new VM. `vm create` accepts any unknown word as a name, so we require
 * that the sentence asks for something new and doesn't mention another kind of thing, such as a pool.
 */
export function asksForNewVm(match: Match, sentence: Sentence): boolean {
  // Ignore what follows a preposition, since "start db on another node" and "a share for the vms" don't ask for those
  // things.
  const isPreposition = (word: Word): boolean =>
    (word.term === 'filler' && isWordOf('beforeName', word)) || isWordOf('purpose', word)
  const words = sentence.words.filter(({ clause }, index, all) => {
    const governingWord = all
      .slice(0, index + 1)
      .findLast((candidate) => isPreposition(candidate) || candidate.form || candidate.term === 'need')
    return governingWord?.clause !== clause || !isPreposition(governingWord)
  })

  // Decide whether the sentence describes a VM (`isVm`), and whether it asks for a new one (`isNew`).
  const mentions = (...terms: Term[]): boolean => words.some((word) => hasTerm(word, ...terms))
  const isIndefinite = words.some((word) => isWordOf('indefinite', word))
  const hasSource = sentence.words.some(({ term, thing }) =>
    ['iso', 'template', 'system'].includes(thing?.kind ?? term),
  )
  const isDescribed = hasSource || (!mentions('start') && ['cores', 'memory'].some((name) => name in match.values))
  const isVm = isDescribed || mentions('vm', 'server')
  // "Create app1" doesn't need the word "vm", but "create a dashboard" does, or it asks for something else.
  const hasVerb = mentions('create', 'new', 'setup') || (isVm && mentions('add', 'make'))
  // "Launch db7" and "spin db7 back up" may well refer to an existing guest.
  const mayExist = !mentions('new') && sentence.words.some((word) => isWordOf('revival', word))
  const isNew = isIndefinite ? isVm : isDescribed || (hasVerb && !mayExist)

  // In "a storage server" and "the cluster needs a vm", the other noun only describes the VM.
  const isOtherKind = (word: Word): boolean =>
    words.includes(word) &&
    hasTerm(word, ...otherKinds) &&
    !hasTerm(words[words.indexOf(word) + 1], 'vm', 'server', 'need') &&
    !(isVm && match.asides.has(word))
  return isNew && !listUnmatchedWords(match, sentence).some(isOtherKind)
}

/** Returns whether a negation only belongs to the reason for a request, as in "put db in HA, it has no protection". */
function isRemark(doubt: Word, { entry, asides, pattern }: Match, { words }: Sentence): boolean {
  if (!asides.has(doubt) || !takesRemarks(entry) || entry.command.risk !== 'changes') return false
  // An acknowledgement tolerates any doubt in a side remark, except a lowercase "no". A capitalized one passes, as in
  // "No worries, I'm on it".
  if (pattern.terms.includes('ack')) return doubt.text !== 'no'

  // Otherwise, the negation must be part of a statement, so it must follow a word such as "it" or "we".
  const before = words.filter(({ clause, endIndex }) => clause === doubt.clause && endIndex < doubt.endIndex)
  return doubt.term === 'not' && before.some(({ term, text }) => term === 'subject' || /^(?:it['’]?s?|ya)$/i.test(text))
}

/**
 * Returns whether the match is phrased as a request. We check its verbs or, if it has none, its first keyword or
 * quantity.
 */
function isPhrasedAsRequest({ keywords, used }: Match, { words, requested }: Sentence): boolean {
  const verbs = keywords.filter(({ form }) => form !== undefined)
  if (verbs.length > 0) return verbs.some((verb) => requested.has(verb))

  const candidates = keywords.length > 0 ? keywords : [...used].filter(({ thing }) => !thing?.guest)
  const first = words.find((word) => candidates.includes(word))
  if (first === undefined) return false

  // "Ana is back" is about a colleague, not about an incident.
  const before = words[words.indexOf(first) - 1]
  const isAboutColleague = before?.thing?.kind === 'person' && before.clause === first.clause && !used.has(before)
  return requested.has(first) && !isAboutColleague
}

/**
 * Returns whether the match is only an everyday verb with nothing that ties it to the cluster, as in "create a ticket"
 * or "stop it". A verb that is the whole message doesn't count, since that asks for the command's form.
 */
export function isLoneVerb({ keywords, used, emptyPlaces, hasGuessedName }: Match, { words }: Sentence): boolean {
  const [verb, second] = keywords
  if (!verb?.form || second || hasGuessedName || hasTerm(verb, 'snapshot', 'backup')) return false

  const objects = [...used].filter((word) => word !== verb)
  // Unknown words without a digit or hyphen, such as "ticket", don't tie the verb to the cluster.
  if (objects.length > 0) return objects.every((word) => isUnknown(word) && !word.thing && !/[\d-]/.test(word.text))
  return emptyPlaces.length > 0 && words.some(({ term }) => term === 'filler')
}
