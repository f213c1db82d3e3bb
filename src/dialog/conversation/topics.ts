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
  if (topics.includes('group') && groups.length === 1) named.push(groups[0]!.name)
  const templates = topics.includes('template') ? listTemplates(reader.inventory) : []
  const described = findDescribed(words, topics.includes('iso') ? (listed?.iso ?? []) : templates).names
  const names = [...new Set([...named, ...described])]
  return [...(names.length === 1 ? names : []), ...topics]
}

/** Matches verbs that may only mean taking something out of a group or out of HA, unlike "delete" or "destroy". */
const mildVerbPattern = /\b(?:remove|take|drop|pull|kick|quit|sac|retir|remov|remuev)/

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
 * Returns the message with the conversation's subject filled in, plus its topic where that helps. Returns `undefined`
 * if it needs neither.
 */
export function fillSubjectAndTopic(text: string, subject: Subject, reader: Resolver): FullSentence | undefined {
  const withoutTopic = fillSubject(text, subject, reader)
  if (!isRequest(text, reader)) return withoutTopic

  const { words } = reader.read(text)
  const interpretation = reader.interpret(withoutTopic?.sentence ?? text)
  const likeliest = withoutTopic?.asks ? undefined : likeliestOf(interpretation)
  const isClear = likeliest?.isChange && !likeliest.isIncomplete && interpretation.verdict !== 'partial'
  const hasMildVerb = mildVerbPattern.test(normalizeWord(text))
  const namesKind = words.some((word) => hasTerm(word, 'vm', 'container', 'cluster'))
  // The message reads as destructive, but may mean something milder, such as removing a guest from HA instead of
  // deleting it.
  const mayBeMilder =
    likeliest?.entry.command.risk === 'destroys' && !namesKind && (withoutTopic !== undefined || hasMildVerb)

  const topics = listTopics(subject.said, reader)
  if (mayBeMilder && hasMildVerb && findGuestNamed(likeliest.values.guest ?? '', reader.inventory)?.haState)
    topics.push('ha')

  for (const topic of topics) {
    if (isClear && !mayBeMilder && !overridesClearRequest(topic, likeliest, text, subject, reader)) continue

    const sentence = append(text, topic, reader)
    // If the message already has a name, as in "put db there", only the topic is missing.
    const filled = (!words.some(isName) && fillSubject(sentence, subject, reader)) || { sentence }
    const asksToo = filled.asks?.choices.length && (mayBeMilder || withoutTopic?.asks)
    if (filled.asks ? asksToo : isBetter(reader.interpret(filled.sentence), likeliest, topic, words)) return filled
  }

  // Taking a node "out of it" may mean one of its HA groups rather than the cluster, so ask which.
  const leavingNode = mayBeMilder ? likeliest.values.node : undefined
  const groups = reader.inventory.groups?.filter(({ nodes }) => nodes.some(({ node }) => node === leavingNode)) ?? []
  const choices = [...groups.map(({ name }) => name), 'cluster']
  return groups.length === 0
    ? withoutTopic
    : { sentence: append(withoutTopic?.sentence ?? text, blank, reader), asks: { choices } }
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
  if (entry.path === 'vm create')
    return (
      ['iso', 'template'].includes(kind) &&
      (!/\. vm (?:create|clone)/.test(said) || /\b(?:same|mism[oa]|igual)\b/.test(text))
    )
  if (entry.file === 'vm migrate') return kind === 'group' && values.node === undefined
  if (entry.path === 'cluster join') return reader.inventory.nodes.some(({ name }) => name === values.host)
  if (topic === 'drill') return entry.path === 'node shutdown' && /\bdrill\b/.test(said)
  if (topic === 'ha') return /\b(?:turn|switch|take|get) (?:it|that) (?:back )?o(?:n|ff)\b/i.test(text)
  return (
    topic === 'disk' && words.some(({ thing }) => thing?.kind === 'size') && !words.some(({ thing }) => thing?.guest)
  )
}
