/**
 * Looks up the texts for forms and buttons in English/Spanish tables. Most arguments mean the same in every command, so
 * all commands share these tables.
 *
 * A plain key such as `node` applies to all commands. A key such as `ha:node` only applies to commands that start with
 * `ha`, and the longest matching prefix wins.
 */
import type { Language } from '../../core/language.ts'

export type Wordings = Readonly<Record<string, readonly [english: string, spanish: string]>>

/** Returns the text stored under exactly this key, or `undefined` if there is none. */
export function readWording(table: Wordings, key: string, language: Language): string | undefined {
  return Object.hasOwn(table, key) ? table[key]![language === 'en' ? 0 : 1] : undefined
}

/**
 * Returns the most specific text for `key`. For `vm disk add`, it tries the prefixes `vm disk add`, `vm disk` and `vm`,
 * and then the plain key.
 * @param file the path of the command's file, such as `vm disk add`
 */
export function findWording(table: Wordings, file: string, key: string, language: Language): string | undefined {
  for (const words = file.split(' '); words.length > 0; words.pop()) {
    const wording = readWording(table, `${words.join(' ')}:${key}`, language)
    if (wording !== undefined) return wording
  }
  return readWording(table, key, language)
}

export const capitalize = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1)
