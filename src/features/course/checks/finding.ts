/** Defines findings, which the checks of the Proxmox course return for each part of a goal that isn't met yet. */
import { interpolateUnchecked } from '../../../core/language.ts'
import type { Placeholders, ValuesOf } from '../../../core/placeholders.ts'
import type { LessonText } from '../lesson.ts'
import { findingTexts } from './texts.ts'

/**
 * Something that the student still has to do. `says` describes the problem without giving away the solution, and
 * `commands` is only revealed by the last hint.
 */
export interface GoalFinding {
  says: LessonText
  /** The commands that would fix it, in English and without `/pve`. Empty if the student only has to wait. */
  commands: readonly string[]
}

type Texts = typeof findingTexts.en

/**
 * Creates a finding from the text with the key `code`, in both languages.
 * @example missing('stopped', { name: 'web1' }, 'vm start web1') // "web1 is not running."
 */
export function missing<Code extends keyof Texts>(
  code: Code,
  values: ValuesOf<Placeholders<Texts[Code]>>,
  ...commands: string[]
): GoalFinding {
  // No placeholder check is needed, because the signature already ties `values` to the text for `code`.
  return {
    says: {
      en: interpolateUnchecked(findingTexts.en[code], values),
      es: interpolateUnchecked(findingTexts.es[code], values),
    },
    commands,
  }
}
