import type { Lesson } from './lesson.ts'
import { whyConverge } from './syllabus/01-why-converge.ts'

/** In the order of the course. */
export const lessons: readonly Lesson[] = [whyConverge]

export const requiredLessons: readonly Lesson[] = lessons.filter(({ isOptional }) => !isOptional)

export const lessonNumber = (lesson: Lesson): number => lessons.indexOf(lesson) + 1
