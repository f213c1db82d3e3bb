import type { CommandStrings, Plan, PlanContext } from '../../../core/command.ts'
import type { Language } from '../../../core/language.ts'
import type { LessonView, Transcript } from '../classroom/student.ts'
import type { Lesson } from '../lesson.ts'

export type PartContext = Pick<PlanContext<unknown, CommandStrings>, 'caller' | 'services'>

/** The guided part of a lesson, its challenge, or the exam. The `learn` commands act on the one that is open. */
export interface CoursePart {
  /** `learn start` */
  show(context: PartContext): Plan | Promise<Plan>
  /** `learn check` */
  check(context: PartContext): Plan | Promise<Plan>
  /** `learn hint` */
  hint(context: PartContext): Plan | Promise<Plan>
  /** `learn reset` */
  reset(context: PartContext): Plan | Promise<Plan>
  /** What the page shows next to the chat. */
  view(progress: Transcript, lessons: readonly Lesson[], language: Language): LessonView | undefined
}
