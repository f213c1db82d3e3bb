/**
 * Finds the commands that a sentence may mean, such as `vm reboot web1` for "please bounce web1". It reads no cluster
 * and changes nothing.
 *
 * Commands list phrases, such as `restart {guest}`. The index finds the phrases that share terms with the sentence, and
 * each is scored from 0 to 1 by how much of the sentence it accounts for. The best become candidates, which are exact
 * command lines.
 *
 * A wrong answer to a question costs little, but a wrong change can do harm. So a change must really be requested, and
 * needs a higher score the more it risks. See docs/develop/architecture.md, "From a sentence to a command".
 */

import type { Risk } from '../../core/command.ts'
import type { Inventory } from '../../core/conversation.ts'
import type { Language } from '../../core/language.ts'
import { normalizeWord } from '../../core/normalize-word.ts'
import { readsAt, takesAt } from '../../syntax/at-argument.ts'
import type { Catalogue } from '../../syntax/catalogue.ts'
import { byFrequencyOfUse } from '../../syntax/everyday.ts'
import { quoteArg } from '../../syntax/write-line.ts'
import { emptyInventory } from './entities.ts'
import { namesPartOfCluster } from './grants.ts'
import { isGrammar, isWordOf } from './lexicon.ts'
import { applyLimit, listLimitWords } from './limits.ts'
import { findLocation, listUnmatchedWords, type Match, type MatchContext, matchPattern } from './match.ts'
import { getPhraseIndex } from './phrase-index.ts'
import { type Candidate, hasSafeForm, isChange, readRequest } from './reading.ts'
import { asksForNewVm, isLoneVerb, isRequested } from './requested.ts'
import { detectSentenceLanguage, readSentence, type Sentence } from './sentence.ts'
import { findNodeToRecover } from './stranded.ts'
import { findTimeOfChange, type TimeOfChange } from './time-of-change.ts'
import { isQuestion, listUnaccountedWords, listUnusedWords, mayBeSmallTalk } from './unaccounted.ts'
import { isVague } from './weights.ts'
import { isName, isTooLong, isUnknown, quoteWords, type Word } from './words.ts'

type Verdict =
  /** The first candidate is meant. */
  | 'sure'
  /** One of the candidates may be meant. */
  | 'unsure'
  /** A question or a negation, such as "do not stop db". It gets the nearest answer, if there is one. */
  | 'nearest'
  /** The sentence speaks of a change without asking for it, as in "I restarted db". */
  | 'refrain'
  /** The sentence asks for a change, but with words that this change would drop. */
  | 'partial'
  /** Things of two kinds have a name in the sentence, and each candidate is about one of them. */
  | 'ambiguous'
  | 'nothing'

export interface Interpretation {
  verdict: Verdict
  /** At most three, the likeliest first. */
  candidates: Candidate[]
  /** Some word is neither known nor a name in the cluster, such as the number of a guest that does not exist. */
  hasUnknownWords: boolean
  /** With the verdict `partial`: that change. It is no candidate, so that nothing offers it by mistake. */
  blocked?: Candidate
  /** The words that this change would drop. */
  unaccounted?: Word[]
}

export const likeliestOf = ({ blocked, candidates }: Decision): Candidate | undefined => blocked ?? candidates[0]

export const findMeantCandidate = ({ verdict, candidates, blocked }: Decision): Candidate | undefined =>
  verdict === 'sure' ? candidates[0] : blocked

type Decision = Omit<Interpretation, 'hasUnknownWords'>

const maxCandidates = 3

const minScores = {
  /** From here on a read is answered at once. */
  sure: 0.55,
  /** The same in a sentence with a negation or a condition. */
  sureDespiteDoubt: 0.7,
  /** From here on a read gets a button. */
  possible: 0.34,
}

/** The more a change can harm, the more of the sentence it must account for. */
const minScoreOfChange: Record<Risk, number> = { reads: 0.6, changes: 0.58, endangers: 0.62, destroys: 0.74 }

/** How far behind the first candidate another one is still offered. A second change must fit as well as the first. */
const margins = { read: 0.15, change: 0.005 }

/** @param inventory what the person may see of the cluster, if it could be read */
export function interpret(
  text: string,
  catalogue: Catalogue,
  inventory?: Inventory,
  teamNames: readonly string[] = [],
): Interpretation {
  if (isTooLong(text)) return { verdict: 'nothing', candidates: [], hasUnknownWords: true }

  const index = getPhraseIndex(catalogue)
  const { lexicon } = index
  const names = inventory ?? emptyInventory
  const sentence = readSentence(text, lexicon, names, teamNames)
  const areNamesKnown = inventory !== undefined
  const context = { sentence, lexicon, inventory: names, catalogue, index, areNamesKnown }

  const isUnexplained = (word: Word): boolean => isUnknown(word) || ['number', 'pair'].includes(word.thing?.kind ?? '')
  const result = { ...decideForNamesakes(context), hasUnknownWords: sentence.words.some(isUnexplained) }

  const time = findTimeOfChange(sentence)
  if (!time || (isTimeTaken(result) && !mayHappenOnce(result, sentence))) return result

  const rest = readSentence(time.rest, lexicon, names, teamNames)
  const scheduled = orderForTime(decideForNamesakes({ ...context, sentence: rest }), time)
  if (scheduled) return { ...scheduled, hasUnknownWords: rest.words.some(isUnexplained) }
  if (isTimeTaken(result)) return result

  // A change that was asked for with a time is never offered for now.
  const reads = result.candidates.filter(({ isChange }) => !isChange)
  if (reads.length === result.candidates.length) return result
  return { verdict: 'refrain', candidates: reads, hasUnknownWords: result.hasUnknownWords }
}

/** Whether the time is an argument of the likeliest change, as in "back up db daily at 3am", or a part of its note. */
function isTimeTaken({ candidates: [first] }: Decision): boolean {
  if (!first?.isChange) return false

  const { command } = first.entry
  return !readsAt(command) || ['when', 'until', 'handoff', 'text'].some((name) => name in command.args.shape)
}

/** A command with an `at` of its own repeats its work, which only a word such as "every" asks for. */
const mayHappenOnce = ({ candidates: [first] }: Decision, { words }: Sentence): boolean =>
  first !== undefined &&
  'at' in first.entry.command.args.shape &&
  !words.some(({ term }) => term === 'daily' || term === 'regular')

/** The changes that the sentence asks for without its time, each ordered for that time. */
function orderForTime(decision: Decision, { at, isInOtherClause }: TimeOfChange): Decision | undefined {
  const canWait = ({ entry }: Candidate): boolean => takesAt(entry.command)
  const withTime = (candidate: Candidate): Candidate => ({
    ...candidate,
    request: { ...candidate.request, at },
    line: `${candidate.line} at:${quoteArg(at)}`,
    next: candidate.next.map((line) => `${line} at:${quoteArg(at)}`),
  })

  const first = likeliestOf(decision)
  if (isInOtherClause || !first || !canWait(first)) return undefined
  if (decision.blocked) return { ...decision, blocked: withTime(first) }
  return { verdict: decision.verdict, candidates: decision.candidates.filter(canWait).map(withTime) }
}

/** "Delete web" is asked about if a guest and an HA group have that name. In "add pve3 to web" only the group fits. */
function decideForNamesakes(context: MatchContext): Decision {
  const first = preferRecovery(decideInParts(context), context)
  const word = context.sentence.words.findLast(({ thing }) => thing?.namesake)
  if (!word) return first

  word.thing = word.thing!.namesake!
  const fitting = [first, decide(context)].filter(
    ({ verdict, candidates }) => verdict === 'sure' && candidates[0]!.isChange && !candidates[0]!.isIncomplete,
  )
  const candidates = fitting.map((decision) => decision.candidates[0]!)
  return new Set(candidates.map(({ line }) => line)).size > 1
    ? { verdict: 'ambiguous', candidates }
    : (fitting[0] ?? first)
}

/** Answers with `node recover` if the sentence wants the guests of a dead node to run, and asks for no other change. */
function preferRecovery(decision: Decision, context: MatchContext): Decision {
  const dead = findNodeToRecover(context)
  if (!dead) return decision

  const meant = likeliestOf(decision)
  if (meant?.isChange && !meant.isIncomplete) {
    // A node that is said to be dying may still let its guests migrate. If the sentence does not speak of the node at
    // all, the command's refusal must first tell that it is offline.
    const isImpossible = dead.isNamed && (dead.isOffline || decision.verdict === 'partial')
    const needsLiveNode = ['vm start', 'vm migrate', 'node drain'].includes(meant.entry.file)
    if (!needsLiveNode || !isImpossible) return decision
  }

  const request = { path: 'node recover', values: { node: dead.name } }
  return { verdict: 'sure', candidates: [readRequest(request, context.catalogue, context.inventory)] }
}

/** A wish that is understood only without its limit, or without a second order, gets its form or its answer, which names that part. */
function decideInParts(context: MatchContext): Decision {
  const whole = decide(context)
  const meant = likeliestOf(whole)
  const { doubts, isHowTo } = context.sentence
  if (meant?.isChange || isHowTo) return whole
  if (doubts.length === 0) return whole.verdict === 'sure' ? whole : (decideForOneOrder(context) ?? whole)

  const unaccounted = listLimitWords(context.sentence)
  const part = decideWithout(unaccounted, context)
  const wish = likeliestOf(part)
  // A role in the team has no exceptions, so its form would offer more than was asked for.
  if (wish?.isChange && hasSafeForm(wish) && wish.entry.path !== 'team add') {
    const blocked = { ...applyLimit(wish, unaccounted, context), unused: wish.unused }
    return { verdict: 'partial', candidates: [], blocked, unaccounted: [...(part.unaccounted ?? []), ...unaccounted] }
  }

  // "Which vms are not on pve1" must not be answered with those that are.
  const isInverted = wish && wish.entry === meant?.entry && meant.unused !== '' && doubts[0]?.term === 'not'
  if (!isInverted) return whole

  const unused = [wish.unused, quoteWords(unaccounted)].filter(Boolean).join(', ')
  return { verdict: 'nearest', candidates: [{ ...wish, unused }] }
}

/**
 * Decides for one of two orders that no single command carries out, and names the other as unused. The first order is
 * preferred, unless only the second has a safe form.
 */
function decideForOneOrder(context: MatchContext): Decision | undefined {
  const decisions: Decision[] = []
  for (const otherOrder of listWordsOfEachOrder(context.sentence).toReversed()) {
    const part = decideWithout(otherOrder, context)
    const blocked = likeliestOf(part)
    const unaccounted = [...(part.unaccounted ?? []), ...otherOrder]
    if (blocked?.isChange) decisions.push({ verdict: 'partial', candidates: [], blocked, unaccounted })
  }
  return decisions.find(({ blocked }) => blocked && hasSafeForm(blocked)) ?? decisions[0]
}

/**
 * Splits a sentence at its second order, and returns no parts if it has only one. A name that both orders share, as in
 * "stop and delete web", is in neither part.
 */
function listWordsOfEachOrder({ words }: Sentence): Word[][] {
  const [first, second] = words.filter(({ form }) => form === 'imperative')
  if (!first || !second) return []

  const parts = [words.slice(words.indexOf(first), words.indexOf(second)), words.slice(words.indexOf(second))]
  const sharesName = parts.some((part) => !part.some(isName))
  return sharesName ? parts.map((part) => part.filter((word) => !isName(word))) : parts
}

function decideWithout(omitted: readonly Word[], context: MatchContext): Decision {
  const words = context.sentence.words.filter((word) => !omitted.includes(word))
  return decide({ ...context, sentence: { ...context.sentence, words, doubts: [] } })
}

function decide(context: MatchContext): Decision {
  const { sentence, index } = context
  const matches = index
    .search(new Set(sentence.words.flatMap(toSearchTerms)))
    .flatMap((pattern) => matchPattern(pattern, context) ?? [])
    .filter((match) => isPlausible(match, context))
    .sort(byLikelihood)

  const [likeliest] = matches
  // "How do I see the nodes" is best answered with the nodes, but `help nodes` asks for the help.
  const needsHelp = likeliest && (isChange(likeliest) || /^\s*(?:help|ayuda)\b(?! me\b)/i.test(sentence.text))
  if (sentence.isHowTo && needsHelp && likeliest.entry.path !== 'help') return explainHow(likeliest, context)

  const requested = matches.filter((match) => !isChange(match) || isRequested(match, context))
  const allowed = requested.filter((match) => !isChange(match) || listUnaccountedWords(match, context).length === 0)

  const best = requested.find((match) => !allowed.includes(match) && !isQuestion(match))
  const unaccounted = best ? listUnaccountedWords(best, context) : []
  if (best && !isBetter(allowed[0], best, unaccounted)) {
    const candidate = toCandidate(best, context)
    const isSmallTalk = unaccounted.every((word) => mayBeSmallTalk(word, sentence.words))
    if (isSmallTalk && best.entry.command.risk !== 'destroys') return { verdict: 'sure', candidates: [candidate] }
    return { verdict: 'partial', candidates: [], blocked: candidate, unaccounted }
  }

  const candidates = selectMatches(allowed).map((match) => toCandidate(match, context))
  const verdict = judge(candidates[0], matches, allowed, sentence)
  // "Do not back up anything" has the words of a list, and asks for none.
  const isIdle = !sentence.isQuestion && !sentence.words.some(isName) && sentence.words.some(({ form }) => form)
  return { verdict, candidates: verdict === 'nearest' && isIdle ? [] : candidates }
}

/**
 * Whether a match that drops nothing is taken in place of a change that would drop some words. A change that fits no better must
 * make use of these words, since otherwise it only knows less about them.
 */
function isBetter(match: Match | undefined, blocked: Match, dropped: readonly Word[]): boolean {
  if (!match) return false
  if (!isChange(match)) return match.score >= blocked.score
  if (rankRisk(match) > rankRisk(blocked)) return match.score > blocked.score
  return match.score > blocked.score || match.entry === blocked.entry || dropped.some((word) => match.used.has(word))
}

/** @param first the likeliest of the `allowed` matches */
function judge(first: Candidate | undefined, matches: Match[], allowed: Match[], sentence: Sentence): Verdict {
  const isDoubtful = sentence.doubts.length > 0
  const asksWhatIf = allowed[0]?.pattern.terms.includes('if')
  const minScore = isDoubtful && !asksWhatIf ? minScores.sureDespiteDoubt : minScores.sure
  if (first && (first.isChange || first.score >= minScore)) return 'sure'

  // "Do not stop db" is understood well enough, so it is not answered with "which one do you mean?"
  if (isDoubtful && (first || sentence.words.some(({ form }) => form))) return 'nearest'
  if (matches[0] !== allowed[0]) return sentence.isQuestion || isDoubtful ? 'nearest' : 'refrain'
  if (first && sentence.isQuestion && [...allowed[0]!.used].some(isName)) return 'nearest'
  return first ? 'unsure' : 'nothing'
}

/** The language of a line that is no exact command, where its words tell. */
export const detectLanguage = (text: string, catalogue: Catalogue): Language | undefined =>
  detectSentenceLanguage(readSentence(text, getPhraseIndex(catalogue).lexicon, emptyInventory))

function toSearchTerms({ term, form, thing }: Word, index: number, words: readonly Word[]): string[] {
  const query: string[] = [term]
  if (term === 'container') query.push('vm')
  if (term === 'need' && isWordOf('indefinite', words[index + 1])) query.push('new')
  if (form === 'past') query.push('past')
  if (thing) query.push(`{${thing.kind}}`)
  if (thing?.kind === 'template') query.push('{guest}')
  if (thing?.kind === 'system' || term === 'iso' || term === 'template') query.push('{iso}', '{template}')
  if (thing?.kind === 'size') query.push('{memory}')
  if (thing?.kind === 'disk') query.push('{size}')
  if (thing?.kind === 'pair') query.push(`{${thing.value.split(/[:=]/)[0]}}`)
  return query
}

function isPlausible(match: Match, { sentence }: MatchContext): boolean {
  const { score, entry, used } = match
  // Among unknown words, a corrected or vague one most likely belongs to another subject: "a good movie".
  const isGuess = [...used].every(
    (word) => isUnknown(word) || (!word.thing && (isVague(word.term) || isGrammar(word.term))),
  )
  const isGreeting = entry.path === 'hello' && used.has(sentence.words[0]!) && !sentence.words[0]?.isCorrected
  if (isGuess && !isGreeting && listUnmatchedWords(match, sentence).some(isUnknown)) return false

  if (isChange(match) && isLoneVerb(match, sentence)) return false
  const isAboutGuest = (word: Word) => word.thing?.guest && used.has(findLocation(word, sentence.words)!)
  if (isChange(match) && entry.group === 'node' && sentence.words.some(isAboutGuest)) return false
  // Rejects `team add` if the sentence names a guest or pool, because it would give a role on the whole cluster.
  const isLeftOver = (word: Word): boolean => !used.has(word) && !match.asides.has(word)
  if (entry.path === 'team add' && namesPartOfCluster(sentence.words.filter(isLeftOver))) return false
  if (entry.path === 'vm create' && !asksForNewVm(match, sentence)) return false

  // Whatever is said about a guest or a node, its card may help.
  if (match.keywords.length === 0 && !isChange(match) && !isGuess) return true

  return score >= (isChange(match) ? minScoreOfChange[entry.command.risk] : minScores.possible)
}

const risks: readonly Risk[] = ['reads', 'changes', 'endangers', 'destroys']
const rankRisk = ({ entry }: Match): number => risks.indexOf(entry.command.risk)

/** "corosync" and "quorum" are one term, but two entries of the glossary. */
const countLiteralWords = ({ pattern, keywords }: Match): number =>
  keywords.filter(({ text }) => normalizeWord(pattern.text).includes(normalizeWord(text))).length

/** "The logs of pve2" means the phrase with a place for a node, and not one whose command could also filter by a node. */
const countNodePlaces = ({ pattern, emptyPlaces }: Match): number =>
  Number(pattern.places.includes('node') && !emptyPlaces.includes('node'))

/** "Protect web" has the terms of "is web protected". */
const takesOrderForState = (match: Match): boolean =>
  !isChange(match) &&
  match.keywords.some(({ form, term }) => form === 'imperative' && match.pattern.text.includes(`${term}ed`))

/** Of two candidates that fit equally, the one with more of the sentence's words wins, and then the one that risks less. */
function byLikelihood(a: Match, b: Match): number {
  const lead =
    b.score - a.score ||
    b.used.size - a.used.size ||
    Number(takesOrderForState(a)) - Number(takesOrderForState(b)) ||
    countNodePlaces(b) - countNodePlaces(a) ||
    countLiteralWords(b) - countLiteralWords(a)
  return lead || rankRisk(a) - rankRisk(b) || byFrequencyOfUse(a.entry.path, b.entry.path)
}

function toCandidate(match: Match, context: MatchContext): Candidate {
  const { entry, values, score, emptyPlaces } = match
  const candidate = readRequest({ path: entry.path, values }, context.catalogue, context.inventory)
  const unused = quoteWords(listUnusedWords(match, context))
  return { ...candidate, isIncomplete: candidate.isIncomplete || emptyPlaces.length > 0, unused, score }
}

/** The first match and those that are nearly as good, each command once. */
function selectMatches(matches: readonly Match[]): Match[] {
  const [first] = matches
  if (!first) return []

  const isClose = (match: Match): boolean => {
    // The glossary knows so many words that it would be second to many questions.
    if (match !== first && match.entry.path === 'glossary') return false
    // A guess never destroys while a milder change fits as well.
    if (match.entry.command.risk === 'destroys' && isChange(first) && rankRisk(first) < rankRisk(match)) return false

    const lag = first.score - match.score
    return isChange(match) ? lag <= margins.change && match.used.size >= first.used.size : lag <= margins.read
  }
  const isBestOfCommand = (match: Match): boolean => matches.find(({ entry }) => entry === match.entry) === match

  return matches.filter((match) => isClose(match) && isBestOfCommand(match)).slice(0, maxCandidates)
}

/** "How do I …" is answered with the command's help, and the command itself is one click away. */
function explainHow(match: Match, context: MatchContext): Decision {
  const { catalogue, sentence } = context
  const change = toCandidate(match, context)
  const line = `help ${change.entry.path}`
  const explanation = { ...change, entry: catalogue.get('help')!, line, isChange: false, isIncomplete: false }
  const isExact = sentence.doubts.length === 0 && change.unused === ''
  return { verdict: 'sure', candidates: isExact ? [explanation, change] : [explanation] }
}
