/**
 * Interprets a short follow-up message as a change to the user's previous request. After "give web1 4G", "no, 8G"
 * changes the amount of memory, and "same for web2" changes the guest.
 *
 * We amend the stored request (a command and its values) rather than parsing the earlier message again. amend-time.ts
 * handles a new time, and amend-values.ts all other values.
 */

import type { Request } from '../../core/conversation.ts'
import { normalizeWord } from '../../core/normalize-word.ts'
import { hasTerm, isGrammar } from '../resolver/lexicon.ts'
import { listLimitWords } from '../resolver/limits.ts'
import { symptomTerms } from '../resolver/reasons.ts'
import { questionTerms } from '../resolver/sentence.ts'
import { looksLikeName, type Word } from '../resolver/words.ts'
import { amendTime } from './amend-time.ts'
import { type Manner, putValues } from './amend-values.ts'
import { listItems, type Resolver, readComplete } from './completion.ts'
import { stripValueMarkers } from './markers.ts'

export interface Previous {
  request: Request
  /**
   * Whether the request is awaiting an answer or was rejected. A bare value then amends it, even without "no" or "same
   * for".
   */
  isOpen: boolean
}

export interface Amendment {
  request: Request
  /** The parts of the message that were only remarks and had no effect. */
  unused: string
  /** Whether this replaces the previous request, rather than being an additional one. */
  isCorrection: boolean
}

/** Returns the previous request as amended by the message, or `undefined` if the message isn't a follow-up to it. */
export function amend(line: string, { request, isOpen }: Previous, reader: Resolver): Amendment | undefined {
  const before = reader.readRequest(request)
  // Reduce the message to its values by removing "not web1", remarks, and markers such as "sorry" or "same for".
  const { rest: withoutDenied, denied } = dropDeniedValue(line, request)
  const clauses = withoutDenied.split(/(?<=[,.;!]) /)
  const remarks = clauses.filter((clause) => isRemark(clause, reader))
  const kept = clauses.filter((clause) => !remarks.includes(clause)).join(' ')
  const { rest, relations } = stripValueMarkers(kept || withoutDenied)
  const isMarked = relations.size > 0 || denied !== undefined || stripValueMarkers(line).relations.size > 0
  // After a read-only request, "web1?" asks the same thing about web1.
  const asksAgain = line.endsWith('?') && !before.isChange
  if (!isMarked && !isOpen && !asksAgain) return undefined

  // Take out a new time, if any, and parse the rest.
  const timed = before.isChange ? amendTime({ line, rest }, request, reader) : undefined
  const sentence = reader.read(timed?.rest ?? rest)
  // A real question or a complete command is a new request, but a bare value with a question mark ("and db?") isn't.
  // Also give up if the message has `doubts`, which are negations, conditions or exceptions.
  const isQuestionWord = (word: Word): boolean => hasTerm(word, ...questionTerms, 'be', 'need')
  const [first] = sentence.words
  const isWish = ['can', 'que'].includes(first?.key ?? '')
  const isQuestion =
    hasTerm(first, 'show', 'list') || (sentence.isQuestion && !isWish && sentence.words.some(isQuestionWord))
  // A complete change stands alone if it uses the same command or names a guest, unless it is marked as an addition
  // ("also").
  const standaloneCommand = sentence.words.some(({ form }) => form) ? readComplete(rest, reader) : undefined
  const target = standaloneCommand?.entry.command.positionals?.[0] ?? ''
  const standsAlone =
    standaloneCommand?.isChange &&
    (standaloneCommand.entry === before.entry ||
      (target === 'guest' && sentence.words.some(({ thing }) => thing?.guest))) &&
    !relations.has('addition')
  if (isQuestion || standsAlone || sentence.doubts.length > 0) return undefined

  // It is a follow-up. "Same for" makes an additional request, and so does "also" once the previous one is closed.
  const isCorrection = !relations.has('repetition') && (isOpen || !relations.has('addition'))
  const manner: Manner = { isOpen, isMarked, isCorrection, relations, denied }
  const amended = putValues(before, sentence, manner, reader)
  if (!amended || (amended === request && !timed)) return undefined

  // Keep any "not …" or "if …" from the previous request, since it still applies with the new value.
  const conditionWords = listLimitWords(reader.read(request.unplaced?.join(' ') ?? '')).map(({ text }) => text)
  const newUnplaced = amended === request ? undefined : amended.unplaced
  const unplaced = [...(newUnplaced ?? []), ...conditionWords]
  const unused = kept && remarks.join(' ')
  return { request: { ...amended, unplaced, at: timed ? timed.at : request.at }, unused, isCorrection }
}

/**
 * Returns whether a clause is only a remark that doesn't affect the request, such as "it hangs" in "by force, it hangs"
 * or "db1 is there" in "db1 is there, do pve3 instead".
 */
function isRemark(clause: string, reader: Resolver): boolean {
  const { words, doubts } = reader.read(stripValueMarkers(clause).rest)
  const affectsRequest = (word: Word): boolean =>
    word.form === 'imperative' ||
    looksLikeName(word) ||
    hasTerm(word, 'later', 'called', 'need') ||
    !['guest', 'node', 'host', undefined].includes(word.thing?.kind)
  // A statement has a word such as "is" and no value, describes a state or symptom, or has several content words.
  const isStatement =
    (/\b(?:es|is|it['’]?s|was|too)\b/.test(clause) && words.length > 0 && !words.some(({ thing }) => thing)) ||
    words.some(({ term }) => term === 'be' || term === 'running' || symptomTerms.includes(term)) ||
    words.filter(({ term, thing }) => !thing && !isGrammar(term)).length > 1
  // It may only contain a negation of the descriptive kind, as in "it isn't responding" or "it is not up".
  return (
    isStatement &&
    doubts.every((word) => /n['’]?t$/i.test(word.text) || words[words.indexOf(word) - 1]?.term === 'be') &&
    !clause.includes('?') &&
    !words.some(affectsRequest) &&
    !words.some((word) => hasTerm(word, 'iso', 'template', 'group', 'nogroup'))
  )
}

/** Removes "not web1" from "web2, not web1" if web1 is a value of the request, and returns that value as `denied`. */
function dropDeniedValue(text: string, { values }: Request): { rest: string; denied?: string | undefined } {
  // Matches "not web1", "instead of web1" or "without web1" (group 1), and the Spanish "web1 no," (group 2).
  const denial =
    /\b(?:(?:and |y )?not?|instead of|rather than|without|sin|skip|forget|leave(?: out)?|en (?:vez|lugar) del?) (?:(?:the|to|on|in|el|la|al?|en) )?([\w-]+)(?: (?:gb|gigs|gigas|cores|nucleos|out))?|\b([\w-]{1,63}) no\b(?=,)/g

  for (const { 0: all, 1: after, 2: before, index } of normalizeWord(text).matchAll(denial)) {
    // Compare loosely, so that "4gb" or "4" matches `4g`, and "debian" matches `debian-12`.
    const word = (after ?? before!).replace(/(?<=^\d{1,5})gb?$/, '')
    const denied = listItems(values).find((value) => [value, value.replace(/(?<=\d)g$|[-.].*/, '')].includes(word))
    const rest = `${text.slice(0, index)} ${text.slice(index + all.length)}`.replace(/^[\s,]+|[\s,]+$/g, '')
    if (denied !== undefined) return { rest, denied }
  }
  return { rest: text }
}
