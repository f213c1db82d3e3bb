import { Refused } from '../../core/errors.ts'
import type { Services } from '../../core/services.ts'
import type { LessonResult, Progress, Student } from './classroom/student.ts'
import type { Lesson } from './lesson.ts'
import { lessons } from './syllabus.ts'

/** @throws Refused `course-off` */
export function requireStudent({ student }: Services): Student {
  if (!student) throw new Refused('course-off')
  return student
}

export const findOpenLesson = ({ lessonId }: Progress): Lesson | undefined => lessons.find(({ id }) => id === lessonId)

/** @throws Refused `no-lesson` */
export function requireOpenLesson(student: Student): Lesson {
  const lesson = findOpenLesson(student.progress())
  if (!lesson) throw new Refused('no-lesson')
  return lesson
}

export const resultOf = ({ results }: Progress, { id }: Lesson): LessonResult =>
  results[id] ?? { checkCount: 0, hintCount: 0 }

export const hasPassed = (progress: Progress, lesson: Lesson): boolean =>
  resultOf(progress, lesson).passedAt !== undefined

/** The next required lesson that is not passed, going on from the open one and then from the first. */
export function findNextLesson(progress: Progress): Lesson | undefined {
  const openIndex = lessons.findIndex(({ id }) => id === progress.lessonId)
  const candidates = [...lessons.slice(openIndex + 1), ...lessons]
  return candidates.find((lesson) => !lesson.isOptional && !hasPassed(progress, lesson))
}

export async function saveResult(student: Student, lesson: Lesson, change: Partial<LessonResult>): Promise<void> {
  const progress = student.progress()
  const results = { ...progress.results, [lesson.id]: { ...resultOf(progress, lesson), ...change } }
  await student.saveProgress({ ...progress, results })
}

/** Replaces the student's cluster with the lesson's starting state. All results stay. */
export async function openLesson(student: Student, lesson: Lesson): Promise<void> {
  await student.cluster.reset(lesson.start)
  await student.saveProgress({ ...student.progress(), lessonId: lesson.id, triedWeights: [] })
}
