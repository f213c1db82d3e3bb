/**
 * Finds the teacher's own lessons in which students have results, but which this start has not loaded.
 *
 * Such results stay in the students' files, but they are in no gradebook, mean or export until the lesson is back.
 */
import type { Lesson } from '../lesson.ts'
import type { StudentRecord } from './student-files.ts'

/** The id of a teacher's lesson is this and the name of its file. */
const ownPrefix = 'own:'

/** Returns the names of the lessons' files, without their numbers and extensions. */
export function listUnloadedLessons(students: readonly StudentRecord[], lessons: readonly Lesson[]): string[] {
  const ids = new Set(students.flatMap(({ progress }) => Object.keys(progress.results)))
  const unloaded = [...ids].filter((id) => id.startsWith(ownPrefix) && !lessons.some((lesson) => lesson.id === id))
  return unloaded.map((id) => id.slice(ownPrefix.length)).sort()
}
