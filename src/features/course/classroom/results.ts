import type { Language } from '../../../core/language.ts'
import type { Lesson } from '../lesson.ts'
import type { Progress } from './student.ts'
import type { StudentRecord } from './student-files.ts'

const columns = {
  en: {
    progress: ['Student', 'Lesson', 'Passed', 'Checks', 'Hints'],
    csv: ['Student', 'Account', 'Passed', 'Checks', 'Hints', 'Wrong answers'],
  },
  es: {
    progress: ['Estudiante', 'Lección', 'Aprobadas', 'Intentos', 'Pistas'],
    csv: ['Estudiante', 'Cuenta', 'Aprobadas', 'Intentos', 'Pistas', 'Respuestas incorrectas'],
  },
}

export const countRequired = (lessons: readonly Lesson[]): number =>
  lessons.filter(({ isOptional }) => !isOptional).length

export const countPassed = ({ results }: Progress, lessons: readonly Lesson[]): number =>
  lessons.filter(({ id, isOptional }) => !isOptional && results[id]?.passedAt).length

/** The titles with their numbers, such as `1. Why converge`. */
export const numberTitles = (lessons: readonly Lesson[], language: Language): string[] =>
  lessons.map(({ title }, index) => `${index + 1}. ${title[language]}`)

/** Checks and hints are those of the open lesson, so that the teacher sees who needs help now. */
export function progressTable(
  students: readonly StudentRecord[],
  lessons: readonly Lesson[],
  language: Language,
): { columns: string[]; rows: string[][] } {
  const titles = numberTitles(lessons, language)
  const rows = students.map(({ name, progress }) => {
    const title = titles[lessons.findIndex(({ id }) => id === progress.lessonId)] ?? '-'
    const { checkCount = 0, hintCount = 0 } = progress.results[progress.lessonId ?? ''] ?? {}
    const passed = `${countPassed(progress, lessons)}/${countRequired(lessons)}`
    return [name, title, passed, String(checkCount), String(hintCount)]
  })
  return { columns: columns[language].progress, rows }
}

/** Excel reads a file as UTF-8 only if it begins with this mark. */
const byteOrderMark = '\uFEFF'

/** A row for each student: the totals, then for each lesson when it was passed. */
export function resultsCsv(students: readonly StudentRecord[], lessons: readonly Lesson[], language: Language): string {
  const titles = numberTitles(lessons, language)
  const rows = students.map(({ name, identity, progress }) => {
    const results = Object.values(progress.results)
    return [
      textCell(name),
      textCell(identity),
      countPassed(progress, lessons),
      results.reduce((sum, { checkCount }) => sum + checkCount, 0),
      results.reduce((sum, { hintCount }) => sum + hintCount, 0),
      results.reduce((sum, { wrongAnswerCount = 0 }) => sum + wrongAnswerCount, 0),
      ...lessons.map(({ id }) => progress.results[id]?.passedAt ?? ''),
    ]
  })
  const header = [...columns[language].csv, ...titles].map(quote)
  return byteOrderMark + [header, ...rows].map((cells) => `${cells.join(',')}\r\n`).join('')
}

const quote = (text: string): string => `"${text.replaceAll('"', '""')}"`

/**
 * Even between quotes a spreadsheet reads `=1+1` as a formula, `007` as a number and `Mar 3` as a date; an apostrophe prevents
 * that. Where the semicolon is the separator, as in Spanish, a cell can also begin after one.
 */
function textCell(text: string): string {
  const isConverted = /^(?:\P{L}|\p{L}+\.?[ /-]?\d+$|(?:true|false|verdadero|falso)$)/iu.test(text)
  const guarded = text.replace(/;(?=[\s"]*[=+@-])/g, ";'")
  return quote(isConverted ? `'${guarded}` : guarded)
}
