/**
 * Finds the time for which a sentence asks for its change: "reboot web tonight", "apaga db en 2 horas".
 *
 * The longest run of words that parses as a future time becomes the value of `at:`, and the rest is interpreted without
 * it. Not every time is such a time: "the backup of monday" names a backup, and "restart web, it crashed at 2am" gives
 * a reason. The words before the time and the tense of its clause tell these apart.
 */

import { normalizeWord } from '../../core/normalize-word.ts'
import { parseDurationMs } from '../../core/values/duration.ts'
import { parseLaterTime } from '../../core/values/later-time.ts'
import { hasTerm, isGrammar } from './lexicon.ts'
import type { Sentence } from './sentence.ts'
import type { Word } from './words.ts'

export interface TimeOfChange {
  /** The value for `at:`, in the person's own words. */
  at: string
  /** The sentence without its time. */
  rest: string
  /** It stands in a clause that says something else too, so it may not be about the change: "drain pve3, the fan comes at 5pm". */
  isInOtherClause: boolean
}

const maxWordsOfTime = 12

/** Words that are about a time, also if they name none exactly: "in a few hours", "en la tarde". */
const timeWordPattern = new RegExp(
  `^(?:${[
    'hours?|horas?|minutes?|minutos?|days|dias|weeks|semanas|lunch|almuerzo',
    'morning|afternoon|evening|night|midnight|tonite|tarde|noche|medianoche|madrugada',
    String.raw`[\d-]*t?\d+:\d+z?|\d+(?:[ap]m|st|nd|rd|th)|\d+[/-]\d+(?:[/-]\d+)?|(?:at|hora|a-las|cuando)[:=].*`,
  ].join('|')})$`,
)

/** What may stand before a time without being a part of it. */
const introductionPattern =
  /^(?:(?:--)?(?:at|hora|a-las|cu[aá]ndo)[:=] ?|--(?:at|hora) |(?:for|para) )?(?:at |a las? )?/i

/** After these, a time is a limit, a repetition or the name of something: "until 2am", "the backup of monday". */
const otherUsePattern =
  /(?:^| )(?:until|till|before|after|by|since|from|of|to|last|every|each|hasta|desde|del?|al|cada|los)(?: (?:the|el|las?))?$/

/** "Schedule a reboot" says no more than the time does. */
const schedulingPattern = /(?<=^|\s)(?:schedule|programa|programe|programar|agenda|agendar)(?=\s)/i

/** It begins only at the first mark of a run, so that a long run is read once. */
const finalPunctuationPattern = /(?<![,.;!?])[,.;!?]*$/

export const speaksOfTime = (word: Word): boolean =>
  word.term === 'later' || word.thing?.kind === 'time' || word.thing?.kind === 'duration' || isLooseTimeWord(word)

/** A name in the cluster is no time, whatever it looks like. As the first word, "morning" greets. */
export const isLooseTimeWord = ({ text, thing, term, endIndex }: Word): boolean =>
  (term !== 'hello' || endIndex > text.length + 1) &&
  (thing === undefined || thing.kind === 'pair') &&
  timeWordPattern.test(normalizeWord(text))

/** These have the term `later`, but name no time: "restart web, it will help". */
export const futureVerbPattern = /^(?:will|i'?ll|go|plan|about|voy|van?|pienso)/

/** Whether a word outside the clause of the order puts the order off: "restart web, but only after midnight". */
export function postpones(word: Word, { words, requested }: Sentence): boolean {
  const namesTime = speaksOfTime(word) && !futureVerbPattern.test(normalizeWord(word.text))
  return namesTime && requested.has(word) && !isInPastClause(word.endIndex, words)
}

/** The longest run of words that is a time to come. */
export function findTimeOfChange({ text, words }: Sentence): TimeOfChange | undefined {
  if (!words.some(speaksOfTime)) return undefined

  const names = words.filter(({ thing }) => thing?.guest || thing?.kind === 'node').map((word) => word.text)
  const pieces = [...text.matchAll(/\S+/g)]

  for (let length = Math.min(maxWordsOfTime, pieces.length); length > 0; length--) {
    for (let first = 0; first + length <= pieces.length; first++) {
      const run = pieces.slice(first, first + length).map(([piece]) => piece)
      const at = run.some((piece) => names.includes(piece)) ? undefined : readTime(run.join(' '))
      if (at === undefined) continue

      const before = text.slice(0, pieces[first]!.index).trimEnd()
      const last = pieces[first + length - 1]!
      const endIndex = last.index + last[0].length
      if (otherUsePattern.test(normalizeWord(before)) || isInPastClause(endIndex, words)) return undefined

      // The punctuation stays, since it separates the clauses around the time.
      const punctuation = finalPunctuationPattern.exec(last[0])![0]
      const rest = `${before}${punctuation}${text.slice(endIndex)}`.replace(schedulingPattern, '')
      return { at, rest, isInOtherClause: isInOtherClause(before.length, endIndex, words) }
    }
  }
  return undefined
}

function readTime(run: string): string | undefined {
  const typed = run.replace(finalPunctuationPattern, '').replace(/["“”«»¿¡]/g, '')
  const at = typed.replace(introductionPattern, '')

  // Only "at" makes an hour of `6` or `22h`, and "on saturdays" is more than one time.
  const isNumber = /^[\d.]+$/.test(at) || parseDurationMs(at) !== undefined
  const isIntroduced = /^(?!for |para )/i.test(typed) && at !== typed
  if ((isNumber && !isIntroduced) || /\b(?:sabados|domingos|[a-z]{3,}days)\b/.test(normalizeWord(at))) return undefined

  const time = parseLaterTime(at)
  // Without a time of day, "set 4" would be the fourth of September.
  if (!time || (time.kind === 'day-alone' && /\d/.test(at))) return undefined
  return /^\d+$/.test(at) ? `${at}:00` : at
}

/** The clause in which a place of the sentence lies. */
const findClauseAt = (index: number, words: readonly Word[]): number | undefined =>
  (words.find(({ endIndex }) => endIndex >= index) ?? words.at(-1))?.clause

function isInOtherClause(startIndex: number, endIndex: number, words: readonly Word[]): boolean {
  const clause = findClauseAt(endIndex, words)
  const others = words.filter(
    (word) => word.clause === clause && (word.endIndex <= startIndex || word.endIndex > endIndex),
  )

  const order = words.find((word) => word.form === 'imperative')
  const isClauseOfOrder = order === undefined || order.clause === clause
  return !isClauseOfOrder && others.some(({ term }) => !isGrammar(term))
}

/** In "restart web, it crashed at 2am" the time belongs to the reason. */
function isInPastClause(endIndex: number, words: readonly Word[]): boolean {
  const clause = findClauseAt(endIndex, words)
  return words.some((word) => word.clause === clause && tellsOfPast(word))
}

function tellsOfPast({ term, form, text }: Word): boolean {
  // "Madrugada" is a word of the past, and also the hours in which people plan their work.
  if (term === 'past') return normalizeWord(text) !== 'madrugada'

  const isPastFailure = hasTerm({ term }, 'down', 'trouble', 'failed') && /(?:ed|ó|yo)$/i.test(text)
  return form === 'past' || isPastFailure
}
