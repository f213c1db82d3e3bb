/**
 * Gives a line the topic of the last answer, if it is no clear request without it. After "is web1 in HA?", "remove it" is about HA.
 * After "when was the last backup?", "take one" is a backup.
 *
 * A topic is a word, such as `ha`, or the name of an HA group, ISO image or template. It never leads to a command that destroys.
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

/** @param said the last line and the command that it was understood as */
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

/** These may take a thing out of something. "Delete" and "destroy" leave no doubt. */
const mildVerbPattern = /\b(?:remove|take|drop|pull|kick|quit|sac|retir|remov|remuev)/

function isRequest(text: string, reader: Resolver): boolean {
  const { words, requested, isHowTo } = reader.read(text)
  const asks = ({ form, term, text: word }: Word): boolean =>
    form !== undefined || hasTerm({ term }, 'please', 'need', 'more', 'run', 'get') || /^(?:use|[uú]sa)/i.test(word)
  const hasDestination = words.some(isName) && /\b(?:in there|in it|ah[ií]|too|tambi[eé]n)[.! ]{0,3}$/.test(text)
  return (
    !isHowTo && ([...requested].some(asks) || hasDestination || likeliestOf(reader.interpret(text))?.isChange === true)
  )
}

/** The line with its subject and, where that helps, its topic. Undefined if it needs neither. */
export function fillSubjectAndTopic(text: string, subject: Subject, reader: Resolver): FullSentence | undefined {
  const plain = fillSubject(text, subject, reader)
  if (!isRequest(text, reader)) return plain

  const { words } = reader.read(text)
  const interpretation = reader.interpret(plain?.sentence ?? text)
  const meant = plain?.asks ? undefined : likeliestOf(interpretation)
  const isClear = meant?.isChange && !meant.isIncomplete && interpretation.verdict !== 'partial'
  const hasMildVerb = mildVerbPattern.test(normalizeWord(text))
  const namesKind = words.some((word) => hasTerm(word, 'vm', 'container', 'cluster'))
  const mayBeMilder = meant?.entry.command.risk === 'destroys' && !namesKind && (plain !== undefined || hasMildVerb)

  const topics = listTopics(subject.said, reader)
  if (mayBeMilder && hasMildVerb && findGuestNamed(meant.values.guest ?? '', reader.inventory)?.haState)
    topics.push('ha')

  for (const topic of topics) {
    if (isClear && !mayBeMilder && !outweighs(topic, meant, text, subject, reader)) continue

    const sentence = append(text, topic, reader)
    // In "put db there", the topic is all that is missing.
    const filled = (!words.some(isName) && fillSubject(sentence, subject, reader)) || { sentence }
    const asksToo = filled.asks?.choices.length && (mayBeMilder || plain?.asks)
    if (filled.asks ? asksToo : isBetter(reader.interpret(filled.sentence), meant, topic, words)) return filled
  }

  // A node that is taken "out of it" leaves one of its groups rather than the cluster.
  const leaving = mayBeMilder ? meant.values.node : undefined
  const groups = reader.inventory.groups?.filter(({ nodes }) => nodes.some(({ node }) => node === leaving)) ?? []
  const choices = [...groups.map(({ name }) => name), 'cluster']
  return groups.length === 0 ? plain : { sentence: append(plain?.sentence ?? text, blank, reader), asks: { choices } }
}

/** Whether the line with a topic is taken in place of `meant`, its candidate without one. */
function isBetter(
  { verdict, candidates: [candidate] }: Interpretation,
  meant: Candidate | undefined,
  topic: string,
  words: readonly Word[],
): boolean {
  // After a list of ISO images, a new VM is asked about rather than created without one.
  const lacksSource =
    meant?.entry.path === 'vm create' && !meant.isIncomplete && !/ (?:iso|template|image):/.test(meant.line)
  if (verdict === 'partial') return lacksSource && ['iso', 'template'].includes(topic)
  if (verdict !== 'sure' || !candidate?.isChange) return false

  const isFinal = candidate.entry.command.risk === 'destroys' || candidate.entry.file === 'vm template'
  const isTopicTakenAsName = topic in termsByTopic && Object.values(candidate.values).includes(topic)
  // "Create a vm" lacks a value, and is clear about its command.
  const namesCommand =
    meant?.isChange && !words.some(isName) && words.some((word) => hasTerm(word, 'vm', 'node', 'drill'))
  if (isFinal || isTopicTakenAsName || (namesCommand && candidate.entry !== meant.entry)) return false
  // "Grow it by 20G" fits the memory as well, until the topic decides.
  return candidate.line !== meant?.line || topic === 'disk'
}

/** Whether a topic changes a line that is a clear request without it. */
function outweighs(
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
