/**
 * Selects the handlers for `learn start`, `check`, `hint` and `reset`. What these commands do depends on the part of
 * the course that the student has open: a lesson's guided part, its challenge, or the exam.
 */
import type { Language } from '../../../core/language.ts'
import type { Services } from '../../../core/services.ts'
import type { LessonView, Transcript } from '../classroom/student.ts'
import { examPart } from '../exam/exam-part.ts'
import type { Lesson } from '../lesson.ts'
import { findOpenLesson, requireStudent } from '../progress.ts'
import { challengePart, findChallenge } from './challenge.ts'
import { guidedPart } from './guided.ts'
import type { CoursePart } from './part.ts'

/** Falls back to the guided part if the teacher has removed the open challenge from the lesson file. */
function choosePart(progress: Transcript, lessons: readonly Lesson[]): CoursePart {
  if (progress.part === 'exam') return examPart

  const hasChallenge = findChallenge(progress, lessons, findOpenLesson(progress, lessons)) !== undefined
  return progress.part === 'challenge' && hasChallenge ? challengePart : guidedPart
}

/**
 * Returns the handlers for the part that the calling student has open.
 * @throws UserError `course-off`
 */
export function requireOpenPart(services: Services): CoursePart {
  const student = requireStudent(services)
  return choosePart(student.progress(), student.lessons)
}

/** Returns the web page's view of the open part, or `undefined` if the student hasn't started anything yet. */
export function viewOpenPart(
  progress: Transcript,
  lessons: readonly Lesson[],
  language: Language,
): LessonView | undefined {
  return choosePart(progress, lessons).view(progress, lessons, language)
}
