/** Finds the commands that a sentence may mean. It reads no cluster and changes nothing. See docs/architecture.md. */
import type { Catalogue, Entry } from '../catalogue.ts'
import type { Risk } from '../command.ts'
import { byNeed } from '../everyday.ts'
import type { Language } from '../language.ts'
import { plain } from '../plain.ts'
import { isUnknown } from './fill-arguments.ts'
import { isGrammar } from './lexicon.ts'
import { leftOver, type Match, type MatchContext, matchPattern } from './match.ts'
import { emptyInventory, indexOf } from './phrase-index.ts'
import { languageOf, readSentence, type Sentence } from './sentence.ts'
import type { Inventory } from './things.ts'
import { isVague } from './weights.ts'
import { isTooLong, type Word } from './words.ts'
import { writeLine } from './write-line.ts'

/** One thing that a sentence may mean. */
export interface Reading {
  entry: Entry
  /** The exact command, in English. */
  line: string
  isChange: boolean
  /** It names an address, which its plan might contact. */
  hasAddress: boolean
  /** Its guest or node is not in the cluster as it was typed. */
  hasInexactName: boolean
  /** From 0 to 1. */
  score: number
}

/** `sure`: the first reading is meant. `unsure`: one of them may be. `refrain`: it speaks of a change and asks for none. */
type Verdict = 'sure' | 'unsure' | 'refrain' | 'nothing'

export interface Interpretation {
  verdict: Verdict
  /** At most three, the likeliest first. */
  readings: Reading[]
}

const mostReadings = 3

const leastScores = {
  /** From here on a read is answered at once. */
  sure: 0.55,
  /** The same in a sentence with a negation or a condition. */
  sureDespiteDoubt: 0.7,
  /** From here on a read gets a button. */
  possible: 0.34,
}

/** The more a change can harm, the more of the sentence it must account for. */
const leastScoreOfChange: Record<Risk, number> = { reads: 0.6, changes: 0.58, endangers: 0.62, destroys: 0.74 }

/** How far behind the first reading another one is still offered. A second change must fit as well as the first. */
const margins = { read: 0.15, change: 0.005 }

/** @param inventory what the person may see of the cluster. Absent: it could not be read. */
export function interpret(text: string, catalogue: Catalogue, inventory?: Inventory): Interpretation {
  if (isTooLong(text)) return { verdict: 'nothing', readings: [] }

  const index = indexOf(catalogue)
  const { lexicon } = index
  const names = inventory ?? emptyInventory
  const sentence = readSentence(text, lexicon, names)
  const context = { sentence, lexicon, inventory: names, catalogue, index, areNamesKnown: inventory !== undefined }

  const matches = index
    .search(sentence.words.flatMap(queryOf))
    .flatMap((pattern) => matchPattern(pattern, context) ?? [])
    .filter((match) => isPlausible(match, sentence))
    .sort(byLikelihood)

  const [likeliest] = matches
  // "How do I see the nodes" is best answered with the nodes, but `help nodes` asks for the help.
  const needsHelp = likeliest && (isChange(likeliest) || /^\s*(?:help|ayuda)\b(?! me\b)/i.test(text))
  if (sentence.isHowTo && needsHelp && likeliest.entry.path !== 'help') return explainHow(likeliest, context)

  const allowed = matches.filter((match) => !isChange(match) || isRequested(match, context))
  const readings = selectMatches(allowed).map(readingOf)
  return { verdict: judge(readings[0], matches, allowed, sentence), readings }
}

/** @param first the likeliest of the `allowed` matches */
function judge(first: Reading | undefined, matches: Match[], allowed: Match[], sentence: Sentence): Verdict {
  const asksWhatIf = allowed[0]?.pattern.terms.includes('if')
  const leastScore = sentence.isDoubtful && !asksWhatIf ? leastScores.sureDespiteDoubt : leastScores.sure
  if (first && (first.isChange || first.score >= leastScore)) return 'sure'

  // In "do not stop db", a button for db would be no answer.
  const speaksOfChange = sentence.isDoubtful && sentence.words.some(({ form }) => form !== undefined)
  if (speaksOfChange || matches[0] !== allowed[0]) return 'refrain'
  return first ? 'unsure' : 'nothing'
}

/** The language of a line that is no exact command, where its words tell. */
export const detectLanguage = (text: string, catalogue: Catalogue): Language | undefined =>
  isTooLong(text) ? undefined : languageOf(readSentence(text, indexOf(catalogue).lexicon, emptyInventory))

function queryOf({ term, form, thing }: Word): string[] {
  const query = [term]
  if (term === 'container') query.push('vm')
  if (form === 'past') query.push('past')
  if (thing) query.push(`{${thing.kind}}`)
  if (thing?.kind === 'template') query.push('{guest}')
  if (thing?.kind === 'size') query.push('{memory}')
  if (thing?.kind === 'disk') query.push('{size}')
  if (thing?.kind === 'pair') query.push(`{${thing.value.split(/[:=]/)[0]}}`)
  return query
}

const isChange = ({ entry: { command } }: Match): boolean =>
  command.risk !== 'reads' || command.phrases?.isChange === true

function isPlausible(match: Match, sentence: Sentence): boolean {
  const { score, entry, used } = match
  // Among unknown words, a corrected or vague one most likely belongs to another subject: "a good movie".
  const isGuess = [...used].every(
    (word) => isUnknown(word) || (!word.thing && (isVague(word.term) || isGrammar(word.term))),
  )
  const isGreeting = entry.path === 'hello' && used.has(sentence.words[0]!) && !sentence.words[0]?.isCorrected
  if (isGuess && !isGreeting && leftOver(match, sentence).some(isUnknown)) return false

  if (isChange(match) && isLoneVerb(match, sentence)) return false

  // Whatever is said about a guest or a node, its card may help.
  if (match.keywords.length === 0 && !isChange(match) && !isGuess) return true

  return score >= (isChange(match) ? leastScoreOfChange[entry.command.risk] : leastScores.possible)
}

/** A verb is everyday language unless something ties it to the cluster: "create a ticket", "stop it". Alone, it asks for its form. */
function isLoneVerb({ keywords, used, emptyPlaces, hasGuessedName }: Match, { words }: Sentence): boolean {
  const [verb, second] = keywords
  if (!verb?.form || second || hasGuessedName || ['snapshot', 'backup'].includes(verb.term)) return false

  const objects = [...used].filter((word) => word !== verb)
  if (objects.length > 0) return objects.every((word) => isUnknown(word) && !word.thing && !/[\d-]/.test(word.text))
  return emptyPlaces.length > 0 && words.some(({ term }) => term === 'filler')
}

const risks: readonly Risk[] = ['reads', 'changes', 'endangers', 'destroys']

/** "corosync" and "quorum" are one term, but two entries of the glossary. */
const countLiteralWords = ({ pattern, keywords }: Match): number =>
  keywords.filter(({ text }) => plain(pattern.text).includes(plain(text))).length

/** Of two readings that fit equally, the one with more of the sentence's words, then the one that risks less. */
function byLikelihood(a: Match, b: Match): number {
  const riskOf = ({ entry }: Match): number => risks.indexOf(entry.command.risk)
  const lead = b.score - a.score || b.used.size - a.used.size || countLiteralWords(b) - countLiteralWords(a)
  return lead || riskOf(a) - riskOf(b) || byNeed(a.entry.path, b.entry.path)
}

/** Words that ask to see something. */
const lookingTerms = ['list', 'show', 'status', 'check']

/** These give the reason for a change: "restart web it hangs". */
const harmlessTerms = ['unknown', 'node', 'trouble', 'down', 'failed', 'stopped', 'load', 'force', 'ack', 'help']

const isPlural = (text: string): boolean => /s$/i.test(text)

/** Whether the sentence asks for this change, now, with everything that it names. */
function isRequested(match: Match, { sentence, index }: MatchContext): boolean {
  const { pattern, entry, keywords, used, asides } = match
  if (sentence.isDoubtful) return false

  // Such a phrase is a question itself, and its command answers it: "any updates?"
  const isQuestion = pattern.text.endsWith('?')
  const telling = keywords.length > 0 ? keywords : [...used].filter(({ thing }) => !thing?.guest)
  const [first] = sentence.words.filter((word) => telling.includes(word))
  const verbs = keywords.filter(({ form }) => form !== undefined)
  const isOrdered = (verbs.length > 0 ? verbs : [first]).some((word) => word && sentence.requested.has(word))
  if (!isQuestion && !isOrdered) return false

  if (hasMistypedName(match) && entry.command.risk === 'destroys') return false

  if (hasUnknownObject(match, sentence)) return false

  const isOnAllGuestsOfNode = 'vmids' in entry.command.args.shape && match.values.node !== undefined
  if (isOnAllGuestsOfNode && keywords.some(({ term, text }) => term === 'vm' && !isPlural(text))) return false

  const related = index.termsOf(pattern.entry)
  const forbids = ({ text, term, thing, isCorrected }: Word): boolean => {
    if (term === 'past' || term === 'later') return !related.has(term)
    if (lookingTerms.includes(term)) return !isQuestion && !isCorrected
    if (isCorrected) return false
    // A change never drops a name, a size or a time that was typed.
    if (term === 'value') return thing?.kind !== 'number' && thing?.kind !== 'system'
    // "vm shutdown pve1" has the wrong word for the node, but "stop the vms on pve1" does not mean the node.
    if (term === 'vm' && !isPlural(text)) return false
    if (term === 'cluster') return !related.has(term) && ![...used].some((word) => word.thing)
    // Any other known word asks for something else: "stop the backup of web" does not stop web.
    return !isGrammar(term) && !isVague(term) && !harmlessTerms.includes(term) && !related.has(term)
  }
  return !leftOver(match, sentence).some((word) => !asides.has(word) && forbids(word))
}

const hasMistypedName = ({ used }: Match): boolean => [...used].some(({ thing, isCorrected }) => thing && isCorrected)

/** "Restart nginx on web" is about something inside the guest. */
function hasUnknownObject({ keywords, used }: Match, { words }: Sentence): boolean {
  const verbIndex = words.findIndex((word) => keywords.includes(word) && word.form !== undefined)
  const targetIndex = words.findIndex((word) => used.has(word) && (word.thing?.guest || word.thing?.kind === 'node'))
  if (verbIndex === -1 || targetIndex === -1) return false

  const between = words.slice(verbIndex, targetIndex).filter(({ clause }) => clause === words[verbIndex]?.clause)
  return between.some((word) => isUnknown(word) && !used.has(word))
}

function readingOf(match: Match): Reading {
  const { entry, values, score } = match
  const hasAddress = [values.host, values.url].some((value) => /[.:]/.test(value ?? ''))
  const hasInexactName = match.hasGuessedName || hasMistypedName(match)
  return { entry, line: writeLine(entry, values), isChange: isChange(match), hasAddress, hasInexactName, score }
}

/** The first match and those that are nearly as good, each command once. */
function selectMatches(matches: readonly Match[]): Match[] {
  const [first] = matches
  if (!first) return []

  const isClose = (match: Match): boolean => {
    const lag = first.score - match.score
    return isChange(match) ? lag <= margins.change && match.used.size >= first.used.size : lag <= margins.read
  }
  const isBestOfCommand = (match: Match): boolean => matches.find(({ entry }) => entry === match.entry) === match

  return matches.filter((match) => isClose(match) && isBestOfCommand(match)).slice(0, mostReadings)
}

/** "How do I …" is answered with the command's help, and the command itself is one click away. */
function explainHow(match: Match, { catalogue, sentence }: MatchContext): Interpretation {
  const change = readingOf(match)
  const help = catalogue.get('help')
  if (!help) return { verdict: 'nothing', readings: [] }

  const explanation = { ...change, entry: help, line: `help ${change.entry.path}`, isChange: false }
  return { verdict: 'sure', readings: sentence.isDoubtful ? [explanation] : [explanation, change] }
}
