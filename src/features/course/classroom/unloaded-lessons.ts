/**
 * Finds the teacher's own lessons in which students have results, but which this start has not loaded.
 *
 * Such results stay in the students' files, but they are in no gradebook, mean or export until the lesson is back.
 */
import { type Lesson, ownLessonPrefix } from '../lesson.ts'
import type { StudentRecord } from './student-files.ts'

/** Returns the names of the lessons' files, without their numbers and extensions. */
export function listUnloadedLessons(students: readonly StudentRecord[], lessons: readonly Lesson[]): string[] {
  const ids = new Set(students.flatMap(({ progress }) => Object.keys(progress.results)))
  const unloaded = [...ids].filter(
    (id) => id.startsWith(ownLessonPrefix) && !lessons.some((lesson) => lesson.id === id),
  )
  return unloaded.map((id) => id.slice(ownLessonPrefix.length)).sort()
}
