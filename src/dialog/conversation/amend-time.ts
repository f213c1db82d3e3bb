/**
 * Moves the time of a short line into the sentence before it.
 *
 * What the new time does not say stays: after "saturday at 10pm", "11pm" keeps the day, and after "a las 10 de la noche",
 * "a las 11" keeps the night.
 */

import { normalizeWord } from '../../core/normalize-word.ts'
import { likeliestOf } from '../resolver/interpret.ts'
import { findTimeOfChange } from '../resolver/time-of-change.ts'
import { append, isAmount, type Reader } from './completion.ts'

const dayPattern =
  /\b(?:(?:on|next|this|el|este) )?(?:today|tonight|tomorrow|hoy|esta noche|(?:pasado )?(?<!la )ma[nñ]ana|(?:mon|tues|wednes|thurs|fri|satur|sun)day|sat|sun|lunes|martes|mi[eé]rcoles|jueves|viernes|s[aá]bado|domingo)\b/i
const delayPattern = /^(?:in|en|dentro de) /i
const hourPattern = /^(?:(?:at|a las?|para las?) )?([012]?\d(?::\d\d)?)[.!]?$/i
const nowPattern = /(?<!not |por )\b(?:now|right away|immediately|ahora|ahorita|ya|de una vez|de inmediato)\b(?! no\b)/

const lastAmbiguousHour = 12

/**
 * @param line as it was typed
 * @param rest the line without words such as "sorry"
 * @returns the sentence with its new time, and what else the line says; undefined if the line has no time
 */
export function amendTime(
  { line, rest }: { line: string; rest: string },
  sentence: string,
  reader: Reader,
): { sentence: string; rest: string } | undefined {
  if (!likeliestOf(reader.interpret(sentence))?.isChange) return undefined

  const withTime = (text: string, at: string): string => append(text, `at:"${at}"`, reader)
  const before = reader.read(sentence)
  const old = findTimeOfChange(before)
  const hour = hourPattern.exec(rest)?.[1]
  const mayBeAmount = hour === rest && before.words.some(isAmount)
  if (old && hour !== undefined && /\d/.test(old.at) && !mayBeAmount) {
    return { sentence: withTime(old.rest, replaceHour(old.at, hour)), rest: '' }
  }

  const said = reader.read(rest)
  const time = findTimeOfChange(said)
  if (time) return { sentence: withTime(old?.rest ?? sentence, joinTime(time.at, old?.at ?? '')), rest: time.rest }

  const isOnlyNow =
    nowPattern.test(normalizeWord(line)) && said.words.every(({ term }) => ['filler', 'please'].includes(term))
  return old && isOnlyNow ? { sentence: old.rest, rest: '' } : undefined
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
