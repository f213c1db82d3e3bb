/**
 * Builds the teacher's gradebook, which shows each student's progress and grades in every lesson and in the exam, and
 * formats it as tables for the chat.
 *
 * A lesson has a guided part, which is passed without a grade, and usually a challenge, which is graded from 0 to 10.
 * Until there is a grade, the class table shows a symbol for how far the student has got, such as `✓` for a passed
 * guided part.
 */
import { defineTexts, interpolate, type Language } from '../../../core/language.ts'
import type { Message, Table } from '../../../core/message.ts'
import { tableOf } from '../../../core/table.ts'
import { explainCountedExam } from '../exam/result-card.ts'
import { averageGrades, isPassing, type Marks, type Means, markExam, markLesson } from '../grades.ts'
import type { Lesson } from '../lesson.ts'
import {
  describePassMark,
  describeVerdict,
  explainChallenge,
  formatDoneCount,
  formatMean,
  listMeanFields,
  toneOfGrade,
  verdictStrings,
} from '../verdict.ts'
import { numberTitles } from './results.ts'
import type { ChallengeResult, LessonResult, Transcript } from './student.ts'
import type { StudentRecord } from './student-files.ts'

/**
 * How far a student has got in a lesson. `passed` is the final stage of a lesson without a challenge. A lesson that was
 * passed before challenges were introduced is `guided-passed`.
 */
export type LessonStage = 'not-begun' | 'begun' | 'guided-passed' | 'in-challenge' | 'graded' | 'passed'

export interface GradeEntry extends Marks {
  stage: LessonStage
  /** When the guided part was passed, in ISO 8601 format. */
  passedAt?: string | undefined
  challenge?: ChallengeResult | undefined
}

export interface GradebookRow {
  identity: string
  name: string
  /** One entry per lesson, in course order. */
  lessons: GradeEntry[]
  exam: GradeEntry
  means: Means
}

export const gradebookStrings = defineTexts({
  en: {
    student: 'Student',
    lesson: 'Lesson',
    mean: 'Mean',
    exam: 'Exam',
    grade: 'Grade',
    grades: 'Grades',
    result: 'Result',
    hints: 'Hints',
    allHints: 'Hints, with free ones',
    wrongAnswers: 'Wrong answers',
    minutes: 'Minutes',
    ofStudent: 'Grades of {name}',
    examStates: {
      automatic: "Each student's first exam counts, whenever they take it.",
      open: 'The exam is open.',
      closed: 'The exam is closed, so a new attempt is practice unless you have allowed a retake.',
    },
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
    result: 'Resultado',
    hints: 'Pistas',
    allHints: 'Pistas, con las gratis',
    wrongAnswers: 'Respuestas incorrectas',
    minutes: 'Minutos',
    ofStudent: 'Notas de {name}',
    examStates: {
      automatic: 'Cuenta el primer examen de cada estudiante, sin importar cuándo lo dé.',
      open: 'El examen está abierto.',
      closed: 'El examen está cerrado: un intento nuevo es práctica, salvo que hayas permitido repetirlo.',
    },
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

const notBegun: GradeEntry = { stage: 'not-begun', hintCount: 0, wrongAnswerCount: 0, minutes: 0, grade: undefined }

/** Builds a student's row of the gradebook from their stored progress. */
export function gradeStudent({ identity, name, progress }: StudentRecord, lessons: readonly Lesson[]): GradebookRow {
  return {
    identity,
    name,
    lessons: lessons.map((lesson) => buildLessonEntry(progress, lesson)),
    exam: buildExamEntry(progress),
    means: averageGrades(progress, lessons),
  }
}

function buildLessonEntry({ results, lessonId }: Transcript, { id, drawChallenge }: Lesson): GradeEntry {
  const result = results[id]
  if (!result) return id === lessonId ? { ...notBegun, stage: 'begun' } : notBegun

  const marks = markLesson(result)
  // A lesson without a challenge (no `drawChallenge`) is complete once its guided part is passed.
  const isComplete = !drawChallenge && result.passedAt !== undefined && marks.grade === undefined
  const stage = isComplete ? 'passed' : findStage(result, marks)
  return { ...marks, stage, passedAt: result.passedAt, challenge: result.challenge }
}

function findStage({ challenge, passedAt }: LessonResult, { grade }: Marks): LessonStage {
  if (grade !== undefined) return 'graded'
  if (challenge) return 'in-challenge'
  return passedAt ? 'guided-passed' : 'begun'
}

function buildExamEntry(progress: Transcript): GradeEntry {
  const marks = markExam(progress)
  if (!marks) return notBegun
  return { ...marks, stage: marks.grade === undefined ? 'begun' : 'graded' }
}

/** Describes whether the grade is a pass and, for a challenge, its points. Undefined while there are none. */
export function describeResult({ grade, challenge }: GradeEntry, language: Language): string | undefined {
  if (challenge) return explainChallenge(challenge, language)
  return grade === undefined ? undefined : describeVerdict(grade, language)
}

const stageSigns = { 'not-begun': '–', begun: '…', 'guided-passed': '✓', 'in-challenge': '▸', graded: '', passed: '✓' }

/** Returns the grade as text, or the symbol of the current stage if there is no grade yet. */
export const abbreviateEntry = ({ grade, stage }: GradeEntry): string => String(grade ?? stageSigns[stage])

/** Returns the legend for the symbols that `abbreviateEntry` uses. */
export function explainSigns(language: Language): string[] {
  const stages = ['not-begun', 'begun', 'guided-passed', 'in-challenge'] as const
  return stages.map((stage) => `${stageSigns[stage]} ${gradebookStrings[language].stages[stage]}`)
}

/** Follows each failing grade in the table of the whole class. */
export const failedSign = '✗'

/**
 * Builds the table of the whole class, with one row per student. All lessons share one column, because phones have no
 * room for more and Slack allows at most 20 columns.
 */
export function classGradesTable(rows: readonly GradebookRow[], language: Language): Table {
  const strings = gradebookStrings[language]
  const signOf = (grade: number | undefined): string => (grade === undefined || isPassing(grade) ? '' : failedSign)
  const writeEntry = (entry: GradeEntry): string => abbreviateEntry(entry) + signOf(entry.grade)

  const { soFar, final, done } = verdictStrings[language]
  return {
    columns: [strings.student, soFar, final, done, strings.exam, strings.grades],
    rows: rows.map(({ name, means, exam, lessons }) => [
      name,
      ...[means.soFar, means.final].map((mean) => formatMean(mean) + (mean.isPassed === false ? failedSign : '')),
      formatDoneCount(means),
      writeEntry(exam),
      lessons.map(writeEntry).join(' '),
    ]),
  }
}

/** Builds the chat message with all of one student's grades and how each was calculated. */
export function studentGradesCard(student: StudentRecord, lessons: readonly Lesson[], language: Language): Message {
  const strings = gradebookStrings[language]
  const row = gradeStudent(student, lessons)
  const exam = explainCountedExam(student.progress, language)

  const paragraphs = [`${verdictStrings[language].meanRule} ${describePassMark(language)}`]
  if (exam) paragraphs.unshift(`${exam.title}\n${exam.text}`)

  return {
    title: interpolate(strings.ofStudent, { name: row.name }),
    state: 'info',
    text: paragraphs.join('\n\n'),
    fields: listMeanFields(row.means, language),
    table: studentGradesTable(row, lessons, language),
  }
}

function studentGradesTable(row: GradebookRow, lessons: readonly Lesson[], language: Language): Table {
  const strings = gradebookStrings[language]
  const titles = [...numberTitles(lessons, language), strings.exam]

  const rows = [...row.lessons, row.exam].map((entry, index) => {
    const { stage, grade, hintCount, wrongAnswerCount, minutes } = entry
    const counts = [hintCount, wrongAnswerCount, minutes].map((count) => (stage === 'not-begun' ? '' : String(count)))
    const gradeCell = grade === undefined ? strings.stages[stage] : { text: String(grade), tone: toneOfGrade(grade) }
    return [titles[index]!, gradeCell, describeResult(entry, language) ?? '', ...counts]
  })

  // The hints column adds up both parts, whereas the result only mentions the hints that cost points. Its heading says
  // so.
  const { lesson, grade, result, allHints, wrongAnswers, minutes } = strings
  return tableOf([lesson, grade, result, allHints, wrongAnswers, minutes], rows)
}
