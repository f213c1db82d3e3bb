/**
 * Turns a line that leans on the conversation into a request or a sentence that stands alone. It reads no cluster and changes nothing.
 *
 * A change that comes from memory must account for every word too, names its target on its card, and waits for consent.
 */

import { blank, type Request } from '../../core/conversation.ts'
import type { UserError } from '../../core/errors.ts'
import { normalizeWord } from '../../core/normalize-word.ts'
import { hasTerm, isGrammar } from '../resolver/lexicon.ts'
import { isName, isTooLong, type Word } from '../resolver/words.ts'
import { amend, type Previous } from './amend.ts'
import type { FullSentence, Resolver } from './completion.ts'
import { completeName, findByPlace } from './descriptions.ts'
import { stripSentenceMarkers, stripValueMarkers } from './markers.ts'
import { fillSubject, hasPronoun, maxNamesAtOnce } from './pronouns.ts'
import type { Subject } from './subjects.ts'
import { fillSubjectAndTopic } from './topics.ts'

export interface TurnContext {
  subject: Subject
  /** The last request that was understood. */
  previous?: Previous | undefined
  /** Quorum has asked which name belongs at the `blank` of this sentence. */
  asked?: { sentence: string; choices: readonly string[] } | undefined
  /** The commands that the open question offers. */
  offered: readonly string[]
}

export interface CompletedLine extends FullSentence {
  /** The request before, with other values. The sentence is then its exact line. */
  request?: Request | undefined
  unused?: string
  /** `amendment`: it goes on with the line before. */
  source: 'typed' | 'subject' | 'amendment'
  /** It replaces or refuses what the open question asks. */
  isCorrection: boolean
  isRefusal: boolean
}

/** A line is read several times to complete it, and a long one says everything itself. */
const maxWordsOfFollowUp = 25

export const asTyped = (sentence: string): CompletedLine => ({
  sentence,
  source: 'typed',
  isCorrection: false,
  isRefusal: false,
})

/** @param exact why the line was refused, if it begins with an exact command */
export function completeLine(text: string, context: TurnContext, reader: Resolver, exact?: UserError): CompletedLine {
  if (isTooLong(text) || text.split(/\s+/).length > maxWordsOfFollowUp) return asTyped(text)

  // `drain` is a command, and "drain the second one" a sentence.
  const isExact = exact !== undefined && !findByPlace(text, context.subject.list, [], reader)
  const completed = isExact ? fillPronoun(text, context, reader) : fillFromMemory(text, context, reader)
  // The refusal of a wrong name suggests similar ones itself.
  const keepsRefusal = completed.source === 'typed' && /^unknown-(?:guest|node)/.test(exact?.code ?? '')
  return completed.asks || completed.request || keepsRefusal
    ? completed
    : { ...completed, ...completeName(completed.sentence, reader) }
}

/** An exact command means the same whatever was said before, unless it has a pronoun: "why is it down". */
function fillPronoun(text: string, { subject }: TurnContext, reader: Resolver): CompletedLine {
  const filled = hasPronoun(text) ? fillSubject(text, subject, reader) : undefined
  return filled ? { ...asTyped(text), ...filled, source: 'subject' } : asTyped(text)
}

function fillFromMemory(typed: string, context: TurnContext, reader: Resolver): CompletedLine {
  const { subject, previous, asked, offered } = context
  const { relations } = stripSentenceMarkers(typed)
  const isRefusal = relations.has('refusal')
  const marks = { isRefusal, isCorrection: isRefusal || relations.has('correction') }
  const replacement = { source: 'amendment', isRefusal, isCorrection: true } as const

  const place = findPlace(typed, context, reader)
  if (place?.entry !== undefined && offered.length > 1)
    return { ...replacement, sentence: place.entry, request: reader.parseRequest(place.entry) }
  if (place && place.entry === undefined) {
    const isAlone = reader.read(stripValueMarkers(place.sentence).rest).words.every(({ term }) => isGrammar(term))
    const amended =
      isAlone && previous
        ? toBlank(reader.readRequest(previous.request).line, reader)
        : (isAlone && asked?.sentence) || stripSentenceMarkers(place.sentence).rest
    return { ...marks, source: 'subject', sentence: amended, asks: { choices: [...subject.list] } }
  }

  const text = place ? place.sentence.replace(blank, () => place.entry!) : nameOnlySnapshot(typed, subject.list)
  const answer = asked && readNames(text, asked.choices, reader)
  if (answer) return { ...replacement, sentence: asked.sentence.replaceAll(blank, () => answer) }

  const amended = previous && amend(text, previous, reader)
  if (amended) return { ...marks, ...amended, sentence: reader.readRequest(amended.request).line, source: 'amendment' }

  // "Give it 8G" after a reboot amends nothing, but has its subject.
  const own = stripSentenceMarkers(text).rest
  const filled = fillSubjectAndTopic(own, subject, reader)
  return { ...marks, sentence: own, ...filled, source: filled || place ? 'subject' : 'typed' }
}

/** The offered command or the entry of a list that the line means by its place. Under a question, "2" is a place too. */
function findPlace(
  text: string,
  { subject, asked, offered }: TurnContext,
  reader: Resolver,
): ReturnType<typeof findByPlace> {
  const list = offered.length > 1 ? offered : subject.list
  const isAsked = asked !== undefined || offered.length > 1
  const number = isAsked ? /^#?(\d\d?)\W*$/.exec(text)?.[1] : undefined

  if (number !== undefined) return { sentence: blank, entry: list[Number(number) - 1] }
  return findByPlace(text, list, [...subject.guests, ...subject.nodes], reader)
}

/** "That snapshot" is the only one of the last list. */
const nameOnlySnapshot = (text: string, [only, second]: readonly string[]): string =>
  only?.startsWith('snapshot ') && second === undefined
    ? text.replace(/\b(?:that|this|ese|este) snapshot\b/i, () => only)
    : text

/** The sentence with a `blank` for its guest or node. */
function toBlank(sentence: string, reader: Resolver): string {
  const name = reader.read(sentence).words.find(isName)
  return name && !sentence.includes(blank) ? sentence.replace(name.text, blank) : sentence
}

const allPattern = /^(?:both|all|amb[oa]s|(?:las|los) dos|tod[oa]s)(?: of them)?\W*$/

/** The answer to "which one?", if the line is only that. */
function readNames(text: string, choices: readonly string[], reader: Resolver): string | undefined {
  const { rest } = stripValueMarkers(text)
  const areAll = allPattern.test(normalizeWord(rest)) && choices.length > 1 && choices.length <= maxNamesAtOnce
  if (areAll) return choices.join(' and ')

  const { words } = reader.read(rest)
  const isAnswer = (word: Word): boolean => isName(word) || choices.includes(normalizeWord(word.text))
  const isOnlyNames = words.every(
    (word) => isAnswer(word) || hasTerm(word, 'filler', 'please', 'and', 'to', 'vm', 'container', 'node', 'group'),
  )
  const names = words.filter(isAnswer).map((word) => word.text)
  return isOnlyNames && names.length > 0 ? names.join(' and ') : undefined
}
