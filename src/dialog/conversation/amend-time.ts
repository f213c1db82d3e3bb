/**
 * Applies a follow-up message that changes when the previous request should run, such as "no, 11pm" after "reboot web1
 * saturday at 10pm".
 *
 * Whatever the follow-up doesn't mention is kept. In that example, the day is still Saturday. Similarly, "a las 11"
 * after "a las 10 de la noche" is still at night.
 */

import type { Request } from '../../core/conversation.ts'
import { normalizeWord } from '../../core/normalize-word.ts'
import { takesAt } from '../../syntax/at-argument.ts'
import { hasTerm } from '../resolver/lexicon.ts'
import { findTimeOfChange } from '../resolver/time-of-change.ts'
import type { Resolver } from './completion.ts'

/** Matches a day in English or Spanish, such as "tomorrow", "on saturday" or "el lunes". */
const dayPattern =
  /\b(?:(?:on|next|this|el|este) )?(?:today|tonight|tomorrow|hoy|esta noche|(?:pasado )?(?<!la )ma[nñ]ana|(?:mon|tues|wednes|thurs|fri|satur|sun)day|sat|sun|lunes|martes|mi[eé]rcoles|jueves|viernes|s[aá]bado|domingo)\b/i
/** Matches the start of a relative time, such as "in 2 hours". */
const delayPattern = /^(?:in|en|dentro de) /i
/** Matches a text that is only an hour, such as "11", "at 11:30" or "a las 11", and captures the time. */
const hourPattern = /^(?:(?:at|a las?|para las?) )?([012]?\d(?::\d\d)?)[.!]?$/i
/** Matches "now" and its synonyms, but not "not now", "por ahora" or "ahora no". */
const nowPattern = /(?<!not |por )\b(?:now|right away|immediately|ahora|ahorita|ya|de una vez|de inmediato)\b(?! no\b)/

/** Hours up to this one may be a.m. or p.m. */
const lastAmbiguousHour = 12

/**
 * Returns the request's new time and the rest of the message, or `undefined` if the message has no time or the command
 * can't be scheduled. An `at` of `undefined` means "run it now".
 * @param line the message as it was typed
 * @param rest the message without words such as "sorry"
 */
export function amendTime(
  { line, rest }: { line: string; rest: string },
  { at: oldAt = '', values, path }: Request,
  reader: Resolver,
): { at: string | undefined; rest: string } | undefined {
  if (!takesAt(reader.readRequest({ path, values }).entry.command)) return undefined

  const hour = hourPattern.exec(rest)?.[1]
  // A bare number may be a new amount rather than an hour, if the request has one.
  const mayBeAmount = hour === rest && ['cores', 'memory', 'size'].some((name) => name in values)
  if (hour !== undefined && /\d/.test(oldAt) && !mayBeAmount) return { at: replaceHour(oldAt, hour), rest: '' }

  const sentence = reader.read(rest)
  const time = findTimeOfChange(sentence)
  if (time) return { at: joinTime(time.at, oldAt), rest: time.rest }

  const isOnlyNow =
    nowPattern.test(normalizeWord(line)) && sentence.words.every((word) => hasTerm(word, 'filler', 'please'))
  return oldAt !== '' && isOnlyNow ? { at: undefined, rest: '' } : undefined
}

/**
 * Replaces the hour in `at`. For example, 11 turns "saturday at 10pm" into "saturday at 11pm", and 23 into "saturday
 * 23:00".
 */
function replaceHour(at: string, hour: string): string {
  const isUnambiguous = Number.parseInt(hour, 10) > lastAmbiguousHour && !delayPattern.test(at)
  if (isUnambiguous) return joinTime(hour.includes(':') ? hour : `${hour}:00`, at)
  // Replace the first number. If the old time had minutes and the new one doesn't, "10:30" becomes "11:00".
  return at.replace(/\d+(:\d\d)?/, (_, minutes) => (minutes && !hour.includes(':') ? `${hour}:00` : hour))
}

/**
 * Combines a new time with the old one. A time without a day keeps the old day, and a bare day keeps the old time. A
 * relative time or "tonight" isn't combined.
 */
function joinTime(at: string, oldAt: string): string {
  const replacesOldTime = delayPattern.test(at) || delayPattern.test(oldAt) || /^(?:tonight|esta noche)$/i.test(at)
  if (replacesOldTime) return at

  const [day] = dayPattern.exec(at) ?? []
  const [oldDay = ''] = dayPattern.exec(oldAt) ?? []
  if (day === undefined) return `${oldDay} ${at}`.trim()
  return day === at ? `${day} ${oldAt.replace(dayPattern, '').trim()}`.trim() : at
}
