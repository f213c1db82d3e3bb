/**
 * Gives a line the topic of the last answer, if it is no clear request without it. After "is web1 in HA?", "remove it" is about HA.
 * After "when was the last backup?", "take one" is a backup.
 *
 * A topic is a word, such as `ha`, or the name of an HA group, ISO image or template. It never leads to a command that destroys.
 */
import { blank } from '../../core/conversation.ts'
import { normalizeWord } from '../../core/normalize-word.ts'
import { findDescribed } from '../resolver/described.ts'
import { findGuestNamed } from '../resolver/entities.ts'
import { likeliestOf } from '../resolver/interpret.ts'
import type { Reading } from '../resolver/reading.ts'
import { append, type Completion, isName, type Reader } from './completion.ts'
import { fillSubject } from './pronouns.ts'
import type { Subject } from './subjects.ts'

/** The terms that set each topic. */
const termsByTopic = {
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
function listTopics(said: string, reader: Reader): string[] {
  const { words } = reader.read(said)
  const { groups = [], guests, listed } = reader.inventory
  const topics = Object.entries(termsByTopic).flatMap(([topic, terms]) =>
    words.some(({ term }) => terms.includes(term)) ? topic : [],
  )

  const named = words.flatMap(({ thing }) =>
    thing && ['group', 'iso', 'template'].includes(thing.kind) ? thing.value : [],
  )
  if (topics.includes('group') && groups.length === 1) named.push(groups[0]!.name)
  const templates = topics.includes('template') ? guests.filter(({ template }) => template).map(({ name }) => name) : []
  const described = findDescribed(words, topics.includes('iso') ? (listed?.iso ?? []) : templates).names
  const names = [...new Set([...named, ...described])]
  return [...(names.length === 1 ? names : []), ...topics]
}

/** These may take a thing out of something. "Delete" and "destroy" leave no doubt. */
const mildVerbPattern = /\b(?:remove|take|drop|pull|kick|quit|sac|retir|remov|remuev)/

/** The line with its subject and, where that helps, its topic. Undefined if it needs neither. */
export function fillSubjectAndTopic(text: string, subject: Subject, reader: Reader): Completion | undefined {
  const plain = fillSubject(text, subject, reader)
  const { words, requested, isHowTo } = reader.read(text)
  const isRequest = words.some(
    (word) =>
      requested.has(word) &&
      (word.form || ['please', 'need', 'more', 'run', 'get'].includes(word.term) || /^(?:use|[uú]sa)/i.test(word.text)),
  )
  const hasDestination =
    words.some(isName) && /\b(?:in there|in it|ah[ií]|too|tambi[eé]n)\W*$/.test(text) && !text.includes('?')
  if (!(isRequest || hasDestination || likeliestOf(reader.interpret(text))?.isChange) || isHowTo) return plain

  const interpretation = reader.interpret(plain?.sentence ?? text)
  const meant = plain?.asks ? undefined : likeliestOf(interpretation)
  const isClear = meant?.isChange && !meant.isIncomplete && interpretation.verdict !== 'partial'
  // "Create a vm" lacks a value, and is clear about its command.
  const namesCommand =
    meant?.isChange === true && !words.some(isName) && words.some(({ term }) => ['vm', 'node', 'drill'].includes(term))
  const namesKind = words.some(({ term }) => ['vm', 'container', 'cluster'].includes(term))
  const mayBeMilder =
    meant?.entry.command.risk === 'destroys' &&
    !namesKind &&
    (plain !== undefined || mildVerbPattern.test(normalizeWord(text)))
  const isManaged = mayBeMilder && findGuestNamed(meant.values.guest ?? '', reader.inventory)?.haState !== undefined

  for (const topic of [
    ...listTopics(subject.said, reader),
    ...(isManaged && mildVerbPattern.test(normalizeWord(text)) ? ['ha'] : []),
  ]) {
    if (isClear && !mayBeMilder && !outweighs(topic, meant, text, subject, reader)) continue

    const sentence = append(text, topic, reader)
    // In "put db there", the topic is all that is missing.
    const filled = (!words.some(isName) && fillSubject(sentence, subject, reader)) || { sentence }
    const {
      verdict,
      readings: [reading],
    } = reader.interpret(filled.sentence)
    if (filled.asks?.choices.length && (mayBeMilder || plain?.asks)) return filled

    // After a list of ISO images, a new VM is asked about rather than created without one.
    const lacksSource = isClear && meant.entry.path === 'vm create' && !/ (?:iso|template|image):/.test(meant.line)
    if (lacksSource && verdict === 'partial') return filled

    const isOther =
      reading?.isChange &&
      (reading.line !== meant?.line || topic === 'disk') &&
      (!namesCommand || reading.entry === meant.entry) &&
      reading.entry.file !== 'vm template' &&
      !Object.values(reading.values).includes(topic in termsByTopic ? topic : '')
    if (verdict === 'sure' && isOther && !filled.asks && reading.entry.command.risk !== 'destroys') return filled
  }

  // A node that is taken "out of it" leaves one of its groups rather than the cluster.
  const groups =
    reader.inventory.groups?.filter(
      ({ nodes }) => mayBeMilder && nodes.some(({ node }) => node === meant.values.node),
    ) ?? []
  if (groups.length === 0) return plain
  return {
    sentence: append(plain?.sentence ?? text, blank, reader),
    asks: { choices: [...groups.map(({ name }) => name), 'cluster'] },
  }
}

/** Whether a topic changes a line that is a clear request without it. */
function outweighs(
  topic: string,
  { entry, values }: Reading,
  text: string,
  { said }: Subject,
  reader: Reader,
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
