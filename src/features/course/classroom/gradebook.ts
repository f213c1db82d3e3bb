/**
 * The teacher's gradebook: the stage and the marks of each student in each lesson and in the exam, and their tables for
 * the chat.
 *
 * A lesson has a guided part, which is passed without a grade, and usually a challenge, which is graded from 0 to 10.
 * Until there is a grade, a cell shows a sign for the stage, such as `✓` for a passed guided part.
 */
import { defineTexts, type Language } from '../../../core/language.ts'
import type { Table } from '../../../core/message.ts'
import { averageGrade, type Marks, markExam, markLesson } from '../grades.ts'
import type { Lesson } from '../lesson.ts'
import { numberTitles } from './results.ts'
import type { LessonResult, Progress } from './student.ts'
import type { StudentRecord } from './student-files.ts'

/**
 * `guided-passed` is also the state of a lesson that was passed before lessons had a challenge. `passed` is the end of a lesson that
 * has none.
 */
export type Stage = 'not-begun' | 'begun' | 'guided-passed' | 'in-challenge' | 'graded' | 'passed'

export interface Entry extends Marks {
  stage: Stage
  /** ISO 8601: when the guided part was passed. */
  passedAt?: string | undefined
}

export interface GradebookRow {
  identity: string
  name: string
  /** In the order of the course. */
  lessons: Entry[]
  exam: Entry
  mean: number
}

export const gradebookStrings = defineTexts({
  en: {
    student: 'Student',
    lesson: 'Lesson',
    mean: 'Mean',
    exam: 'Exam',
    grade: 'Grade',
    grades: 'Grades',
    hints: 'Hints',
    wrongAnswers: 'Wrong answers',
    minutes: 'Minutes',
    stages: {
      'not-begun': 'not begun',
      begun: 'begun',
      'guided-passed': 'guided part passed, no challenge yet',
      'in-challenge': 'challenge begun',
      graded: 'graded',
      passed: 'passed (the lesson has no challenge)',
    },
  },
  es: {
    student: 'Estudiante',
    lesson: 'Lección',
    mean: 'Promedio',
    exam: 'Examen',
    grade: 'Nota',
    grades: 'Notas',
    hints: 'Pistas',
    wrongAnswers: 'Respuestas incorrectas',
    minutes: 'Minutos',
    stages: {
      'not-begun': 'sin empezar',
      begun: 'en curso',
      'guided-passed': 'parte guiada aprobada, aún sin reto',
      'in-challenge': 'reto empezado',
      graded: 'con nota',
      passed: 'aprobada (la lección no tiene reto)',
    },
  },
})

const notBegun: Entry = { stage: 'not-begun', hintCount: 0, wrongAnswerCount: 0, minutes: 0, grade: undefined }

export function gradeStudent({ identity, name, progress }: StudentRecord, lessons: readonly Lesson[]): GradebookRow {
  return {
    identity,
    name,
    lessons: lessons.map((lesson) => buildLessonEntry(progress, lesson)),
    exam: buildExamEntry(progress),
    mean: averageGrade(progress, lessons),
  }
}

function buildLessonEntry({ results, lessonId }: Progress, { id, drawChallenge }: Lesson): Entry {
  const result = results[id]
  if (!result) return id === lessonId ? { ...notBegun, stage: 'begun' } : notBegun

  const marks = markLesson(result)
  const isComplete = !drawChallenge && result.passedAt !== undefined && marks.grade === undefined
  return { ...marks, stage: isComplete ? 'passed' : findStage(result, marks), passedAt: result.passedAt }
}

function findStage({ challenge, passedAt }: LessonResult, { grade }: Marks): Stage {
  if (grade !== undefined) return 'graded'
  if (challenge) return 'in-challenge'
  return passedAt ? 'guided-passed' : 'begun'
}

function buildExamEntry(progress: Progress): Entry {
  const marks = markExam(progress)
  if (!marks) return notBegun
  return { ...marks, stage: marks.grade === undefined ? 'begun' : 'graded' }
}

const stageSigns = { 'not-begun': '–', begun: '…', 'guided-passed': '✓', 'in-challenge': '▸', graded: '', passed: '✓' }

/** The grade, or the sign of the stage before it. */
export const abbreviateEntry = ({ grade, stage }: Entry): string => String(grade ?? stageSigns[stage])

/** Says what the signs of `abbreviateEntry` mean. */
export function explainSigns(language: Language): string[] {
  const stages = ['not-begun', 'begun', 'guided-passed', 'in-challenge'] as const
  return stages.map((stage) => `${stageSigns[stage]} ${gradebookStrings[language].stages[stage]}`)
}

/** The lessons share one column, because a phone has no room for more, and Slack takes 20 at most. */
export function classGradesTable(rows: readonly GradebookRow[], language: Language): Table {
  const strings = gradebookStrings[language]
  return {
    columns: [strings.student, strings.mean, strings.exam, strings.grades],
    rows: rows.map(({ name, mean, exam, lessons }) => [
      name,
      mean.toFixed(1),
      abbreviateEntry(exam),
      lessons.map(abbreviateEntry).join(' '),
    ]),
  }
}

export function studentGradesTable(row: GradebookRow, lessons: readonly Lesson[], language: Language): Table {
  const strings = gradebookStrings[language]
  const titles = [...numberTitles(lessons, language), strings.exam]

  const rows = [...row.lessons, row.exam].map(({ stage, grade, hintCount, wrongAnswerCount, minutes }, index) => {
    const counts = [hintCount, wrongAnswerCount, minutes].map((count) => (stage === 'not-begun' ? '' : String(count)))
    return [titles[index]!, String(grade ?? strings.stages[stage]), ...counts]
  })
  return { columns: [strings.lesson, strings.grade, strings.hints, strings.wrongAnswers, strings.minutes], rows }
}
