/**
 * Finds the commands that a free-text sentence may mean, such as `vm reboot web1` for "please bounce web1". This
 * doesn't query the cluster or change anything.
 *
 * Each command declares phrases, such as `restart {guest}`. We look up the phrases that share terms (word meanings)
 * with the sentence, and score each match from 0 to 1 by how much of the sentence it accounts for. The best matches
 * become candidates, which are exact command lines, and a `Verdict` says how sure we are.
 *
 * `decide` is the core. Around it, `decideInParts` handles conditions and double requests, `decideForNamesakes` handles
 * ambiguous names, and `interpret` handles scheduling.
 *
 * A wrong answer to a question costs little, but a wrong change can do harm. So a change must be explicitly requested,
 * and the riskier it is, the higher the score it needs. See resolve-line.ts.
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
  /** The first candidate is what the user means. */
  | 'sure'
  /** The user may mean one of the candidates. */
  | 'unsure'
  /**
   * A question or a negation, such as "do not stop db". We reply with the closest read-only command, if there is one.
   */
  | 'nearest'
  /** The sentence mentions a change without asking for it, as in "I restarted db". */
  | 'refrain'
  /** The sentence asks for a change, but has words that the command would ignore. */
  | 'partial'
  /**
   * A name in the sentence belongs to two kinds of thing, such as a guest and an HA group. There is a candidate for
   * each.
   */
  | 'ambiguous'
  | 'nothing'

export interface Interpretation {
  verdict: Verdict
  /** Up to three candidates, most likely first. */
  candidates: Candidate[]
  /** Whether a word is neither in the vocabulary nor a name in the cluster, such as the VMID of a nonexistent guest. */
  hasUnknownWords: boolean
  /**
   * For the verdict `partial`, the requested change. We keep it out of `candidates` so that it can't be proposed by
   * mistake.
   */
  blocked?: Candidate
  /** The words that `blocked` would ignore. */
  unaccounted?: Word[]
}

export const likeliestOf = ({ blocked, candidates }: Decision): Candidate | undefined => blocked ?? candidates[0]

/** Returns the command that the user clearly asked for, even if it is blocked by words that we can't account for. */
export const findMeantCandidate = ({ verdict, candidates, blocked }: Decision): Candidate | undefined =>
  verdict === 'sure' ? candidates[0] : blocked

type Decision = Omit<Interpretation, 'hasUnknownWords'>

const maxCandidates = 3

const minScores = {
  /** The score at which a read-only command is run immediately. */
  sure: 0.55,
  /** The same, for a sentence with a negation or a condition. */
  sureDespiteDoubt: 0.7,
  /** The score at which a read-only command is offered as a button. */
  possible: 0.34,
}

/** The minimum score for a change. The more harm it can do, the more of the sentence it must account for. */
const minScoreOfChange: Record<Risk, number> = { reads: 0.6, changes: 0.58, endangers: 0.62, destroys: 0.74 }

/** How far below the best score another candidate may be and still be offered. A second change must practically tie. */
const margins = { read: 0.15, change: 0.005 }

/**
 * Returns the commands that a sentence may mean. If it has a time, as in "reboot web1 at 3am", changes are scheduled
 * for then.
 * @param inventory the names in the cluster that the user may see, or `undefined` if they couldn't be fetched
 */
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
  // We are done if there is no time, or if the command takes it as its own argument and can't mean a one-off run.
  if (!time || (usesTimeItself(result) && !mayHappenOnce(result, sentence))) return result

  // Interpret the sentence again without its time, and schedule the result.
  const rest = readSentence(time.rest, lexicon, names, teamNames)
  const scheduled = scheduleDecision(decideForNamesakes({ ...context, sentence: rest }), time)
  if (scheduled) return { ...scheduled, hasUnknownWords: rest.words.some(isUnexplained) }
  if (usesTimeItself(result)) return result

  // The user gave a time that we can't apply, so don't propose running the change now.
  const reads = result.candidates.filter(({ isChange }) => !isChange)
  if (reads.length === result.candidates.length) return result
  return { verdict: 'refrain', candidates: reads, hasUnknownWords: result.hasUnknownWords }
}

/**
 * Returns whether the most likely change uses the time itself, as an argument ("back up db daily at 3am") or in a note.
 */
function usesTimeItself({ candidates: [first] }: Decision): boolean {
  if (!first?.isChange) return false

  const { command } = first.entry
  return !readsAt(command) || ['when', 'until', 'handoff', 'text'].some((name) => name in command.args.shape)
}

/**
 * Returns whether the user may mean a single run of a command whose own `at` argument sets a recurring schedule. Only a
 * word such as "every" asks for recurrence.
 */
const mayHappenOnce = ({ candidates: [first] }: Decision, { words }: Sentence): boolean =>
  first !== undefined &&
  'at' in first.entry.command.args.shape &&
  !words.some(({ term }) => term === 'daily' || term === 'regular')

/**
 * Schedules the changes in a decision by adding `at:`. Returns `undefined` if the time is in another clause or the most
 * likely command can't be scheduled.
 */
function scheduleDecision(decision: Decision, { at, isInOtherClause }: TimeOfChange): Decision | undefined {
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

/**
 * Tries both meanings of a name that belongs to two things. If a guest and an HA group are both called web, "delete
 * web" is ambiguous, while "add pve3 to web" can only mean the group. This modifies the sentence, leaving the word with
 * its second meaning.
 */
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

/**
 * Switches to `node recover` if the sentence asks for a dead node's guests to run, and doesn't ask for another feasible
 * change.
 */
function preferRecovery(decision: Decision, context: MatchContext): Decision {
  const deadNode = findNodeToRecover(context)
  if (!deadNode) return decision

  const meant = likeliestOf(decision)
  if (meant?.isChange && !meant.isIncomplete) {
    // A node that the user only describes as dying may still be able to migrate its guests. And if the sentence doesn't
    // mention the node at all, keep the command, so that its error tells the user that the node is offline.
    const isImpossible = deadNode.isNamed && (deadNode.isOffline || decision.verdict === 'partial')
    const needsLiveNode = ['vm start', 'vm migrate', 'node drain'].includes(meant.entry.file)
    if (!needsLiveNode || !isImpossible) return decision
  }

  const request = { path: 'node recover', values: { node: deadNode.name } }
  return { verdict: 'sure', candidates: [readRequest(request, context.catalogue, context.inventory)] }
}

/**
 * Retries without part of the sentence if the whole doesn't match a change. The omitted part is either a condition,
 * negation or exception ("except db"), or a second request. The result reports that part, so that the reply can mention
 * it.
 */
function decideInParts(context: MatchContext): Decision {
  const whole = decide(context)
  const meant = likeliestOf(whole)
  const { doubts, isHowTo } = context.sentence
  if (meant?.isChange || isHowTo) return whole
  // `doubts` are the words that start a negation, condition or exception. Without any, look for a second request.
  if (doubts.length === 0) return whole.verdict === 'sure' ? whole : (decideForOneRequest(context) ?? whole)

  // Match the sentence without its restriction. If that gives a change, the user checks it in a prefilled form.
  const unaccounted = listLimitWords(context.sentence)
  const part = decideWithout(unaccounted, context)
  const partCandidate = likeliestOf(part)
  // A team role can't have exceptions, so the form of `team add` would grant more than the user asked for.
  if (partCandidate?.isChange && hasSafeForm(partCandidate) && partCandidate.entry.path !== 'team add') {
    const blocked = { ...applyLimit(partCandidate, unaccounted, context), unused: partCandidate.unused }
    return { verdict: 'partial', candidates: [], blocked, unaccounted: [...(part.unaccounted ?? []), ...unaccounted] }
  }

  // We can't apply the "not" in "which vms are not on pve1". Drop that filter, rather than listing the VMs that are on
  // pve1.
  const isInverted =
    partCandidate && partCandidate.entry === meant?.entry && meant.unused !== '' && doubts[0]?.term === 'not'
  if (!isInverted) return whole

  const unused = [partCandidate.unused, quoteWords(unaccounted)].filter(Boolean).join(', ')
  return { verdict: 'nearest', candidates: [{ ...partCandidate, unused }] }
}

/**
 * Picks one of two requests that no single command covers, and reports the other's words as unaccounted for. Prefers
 * the first request, unless only the second has a form that is safe to open.
 */
function decideForOneRequest(context: MatchContext): Decision | undefined {
  const decisions: Decision[] = []
  for (const otherRequest of splitIntoRequests(context.sentence).toReversed()) {
    const part = decideWithout(otherRequest, context)
    const blocked = likeliestOf(part)
    const unaccounted = [...(part.unaccounted ?? []), ...otherRequest]
    if (blocked?.isChange) decisions.push({ verdict: 'partial', candidates: [], blocked, unaccounted })
  }
  return decisions.find(({ blocked }) => blocked && hasSafeForm(blocked)) ?? decisions[0]
}

/**
 * Splits a sentence at its second imperative verb, or returns an empty list if there is none. A name that both requests
 * share, as in "stop and delete web", is left out of both parts.
 */
function splitIntoRequests({ words }: Sentence): Word[][] {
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

/** Matches the sentence against the commands' phrases, and turns the best matches into a verdict and candidates. */
function decide(context: MatchContext): Decision {
  const { sentence, index } = context
  const matches = index
    .search(new Set(sentence.words.flatMap(toSearchTerms)))
    .flatMap((pattern) => matchPattern(pattern, context) ?? [])
    .filter((match) => isPlausible(match, context))
    .sort(byLikelihood)

  const [likeliest] = matches
  // "How do I see the nodes" is best answered by showing the nodes. Only show help for a change or an explicit
  // `help nodes`.
  const needsHelp = likeliest && (isChange(likeliest) || /^\s*(?:help|ayuda)\b(?! me\b)/i.test(sentence.text))
  if (sentence.isHowTo && needsHelp && likeliest.entry.path !== 'help') return explainHow(likeliest, context)

  // Keep a change only if it is requested and accounts for every word. If the best match is a requested change that
  // leaves words over, report it as `partial`, unless those words are small talk.
  const requested = matches.filter((match) => !isChange(match) || isRequested(match, context))
  const allowed = requested.filter((match) => !isChange(match) || listUnaccountedWords(match, context).length === 0)

  const bestBlocked = requested.find((match) => !allowed.includes(match) && !isQuestion(match))
  const unaccounted = bestBlocked ? listUnaccountedWords(bestBlocked, context) : []
  if (bestBlocked && !isBetter(allowed[0], bestBlocked, unaccounted)) {
    const candidate = toCandidate(bestBlocked, context)
    const isSmallTalk = unaccounted.every((word) => mayBeSmallTalk(word, sentence.words))
    if (isSmallTalk && bestBlocked.entry.command.risk !== 'destroys')
      return { verdict: 'sure', candidates: [candidate] }
    return { verdict: 'partial', candidates: [], blocked: candidate, unaccounted }
  }

  const candidates = selectMatches(allowed).map((match) => toCandidate(match, context))
  const verdict = chooseVerdict(candidates[0], matches, allowed, sentence)
  // "Do not back up anything" matches the command that lists backups, but doesn't ask for a list.
  const asksForNothing = !sentence.isQuestion && !sentence.words.some(isName) && sentence.words.some(({ form }) => form)
  return { verdict, candidates: verdict === 'nearest' && asksForNothing ? [] : candidates }
}

/**
 * Returns whether `match`, which ignores no words, should win over a change that would ignore some. Another change that
 * doesn't score higher has to use those words, since otherwise it merely understands less of the sentence.
 */
function isBetter(match: Match | undefined, blocked: Match, dropped: readonly Word[]): boolean {
  if (!match) return false
  if (!isChange(match)) return match.score >= blocked.score
  if (rankRisk(match) > rankRisk(blocked)) return match.score > blocked.score
  return match.score > blocked.score || match.entry === blocked.entry || dropped.some((word) => match.used.has(word))
}

/**
 * Returns the verdict for a list of matches.
 * @param first the candidate for the most likely of the `allowed` matches
 */
function chooseVerdict(first: Candidate | undefined, matches: Match[], allowed: Match[], sentence: Sentence): Verdict {
  const isDoubtful = sentence.doubts.length > 0
  const asksWhatIf = allowed[0]?.pattern.terms.includes('if')
  const minScore = isDoubtful && !asksWhatIf ? minScores.sureDespiteDoubt : minScores.sure
  if (first && (first.isChange || first.score >= minScore)) return 'sure'

  // "Do not stop db" is clear enough, so don't reply with "which one do you mean?"
  if (isDoubtful && (first || sentence.words.some(({ form }) => form))) return 'nearest'
  // The best match was a change that we ruled out, usually because the sentence doesn't request it.
  if (matches[0] !== allowed[0]) return sentence.isQuestion || isDoubtful ? 'nearest' : 'refrain'
  // For a question about a guest or node, even a weak match that uses its name is worth answering.
  if (first && sentence.isQuestion && [...allowed[0]!.used].some(isName)) return 'nearest'
  return first ? 'unsure' : 'nothing'
}

/** Detects the language of a free-text sentence. Returns `undefined` if its words don't reveal one. */
export const detectLanguage = (text: string, catalogue: Catalogue): Language | undefined =>
  detectSentenceLanguage(readSentence(text, getPhraseIndex(catalogue).lexicon, emptyInventory))

/** Returns the keys under which to look up a word in the phrase index. A key in braces finds phrases with that slot. */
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

/** Returns whether a match is worth considering. Rules out known false positives, then applies the minimum score. */
function isPlausible(match: Match, { sentence }: MatchContext): boolean {
  const { score, entry, used } = match
  // Among unknown words, a match on only vague or typo-corrected words is probably off-topic, as in "a good movie".
  const isGuess = [...used].every(
    (word) => isUnknown(word) || (!word.thing && (isVague(word.term) || isGrammar(word.term))),
  )
  const isGreeting = entry.path === 'hello' && used.has(sentence.words[0]!) && !sentence.words[0]?.isCorrected
  if (isGuess && !isGreeting && listUnmatchedWords(match, sentence).some(isUnknown)) return false

  if (isChange(match) && isLoneVerb(match, sentence)) return false
  // In "reboot db on pve3", the node is only the guest's location, so don't match a command that changes the node.
  const isAboutGuest = (word: Word) => word.thing?.guest && used.has(findLocation(word, sentence.words)!)
  if (isChange(match) && entry.group === 'node' && sentence.words.some(isAboutGuest)) return false
  // Reject `team add` if the sentence mentions a guest or pool, because it would grant a role on the whole cluster.
  const isLeftOver = (word: Word): boolean => !used.has(word) && !match.asides.has(word)
  if (entry.path === 'team add' && namesPartOfCluster(sentence.words.filter(isLeftOver))) return false
  if (entry.path === 'vm create' && !asksForNewVm(match, sentence)) return false

  // Whatever the user says about a guest or node, showing its details may help.
  if (match.keywords.length === 0 && !isChange(match) && !isGuess) return true

  return score >= (isChange(match) ? minScoreOfChange[entry.command.risk] : minScores.possible)
}

const risks: readonly Risk[] = ['reads', 'changes', 'endangers', 'destroys']
const rankRisk = ({ entry }: Match): number => risks.indexOf(entry.command.risk)

/**
 * Counts the keywords that occur literally in the phrase. "corosync" and "quorum" share a term, but are separate
 * glossary entries.
 */
const countLiteralWords = ({ pattern, keywords }: Match): number =>
  keywords.filter(({ text }) => normalizeWord(pattern.text).includes(normalizeWord(text))).length

/** For "the logs of pve2", prefer a phrase with a slot for a node to one whose command can merely filter by node. */
const countNodePlaces = ({ pattern, emptyPlaces }: Match): number =>
  Number(pattern.places.includes('node') && !emptyPlaces.includes('node'))

/**
 * Returns whether a match mistakes an instruction for a question. "Protect web" has the same terms as "is web
 * protected".
 */
const mistakesInstructionForQuestion = (match: Match): boolean =>
  !isChange(match) &&
  match.keywords.some(({ form, term }) => form === 'imperative' && match.pattern.text.includes(`${term}ed`))

/**
 * Sorts matches by score. Ties go to the match that uses more words, then to the rules above, then to the lower risk.
 */
function byLikelihood(a: Match, b: Match): number {
  const difference =
    b.score - a.score ||
    b.used.size - a.used.size ||
    Number(mistakesInstructionForQuestion(a)) - Number(mistakesInstructionForQuestion(b)) ||
    countNodePlaces(b) - countNodePlaces(a) ||
    countLiteralWords(b) - countLiteralWords(a)
  return difference || rankRisk(a) - rankRisk(b) || byFrequencyOfUse(a.entry.path, b.entry.path)
}

function toCandidate(match: Match, context: MatchContext): Candidate {
  const { entry, values, score, emptyPlaces } = match
  const candidate = readRequest({ path: entry.path, values }, context.catalogue, context.inventory)
  const unused = quoteWords(listUnusedWords(match, context))
  return { ...candidate, isIncomplete: candidate.isIncomplete || emptyPlaces.length > 0, unused, score }
}

/** Returns the best match and those that are nearly as good, at most one per command. */
function selectMatches(matches: readonly Match[]): Match[] {
  const [first] = matches
  if (!first) return []

  const isClose = (match: Match): boolean => {
    // The glossary covers so many words that it would be the runner-up for many questions.
    if (match !== first && match.entry.path === 'glossary') return false
    // Don't offer a destructive command if a milder change fits just as well.
    if (match.entry.command.risk === 'destroys' && isChange(first) && rankRisk(first) < rankRisk(match)) return false

    const lag = first.score - match.score
    return isChange(match) ? lag <= margins.change && match.used.size >= first.used.size : lag <= margins.read
  }
  const isBestOfCommand = (match: Match): boolean => matches.find(({ entry }) => entry === match.entry) === match

  return matches.filter((match) => isClose(match) && isBestOfCommand(match)).slice(0, maxCandidates)
}

/** Answers "how do I …" with the command's help, and offers the command itself if the sentence matches it exactly. */
function explainHow(match: Match, context: MatchContext): Decision {
  const { catalogue, sentence } = context
  const change = toCandidate(match, context)
  const line = `help ${change.entry.path}`
  const explanation = {
    ...change,
    entry: catalogue.get('help')!,
    line,
    defaults: undefined,
    isChange: false,
    isIncomplete: false,
  }
  const isExact = sentence.doubts.length === 0 && change.unused === ''
  return { verdict: 'sure', candidates: isExact ? [explanation, change] : [explanation] }
}
