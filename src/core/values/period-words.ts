/** Recognizes English and Spanish phrases for a recent period of time, such as `yesterday` or `last week`. */
import { normalizeWord } from '../normalize-word.ts'

export type PeriodWord = 'today' | 'yesterday' | 'last-night' | 'weekend' | 'day-before-yesterday' | '7d' | '30d'

const spellings: readonly (readonly [PeriodWord, RegExp])[] = [
  ['today', /^(?:todays?|this morning|hoy|esta manana)$/],
  ['yesterday', /^(?:yesterdays?|ayer)$/],
  ['day-before-yesterday', /^(?:day before yesterday|anteayer|antier)$/],
  ['last-night', /^(?:last nights?|overnight|night|anoche|(?:la |esta )?(?:noche|madrugada))$/],
  ['weekend', /^(?:(?:the |this |last )?weekend|(?:el |este )?(?:fin de semana|finde))$/],
  ['7d', /^(?:(?:this |last )?week|lately|recently|(?:la |esta )?semana(?: pasada)?|ultimamente)$/],
  ['30d', /^(?:(?:this |last )?month|last time|(?:el |este )?mes(?: pasado)?|ultima vez)$/],
]

/**
 * Returns the period that the text refers to, if any. `anoche`, `last-night` and `Last Night` all give `last-night`.
 */
export function findPeriodWord(text: string): PeriodWord | undefined {
  const normalized = normalizeWord(text.trim())
    .replace(/['’]/g, '')
    .replace(/[\s_-]+/g, ' ')
  return spellings.find(([, spelling]) => spelling.test(normalized))?.[0]
}
