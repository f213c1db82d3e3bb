/**
 * Inserts the guest or node that a conversation is about (its "subject") into a message that only implies it. After a
 * question about web1, "reboot it" becomes "reboot web1". The same goes for the Spanish "apágala", or for "any
 * snapshots?", which has no pronoun at all.
 *
 * We try the name in the sentence and only keep it if the result is understood as a command on that guest or node, so
 * "got it" and "what time is it" stay unchanged. If there is no subject or several fit, the result says to ask the
 * user.
 */

import { blank } from '../../core/conversation.ts'
import { normalizeWord } from '../../core/normalize-word.ts'
import { likeliestOf } from '../resolver/interpret.ts'
import { hasTerm } from '../resolver/lexicon.ts'
import type { Candidate } from '../resolver/reading.ts'
import type { Sentence } from '../resolver/sentence.ts'
import { isPlural } from '../resolver/unaccounted.ts'
import { isSilent } from '../resolver/weights.ts'
import { isName, isUnknown, looksLikeName, type Word } from '../resolver/words.ts'
import { append, type FullSentence, type Resolver, readComplete, readWithName, replaceWords } from './completion.ts'
import { anyOf } from './markers.ts'
import type { Subject } from './subjects.ts'

/** Singular pronouns in English and Spanish, excluding uses such as "call it" or "is there". */
const singular = anyOf(`(?<!(?:call|name) )it(?:['’]?s)?, (?:that|this|the same) one,
  (?:that|this)(?= ?(?:$|[?!.,]| (?:to|for|until|now|up|down|off|on|please)\\b)),
  (?<!(?:are|is) )there(?=[?!.]*$|,| (?:called|named|from|with)), ella, sus?, (?:para )?(?:ahi|all[ia]),
  (?:es[aeo]|est[eo])(?= ?(?:$|[?!.,]| (?:a|al|en|por|porfa)\\b))`)
const severalGuests = anyOf(`(?:(?:all|both) of )?(?:them|those|these)(?: (?:all|both))?, both, their, amb[oa]s,
  (?:las|los) dos, ell[oa]s, es[oa]s(?= ?(?:$|[?!.,]))`)
const guestNouns = 'vm|machine|guest|container|maquina|contenedor'
const nodeNouns = 'node|host|nodo'
const pointer = 'its|su|that|this|(?:the|that) same|es[ae] mism[oa]|es[ae]|est[ae]|(?:el|la) mism[oa]'

/** Matches a reference to the subject, such as "it", "that vm", "the same node" or "both of them". */
const pronounPattern = new RegExp(
  `(?<![\\w-])(?:(?:${pointer}) (?:(?<guest>${guestNouns})|(?<node>${nodeNouns})|server|servidor|box)|(?<plural>${severalGuests})|${singular})(?![\\w-])`,
  'g',
)

/** Matches the pronouns that refer to a node: "there" and its Spanish equivalents. */
const placePattern = /(?:there|ahi|all[ia])$/

/** Matches "a vm" or "una máquina", which don't refer to the subject. */
const indefinitePattern = new RegExp(`\\b(?:an?|un[ao]?) (?:new )?(?:${guestNouns}|${nodeNouns})\\b`)
/**
 * Matches follow-ups that imply the subject without a pronoun: "and the disk?", "any snapshots?", "cuánta ram tiene".
 */
const continuationPattern =
  /^\W*(?:and|y|what about|how about)\b|\b(?:tiene|esta|corre|sigue|usa|anda|le|snapshots|backups|respaldos|ip|happened|paso)\b/
/**
 * Matches questions such as "¿qué está caído?" (what is down?), which aren't about the subject, unlike "¿está caída?".
 */
const asksForSubjectPattern = /(?<!por )\b(?:que|algo|cual)(?: mas)? (?:esta|sigue|anda) (?!haciendo|usando|tan)/

/** The maximum number of names that a plural pronoun may expand to, so that the user can still review them all. */
export const maxNamesAtOnce = 10

/** How much a sentence's score (0 to 1) may drop when we insert the name. */
const scoreMargin = 0.15

/** The position in a message where the subject belongs. */
interface Gap {
  /** The message with the `blank` placeholder at that position. */
  sentence: string
  kind: 'guest' | 'node' | 'any'
  isPlural: boolean
  /** Whether the message refers to the subject explicitly, with a pronoun. */
  isPointedAt: boolean
}

export const hasPronoun = (text: string): boolean => normalizeWord(text).search(pronounPattern) !== -1

/**
 * Returns the message with the subject's name inserted, or with a question for the user if the subject is unclear.
 * Returns `undefined` if the message doesn't need a subject.
 */
export function fillSubject(text: string, subject: Subject, reader: Resolver): FullSentence | undefined {
  const sentence = reader.read(text)
  const gap = findGap(sentence, reader)
  const standalone = readAlone(sentence, reader)
  // In "I'm on it" and "create a vm and give it 8G", the pronoun doesn't refer to the conversation's subject.
  const hasNoSubject =
    /^(?:vm create|incident ack|vm clone [^:]*$)/.test(likeliestOf(reader.interpret(text))?.line ?? '') &&
    gap?.kind !== 'node'
  if (!gap || hasNoSubject || !mayHaveSubject(sentence, gap, standalone, reader)) return undefined

  const fill = (names: readonly string[]): string => gap.sentence.replaceAll(blank, () => names.join(' and '))
  // Names fit if the sentence then means a command on them, and is understood about as well as it is without them. They
  // must not turn a perfectly matched change into a mere question.
  const fits = (names: readonly string[]): boolean => {
    const candidate = names[0] === undefined ? undefined : readWithName(fill(names), names[0], reader)
    if (!candidate || !standalone) return candidate !== undefined

    return (
      candidate.score >= standalone.score - scoreMargin &&
      (candidate.isChange || !standalone.isChange || standalone.score < 1)
    )
  }

  // Choose between the subject's guests and its nodes by trying the first name of each, preferring a complete command.
  const fitting = listCandidates(subject, sentence, gap).filter((group) => fits(group.slice(0, 1)))
  const names = fitting.find((group) => readComplete(fill(group.slice(0, 1)), reader)) ?? fitting[0]
  if (!names) {
    // Nothing in the conversation fits. Ask for a name, but only if the sentence would make sense with some guest or
    // node.
    const { guests, nodes } = reader.inventory
    const examples = [guests[0]?.vmid.toString(), nodes[0]?.name].filter((name) => name !== undefined)
    const needsSubject = gap.isPointedAt && !standalone && examples.some((name) => fits([name]))
    const asks: FullSentence['asks'] = subject.isGone ? { choices: [], cause: 'subject-gone' } : { choices: [] }
    return needsSubject ? { sentence: gap.sentence, asks } : undefined
  }

  // Insert a single name, or all of them for a plural such as "them". Otherwise ask which one is meant.
  const isUnambiguous = names.length === 1 && !(subject.hasOtherObject && mayDeleteOtherObject(sentence, gap))
  const meansAll = gap.isPlural && names.length > 1 && names.length <= maxNamesAtOnce && fits(names)
  if (isUnambiguous || meansAll) return { sentence: fill(names) }
  return gap.isPointedAt || !standalone ? { sentence: gap.sentence, asks: { choices: names } } : undefined
}

/** Returns the guests and the nodes that may be meant as up to two lists, the more likely one first. */
function listCandidates(subject: Subject, { words }: Sentence, gap: Gap): string[][] {
  // After an `ha group` command, don't assume that a request without a pronoun, such as "run a drill", is about its
  // node. `said` has the format `<last sentence>. <last command line>`.
  if (subject.isGone || (!gap.isPointedAt && subject.said.includes('. ha group'))) return []

  const isAboutOtherGuests = words.some(
    (word) => word.thing?.guest || (word.term === 'vm' && isPlural(word) && !gap.isPointedAt),
  )
  const guests = gap.kind === 'node' || isAboutOtherGuests ? [] : subject.guests
  const nodes = gap.kind === 'guest' ? [] : subject.nodes
  // If the conversation was only about a guest, as in "where is db?", then "there" means that guest's node.
  if (gap.kind === 'node' && nodes.length === 0) return [subject.hosts]

  // Under an alert about a failed node, "it" means the node and "them" means its guests.
  const isNodeLikelier = nodes.length === 1 && guests.length > 1 && !gap.isPlural && subject.list.length === 0
  return isNodeLikelier ? [nodes, guests] : [guests, nodes]
}

/** Returns whether a "delete it" leaves open what to delete. After a list of snapshots, it may not mean the guest. */
const mayDeleteOtherObject = ({ words }: Sentence, { kind }: Gap): boolean =>
  kind === 'any' &&
  words.some(({ term }) => term === 'delete') &&
  !words.some(
    (word) => hasTerm(word, 'vm', 'container', 'snapshot', 'ha', 'group', 'disk') || word.thing?.kind === 'group',
  )

/** Returns the command that the message means without a subject, if it is complete as it is. */
function readAlone({ text, words }: Sentence, reader: Resolver): Candidate | undefined {
  const candidate = readComplete(text, reader)

  // "Back it up" also matches the command that lists backups, but an instruction shouldn't be answered with a list.
  const isInstruction = words[0]?.form === 'imperative' && /\bit\b|l[ao]$/i.test(text)
  return isInstruction && !candidate?.isChange ? undefined : candidate
}

/**
 * Returns whether the message may be about the subject. Without a pronoun, a complete request keeps its meaning unless
 * it looks like a follow-up question, and small talk never gets a subject.
 */
function mayHaveSubject({ text, words }: Sentence, gap: Gap, alone: Candidate | undefined, reader: Resolver): boolean {
  if (gap.isPointedAt) return true

  if (alone) {
    const isAboutAll =
      asksForSubjectPattern.test(normalizeWord(text)) || words.some((word) => hasTerm(word, 'cluster', 'all', 'node'))
    // A search for old snapshots is about all guests, since the user doesn't know yet which ones have them.
    const isSearch = 'older' in alone.values || words.some(({ term }) => term === 'old')
    return !alone.isChange && !isAboutAll && !isSearch && continuationPattern.test(normalizeWord(text))
  }

  const { candidates, hasUnknownWords } = reader.interpret(text)
  const hasTopic = candidates.length > 0 || !hasUnknownWords || words.some(({ form }) => form === 'imperative')
  return hasTopic && words.some(({ term }) => !isSilent(term))
}

/**
 * Finds where the subject belongs: at a pronoun, after a Spanish verb with an attached pronoun, or otherwise at the end
 * of the request. Returns `undefined` if the message names its own subject.
 */
function findGap({ text, words }: Sentence, reader: Resolver): Gap | undefined {
  const normalized = normalizeWord(text)
  const matches = [...normalized.matchAll(pronounPattern)]
  // In "enable it for both", only the plural is the subject.
  const pronouns = matches.some(({ groups }) => groups!.plural)
    ? matches.filter(({ groups }) => groups!.plural)
    : matches
  const verbWithPronoun = words.find((word) => findEnding(word, reader) !== undefined)
  const position = pronouns[0]?.index ?? verbWithPronoun?.endIndex

  // In "pve2 is slow, reboot it", the pronoun refers to a name in the same message.
  const isOwnSubject = (word: Word, index: number): boolean =>
    position !== undefined &&
    word.endIndex <= position &&
    (isName(word) || looksLikeName(word) || (isUnknown(word) && words[index + 1]?.term === 'be'))
  const namesGuest = words.some(({ thing }) => thing?.guest)
  // "There" refers to a node, so it still needs filling in when the message names a guest, as in "move db there".
  const isPlace = placePattern.test(pronouns[0]?.[0] ?? '') || pronouns[0]?.groups?.node !== undefined
  const namesPlace = words[0]?.term === 'if' && words.some(({ thing }) => thing?.kind === 'node')
  if (isPlace ? namesPlace : namesGuest || words.some(isOwnSubject)) return undefined

  if (pronouns[0]) {
    const { guest, plural } = pronouns[0].groups!
    const sentence = pronouns.reduceRight((result, { 0: pronoun, index }) => {
      let replacement = /^it['’]s$/.test(pronoun) ? `${blank} is` : blank
      if (pronoun.startsWith('para ')) replacement = `a ${blank}`
      return result.slice(0, index) + replacement + result.slice(index + pronoun.length)
    }, text)
    const kind = guest === undefined ? 'any' : 'guest'
    return { sentence, kind: isPlace ? 'node' : kind, isPlural: plural !== undefined, isPointedAt: true }
  }

  if (verbWithPronoun) {
    const sentence = replaceWords(text, [verbWithPronoun], `${verbWithPronoun.text} ${blank}`)
    return { sentence, kind: 'any', isPlural: findEnding(verbWithPronoun, reader)!.endsWith('s'), isPointedAt: true }
  }

  // If the message has a name that we don't recognize, don't substitute the subject for it.
  const { values = {}, isIncomplete } = likeliestOf(reader.interpret(text)) ?? {}
  const isStrayName = (word: Word): boolean => looksLikeName(word) && !isIncomplete && word.text !== values.name
  const hasWrongName = values.guest !== undefined || words.some(isStrayName)
  return hasWrongName || indefinitePattern.test(normalized)
    ? undefined
    : { sentence: append(text, blank, reader), kind: 'any', isPlural: false, isPointedAt: false }
}

/** Returns the pronoun attached to a Spanish imperative, such as "la" in "apágala". */
function findEnding({ text, form, language, term }: Word, reader: Resolver): string | undefined {
  const [, verb, ending] = /^(\w{3,}?|da)(?:me|se)?(l[aoe]s?)$/.exec(normalizeWord(text)) ?? []
  const isSpanishImperative = verb !== undefined && form === 'imperative' && language === 'es'
  return isSpanishImperative && reader.read(verb).words[0]?.term === term ? ending : undefined
}
