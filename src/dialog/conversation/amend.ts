/**
 * Takes a line that is only values as a change to the request before it. After "give web1 4G", "no, 8G" changes its memory, and
 * "same for web2" its guest. The earlier words are not read again.
 */

import type { Request } from '../../core/conversation.ts'
import { normalizeWord } from '../../core/normalize-word.ts'
import { redact } from '../../core/redact.ts'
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
  /** It waits for an answer, or was refused. A value then amends it without "no" or "same for". */
  isOpen: boolean
}

export interface Amendment {
  request: Request
  /** The remarks of the line, which have no effect. */
  unused: string
  /** It takes the place of the request before, and is no further one. */
  isCorrection: boolean
}

export function amend(line: string, { request, isOpen }: Previous, reader: Resolver): Amendment | undefined {
  const before = reader.readRequest(request)
  const { rest: withoutDenied, denied } = dropDeniedValue(line, request)
  const clauses = withoutDenied.split(/(?<=[,.;!]) /)
  const remarks = clauses.filter((clause) => isRemark(clause, reader))
  const kept = clauses.filter((clause) => !remarks.includes(clause)).join(' ')
  const { rest, relations } = stripValueMarkers(kept || withoutDenied)
  const isMarked = relations.size > 0 || denied !== undefined || stripValueMarkers(line).relations.size > 0
  // "web1?" after an answer asks the same about web1.
  const asksAgain = line.endsWith('?') && !before.isChange
  if (!isMarked && !isOpen && !asksAgain) return undefined

  const timed = before.isChange ? amendTime({ line, rest }, request, reader) : undefined
  const sentence = reader.read(timed?.rest ?? rest)
  // A bare value with a question mark, such as "and db?", goes on with the request.
  const asks = (word: Word): boolean => hasTerm(word, ...questionTerms, 'be', 'need')
  const [first] = sentence.words
  const isWish = ['can', 'que'].includes(first?.key ?? '')
  const isQuestion = hasTerm(first, 'show', 'list') || (sentence.isQuestion && !isWish && sentence.words.some(asks))
  const own = sentence.words.some(({ form }) => form) ? readComplete(rest, reader) : undefined
  const target = own?.entry.command.positionals?.[0] ?? ''
  const standsAlone =
    own?.isChange &&
    (own.entry === before.entry || (target === 'guest' && sentence.words.some(({ thing }) => thing?.guest))) &&
    !relations.has('addition')
  if (isQuestion || standsAlone || sentence.doubts.length > 0) return undefined

  const isCorrection = !relations.has('repetition') && (isOpen || !relations.has('addition'))
  const manner: Manner = { isOpen, isMarked, isCorrection, relations, denied }
  const amended = putValues(before, sentence, manner, reader)
  if (!amended || (amended === request && !timed)) return undefined

  // A "not" or an "if" of the request still holds after another value.
  const limit = listLimitWords(reader.read(request.unplaced?.join(' ') ?? '')).map(({ text }) => text)
  const unplaced = [...(amended === request ? [] : (amended.unplaced ?? [])), ...limit]
  const unused = kept && redact(remarks.join(' '))
  return { request: { ...amended, unplaced, at: timed ? timed.at : request.at }, unused, isCorrection }
}

/** Such as "it hangs" in "by force, it hangs", and "db1 is there" in "db1 is there, do pve3 instead". */
function isRemark(clause: string, reader: Resolver): boolean {
  const { words, doubts } = reader.read(stripValueMarkers(clause).rest)
  const bearsOnRequest = (word: Word): boolean =>
    word.form === 'imperative' ||
    looksLikeName(word) ||
    hasTerm(word, 'later', 'called', 'need') ||
    !['guest', 'node', 'host', undefined].includes(word.thing?.kind)
  const isStatement =
    (/\b(?:es|is|it['’]?s|was|too)\b/.test(clause) && words.length > 0 && !words.some(({ thing }) => thing)) ||
    words.some(({ term }) => term === 'be' || term === 'running' || symptomTerms.includes(term)) ||
    words.filter(({ term, thing }) => !thing && !isGrammar(term)).length > 1
  return (
    isStatement &&
    doubts.every((word) => /n['’]?t$/i.test(word.text) || words[words.indexOf(word) - 1]?.term === 'be') &&
    !clause.includes('?') &&
    !words.some(bearsOnRequest) &&
    !words.some((word) => hasTerm(word, 'iso', 'template', 'group', 'nogroup'))
  )
}

/** Drops "not web1" from "web2, not web1", if web1 is a value of the request. */
function dropDeniedValue(text: string, { values }: Request): { rest: string; denied?: string | undefined } {
  const denial =
    /\b(?:(?:and |y )?not?|instead of|rather than|without|sin|skip|forget|leave(?: out)?|en (?:vez|lugar) del?) (?:(?:the|to|on|in|el|la|al?|en) )?([\w-]+)(?: (?:gb|gigs|gigas|cores|nucleos|out))?|\b([\w-]{1,63}) no\b(?=,)/g

  for (const { 0: all, 1: after, 2: before, index } of normalizeWord(text).matchAll(denial)) {
    const word = (after ?? before!).replace(/(?<=^\d{1,5})gb?$/, '')
    const denied = listItems(values).find((value) => [value, value.replace(/(?<=\d)g$|[-.].*/, '')].includes(word))
    const rest = `${text.slice(0, index)} ${text.slice(index + all.length)}`.replace(/^[\s,]+|[\s,]+$/g, '')
    if (denied !== undefined) return { rest, denied }
  }
  return { rest: text }
}
