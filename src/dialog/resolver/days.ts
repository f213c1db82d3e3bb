/** Finds the past day that a sentence names, as in "yesterday's backup", "al lunes" or "3 days ago". */
import { normalizeWord } from '../../core/normalize-word.ts'
import { parseDay } from '../../core/values/day.ts'
import { findPeriodWord } from '../../core/values/period-words.ts'
import type { Word } from './words.ts'

const maxWordsOfDay = 4

const withoutPossessive = (text: string): string => text.replace(/['’]s$/i, '').replace(/(?<=day)s$/i, '')

/** Also a period that is no single day, such as "last week". "Today" is left out, because people say it of any change. */
export function isPastDay({ text, thing, term }: Word): boolean {
  if (term === 'regular' || (thing && thing.kind !== 'time')) return false

  const period = findPeriodWord(text)
  return period === undefined ? parseDay(withoutPossessive(text)) !== undefined : period !== 'today'
}

/** The longest run of words that is one day, and that day as `day:` takes it. */
export function findPastDay(words: readonly Word[]): { words: Word[]; day: string } | undefined {
  for (let length = Math.min(maxWordsOfDay, words.length); length > 0; length--) {
    for (let first = 0; first + length <= words.length; first++) {
      const run = words.slice(first, first + length)
      const day = normalizeWord(withoutPossessive(run.map(({ text }) => text).join(' ')))

      // "In 3 days" and "for 3 days" lie ahead.
      const isBareDuration = length === 1 && run[0]!.thing?.kind === 'duration'
      const isName = run.some(({ thing }) => thing?.guest !== undefined)
      if (!isBareDuration && !isName && !/^(?:on|the|el) /.test(day) && parseDay(day)) return { words: run, day }
    }
  }
  return undefined
}

/** A past day, or the length of a graph. */
export const isPeriod = (word: Word): boolean =>
  isPastDay(word) || /^(?:year|yearly|weekly|monthly|ano|anual|semanal|mensual)$/.test(normalizeWord(word.text))
