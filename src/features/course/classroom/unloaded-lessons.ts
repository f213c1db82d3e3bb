/**
 * Finds custom lessons that students have grades in but that weren't loaded at startup, for example because the teacher
 * removed the file or made a mistake in it.
 *
 * Those grades remain in the students' files. Until the lesson is loaded again, the gradebook warns that they are
 * missing, and `class export` refuses.
 */
import { defineTexts, interpolate, type Language } from '../../../core/language.ts'
import { gradeChallenge } from '../grades.ts'
import { type Lesson, ownLessonPrefix } from '../lesson.ts'
import type { StudentRecord } from './student-files.ts'

export const unloadedErrors = defineTexts({
  en: {
    'lessons-not-loaded': {
      says: 'The grades are incomplete, because these lessons are not loaded: {names}.',
      hint: 'Put their files back, or correct them, and restart. To leave a lesson out of the means, give it "optional: true".',
    },
  },
  es: {
    'lessons-not-loaded': {
      says: 'Las notas están incompletas, porque estas lecciones no se cargaron: {names}.',
      hint: 'Repón o corrige sus archivos y reinicia. Para que una lección no cuente en los promedios, ponle «optional: true».',
    },
  },
})

/** Returns the file names of the missing lessons, without their leading numbers and extensions. */
export function listUnloadedLessons(students: readonly StudentRecord[], lessons: readonly Lesson[]): string[] {
  const results = students.flatMap(({ progress }) => Object.entries(progress.results))
  const gradedIds = results.filter(([, { challenge }]) => gradeChallenge(challenge) !== undefined).map(([id]) => id)
  const unloaded = [...new Set(gradedIds)].filter(
    (id) => id.startsWith(ownLessonPrefix) && !lessons.some((lesson) => lesson.id === id),
  )
  return unloaded.map((id) => id.slice(ownLessonPrefix.length)).sort()
}

/** Returns the warning for the teacher, or `undefined` if no graded lesson is missing. */
export function describeUnloadedLessons(
  students: readonly StudentRecord[],
  lessons: readonly Lesson[],
  language: Language,
): string | undefined {
  const names = listUnloadedLessons(students, lessons)
  if (names.length === 0) return undefined

  const { says, hint } = unloadedErrors[language]['lessons-not-loaded']
  return `${interpolate(says, { names: names.join(', ') })} ${hint}`
}
