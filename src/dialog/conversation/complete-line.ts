/**
 * Turns a line that leans on the conversation into a sentence that stands alone. It reads no cluster and changes nothing.
 *
 * The result goes through the resolver like any typed sentence. So a change that comes from memory must account for every word
 * too, names its target on its card, and waits for consent.
 */

import { blank } from '../../core/conversation.ts'
import type { UserError } from '../../core/errors.ts'
import { normalizeWord } from '../../core/normalize-word.ts'
import { likeliestOf } from '../resolver/interpret.ts'
import { isGrammar } from '../resolver/lexicon.ts'
import { isTooLong } from '../resolver/words.ts'
import { amend, type Previous } from './amend.ts'
import { type Completion, isName, type Reader } from './completion.ts'
import { completeName, findByPlace, nameTemplate } from './descriptions.ts'
import { stripSentenceMarkers, stripValueMarkers } from './markers.ts'
import { fillSubject, hasPronoun, maxNamesAtOnce } from './pronouns.ts'
import type { Subject } from './subjects.ts'
import { withTopic } from './topics.ts'

export interface Context {
  subject: Subject
  /** The last line that was understood or asked about. */
  previous: (Previous & { choices: readonly string[] | undefined }) | undefined
  /** The commands that the open question offers. */
  offered: readonly string[]
}

export interface CompletedLine extends Completion {
  /** `amendment`: it is the sentence before with other values. */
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
export function completeLine(text: string, context: Context, reader: Reader, exact?: UserError): CompletedLine {
  if (isTooLong(text) || text.split(/\s+/).length > maxWordsOfFollowUp) return asTyped(text)

  // `drain` is a command, and "drain the second one" a sentence.
  const isExact = exact !== undefined && !findByPlace(text, context.subject.list, [], reader)
  const completed = isExact ? fillPronoun(text, context, reader) : fillFromMemory(text, context, reader)
  // The refusal of a wrong name suggests similar ones itself.
  const keepsRefusal = completed.source === 'typed' && /^unknown-(?:guest|node)/.test(exact?.code ?? '')
  if (completed.asks || keepsRefusal) return completed

  const withTemplate = { ...completed, ...nameTemplate(completed.sentence, reader) }
  return withTemplate.asks ? withTemplate : { ...withTemplate, ...completeName(withTemplate.sentence, reader) }
}

/** An exact command means the same whatever was said before, unless it has a pronoun: "why is it down". */
function fillPronoun(text: string, { subject }: Context, reader: Reader): CompletedLine {
  const filled = hasPronoun(text) ? fillSubject(text, subject, reader) : undefined
  return filled ? { ...asTyped(text), ...filled, source: 'subject' } : asTyped(text)
}

function fillFromMemory(typed: string, context: Context, reader: Reader): CompletedLine {
  const { subject, previous, offered } = context
  const { relations } = stripSentenceMarkers(typed)
  const isRefusal = relations.has('refusal')
  const marks = { isRefusal, isCorrection: isRefusal || relations.has('correction') }
  const replacement = { source: 'amendment', isRefusal, isCorrection: true } as const

  const place = findPlace(typed, context, reader)
  if (place?.entry !== undefined && offered.length > 1) return { ...replacement, sentence: place.entry }
  if (place && place.entry === undefined) {
    const isAlone = reader.read(stripValueMarkers(place.sentence).rest).words.every(({ term }) => isGrammar(term))
    const amended = isAlone && previous ? toBlank(previous.sentence, reader) : stripSentenceMarkers(place.sentence).rest
    return { ...marks, source: 'subject', sentence: amended, asks: { choices: [...subject.list] } }
  }

  const text = place ? place.sentence.replace(blank, () => place.entry!) : nameOnlySnapshot(typed, subject.list)
  const answer = previous?.isOpen && previous.choices && readNames(text, previous.choices, reader)
  if (answer) return { ...replacement, sentence: previous.sentence.replaceAll(blank, () => answer) }

  const amendment = previous && !previous.choices ? amend(text, previous, reader) : undefined
  const amended = amendment && { ...marks, ...amendment, source: 'amendment' as const }
  if (amended && reader.interpret(amended.sentence).verdict === 'sure') return amended

  // "Give it 8G" after a reboot amends nothing, but has its subject.
  const own = withTopic(stripSentenceMarkers(text).rest, previous?.sentence ?? '', reader)
  const filled = fillSubject(own, subject, reader)
  const isFilled = filled && (!amended || likeliestOf(reader.interpret(filled.sentence))?.isChange)
  if (isFilled) return { ...marks, ...filled, source: 'subject' }
  return amended ?? { ...marks, sentence: own, source: place ? 'subject' : 'typed' }
}

/** The offered command or the entry of a list that the line means by its place. Under a question, "2" is a place too. */
function findPlace(
  text: string,
  { subject, previous, offered }: Context,
  reader: Reader,
): ReturnType<typeof findByPlace> {
  const list = offered.length > 1 ? offered : subject.list
  const isAsked = previous?.isOpen && (previous.choices !== undefined || offered.length > 1)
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
function toBlank(sentence: string, reader: Reader): string {
  const name = reader.read(sentence).words.find(isName)
  return name && !sentence.includes(blank) ? sentence.replace(name.text, blank) : sentence
}

const allPattern = /^(?:both|all|amb[oa]s|(?:las|los) dos|tod[oa]s)(?: of them)?\W*$/

/** The answer to "which one?", if the line is only that. */
function readNames(text: string, choices: readonly string[], reader: Reader): string | undefined {
  const { rest } = stripValueMarkers(text)
  const areAll = allPattern.test(normalizeWord(rest)) && choices.length > 1 && choices.length <= maxNamesAtOnce
  if (areAll) return choices.join(' and ')

  const { words } = reader.read(rest)
  const isOnlyNames = words.every(
    (word) => isName(word) || ['filler', 'please', 'and', 'to', 'vm', 'container', 'node'].includes(word.term),
  )
  const names = words.filter(isName).map((word) => word.text)
  return isOnlyNames && names.length > 0 ? names.join(' and ') : undefined
}
