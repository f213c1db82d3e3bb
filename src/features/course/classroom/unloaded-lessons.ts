/**
 * Finds custom lessons that students have results for but that weren't loaded at startup, for example because the
 * teacher removed the file.
 *
 * Those results remain in the students' files, but are left out of the gradebook, means and exports until the lesson is
 * loaded again.
 */
import { type Lesson, ownLessonPrefix } from '../lesson.ts'
import type { StudentRecord } from './student-files.ts'

/** Returns the file names of the missing lessons, without their leading numbers and extensions. */
export function listUnloadedLessons(students: readonly StudentRecord[], lessons: readonly Lesson[]): string[] {
  const ids = new Set(students.flatMap(({ progress }) => Object.keys(progress.results)))
  const unloaded = [...ids].filter(
    (id) => id.startsWith(ownLessonPrefix) && !lessons.some((lesson) => lesson.id === id),
  )
  return unloaded.map((id) => id.slice(ownLessonPrefix.length)).sort()
}
