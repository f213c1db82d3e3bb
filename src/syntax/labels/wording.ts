/**
 * Looks up the words of forms and buttons. Most arguments mean the same in all commands, so their words stand in shared tables.
 *
 * A key such as `node` holds for all commands. `ha:node` holds for those that begin with `ha`, and the longest beginning wins.
 */
import type { Language } from '../../core/language.ts'

export type Wordings = Readonly<Record<string, readonly [english: string, spanish: string]>>

export function readWording(table: Wordings, key: string, language: Language): string | undefined {
  return Object.hasOwn(table, key) ? table[key]![language === 'en' ? 0 : 1] : undefined
}

/** @param file the path of the command's file, such as `vm disk add` */
export function findWording(table: Wordings, file: string, key: string, language: Language): string | undefined {
  for (const words = file.split(' '); words.length > 0; words.pop()) {
    const wording = readWording(table, `${words.join(' ')}:${key}`, language)
    if (wording !== undefined) return wording
  }
  return readWording(table, key, language)
}

export const capitalize = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1)
