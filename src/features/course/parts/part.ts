/**
 * The interface that each part of the Proxmox course implements: a lesson's guided part, its challenge, and the exam.
 */
import type { CommandStrings, Plan, PlanContext } from '../../../core/command.ts'
import type { Language } from '../../../core/language.ts'
import type { LessonView, Transcript } from '../classroom/student.ts'
import type { Lesson } from '../lesson.ts'

export type PartContext = Pick<PlanContext<unknown, CommandStrings>, 'caller' | 'services'>

/** The handlers of the `learn` commands for one part. Commands are dispatched to whichever part is open. */
export interface CoursePart {
  /** Handles `learn start`. */
  show(context: PartContext): Plan | Promise<Plan>
  /** Handles `learn check`. */
  check(context: PartContext): Plan | Promise<Plan>
  /** Handles `learn hint`. */
  hint(context: PartContext): Plan | Promise<Plan>
  /** Handles `learn reset`. */
  reset(context: PartContext): Plan | Promise<Plan>
  /** Returns what the web page shows next to the chat. */
  view(progress: Transcript, lessons: readonly Lesson[], language: Language): LessonView | undefined
}
