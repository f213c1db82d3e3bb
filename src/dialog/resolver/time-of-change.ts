/**
 * Finds the time at which a free-text request wants its change to run, as in "reboot web tonight" or "apaga db en 2
 * horas".
 *
 * The longest sequence of words that parses as a future time becomes the value of `at:`, and the rest of the sentence
 * is interpreted without it. Not every time is a schedule, though. "The backup of monday" identifies a backup, and
 * "restart web, it crashed at 2am" gives a reason. We detect those from the words before the time and the tense of its
 * clause.
 */

import { normalizeWord } from '../../core/normalize-word.ts'
import { parseDurationMs } from '../../core/values/duration.ts'
import { parseLaterTime } from '../../core/values/later-time.ts'
import { hasTerm, isGrammar } from './lexicon.ts'
import type { Sentence } from './sentence.ts'
import type { Word } from './words.ts'

export interface TimeOfChange {
  /** The value for `at:`, in the user's own words. */
  at: string
  /** The sentence with the time removed. */
  rest: string
  /**
   * Whether the time is in a separate clause with other content, so it may not be about the change. An example is
   * "drain pve3, the fan comes at 5pm".
   */
  isInOtherClause: boolean
}

const maxWordsOfTime = 12

/** Matches a word that is about time even if it isn't a complete time, such as "hours", "tarde", "5pm" or "12/24". */
const timeWordPattern = new RegExp(
  `^(?:${[
    'hours?|horas?|minutes?|minutos?|days|dias|weeks|semanas|lunch|almuerzo',
    'morning|afternoon|evening|night|midnight|tonite|tarde|noche|medianoche|madrugada',
    String.raw`[\d-]*t?\d+:\d+z?|\d+(?:[ap]m|st|nd|rd|th)|\d+[/-]\d+(?:[/-]\d+)?|(?:at|hora|a-las|cuando)[:=].*`,
  ].join('|')})$`,
)

/** Matches a prefix that introduces a time but isn't part of it, such as `at:`, "at" or "para las". */
const introductionPattern =
  /^(?:(?:--)?(?:at|hora|a-las|cu[aá]ndo)[:=] ?|--(?:at|hora) |(?:for|para) )?(?:at |a las? )?/i

/**
 * Matches a text whose last word makes the following time a deadline, a recurrence or a description, as in "until 2am"
 * or "the backup of monday".
 */
const otherUsePattern =
  /(?:^| )(?:until|till|before|after|by|since|from|of|to|last|every|each|hasta|desde|del?|al|cada|los)(?: (?:the|el|las?))?$/

/** Matches the verb in "schedule a reboot", which we remove along with the time because it adds nothing. */
const schedulingPattern = /(?<=^|\s)(?:schedule|programa|programe|programar|agenda|agendar)(?=\s)/i

/** Matches trailing punctuation. The lookbehind stops the match from being retried at every mark of a long run. */
const finalPunctuationPattern = /(?<![,.;!?])[,.;!?]*$/

export const speaksOfTime = (word: Word): boolean =>
  word.term === 'later' || word.thing?.kind === 'time' || word.thing?.kind === 'duration' || isLooseTimeWord(word)

/**
 * Returns whether a word looks time-related. Names in the cluster never count, and neither does "morning" as an opening
 * greeting.
 */
export const isLooseTimeWord = ({ text, thing, term, endIndex }: Word): boolean =>
  // `endIndex` is at most the word's length plus one punctuation mark if the word opens the message.
  (term !== 'hello' || endIndex > text.length + 1) &&
  (thing === undefined || thing.kind === 'pair') &&
  timeWordPattern.test(normalizeWord(text))

/** Matches words that have the term `later` but only mark the future tense, as in "restart web, it will help". */
export const futureVerbPattern = /^(?:will|i'?ll|go|plan|about|voy|van?|pienso)/

/** Returns whether a word in a side clause postpones the request, as in "restart web, but only after midnight". */
export function postpones(word: Word, { words, requested }: Sentence): boolean {
  const namesTime = speaksOfTime(word) && !futureVerbPattern.test(normalizeWord(word.text))
  return namesTime && requested.has(word) && !isInPastClause(word.endIndex, words)
}

/** Returns the time for which the sentence schedules its change, or `undefined` if it has none. */
export function findTimeOfChange({ text, words }: Sentence): TimeOfChange | undefined {
  if (!words.some(speaksOfTime)) return undefined

  const names = words.filter(({ thing }) => thing?.guest || thing?.kind === 'node').map((word) => word.text)
  const pieces = [...text.matchAll(/\S+/g)]

  // Try every sequence of words, longest first. Skip those that contain the name of a guest or node.
  for (let length = Math.min(maxWordsOfTime, pieces.length); length > 0; length--) {
    for (let first = 0; first + length <= pieces.length; first++) {
      const run = pieces.slice(first, first + length).map(([piece]) => piece)
      const at = run.some((piece) => names.includes(piece)) ? undefined : readTime(run.join(' '))
      if (at === undefined) continue

      const before = text.slice(0, pieces[first]!.index).trimEnd()
      const last = pieces[first + length - 1]!
      const endIndex = last.index + last[0].length
      if (otherUsePattern.test(normalizeWord(before)) || isInPastClause(endIndex, words)) return undefined

      // Keep the punctuation, since it separates the clauses around the time.
      const punctuation = finalPunctuationPattern.exec(last[0])![0]
      const rest = `${before}${punctuation}${text.slice(endIndex)}`.replace(schedulingPattern, '')
      return { at, rest, isInOtherClause: isInOtherClause(before.length, endIndex, words) }
    }
  }
  return undefined
}

/** Returns the text as a value for `at:` if it is a single future time, and otherwise `undefined`. */
function readTime(run: string): string | undefined {
  const typed = run.replace(finalPunctuationPattern, '').replace(/["“”«»¿¡]/g, '')
  const at = typed.replace(introductionPattern, '')

  // `6` or `22h` is only a time of day after "at". Plural weekdays such as "saturdays" aren't a single time.
  const isNumber = /^[\d.]+$/.test(at) || parseDurationMs(at) !== undefined
  // The time is "introduced" if we removed a prefix such as "at". "For" doesn't count, since "for 2h" is a duration.
  const isIntroduced = /^(?!for |para )/i.test(typed) && at !== typed
  if ((isNumber && !isIntroduced) || /\b(?:sabados|domingos|[a-z]{3,}days)\b/.test(normalizeWord(at))) return undefined

  const time = parseLaterTime(at)
  // Reject a date without a time of day, or "set 4" would be read as September 4.
  if (!time || (time.kind === 'day-alone' && /\d/.test(at))) return undefined
  return /^\d+$/.test(at) ? `${at}:00` : at
}

/** Returns the number of the clause at a character position. */
const findClauseAt = (index: number, words: readonly Word[]): number | undefined =>
  (words.find(({ endIndex }) => endIndex >= index) ?? words.at(-1))?.clause

function isInOtherClause(startIndex: number, endIndex: number, words: readonly Word[]): boolean {
  const clause = findClauseAt(endIndex, words)
  const others = words.filter(
    (word) => word.clause === clause && (word.endIndex <= startIndex || word.endIndex > endIndex),
  )

  const imperative = words.find((word) => word.form === 'imperative')
  const isMainClause = imperative === undefined || imperative.clause === clause
  return !isMainClause && others.some(({ term }) => !isGrammar(term))
}

/** Returns whether the clause at this position is about the past, as in "restart web, it crashed at 2am". */
function isInPastClause(endIndex: number, words: readonly Word[]): boolean {
  const clause = findClauseAt(endIndex, words)
  return words.some((word) => word.clause === clause && refersToPast(word))
}

function refersToPast({ term, form, text }: Word): boolean {
  // "Madrugada" (early morning) has the term `past`, but is also a common time to schedule work for.
  if (term === 'past') return normalizeWord(text) !== 'madrugada'

  const isPastFailure = hasTerm({ term }, 'down', 'trouble', 'failed') && /(?:ed|ó|yo)$/i.test(text)
  return form === 'past' || isPastFailure
}
