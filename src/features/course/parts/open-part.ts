/** Chooses what the `learn` commands act on: the guided part of the open lesson, its challenge, or the exam. */
import type { Language } from '../../../core/language.ts'
import type { Services } from '../../../core/services.ts'
import type { LessonView, Transcript } from '../classroom/student.ts'
import { examPart } from '../exam/exam-part.ts'
import type { Lesson } from '../lesson.ts'
import { findOpenLesson, requireStudent } from '../progress.ts'
import { challengePart, findChallenge } from './challenge.ts'
import { guidedPart } from './guided.ts'
import type { CoursePart } from './part.ts'

/** A challenge that the teacher has taken out of its file falls back to the guided part. */
function choosePart(progress: Transcript, lessons: readonly Lesson[]): CoursePart {
  if (progress.part === 'exam') return examPart

  const hasChallenge = findChallenge(progress, lessons, findOpenLesson(progress, lessons)) !== undefined
  return progress.part === 'challenge' && hasChallenge ? challengePart : guidedPart
}

/** @throws UserError `course-off` */
export function requireOpenPart(services: Services): CoursePart {
  const student = requireStudent(services)
  return choosePart(student.progress(), student.lessons)
}

/** There is no view before the first lesson. */
export function viewOpenPart(
  progress: Transcript,
  lessons: readonly Lesson[],
  language: Language,
): LessonView | undefined {
  return choosePart(progress, lessons).view(progress, lessons, language)
}
