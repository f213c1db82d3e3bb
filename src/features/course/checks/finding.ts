import { interpolate } from '../../../core/language.ts'
import type { Values } from '../../../core/placeholders.ts'
import type { Text } from '../lesson.ts'
import { findingTexts } from './texts.ts'

/** Something that is missing from a goal. Its sentence names no command of the task: only the last hint shows `commands`. */
export interface Finding {
  says: Text
  /** What would supply it, in English and without `/pve`. It is empty where the student only has to wait. */
  commands: readonly string[]
}

export function missing(code: keyof typeof findingTexts.en, values: Values, ...commands: string[]): Finding {
  return {
    says: { en: interpolate(findingTexts.en[code], values), es: interpolate(findingTexts.es[code], values) },
    commands,
  }
}
