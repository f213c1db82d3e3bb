/**
 * Reads and updates a student's progress through the Proxmox course. The stored progress is called a `Transcript`.
 *
 * Each student has a single simulated cluster, so only one part can be open at a time: a lesson's guided part, its
 * challenge, or the exam. Opening another part replaces the cluster but keeps all results. Results are stored by lesson
 * ID, whereas students refer to lessons by number, starting at 1.
 */
import { UserError } from '../../core/errors.ts'
import type { Services } from '../../core/services.ts'
import type { LessonResult, Student, Transcript } from './classroom/student.ts'
import { findRunningAttempt } from './exam/attempt.ts'
import type { Lesson, LessonTask } from './lesson.ts'

/**
 * Returns the student who is running the command.
 * @throws UserError `course-off` if the course isn't enabled.
 */
export function requireStudent({ student }: Services): Student {
  if (!student) throw new UserError('course-off')
  return student
}

/** Returns the open lesson, or `undefined` if none has been started or the teacher has removed its file. */
export const findOpenLesson = ({ lessonId }: Transcript, lessons: readonly Lesson[]): Lesson | undefined =>
  lessons.find(({ id }) => id === lessonId)

/**
 * Returns the open lesson.
 * @throws UserError `no-lesson`, or `lesson-not-loaded` if the teacher has removed its file
 */
export function requireOpenLesson(student: Student): Lesson {
  const progress = student.progress()
  if (progress.lessonId === undefined) throw new UserError('no-lesson')

  const lesson = findOpenLesson(progress, student.lessons)
  if (!lesson) throw new UserError('lesson-not-loaded')
  return lesson
}

/**
 * Returns the lesson with this number, or the open lesson if `number` is undefined.
 * @throws UserError `no-such-lesson`, `no-lesson`
 */
export function requireLesson(student: Student, number: number | undefined): Lesson {
  if (number === undefined) return requireOpenLesson(student)

  const lesson = student.lessons[number - 1]
  if (!lesson) throw new UserError('no-such-lesson', { number, last: student.lessons.length })
  return lesson
}

/**
 * Throws the `exam-is-open` user error during an exam. Call this before replacing the student's cluster, which would
 * end the exam.
 */
export function refuseDuringExam(progress: Transcript): void {
  if (findRunningAttempt(progress)) throw new UserError('exam-is-open')
}

export const lessonNumber = (lesson: Lesson, lessons: readonly Lesson[]): number => lessons.indexOf(lesson) + 1

export const listRequired = (lessons: readonly Lesson[]): Lesson[] => lessons.filter(({ isOptional }) => !isOptional)

export const resultOf = ({ results }: Transcript, { id }: Lesson): LessonResult =>
  results[id] ?? { checkCount: 0, hintCount: 0 }

/** Returns whether the student has passed the lesson's guided part. The challenge only affects the grade. */
export const hasPassed = (progress: Transcript, lesson: Lesson): boolean =>
  resultOf(progress, lesson).passedAt !== undefined

/** Finds the next required lesson that isn't passed yet, searching after the open lesson and then wrapping around. */
export function findNextLesson(progress: Transcript, lessons: readonly Lesson[]): Lesson | undefined {
  const openIndex = lessons.findIndex(({ id }) => id === progress.lessonId)
  const candidates = [...lessons.slice(openIndex + 1), ...lessons]
  return candidates.find((lesson) => !lesson.isOptional && !hasPassed(progress, lesson))
}

/** Merges `change` into the student's stored result for the lesson. */
export async function saveResult(student: Student, lesson: Lesson, change: Partial<LessonResult>): Promise<void> {
  const progress = student.progress()
  const results = { ...progress.results, [lesson.id]: { ...resultOf(progress, lesson), ...change } }
  await student.saveProgress({ ...progress, results })
}

/** Returns whether the student's cluster is currently set up for this part of this lesson. */
export const isOpen = (
  { lessonId, part = 'guided' }: Transcript,
  lesson: Lesson,
  wantedPart: Transcript['part'],
): boolean => lessonId === lesson.id && part === wantedPart

/** Opens a part of a lesson and resets the student's cluster to its starting state. All results are kept. */
export async function openPart(
  student: Student,
  lesson: Lesson,
  part: 'guided' | 'challenge',
  { start }: LessonTask,
): Promise<void> {
  await student.cluster.reset(start)
  // `triedWeights` are the attempts of `learn compare`. Clear them, so that earlier ones can't meet the new goal.
  await student.saveProgress({ ...student.progress(), lessonId: lesson.id, part, triedWeights: [] })
}
