/**
 * Puts the subject of the conversation where a line leaves it open: "reboot it", "apágala", "any snapshots?".
 *
 * The name is tried in the sentence, and stays only if the sentence is then understood as a command on it. So "got it" and
 * "what time is it" remain what they are. Where no subject or several fit, Quorum asks.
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

const singular = anyOf(`(?<!(?:call|name) )it(?:['’]?s)?, (?:that|this|the same) one,
  (?:that|this)(?= ?(?:$|[?!.,]| (?:to|for|until|now|up|down|off|on|please)\\b)),
  (?<!(?:are|is) )there(?=[?!.]*$|,| (?:called|named|from|with)), ella, sus?, (?:para )?(?:ahi|all[ia]),
  (?:es[aeo]|est[eo])(?= ?(?:$|[?!.,]| (?:a|al|en|por|porfa)\\b))`)
const severalGuests = anyOf(`(?:(?:all|both) of )?(?:them|those|these)(?: (?:all|both))?, both, their, amb[oa]s,
  (?:las|los) dos, ell[oa]s, es[oa]s(?= ?(?:$|[?!.,]))`)
const guestNouns = 'vm|machine|guest|container|maquina|contenedor'
const nodeNouns = 'node|host|nodo'
const pointer = 'its|su|that|this|(?:the|that) same|es[ae] mism[oa]|es[ae]|est[ae]|(?:el|la) mism[oa]'

const pronounPattern = new RegExp(
  `(?<![\\w-])(?:(?:${pointer}) (?:(?<guest>${guestNouns})|(?<node>${nodeNouns})|server|servidor|box)|(?<plural>${severalGuests})|${singular})(?![\\w-])`,
  'g',
)

const placePattern = /(?:there|ahi|all[ia])$/

/** "A vm" and "otra máquina" are not the one that was talked about. */
const indefinitePattern = new RegExp(`\\b(?:an?|un[ao]?) (?:new )?(?:${guestNouns}|${nodeNouns})\\b`)
/** These go on with the subject without a pronoun: "and the disk?", "any snapshots?", "cuánta ram tiene". */
const continuationPattern =
  /^\W*(?:and|y|what about|how about)\b|\b(?:tiene|esta|corre|sigue|usa|anda|le|snapshots|backups|respaldos|ip|happened|paso)\b/
/** "¿Está caída?" goes on with the subject, but in "¿qué está caído?" the subject is what the person asks for. */
const asksForSubjectPattern = /(?<!por )\b(?:que|algo|cual)(?: mas)? (?:esta|sigue|anda) (?!haciendo|usando|tan)/

/** A bulk change by a pronoun must stay small enough to be read on its card. */
export const maxNamesAtOnce = 10

/** How much worse a sentence may be understood with the name than without it. */
const scoreMargin = 0.15

interface Gap {
  /** With `blank` where the subject belongs. */
  sentence: string
  kind: 'guest' | 'node' | 'any'
  isPlural: boolean
  /** The line has a word for the subject. */
  isPointedAt: boolean
}

export const hasPronoun = (text: string): boolean => normalizeWord(text).search(pronounPattern) !== -1

export function fillSubject(text: string, subject: Subject, reader: Resolver): FullSentence | undefined {
  const sentence = reader.read(text)
  const gap = findGap(sentence, reader)
  const alone = readAlone(sentence, reader)
  // In "I'm on it" and "create a vm and give it 8G", the pronoun is not what was talked about.
  const hasNoSubject =
    /^(?:vm create|incident ack|vm clone [^:]*$)/.test(likeliestOf(reader.interpret(text))?.line ?? '') &&
    gap?.kind !== 'node'
  if (!gap || hasNoSubject || !mayHaveSubject(sentence, gap, alone, reader)) return undefined

  const fill = (names: readonly string[]): string => gap.sentence.replaceAll(blank, () => names.join(' and '))
  const fits = (names: readonly string[]): boolean => {
    const candidate = names[0] === undefined ? undefined : readWithName(fill(names), names[0], reader)
    if (!candidate || !alone) return candidate !== undefined

    return candidate.score >= alone.score - scoreMargin && (candidate.isChange || !alone.isChange || alone.score < 1)
  }

  const fitting = listCandidates(subject, sentence, gap).filter((group) => fits(group.slice(0, 1)))
  const names = fitting.find((group) => readComplete(fill(group.slice(0, 1)), reader)) ?? fitting[0]
  if (!names) {
    const { guests, nodes } = reader.inventory
    const examples = [guests[0]?.vmid.toString(), nodes[0]?.name].filter((name) => name !== undefined)
    const needsSubject = gap.isPointedAt && !alone && examples.some((name) => fits([name]))
    const asks: FullSentence['asks'] = subject.isGone ? { choices: [], cause: 'subject-gone' } : { choices: [] }
    return needsSubject ? { sentence: gap.sentence, asks } : undefined
  }

  const isOne = names.length === 1 && !(subject.hasOtherObject && mayDeleteOtherObject(sentence, gap))
  const areAll = gap.isPlural && names.length > 1 && names.length <= maxNamesAtOnce && fits(names)
  if (isOne || areAll) return { sentence: fill(names) }
  return gap.isPointedAt || !alone ? { sentence: gap.sentence, asks: { choices: names } } : undefined
}

/** The guests and the nodes that may be meant, the likelier group first. */
function listCandidates(subject: Subject, { words }: Sentence, gap: Gap): string[][] {
  // A node that has joined a group is not the one for "run a drill".
  if (subject.isGone || (!gap.isPointedAt && subject.said.includes('. ha group'))) return []

  const isAboutOtherGuests = words.some(
    (word) => word.thing?.guest || (word.term === 'vm' && isPlural(word) && !gap.isPointedAt),
  )
  const guests = gap.kind === 'node' || isAboutOtherGuests ? [] : subject.guests
  const nodes = gap.kind === 'guest' ? [] : subject.nodes
  // "Where is db?" is answered with a node.
  if (gap.kind === 'node' && nodes.length === 0) return [subject.hosts]

  // Under the alert that a node has failed, "it" is that node, and "them" are its guests.
  const isNodeLikelier = nodes.length === 1 && guests.length > 1 && !gap.isPlural && subject.list.length === 0
  return isNodeLikelier ? [nodes, guests] : [guests, nodes]
}

/** After a list of snapshots, "delete it" may mean a snapshot and not the guest. */
const mayDeleteOtherObject = ({ words }: Sentence, { kind }: Gap): boolean =>
  kind === 'any' &&
  words.some(({ term }) => term === 'delete') &&
  !words.some(
    (word) => hasTerm(word, 'vm', 'container', 'snapshot', 'ha', 'group', 'disk') || word.thing?.kind === 'group',
  )

/** What the line means without a subject, if it is complete so. */
function readAlone({ text, words }: Sentence, reader: Resolver): Candidate | undefined {
  const candidate = readComplete(text, reader)

  // "Back it up" fits the list of backups, but an order is not answered by a list.
  const isOrder = words[0]?.form === 'imperative' && /\bit\b|l[ao]$/i.test(text)
  return isOrder && !candidate?.isChange ? undefined : candidate
}

/** Without a pronoun, a complete line keeps its meaning, and small talk is not answered with the card of the subject. */
function mayHaveSubject({ text, words }: Sentence, gap: Gap, alone: Candidate | undefined, reader: Resolver): boolean {
  if (gap.isPointedAt) return true

  if (alone) {
    const isAboutAll =
      asksForSubjectPattern.test(normalizeWord(text)) || words.some((word) => hasTerm(word, 'cluster', 'all', 'node'))
    // Somebody who looks for old snapshots does not know yet which guests have them.
    const isSearch = 'older' in alone.values || words.some(({ term }) => term === 'old')
    return !alone.isChange && !isAboutAll && !isSearch && continuationPattern.test(normalizeWord(text))
  }

  const { candidates, hasUnknownWords } = reader.interpret(text)
  const hasTopic = candidates.length > 0 || !hasUnknownWords || words.some(({ form }) => form === 'imperative')
  return hasTopic && words.some(({ term }) => !isSilent(term))
}

function findGap({ text, words }: Sentence, reader: Resolver): Gap | undefined {
  const normalized = normalizeWord(text)
  const all = [...normalized.matchAll(pronounPattern)]
  // In "enable it for both", only the plural is the subject.
  const pronouns = all.some(({ groups }) => groups!.plural) ? all.filter(({ groups }) => groups!.plural) : all
  const withEnding = words.find((word) => findEnding(word, reader) !== undefined)
  const position = pronouns[0]?.index ?? withEnding?.endIndex

  // In "pve2 is slow, reboot it" the line has its own subject.
  const isOwnSubject = (word: Word, index: number): boolean =>
    position !== undefined &&
    word.endIndex <= position &&
    (isName(word) || looksLikeName(word) || (isUnknown(word) && words[index + 1]?.term === 'be'))
  const namesGuest = words.some(({ thing }) => thing?.guest)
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

  if (withEnding) {
    const sentence = replaceWords(text, [withEnding], `${withEnding.text} ${blank}`)
    return { sentence, kind: 'any', isPlural: findEnding(withEnding, reader)!.endsWith('s'), isPointedAt: true }
  }

  // A name that is not found must not be replaced by the subject.
  const { values = {}, isIncomplete } = likeliestOf(reader.interpret(text)) ?? {}
  const isStrayName = (word: Word): boolean => looksLikeName(word) && !isIncomplete && word.text !== values.name
  const hasWrongName = values.guest !== undefined || words.some(isStrayName)
  return hasWrongName || indefinitePattern.test(normalized)
    ? undefined
    : { sentence: append(text, blank, reader), kind: 'any', isPlural: false, isPointedAt: false }
}

/** The pronoun that Spanish writes onto an order: "la" in "apágala". */
function findEnding({ text, form, language, term }: Word, reader: Resolver): string | undefined {
  const [, verb, ending] = /^(\w{3,}?|da)(?:me|se)?(l[aoe]s?)$/.exec(normalizeWord(text)) ?? []
  const isOrder = verb !== undefined && form === 'imperative' && language === 'es'
  return isOrder && reader.read(verb).words[0]?.term === term ? ending : undefined
}
