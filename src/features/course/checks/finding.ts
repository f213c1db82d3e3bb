import { interpolateUnchecked } from '../../../core/language.ts'
import type { Placeholders, ValuesOf } from '../../../core/placeholders.ts'
import type { LessonText } from '../lesson.ts'
import { findingTexts } from './texts.ts'

/** Something that is missing from a goal. Its sentence names no command of the task: only the last hint shows `commands`. */
export interface GoalFinding {
  says: LessonText
  /** What would supply it, in English and without `/pve`. It is empty where the student only has to wait. */
  commands: readonly string[]
}

type Texts = typeof findingTexts.en

export function missing<Code extends keyof Texts>(
  code: Code,
  values: ValuesOf<Placeholders<Texts[Code]>>,
  ...commands: string[]
): GoalFinding {
  // The signature has checked the values against the text of this code.
  return {
    says: {
      en: interpolateUnchecked(findingTexts.en[code], values),
      es: interpolateUnchecked(findingTexts.es[code], values),
    },
    commands,
  }
}
