/**
 * Writes the grades of a class as the CSV files that Moodle and Canvas import, under the identifiers of its list.
 *
 * The formats follow the importers: `grade/import/csv/classes/load_data.php` in moodle/moodle, and
 * `lib/gradebook_importer.rb` in instructure/canvas-lms. An identifier is written untouched, because an apostrophe would
 * make it unknown there. A list with one that could be a formula is refused when it is read.
 */
import { defineTexts, type Language } from '../../../core/language.ts'
import { escapeFormulas, quoteCell } from '../../../core/spreadsheet.ts'
import { gradebookStrings, gradeStudent } from '../classroom/gradebook.ts'
import { numberTitles } from '../classroom/results.ts'
import type { StudentRecord } from '../classroom/student-files.ts'
import type { Lesson } from '../lesson.ts'
import { isListed, type ListedStudent, listIdentifiers } from './listing.ts'

export interface GradeFile {
  text: string
  /** The heading of the column by which the importer finds the students. */
  keyHeading: string
  /** The students who are in the file. Without any, the file is of no use. */
  included: ListedStudent[]
}

const maxGrade = 10

/** A site of Moodle may have no ID numbers, but it always has emails. */
const moodleKinds = ['email', 'idNumber', 'username'] as const

const moodleHeadings = defineTexts({
  en: { email: 'Email address', idNumber: 'ID number', username: 'Username' },
  es: { email: 'Dirección de correo', idNumber: 'Número de ID', username: 'Nombre de usuario' },
})

/**
 * Moodle gives the grades of a row with an empty identifier to the student of the row before. So the file has the
 * students with the commonest kind of identifier, and only the kinds that all of these have.
 */
export function writeMoodleFile(
  students: readonly StudentRecord[],
  lessons: readonly Lesson[],
  language: Language,
): GradeFile {
  const listed = students.filter(isListed)
  const groups = moodleKinds.map((kind) => listed.filter(({ listing }) => listing[kind]))
  const included = groups.sort((a, b) => b.length - a.length)[0]!
  const kinds = moodleKinds.filter((kind) => included.every(({ listing }) => listing[kind]))

  const headings = kinds.map((kind) => moodleHeadings[language][kind])
  const header = [...headings, gradebookStrings[language].student, ...listGradeHeadings(lessons, language)]
  const rows = included.map((student) => [
    ...kinds.map((kind) => student.listing[kind]!),
    escapeFormulas(student.listing.name),
    ...listGrades(student, lessons),
  ])
  return { text: writeCsv([header, ...rows]), keyHeading: headings[0]!, included }
}

/** Canvas takes only these headings, in English and in this order. It reads nothing from the cells of `Section`. */
const canvasHeadings = ['Student', 'ID', 'SIS User ID', 'SIS Login ID', 'Section']

/** `ID` is only ever Canvas's own number: a school's number there could be that of another user of Canvas. */
export function writeCanvasFile(
  students: readonly StudentRecord[],
  lessons: readonly Lesson[],
  language: Language,
): GradeFile {
  const included = students.filter(isListed).filter(({ listing }) => listIdentifiers(listing).length > 0)

  const gradeHeadings = listGradeHeadings(lessons, language)
  const points = ['Points Possible', '', '', '', '', ...gradeHeadings.map(() => String(maxGrade))]
  const rows = included.map((student) => {
    const { name, canvasId = '', idNumber = '', username, email = '' } = student.listing
    return [escapeFormulas(name), canvasId, idNumber, username ?? email, '', ...listGrades(student, lessons)]
  })

  const hasCanvasIds = included.every(({ listing }) => listing.canvasId)
  const keyHeading = hasCanvasIds ? 'ID' : 'SIS User ID, SIS Login ID'
  return { text: writeCsv([[...canvasHeadings, ...gradeHeadings], points, ...rows]), keyHeading, included }
}

/**
 * The ending keeps these apart from the teacher's own assignments: Canvas would overwrite one that is called `Exam`, and
 * takes a title that ends in `(2)` for the assignment with that number.
 */
function listGradeHeadings(lessons: readonly Lesson[], language: Language): string[] {
  const { exam, mean } = gradebookStrings[language]
  const challenges = numberTitles(lessons, language).filter((_, index) => lessons[index]!.drawChallenge)
  return [exam, mean, ...challenges].map((title) => escapeFormulas(`${title.replace(/\s+/g, ' ')} (Quorum)`))
}

/** Both importers read a decimal point in any language. A mean of 0 would fail a student who has no grade yet. */
function listGrades(student: StudentRecord, lessons: readonly Lesson[]): string[] {
  const row = gradeStudent(student, lessons)
  const challenges = row.lessons.filter((_, index) => lessons[index]!.drawChallenge)
  const hasGrade = [row.exam, ...challenges].some(({ grade }) => grade !== undefined)
  const mean = hasGrade ? row.mean : undefined
  return [row.exam.grade, mean, ...challenges.map(({ grade }) => grade)].map((grade) => String(grade ?? ''))
}

/** Excel needs the byte order mark for accents. Canvas reads it as a part of the first cell, where a quote after it is an error. */
function writeCsv(rows: readonly string[][]): string {
  const writeCell = (cell: string): string => (/[",;]/.test(cell) ? quoteCell(cell) : cell)
  return `\uFEFF${rows.map((cells) => `${cells.map(writeCell).join(',')}\r\n`).join('')}`
}
