/** Builds student records with ready-made results, for tests of grading. */
import type { LessonResult, Transcript } from '../../../../src/features/course/classroom/student.ts'
import { newClusterId, type StudentRecord } from '../../../../src/features/course/classroom/student-files.ts'
import type { Lesson } from '../../../../src/features/course/lesson.ts'

export const passedAt = '2026-03-04T02:05:00.000Z'

export function studentWith(name: string, progress: Transcript, identity = `web:${newClusterId()}`): StudentRecord {
  const startingState = { scenario: 'cluster', steps: [] } as const
  return { identity, name, chatLanguage: 'en', progress, clusterId: newClusterId(), startingState }
}

/** Returns a passed lesson whose grade is 10, minus 2 for each hint, but at least 3. */
export const gradedResult = (hintCount: number, minutes: number): LessonResult => ({
  passedAt,
  checkCount: 2,
  hintCount: 1,
  wrongAnswerCount: 2,
  activeSeconds: minutes * 60,
  challenge: { seed: 1, hintCount, givenLines: [], isGoalMet: true, firstAnswer: 'right' },
})

/** Returns a student who has a grade for every lesson and for the exam. */
export function finishedStudent(name: string, lessons: readonly Lesson[]): StudentRecord {
  const results = Object.fromEntries(lessons.map(({ id }, index) => [id, gradedResult(index % 3, 25 + index)]))
  const exams = [{ seed: 1, hintCount: 1, wrongAnswerCount: 0, activeSeconds: 1800, grade: 7.5 }]
  return studentWith(name, { lessonId: lessons.at(-1)!.id, results, exams })
}
