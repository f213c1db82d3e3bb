/**
 * Reports the progress of a whole class to its teacher, as a chat table for `class progress` and as a CSV file for
 * `class export`.
 *
 * Students choose their own names, so the CSV escapes each name to keep spreadsheets from interpreting it as a formula,
 * a number or a date.
 */

import { stringify } from 'csv-stringify/sync'
import { defineTexts, interpolate, type Language } from '../../../core/language.ts'
import type { Table } from '../../../core/message.ts'
import { type Cell, tableOf } from '../../../core/table.ts'
import { escapeFormulas } from '../../../core/values/spreadsheet.ts'
import { findOpenAttempt, isHandedIn, isPractice } from '../exam/attempt.ts'
import { countChallengeHints, sumEffort } from '../grades.ts'
import type { Lesson } from '../lesson.ts'
import { judgeRecovery } from './class-cut.ts'
import type { Transcript } from './student.ts'
import type { StudentRecord } from './student-files.ts'

const columns = {
  en: {
    progress: ['Student', 'Lesson', 'Passed', 'Checks', 'Hints', 'Part', 'Last cut'],
    csv: ['Student', 'Account', 'Passed', 'Checks', 'Hints', 'Wrong answers'],
  },
  es: {
    progress: ['Estudiante', 'Lección', 'Aprobadas', 'Intentos', 'Pistas', 'Parte', 'Último corte'],
    csv: ['Estudiante', 'Cuenta', 'Aprobadas', 'Intentos', 'Pistas', 'Respuestas incorrectas'],
  },
}

const strings = defineTexts({
  en: {
    guided: 'guided',
    challenge: 'challenge',
    exam: 'exam',
    handedIn: 'exam handed in',
    practice: 'practice exam',
    down: 'down: {nodes}',
    recovered: 'recovered',
    replaced: 'new cluster',
  },
  es: {
    guided: 'guiada',
    challenge: 'reto',
    exam: 'examen',
    handedIn: 'examen entregado',
    practice: 'examen de práctica',
    down: 'caído: {nodes}',
    recovered: 'recuperado',
    replaced: 'clúster nuevo',
  },
})

export const countRequired = (lessons: readonly Lesson[]): number =>
  lessons.filter(({ isOptional }) => !isOptional).length

export const countPassed = ({ results }: Transcript, lessons: readonly Lesson[]): number =>
  lessons.filter(({ id, isOptional }) => !isOptional && results[id]?.passedAt).length

/** Returns the lesson titles with their numbers, such as `1. Why converge`. */
export const numberTitles = (lessons: readonly Lesson[], language: Language): string[] =>
  lessons.map(({ title }, index) => `${index + 1}. ${title[language]}`)

/** Returns the numbered title of the student's open lesson, or `undefined` if none is open. */
export function findOpenTitle(
  { lessonId }: Transcript,
  lessons: readonly Lesson[],
  language: Language,
): string | undefined {
  return numberTitles(lessons, language)[lessons.findIndex(({ id }) => id === lessonId)]
}

/** Builds the progress table. Checks and hints only cover the open lesson, to show who needs help right now. */
export function progressTable(
  students: readonly StudentRecord[],
  lessons: readonly Lesson[],
  language: Language,
): Table {
  const rows = students.map((student) => {
    const { name, progress } = student
    const title = findOpenTitle(progress, lessons, language)
    // A student with an open lesson but no stored `part` is in the guided part.
    const part = progress.part === 'exam' ? findExamStage(progress) : (progress.part ?? (title && 'guided'))
    return [
      name,
      title ?? '-',
      `${countPassed(progress, lessons)}/${countRequired(lessons)}`,
      String(progress.results[progress.lessonId ?? '']?.checkCount ?? 0),
      String(countOpenHints(progress)),
      part ? strings[language][part] : '-',
      describeRecovery(student, language),
    ]
  })
  return tableOf(columns[language].progress, rows)
}

function findExamStage(progress: Transcript): 'exam' | 'handedIn' | 'practice' {
  const attempt = findOpenAttempt(progress)
  if (attempt && isPractice(attempt, progress)) return 'practice'
  return attempt && isHandedIn(attempt) ? 'handedIn' : 'exam'
}

/** Counts the hints taken in the open exam attempt, or else in both parts of the open lesson. */
function countOpenHints({ part, exams, results, lessonId = '' }: Transcript): number {
  if (part === 'exam') return exams?.at(-1)?.hintCount ?? 0

  const { hintCount = 0, challenge } = results[lessonId] ?? {}
  return hintCount + (challenge ? countChallengeHints(challenge) : 0)
}

const recoveryTones = { down: 'bad', recovered: 'good', replaced: 'off' } as const

/**
 * Builds the cell that shows whether the student has recovered from the teacher's last `class cut`, which takes a node
 * down in every student's cluster. `replaced` means that they got a new cluster instead of bringing the node back.
 */
function describeRecovery(student: StudentRecord, language: Language): Cell | string {
  const recovery = judgeRecovery(student)
  if (!student.classCut || recovery === 'not-cut') return '-'

  const nodes = student.classCut.downNodes.join(', ')
  return { text: interpolate(strings[language][recovery], { nodes }), tone: recoveryTones[recovery] }
}

/** Builds a CSV with one row per student: their totals, followed by the time at which each lesson was passed. */
export function resultsCsv(students: readonly StudentRecord[], lessons: readonly Lesson[], language: Language): string {
  const titles = numberTitles(lessons, language)
  const rows = students.map(({ name, identity, progress }) => {
    const { hintCount, wrongAnswerCount } = sumEffort(progress, lessons)
    return [
      escapeTextCell(name),
      escapeTextCell(identity),
      countPassed(progress, lessons),
      lessons.reduce((sum, { id }) => sum + (progress.results[id]?.checkCount ?? 0), 0),
      hintCount,
      wrongAnswerCount,
      ...lessons.map(({ id }) => toDate(progress.results[id]?.passedAt)),
    ]
  })
  return stringify([[...columns[language].csv, ...titles], ...rows], {
    // Excel only reads a file as UTF-8 if it begins with a byte order mark.
    bom: true,
    record_delimiter: 'windows',
    quoted_string: true,
    cast: { date: (date) => date.toISOString() },
  })
}

const toDate = (iso: string | undefined): Date | undefined => (iso === undefined ? undefined : new Date(iso))

/**
 * Escapes a text cell. Even in quotes, spreadsheets read `007` as a number and `Mar 3` as a date, so we prefix such
 * values with an apostrophe.
 */
function escapeTextCell(text: string): string {
  // Matches text that starts with a non-letter, a word followed by a number, or an English or Spanish boolean.
  const wouldBeConverted = /^(?:\P{L}|\p{L}+\.?[ /-]?\d+$|(?:true|false|verdadero|falso)$)/iu.test(text)
  return escapeFormulas(wouldBeConverted ? `'${text}` : text)
}
