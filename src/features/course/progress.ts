/**
 * Reads and changes a student's progress through the lessons of the Proxmox course.
 *
 * A student has one simulated cluster, so only one part is open at a time: the guided part of a lesson, its challenge,
 * or the exam. Opening another replaces the cluster but keeps all results. Results are stored by the id of a lesson,
 * while students name lessons by their number, from 1.
 */
import { UserError } from '../../core/errors.ts'
import type { Services } from '../../core/services.ts'
import type { LessonResult, Student, Transcript } from './classroom/student.ts'
import { findRunningAttempt } from './exam/attempt.ts'
import type { Lesson, LessonTask } from './lesson.ts'

/** @throws UserError `course-off` */
export function requireStudent({ student }: Services): Student {
  if (!student) throw new UserError('course-off')
  return student
}

/** There is none before the first lesson, and after the teacher has removed the file of the open one. */
export const findOpenLesson = ({ lessonId }: Transcript, lessons: readonly Lesson[]): Lesson | undefined =>
  lessons.find(({ id }) => id === lessonId)

/** @throws UserError `no-lesson` */
export function requireOpenLesson(student: Student): Lesson {
  const lesson = findOpenLesson(student.progress(), student.lessons)
  if (!lesson) throw new UserError('no-lesson')
  return lesson
}

/** Finds the lesson with this number, or without one the open lesson. @throws UserError `no-such-lesson`, `no-lesson` */
export function requireLesson(student: Student, number: number | undefined): Lesson {
  if (number === undefined) return requireOpenLesson(student)

  const lesson = student.lessons[number - 1]
  if (!lesson) throw new UserError('no-such-lesson', { number, last: student.lessons.length })
  return lesson
}

/** Anything that replaces the cluster would end the exam. @throws UserError `exam-is-open` */
export function refuseDuringExam(progress: Transcript): void {
  if (findRunningAttempt(progress)) throw new UserError('exam-is-open')
}

export const lessonNumber = (lesson: Lesson, lessons: readonly Lesson[]): number => lessons.indexOf(lesson) + 1

export const listRequired = (lessons: readonly Lesson[]): Lesson[] => lessons.filter(({ isOptional }) => !isOptional)

export const resultOf = ({ results }: Transcript, { id }: Lesson): LessonResult =>
  results[id] ?? { checkCount: 0, hintCount: 0 }

/** A lesson is passed by its guided part. Its challenge gives the grade. */
export const hasPassed = (progress: Transcript, lesson: Lesson): boolean =>
  resultOf(progress, lesson).passedAt !== undefined

/** The next required lesson that is not passed, going on from the open one and then from the first. */
export function findNextLesson(progress: Transcript, lessons: readonly Lesson[]): Lesson | undefined {
  const openIndex = lessons.findIndex(({ id }) => id === progress.lessonId)
  const candidates = [...lessons.slice(openIndex + 1), ...lessons]
  return candidates.find((lesson) => !lesson.isOptional && !hasPassed(progress, lesson))
}

export async function saveResult(student: Student, lesson: Lesson, change: Partial<LessonResult>): Promise<void> {
  const progress = student.progress()
  const results = { ...progress.results, [lesson.id]: { ...resultOf(progress, lesson), ...change } }
  await student.saveProgress({ ...progress, results })
}

export const isOpen = (
  { lessonId, part = 'guided' }: Transcript,
  lesson: Lesson,
  wanted: Transcript['part'],
): boolean => lessonId === lesson.id && part === wanted

/** Replaces the student's cluster with the starting state of a part of a lesson. All results stay. */
export async function openPart(
  student: Student,
  lesson: Lesson,
  part: 'guided' | 'challenge',
  { start }: LessonTask,
): Promise<void> {
  await student.cluster.reset(start)
  await student.saveProgress({ ...student.progress(), lessonId: lesson.id, part, triedWeights: [] })
}
