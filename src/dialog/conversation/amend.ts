/**
 * Takes a line that is only values as a change to the request before it. After "give web1 4G", "no, 8G" changes its memory, and
 * "same for web2" its guest. The earlier words are not read again.
 */

import type { Request } from '../../core/conversation.ts'
import { normalizeWord } from '../../core/normalize-word.ts'
import { hasTerm, isGrammar } from '../resolver/lexicon.ts'
import { symptomTerms } from '../resolver/reasons.ts'
import { questionTerms } from '../resolver/sentence.ts'
import { looksLikeName, type Word } from '../resolver/words.ts'
import { amendTime } from './amend-time.ts'
import { type Manner, putValues } from './amend-values.ts'
import { type Reader, readComplete } from './completion.ts'
import { stripValueMarkers } from './markers.ts'

export interface Previous {
  request: Request
  /** It waits for an answer, or was refused. A value then amends it without "no" or "same for". */
  isOpen: boolean
}

export interface Amendment {
  request: Request
  /** It takes the place of the request before, and is no further one. */
  isCorrection: boolean
}

export function amend(line: string, { request, isOpen }: Previous, reader: Reader): Amendment | undefined {
  const before = reader.readRequest(request)
  const { rest: withoutDenied, denied } = dropDeniedValue(line, request)
  const { rest, relations } = stripValueMarkers(dropRemarks(withoutDenied, reader))
  const isMarked = relations.size > 0 || denied !== undefined || stripValueMarkers(line).relations.size > 0
  // "web1?" after an answer asks the same about web1.
  const asksAgain = line.endsWith('?') && !before.isChange
  if (!isMarked && !isOpen && !asksAgain) return undefined

  const timed = before.isChange ? amendTime({ line, rest }, request, reader) : undefined
  const sentence = reader.read(timed?.rest ?? rest)
  const [first] = sentence.words
  const isQuestion = hasTerm(first, ...questionTerms, 'be', 'show', 'list') && !/^(?:can|que)$/i.test(first!.text)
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
  return {
    request: {
      ...amended,
      unplaced: amended === request ? undefined : amended.unplaced,
      at: timed ? timed.at : request.at,
    },
    isCorrection,
  }
}

/** Drops "it hangs" from "by force, it hangs", and "db1 is there" from "db1 is there, do pve3 instead". */
function dropRemarks(text: string, reader: Reader): string {
  const isRemark = (clause: string): boolean => {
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
  const clauses = text.split(/(?<=[,.;!]) /)
  return (clauses.length > 1 && clauses.filter((clause) => !isRemark(clause)).join(' ')) || text
}

/** Drops "not web1" from "web2, not web1", if web1 is a value of the request. */
function dropDeniedValue(text: string, { values }: Request): { rest: string; denied?: string | undefined } {
  const denial =
    /\b(?:(?:and |y )?not?|instead of|rather than|without|sin|skip|forget|leave(?: out)?|en (?:vez|lugar) del?) (?:(?:the|to|on|in|el|la|al?|en) )?([\w-]+)(?: (?:gb|gigs|gigas|cores|nucleos|out))?|\b([\w-]{1,63}) no\b(?=,)/g
  const known = Object.values(values).flatMap((value) => value.toLowerCase().split(/(?:^|,)[+-]?/))

  for (const { 0: all, 1: after, 2: before, index } of normalizeWord(text).matchAll(denial)) {
    const word = (after ?? before!).replace(/(?<=^\d{1,5})gb?$/, '')
    const denied = known.find((value) => [value, value.replace(/(?<=\d)g$|[-.].*/, '')].includes(word))
    const rest = `${text.slice(0, index)} ${text.slice(index + all.length)}`.replace(/^[\s,]+|[\s,]+$/g, '')
    if (denied !== undefined) return { rest, denied }
  }
  return { rest: text }
}
