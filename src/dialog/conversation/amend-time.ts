/**
 * Moves the time of a short line into the request before it.
 *
 * What the new time does not say stays: after "saturday at 10pm", "11pm" keeps the day, and after "a las 10 de la noche",
 * "a las 11" keeps the night.
 */

import type { Request } from '../../core/conversation.ts'
import { normalizeWord } from '../../core/normalize-word.ts'
import { takesAt } from '../../syntax/at-argument.ts'
import { hasTerm } from '../resolver/lexicon.ts'
import { findTimeOfChange } from '../resolver/time-of-change.ts'
import type { Resolver } from './completion.ts'

const dayPattern =
  /\b(?:(?:on|next|this|el|este) )?(?:today|tonight|tomorrow|hoy|esta noche|(?:pasado )?(?<!la )ma[nñ]ana|(?:mon|tues|wednes|thurs|fri|satur|sun)day|sat|sun|lunes|martes|mi[eé]rcoles|jueves|viernes|s[aá]bado|domingo)\b/i
const delayPattern = /^(?:in|en|dentro de) /i
const hourPattern = /^(?:(?:at|a las?|para las?) )?([012]?\d(?::\d\d)?)[.!]?$/i
const nowPattern = /(?<!not |por )\b(?:now|right away|immediately|ahora|ahorita|ya|de una vez|de inmediato)\b(?! no\b)/

const lastAmbiguousHour = 12

/**
 * @param line as it was typed
 * @param rest the line without words such as "sorry"
 * @returns the new time, none for now, and what else the line says; undefined if the line has no time
 */
export function amendTime(
  { line, rest }: { line: string; rest: string },
  { at: old = '', values, path }: Request,
  reader: Resolver,
): { at: string | undefined; rest: string } | undefined {
  if (!takesAt(reader.readRequest({ path, values }).entry.command)) return undefined

  const hour = hourPattern.exec(rest)?.[1]
  const mayBeAmount = hour === rest && ['cores', 'memory', 'size'].some((name) => name in values)
  if (hour !== undefined && /\d/.test(old) && !mayBeAmount) return { at: replaceHour(old, hour), rest: '' }

  const said = reader.read(rest)
  const time = findTimeOfChange(said)
  if (time) return { at: joinTime(time.at, old), rest: time.rest }

  const isOnlyNow =
    nowPattern.test(normalizeWord(line)) && said.words.every((word) => hasTerm(word, 'filler', 'please'))
  return old !== '' && isOnlyNow ? { at: undefined, rest: '' } : undefined
}

function replaceHour(at: string, hour: string): string {
  const isUnambiguous = Number.parseInt(hour, 10) > lastAmbiguousHour && !delayPattern.test(at)
  if (isUnambiguous) return joinTime(hour.includes(':') ? hour : `${hour}:00`, at)
  return at.replace(/\d+(:\d\d)?/, (_, minutes) => (minutes && !hour.includes(':') ? `${hour}:00` : hour))
}

function joinTime(at: string, oldAt: string): string {
  const isWhole = delayPattern.test(at) || delayPattern.test(oldAt) || /^(?:tonight|esta noche)$/i.test(at)
  if (isWhole) return at

  const [day] = dayPattern.exec(at) ?? []
  const [oldDay = ''] = dayPattern.exec(oldAt) ?? []
  if (day === undefined) return `${oldDay} ${at}`.trim()
  return day === at ? `${day} ${oldAt.replace(dayPattern, '').trim()}`.trim() : at
}
