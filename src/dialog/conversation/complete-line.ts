/**
 * Resolves a chat message that depends on the earlier conversation into one that stands alone. For example, "reboot it"
 * becomes "reboot web1", and "no, 8G" becomes the previous request with a new size. If the reference is ambiguous, the
 * result says what to ask the user. This file doesn't query the cluster or change anything.
 *
 * A change that is completed this way gets the same safeguards as any free-text request: every word must be accounted
 * for, the reply names the target, and the user has to confirm it.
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

/** What we know from the conversation so far. */
export interface TurnContext {
  /** The guests, nodes and lists that the conversation has been about. */
  subject: Subject
  /** The last request that was understood. */
  previous?: Previous | undefined
  /** Set if we have asked the user which name belongs at the `blank` placeholder in this sentence. */
  asked?: { sentence: string; choices: readonly string[] } | undefined
  /** The commands that we proposed in the pending question, if there is one. */
  offered: readonly string[]
}

export interface CompletedLine extends FullSentence {
  /**
   * Set if the message amends the previous request or picks a proposed command. `sentence` is then its exact command
   * line.
   */
  request?: Request | undefined
  /** Remarks in the message that had no effect. */
  unused?: string
  /**
   * How the sentence was obtained: as `typed`, by filling in the conversation's `subject`, or as an `amendment` of the
   * previous message.
   */
  source: 'typed' | 'subject' | 'amendment'
  /** Whether the message replaces or declines what the pending question proposes. */
  isCorrection: boolean
  isRefusal: boolean
}

/** Longer messages are used as typed. They rarely rely on context, and completing a message parses it several times. */
const maxWordsOfFollowUp = 25

export const asTyped = (sentence: string): CompletedLine => ({
  sentence,
  source: 'typed',
  isCorrection: false,
  isRefusal: false,
})

/**
 * Completes a message using the conversation so far, and expands a partial name such as "web".
 * @param exact the error with which the message was rejected, if it starts with an exact command
 */
export function completeLine(text: string, context: TurnContext, reader: Resolver, exact?: UserError): CompletedLine {
  if (isTooLong(text) || text.split(/\s+/).length > maxWordsOfFollowUp) return asTyped(text)

  // "drain the second one" starts with the command `drain`, but refers to a list, so treat it as a sentence.
  const isExact = exact !== undefined && !findByPlace(text, context.subject.list, [], reader)
  const completed = isExact ? fillPronoun(text, context, reader) : fillFromConversation(text, context, reader)
  // Don't complete names after an unknown guest or node error, which suggests similar names itself.
  const keepsRefusal = completed.source === 'typed' && /^unknown-(?:guest|node)/.test(exact?.code ?? '')
  return completed.asks || completed.request || keepsRefusal
    ? completed
    : { ...completed, ...completeName(completed.sentence, reader) }
}

/**
 * Resolves a pronoun in an exact command, as in "why is it down". Nothing else in such a command depends on context.
 */
function fillPronoun(text: string, { subject }: TurnContext, reader: Resolver): CompletedLine {
  const filled = hasPronoun(text) ? fillSubject(text, subject, reader) : undefined
  return filled ? { ...asTyped(text), ...filled, source: 'subject' } : asTyped(text)
}

/**
 * Completes a free-text message. It tries these interpretations in order:
 * 1. A position in a list, such as "the second one". If that matches no entry, we ask the user.
 * 2. The answer to our question about which name was meant.
 * 3. An amendment of the previous request.
 * 4. A new request, whose missing subject comes from the conversation.
 */
function fillFromConversation(typed: string, context: TurnContext, reader: Resolver): CompletedLine {
  const { subject, previous, asked, offered } = context
  const { relations } = stripSentenceMarkers(typed)
  const isRefusal = relations.has('refusal')
  const marks = { isRefusal, isCorrection: isRefusal || relations.has('correction') }
  const replacement = { source: 'amendment', isRefusal, isCorrection: true } as const

  const place = findPlace(typed, context, reader)
  // With several proposed commands, the position picks one. If it matches no entry, ask which one was meant, in a
  // sentence that has `blank` where the answer goes.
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
  // Try the message as the answer to our question, and then as an amendment.
  const answer = asked && readNames(text, asked.choices, reader)
  if (answer) return { ...replacement, sentence: asked.sentence.replaceAll(blank, () => answer) }

  const amended = previous && amend(text, previous, reader)
  if (amended) return { ...marks, ...amended, sentence: reader.readRequest(amended.request).line, source: 'amendment' }

  // For example, "give it 8G" after a reboot isn't an amendment, but refers to the same guest.
  const withoutMarkers = stripSentenceMarkers(text).rest
  const filled = fillSubjectAndTopic(withoutMarkers, subject, reader)
  return { ...marks, sentence: withoutMarkers, ...filled, source: filled || place ? 'subject' : 'typed' }
}

/**
 * Finds the proposed command or list entry that the message refers to by position. After a question, a bare "2" works
 * too.
 */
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

/** Replaces "that snapshot" with the snapshot's name, if the last list that we showed had exactly one. */
const nameOnlySnapshot = (text: string, [only, second]: readonly string[]): string =>
  only?.startsWith('snapshot ') && second === undefined
    ? text.replace(/\b(?:that|this|ese|este) snapshot\b/i, () => only)
    : text

/** Replaces the first guest or node in the sentence with the `blank` placeholder. */
function toBlank(sentence: string, reader: Resolver): string {
  const name = reader.read(sentence).words.find(isName)
  return name && !sentence.includes(blank) ? sentence.replace(name.text, blank) : sentence
}

/** Matches "both", "all of them" and their Spanish equivalents. */
const allPattern = /^(?:both|all|amb[oa]s|(?:las|los) dos|tod[oa]s)(?: of them)?\W*$/

/** Parses a reply to "which one?" into names joined by "and". Returns `undefined` if the message says anything else. */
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
