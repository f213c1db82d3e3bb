/**
 * Writes a class's grades as CSV files that a teacher can import into Moodle or Canvas. Students are identified by the
 * email, ID number or username from the class list that the teacher loaded.
 *
 * The formats follow the importers' source code: `grade/import/csv/classes/load_data.php` in moodle/moodle, and
 * `lib/gradebook_importer.rb` in instructure/canvas-lms.
 *
 * Names are escaped so that spreadsheets don't run them as formulas, but identifiers are not, because the importers
 * wouldn't recognize them with a leading apostrophe. Instead, we reject such identifiers when the class list is read.
 */
import { stringify } from 'csv-stringify/sync'
import { defineTexts, type Language } from '../../../core/language.ts'
import { escapeFormulas } from '../../../core/values/spreadsheet.ts'
import { gradebookStrings, gradeStudent } from '../classroom/gradebook.ts'
import { numberTitles } from '../classroom/results.ts'
import type { StudentRecord } from '../classroom/student-files.ts'
import type { Lesson } from '../lesson.ts'
import { isListed, type ListedStudent, listIdentifiers } from './listing.ts'

export interface GradeFile {
  text: string
  /** The heading of the column that the importer should match students by. */
  keyHeading: string
  /** The students in the file. If there are none, the file is useless. */
  included: ListedStudent[]
}

const maxGrade = 10

/** The identifiers that Moodle can match by. Email is first because every site has it, unlike ID numbers. */
export const moodleKinds = ['email', 'idNumber', 'username'] as const

export const moodleHeadings = defineTexts({
  en: { email: 'Email address', idNumber: 'ID number', username: 'Username' },
  es: { email: 'Dirección de correo', idNumber: 'Número de ID', username: 'Nombre de usuario' },
})

/**
 * Builds the grade file for Moodle.
 *
 * If a row has an empty identifier, Moodle assigns its grades to the student in the previous row. To avoid that, we
 * only include the students who have the most common kind of identifier, and only the identifier columns that all of
 * them have.
 */
export function writeMoodleFile(
  students: readonly StudentRecord[],
  lessons: readonly Lesson[],
  language: Language,
): GradeFile {
  const listed = students.filter(isListed)
  const studentsByKind = moodleKinds.map((kind) => listed.filter(({ listing }) => listing[kind]))
  const included = studentsByKind.sort((a, b) => b.length - a.length)[0]!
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

/** Canvas requires exactly these headings, in English and in this order. It ignores the cells under `Section`. */
const canvasHeadings = ['Student', 'ID', 'SIS User ID', 'SIS Login ID', 'Section']

/**
 * Builds the grade file for Canvas, leaving out students without any identifier. We only ever put Canvas's own user
 * number under `ID`, because a school's ID number could be mistaken for that of a different Canvas user.
 */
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
 * Returns the headings of the grade columns: the exam, the mean, and each lesson that has a challenge.
 *
 * The suffix "(Quorum)" keeps them apart from the teacher's own assignments. Without it, Canvas would overwrite an
 * assignment called `Exam`, and would read a title ending in `(2)` as a reference to assignment number 2.
 */
function listGradeHeadings(lessons: readonly Lesson[], language: Language): string[] {
  const { exam, mean } = gradebookStrings[language]
  // Only lessons with a challenge have `drawChallenge`.
  const challenges = numberTitles(lessons, language).filter((_, index) => lessons[index]!.drawChallenge)
  return [exam, mean, ...challenges].map((title) => escapeFormulas(`${title.replace(/\s+/g, ' ')} (Quorum)`))
}

/**
 * Returns a student's grades in the order of `listGradeHeadings`. Both importers accept a decimal point in any
 * language. The mean is the final one, and is empty until the student has a grade in a required challenge.
 */
function listGrades(student: StudentRecord, lessons: readonly Lesson[]): string[] {
  const row = gradeStudent(student, lessons)
  const challenges = row.lessons.filter((_, index) => lessons[index]!.drawChallenge)
  const mean = row.means.final.value
  return [row.exam.grade, mean, ...challenges.map(({ grade }) => grade)].map((grade) => String(grade ?? ''))
}

/**
 * Serializes rows as CSV, with the byte order mark that Excel needs to show accents. We only quote cells when
 * necessary, because Canvas treats the mark as part of the first cell and rejects a quote after it.
 */
const writeCsv = (rows: string[][]): string =>
  stringify(rows, { bom: true, record_delimiter: 'windows', quoted_match: ';' })
