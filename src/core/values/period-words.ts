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

/** Reads `anoche`, `last-night` or `Last Night` as `last-night`. */
export function findPeriodWord(text: string): PeriodWord | undefined {
  const written = normalizeWord(text.trim())
    .replace(/['’]/g, '')
    .replace(/[\s_-]+/g, ' ')
  return spellings.find(([, spelling]) => spelling.test(written))?.[0]
}
