/** Parses yes/no values in English or Spanish, ignoring case and accents. */
import { normalizeWord } from '../normalize-word.ts'

const booleans: ReadonlyMap<string, boolean> = new Map([
  ...['true', 'yes', 'on', '1', 'si', 'verdadero'].map((word) => [word, true] as const),
  ...['false', 'no', 'off', '0', 'falso'].map((word) => [word, false] as const),
])

export const parseBoolean = (text: string): boolean | undefined => booleans.get(normalizeWord(text.trim()))
