/**
 * Recognizes references to past days in a free-text message, such as "yesterday's backup", "al lunes" or "3 days ago".
 * The natural-language resolver uses this to fill a command's `day:` argument, for example.
 */
import { normalizeWord } from '../../core/normalize-word.ts'
import { parseDay } from '../../core/values/day.ts'
import { findPeriodWord } from '../../core/values/period-words.ts'
import type { Word } from './words.ts'

const maxWordsOfDay = 4

/** Turns "yesterday's" and "yesterdays" into "yesterday". */
const withoutPossessive = (text: string): string => text.replace(/['’]s$/i, '').replace(/(?<=day)s$/i, '')

/**
 * Returns whether a word refers to a past day or period, such as "yesterday" or "last week". "Today" doesn't count,
 * because users say it about any change.
 */
export function isPastDay({ text, thing, term }: Word): boolean {
  // `regular` is the term for recurrence, such as "every" or "weekly".
  if (term === 'regular' || (thing && thing.kind !== 'time')) return false

  const period = findPeriodWord(text)
  return period === undefined ? parseDay(withoutPossessive(text)) !== undefined : period !== 'today'
}

/** Returns the longest sequence of words that denotes one day, along with the text to pass as `day:`. */
export function findPastDay(words: readonly Word[]): { words: Word[]; day: string } | undefined {
  for (let length = Math.min(maxWordsOfDay, words.length); length > 0; length--) {
    for (let first = 0; first + length <= words.length; first++) {
      const run = words.slice(first, first + length)
      const day = normalizeWord(withoutPossessive(run.map(({ text }) => text).join(' ')))

      // A duration without "ago" isn't a past day. "In 3 days" and "for 3 days" refer to the future.
      const isBareDuration = length === 1 && run[0]!.thing?.kind === 'duration'
      const isName = run.some(({ thing }) => thing?.guest !== undefined)
      // Skip a run that starts with "on" or "the". A shorter run finds the same day without that word.
      if (!isBareDuration && !isName && !/^(?:on|the|el) /.test(day) && parseDay(day)) return { words: run, day }
    }
  }
  return undefined
}

/** Returns whether a word refers to a past day or to a graph's time span, such as "weekly". */
export const isPeriod = (word: Word): boolean =>
  isPastDay(word) || /^(?:year|yearly|weekly|monthly|ano|anual|semanal|mensual)$/.test(normalizeWord(word.text))
