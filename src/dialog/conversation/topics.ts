/**
 * Adds the topic of the previous exchange to a chat message that is unclear without it. After "is web1 in HA?", "remove
 * it" means removing web1 from HA. After "when was the last backup?", "take one" means a backup.
 *
 * A topic is a word such as `ha`, or the name of an HA group, ISO image or template. We append it to the message and
 * check whether that gives a better interpretation. Adding a topic never results in a destructive command.
 */

import { blank } from '../../core/conversation.ts'
import { normalizeWord } from '../../core/normalize-word.ts'
import { findDescribed, listTemplates } from '../resolver/described.ts'
import { findGuestNamed } from '../resolver/entities.ts'
import { type Interpretation, likeliestOf } from '../resolver/interpret.ts'
import { hasTerm, type Term } from '../resolver/lexicon.ts'
import type { Candidate } from '../resolver/reading.ts'
import { isName, type Word } from '../resolver/words.ts'
import { append, type FullSentence, type Resolver } from './completion.ts'
import { fillSubject } from './pronouns.ts'
import type { Subject } from './subjects.ts'

/** Maps each topic word to the terms in the previous exchange that suggest it. */
const termsByTopic: Record<string, Term[]> = {
  drill: ['drill', 'impact', 'failover'],
  group: ['group'],
  ha: ['ha', 'protect', 'unprotected', 'failover'],
  iso: ['iso'],
  template: ['template'],
  backup: ['backup', 'backups'],
  snapshot: ['snapshot', 'snapshots'],
  ram: ['memory'],
  cores: ['cores'],
  disk: ['disk', 'space'],
}

/**
 * Returns the topics to try, in order. A specific name comes first, if there is exactly one.
 * @param said the user's last message and the command that it was understood as
 */
function listTopics(said: string, reader: Resolver): string[] {
  const { words } = reader.read(said)
  const { groups = [], listed } = reader.inventory
  const topics = Object.entries(termsByTopic).flatMap(([topic, terms]) =>
    words.some(({ term }) => terms.includes(term)) ? topic : [],
  )

  const named = words.flatMap(({ thing }) =>
    thing && ['group', 'iso', 'template'].includes(thing.kind) ? thing.value : [],
  )
  // If the exchange was about HA groups and the cluster has only one, that group is meant.
  if (topics.includes('group') && groups.length === 1) named.push(groups[0]!.name)
  const templates = topics.includes('template') ? listTemplates(reader.inventory) : []
  const described = findDescribed(words, topics.includes('iso') ? (listed?.iso ?? []) : templates).names
  const names = [...new Set([...named, ...described])]
  return names.length === 1 ? [...names, ...topics] : topics
}

/** Matches verbs that may only mean taking something out of a group or out of HA, unlike "delete" or "destroy". */
const mildVerbPattern = /\b(?:remove|take|drop|pull|kick|quit|sac|retir|remov|remuev)/

const hasMildVerb = (text: string): boolean => mildVerbPattern.test(normalizeWord(text))

/** Returns whether the message asks for something to be done, as opposed to asking a question or making a remark. */
function isRequest(text: string, reader: Resolver): boolean {
  const { words, requested, isHowTo } = reader.read(text)
  const isRequestWord = ({ form, term, text: word }: Word): boolean =>
    form !== undefined || hasTerm({ term }, 'please', 'need', 'more', 'run', 'get') || /^(?:use|[uú]sa)/i.test(word)
  const hasDestination = words.some(isName) && /\b(?:in there|in it|ah[ií]|too|tambi[eé]n)[.! ]{0,3}$/.test(text)
  return (
    !isHowTo &&
    ([...requested].some(isRequestWord) || hasDestination || likeliestOf(reader.interpret(text))?.isChange === true)
  )
}

/**
 * How a message is understood without a topic. `likeliest` is its best candidate.
 * - `clear`: it is a complete request for a change.
 * - `maybe-milder`: it reads as destructive, but may mean something milder, such as removing a guest from HA instead of
 *   deleting it.
 * - `unclear`: anything else.
 */
type PlainReading = {
  text: string
  /** The message with only its subject filled in, or `undefined` if no subject was added. */
  withoutTopic: FullSentence | undefined
} & ({ kind: 'clear' | 'maybe-milder'; likeliest: Candidate } | { kind: 'unclear'; likeliest: Candidate | undefined })

/**
 * Returns the message with the conversation's subject filled in, plus its topic where that helps. Returns `undefined`
 * if it needs neither.
 */
export function fillSubjectAndTopic(text: string, subject: Subject, reader: Resolver): FullSentence | undefined {
  const withoutTopic = fillSubject(text, subject, reader)
  if (!isRequest(text, reader)) return withoutTopic

  const plainReading = readWithoutTopic(text, withoutTopic, reader)
  for (const topic of selectTopics(plainReading, subject, reader)) {
    const withTopic = tryTopic(topic, plainReading, subject, reader)
    if (withTopic) return withTopic
  }
  return askWhichGroup(plainReading, reader) ?? withoutTopic
}

/** Interprets the message with only its subject filled in, and decides how clear it is. */
function readWithoutTopic(text: string, withoutTopic: FullSentence | undefined, reader: Resolver): PlainReading {
  const interpretation = reader.interpret(withoutTopic?.sentence ?? text)
  const likeliest = withoutTopic?.asks ? undefined : likeliestOf(interpretation)
  if (!likeliest) return { kind: 'unclear', text, withoutTopic, likeliest }

  const isDestructive = likeliest.entry.command.risk === 'destroys'
  const namesKind = reader.read(text).words.some((word) => hasTerm(word, 'vm', 'container', 'cluster'))
  const isVague = withoutTopic !== undefined || hasMildVerb(text)
  if (isDestructive && !namesKind && isVague) return { kind: 'maybe-milder', text, withoutTopic, likeliest }

  const isClear = likeliest.isChange && !likeliest.isIncomplete && interpretation.verdict !== 'partial'
  return { kind: isClear ? 'clear' : 'unclear', text, withoutTopic, likeliest }
}

/** Returns the topics that are worth trying for this message, in order. */
function selectTopics({ kind, likeliest, text }: PlainReading, subject: Subject, reader: Resolver): string[] {
  const topics = listTopics(subject.said, reader)
  if (kind === 'unclear') return topics
  if (kind === 'clear') return topics.filter((topic) => overridesClearRequest(topic, likeliest, text, subject, reader))

  // "Remove" may mean taking a guest out of HA, even if the previous exchange wasn't about HA.
  const mayLeaveHa = hasMildVerb(text) && findGuestNamed(likeliest.values.guest ?? '', reader.inventory)?.haState
  return mayLeaveHa ? [...topics, 'ha'] : topics
}

/** Returns the message with the topic and the subject added, or `undefined` if the topic doesn't help. */
function tryTopic(topic: string, reading: PlainReading, subject: Subject, reader: Resolver): FullSentence | undefined {
  const { words } = reader.read(reading.text)
  const sentence = append(reading.text, topic, reader)
  // If the message already has a name, as in "put db there", only the topic is missing.
  const withSubject = words.some(isName) ? undefined : fillSubject(sentence, subject, reader)
  const filled = withSubject ?? { sentence }

  if (filled.asks) {
    // Only ask for a name if the alternative is a destructive command or another question.
    const mayAsk = reading.kind === 'maybe-milder' || reading.withoutTopic?.asks !== undefined
    return mayAsk && filled.asks.choices.length > 0 ? filled : undefined
  }
  return isBetter(reader.interpret(filled.sentence), reading.likeliest, topic, words) ? filled : undefined
}

/**
 * Asks what a node should leave, because taking it "out of it" may mean one of its HA groups rather than the cluster.
 * Returns `undefined` if the message isn't such a request, or if the node is in no group.
 */
function askWhichGroup(
  { kind, likeliest, text, withoutTopic }: PlainReading,
  reader: Resolver,
): FullSentence | undefined {
  if (kind !== 'maybe-milder') return undefined

  const leavingNode = likeliest.values.node
  const groups = reader.inventory.groups?.filter(({ nodes }) => nodes.some(({ node }) => node === leavingNode)) ?? []
  if (groups.length === 0) return undefined

  const choices = [...groups.map(({ name }) => name), 'cluster']
  return { sentence: append(withoutTopic?.sentence ?? text, blank, reader), asks: { choices } }
}

/** Returns whether the interpretation with the topic should replace `meant`, the best candidate without it. */
function isBetter(
  { verdict, candidates: [candidate] }: Interpretation,
  meant: Candidate | undefined,
  topic: string,
  words: readonly Word[],
): boolean {
  // After a list of ISO images or templates, ask which to use rather than creating a VM without one.
  const lacksSource =
    meant?.entry.path === 'vm create' && !meant.isIncomplete && !/ (?:iso|template|image):/.test(meant.line)
  if (verdict === 'partial') return lacksSource && ['iso', 'template'].includes(topic)
  if (verdict !== 'sure' || !candidate?.isChange) return false

  const isIrreversible = candidate.entry.command.risk === 'destroys' || candidate.entry.file === 'vm template'
  const isTopicTakenAsName = topic in termsByTopic && Object.values(candidate.values).includes(topic)
  // "Create a vm" is missing a value, but its command is clear, so the topic must not change it.
  const namesCommand =
    meant?.isChange && !words.some(isName) && words.some((word) => hasTerm(word, 'vm', 'node', 'drill'))
  if (isIrreversible || isTopicTakenAsName || (namesCommand && candidate.entry !== meant.entry)) return false
  // "Grow it by 20G" could also mean memory, so the `disk` topic helps even if the command line stays the same.
  return candidate.line !== meant?.line || topic === 'disk'
}

/**
 * Returns whether to try a topic even though the message is a clear request without it. For example, "create a vm"
 * after a list of ISO images should use one of them.
 */
function overridesClearRequest(
  topic: string,
  { entry, values }: Candidate,
  text: string,
  { said }: Subject,
  reader: Resolver,
): boolean {
  const { words } = reader.read(text)
  const kind = reader.read(topic).words[0]?.thing?.kind ?? topic
  // Try an ISO image or template for a new VM. After an earlier `vm create` or `vm clone`, only do so if the user asks
  // for "the same".
  if (entry.path === 'vm create')
    return (
      ['iso', 'template'].includes(kind) &&
      (!/\. vm (?:create|clone)/.test(said) || /\b(?:same|mism[oa]|igual)\b/.test(text))
    )
  // "Move db" without a target node may mean moving it into the HA group that was discussed.
  if (entry.file === 'vm migrate') return kind === 'group' && values.node === undefined
  // A host that is already a node can't join the cluster, so "add pve3" must mean something else.
  if (entry.path === 'cluster join') return reader.inventory.nodes.some(({ name }) => name === values.host)
  // After talk of a drill, "shut down pve2" may mean simulating that.
  if (topic === 'drill') return entry.path === 'node shutdown' && /\bdrill\b/.test(said)
  // "Turn it off" may refer to HA rather than to the guest.
  if (topic === 'ha') return /\b(?:turn|switch|take|get) (?:it|that) (?:back )?o(?:n|ff)\b/i.test(text)
  // A size without a guest, as in "grow it by 20G", may refer to the disk.
  return (
    topic === 'disk' && words.some(({ thing }) => thing?.kind === 'size') && !words.some(({ thing }) => thing?.guest)
  )
}
