/** What a student has achieved, for `learn progress` and the end of the course. */
import { interpolate, type Language } from '../../core/language.ts'
import type { Field, Table } from '../../core/message.ts'
import type { Progress } from './classroom/student.ts'
import { averageGrade, gradeChallenge, markExam, markLesson } from './grades.ts'
import type { Lesson } from './lesson.ts'
import { hasPassed, listRequired, resultOf } from './progress.ts'
import { courseTexts } from './texts.ts'

export function lessonsTable(progress: Progress, lessons: readonly Lesson[], language: Language): Table {
  const texts = courseTexts[language].summary
  const describeState = (lesson: Lesson): string => {
    if (hasPassed(progress, lesson)) return texts.passed
    if (lesson.id === progress.lessonId) return texts.open
    return lesson.isOptional ? texts.optional : texts.pending
  }

  const rows = lessons.map((lesson, index) => {
    const grade = gradeChallenge(resultOf(progress, lesson).challenge)
    return [`${index + 1}. ${lesson.title[language]}`, describeState(lesson), grade === undefined ? '-' : `${grade}/10`]
  })
  return { columns: [texts.lesson, texts.state, texts.grade], rows }
}

export function listTotals(progress: Progress, lessons: readonly Lesson[], language: Language): Field[] {
  const texts = courseTexts[language].summary
  const marks = Object.values(progress.results).map(markLesson)
  const outOfTen = (grade: number): string => `${grade}/10`
  const examGrade = markExam(progress)?.grade

  return [
    { name: texts.average, value: outOfTen(averageGrade(progress, lessons)) },
    { name: texts.exam, value: examGrade === undefined ? '-' : outOfTen(examGrade) },
    { name: texts.hints, value: String(marks.reduce((sum, { hintCount }) => sum + hintCount, 0)) },
    { name: texts.minutes, value: String(marks.reduce((sum, { minutes }) => sum + minutes, 0)) },
  ]
}

/** Names the required challenges that are still to do after their guided parts. It is one paragraph, or none. */
export function describeOpenChallenges(progress: Progress, lessons: readonly Lesson[], language: Language): string[] {
  const ungraded = listRequired(lessons).filter(
    (lesson) =>
      lesson.drawChallenge && hasPassed(progress, lesson) && !resultOf(progress, lesson).challenge?.firstAnswer,
  )
  const numbers = ungraded.map((lesson) => lessons.indexOf(lesson) + 1)
  const [first] = numbers
  if (first === undefined) return []

  return [interpolate(courseTexts[language].summary.openChallenges, { numbers: numbers.join(', '), first })]
}
