/**
 * Builds the summary of a student's results that is shown by `learn progress` and at the end of the course. It consists
 * of a few paragraphs, the totals, and a table with one row per lesson.
 *
 * Each lesson has two separate results: whether its guided part is passed, and the grade of its challenge, which can be
 * a failing one. The table has a labeled column for each, so that students don't confuse them.
 */
import { interpolate, type Language } from '../../core/language.ts'
import type { Field, Message, Table } from '../../core/message.ts'
import { tableOf } from '../../core/table.ts'
import type { Transcript } from './classroom/student.ts'
import { averageGrades, gradeChallenge, markExam, points, sumEffort } from './grades.ts'
import type { Lesson } from './lesson.ts'
import { hasPassed, listRequired, resultOf } from './progress.ts'
import { courseTexts } from './texts.ts'
import { describePassMark, describeVerdict, explainChallenge, listMeanFields, toneOfGrade } from './verdict.ts'

/**
 * Builds the body of the summary message.
 * @param advice Paragraphs to append after those about the grades.
 */
export function summarizeProgress(
  progress: Transcript,
  lessons: readonly Lesson[],
  advice: readonly string[],
  language: Language,
): Pick<Message, 'text' | 'fields' | 'table'> {
  const texts = courseTexts[language].summary
  const examGrade = markExam(progress)?.grade

  const paragraphs = [
    `${texts.parts} ${describePassMark(language)}`,
    ...describeOpenChallenges(progress, lessons, language),
  ]
  if (examGrade !== undefined) {
    paragraphs.push(interpolate(texts.examResult, { verdict: describeVerdict(examGrade, language) }))
  }

  return {
    text: [...paragraphs, ...advice].join('\n\n'),
    fields: [...listTotals(progress, lessons, language), ...explainLostPoints(progress, lessons, language)],
    table: lessonsTable(progress, lessons, language),
  }
}

function lessonsTable(progress: Transcript, lessons: readonly Lesson[], language: Language): Table {
  const texts = courseTexts[language].summary
  const describeState = (lesson: Lesson): string => {
    if (hasPassed(progress, lesson)) return texts.passed
    if (lesson.id === progress.lessonId) return texts.open
    return lesson.isOptional ? texts.optional : texts.pending
  }

  const rows = lessons.map((lesson, index) => {
    const grade = gradeChallenge(resultOf(progress, lesson).challenge)
    return [
      `${index + 1}. ${lesson.title[language]}`,
      describeState(lesson),
      grade === undefined ? '-' : { text: `${grade}/10`, tone: toneOfGrade(grade) },
    ]
  })
  return tableOf([texts.lesson, texts.guided, texts.grade], rows)
}

/** Explains each challenge that lacks points. A column for this would make the table too wide for a phone. */
function explainLostPoints(progress: Transcript, lessons: readonly Lesson[], language: Language): Field[] {
  return lessons.flatMap((lesson, index): Field[] => {
    const { challenge } = resultOf(progress, lesson)
    const value = explainChallenge(challenge, language)
    if (value === undefined || gradeChallenge(challenge) === points.goal + points.question) return []
    return [{ name: `${courseTexts[language].summary.grade} ${index + 1}`, value, weight: 'detail' }]
  })
}

function listTotals(progress: Transcript, lessons: readonly Lesson[], language: Language): Field[] {
  const texts = courseTexts[language].summary
  const { hintCount, minutes } = sumEffort(progress, lessons)
  const gradeField = (name: string, grade: number | undefined): Field =>
    grade === undefined ? { name, value: '-' } : { name, value: `${grade}/10`, tone: toneOfGrade(grade) }

  return [
    ...listMeanFields(averageGrades(progress, lessons), language),
    gradeField(texts.exam, markExam(progress)?.grade),
    { name: texts.hints, value: String(hintCount) },
    { name: texts.minutes, value: String(minutes) },
  ]
}

/**
 * Returns a paragraph listing the required challenges that are still unfinished although their guided part is passed.
 * Returns an empty list if there are none.
 */
function describeOpenChallenges(progress: Transcript, lessons: readonly Lesson[], language: Language): string[] {
  // A challenge is finished once its question has been answered.
  const ungraded = listRequired(lessons).filter(
    (lesson) =>
      lesson.drawChallenge && hasPassed(progress, lesson) && !resultOf(progress, lesson).challenge?.firstAnswer,
  )
  const numbers = ungraded.map((lesson) => lessons.indexOf(lesson) + 1)
  const [first] = numbers
  if (first === undefined) return []

  const texts = courseTexts[language].summary
  const challenges = numbers.map((number) => interpolate(texts.challengeName, { number })).join(', ')
  return [interpolate(texts.openChallenges, { challenges, first })]
}
