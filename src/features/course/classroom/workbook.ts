/**
 * Exports the class's gradebook as an Excel workbook (.xlsx) for `class export`.
 *
 * A CSV file wouldn't work for everyone, because its separator and decimal mark depend on the reader's locale, and
 * spreadsheets guess the type of each cell. A workbook stores the types explicitly.
 */
import type { Cell, Row } from 'write-excel-file/node'
import { defineTexts, interpolate, type Language, type Locale } from '../../../core/language.ts'
import { toWallClock } from '../../../core/values/wall-clock.ts'
import { moodleHeadings, moodleKinds } from '../class-list/grade-files.ts'
import { isPassing, type Mean } from '../grades.ts'
import type { Lesson } from '../lesson.ts'
import { describePassMark, verdictStrings } from '../verdict.ts'
import { describeResult, type GradeEntry, gradebookStrings, gradeStudent } from './gradebook.ts'
import { numberTitles } from './results.ts'
import { findAccount, type StudentRecord } from './student-files.ts'

const sheetStrings = defineTexts({
  en: { details: 'Details', account: 'Account', stage: 'State', passedAt: 'Guided part passed ({tz})' },
  es: { details: 'Detalle', account: 'Cuenta', stage: 'Estado', passedAt: 'Parte guiada aprobada ({tz})' },
})

/** Builds a workbook with two sheets: a row of grades per student, and a row of details per student and lesson. */
export async function writeWorkbook(
  records: readonly StudentRecord[],
  lessons: readonly Lesson[],
  { language, tz }: Locale,
): Promise<Buffer> {
  const strings = { ...gradebookStrings[language], ...sheetStrings[language] }
  const titles = numberTitles(lessons, language)
  const students = records.map((record) => gradeStudent(record, lessons))

  const identifiers = listIdentifierColumns(records, language)
  const { soFar, final } = verdictStrings[language]
  const nameHeadings = [strings.student, ...identifiers.map(({ heading }) => heading)]
  const gradeHeadings = [...nameHeadings, soFar, final, strings.exam, ...titles]
  const gradeRows = students.map(({ name, means, exam, lessons: entries }, index) => [
    textCell(name),
    ...identifiers.map(({ values }) => textCell(values[index])),
    ...[means.soFar, means.final].map(markedCell),
    ...[exam, ...entries].map(({ grade }) => gradeCell(grade)),
  ])

  const countHeadings = [strings.grade, strings.hints, strings.wrongAnswers, strings.minutes]
  const detailHeadings = [
    strings.student,
    strings.lesson,
    strings.stage,
    ...countHeadings,
    interpolate(strings.passedAt, { tz }),
    `${strings.result}. ${describePassMark(language)}`,
  ]
  const detailRows = students.flatMap(({ name, lessons: entries, exam }) =>
    [...entries, exam].map((entry, index) => [
      textCell(name),
      // The exam is the last entry, and has no lesson title.
      textCell(titles[index] ?? strings.exam),
      textCell(strings.stages[entry.stage]),
      ...entryCells(entry, { language, tz }),
    ]),
  )

  // Import the library lazily, so that it uses no memory unless a teacher actually exports a workbook.
  const { default: writeExcelFile } = await import('write-excel-file/node')
  return writeExcelFile([
    // The last argument has the widths of the leading columns, in characters.
    layOutSheet(strings.grades, gradeHeadings, gradeRows, [32, ...identifiers.map(() => 28)]),
    layOutSheet(strings.details, detailHeadings, detailRows, [32, 44, 36]),
  ]).toBuffer()
}

interface IdentifierColumn {
  heading: string
  /** One value per student. */
  values: (string | undefined)[]
}

/** Returns a column for each kind of identifier that a student has: those of the class list, and the chat account. */
function listIdentifierColumns(records: readonly StudentRecord[], language: Language): IdentifierColumn[] {
  const listColumns = moodleKinds.map((kind) => ({
    heading: moodleHeadings[language][kind],
    values: records.map(({ listing }) => listing?.[kind]),
  }))
  const accountColumn = { heading: sheetStrings[language].account, values: records.map(findAccount) }
  return [...listColumns, accountColumn].filter(({ values }) => values.some(Boolean))
}

/** Builds a sheet with a frozen header row and first column. Columns beyond `firstWidths` get a default width. */
function layOutSheet(sheet: string, headings: string[], rows: Row[], firstWidths: number[]) {
  const header: Row = headings.map((value) => ({ value, fontWeight: 'bold', wrap: true, alignVertical: 'top' }))
  const columns = headings.map((_, index) => ({ width: firstWidths[index] ?? 20 }))
  return { sheet, data: [header, ...rows], columns, stickyRowsCount: 1, stickyColumnsCount: 1 }
}

function entryCells(entry: GradeEntry, { language, tz }: Locale): Row {
  const { stage, grade, hintCount, wrongAnswerCount, minutes, passedAt } = entry
  if (stage === 'not-begun') return []

  const resultCell = textCell(describeResult(entry, language))
  return [gradeCell(grade), hintCount, wrongAnswerCount, minutes, timeCell(passedAt, tz), resultCell]
}

/** The `@` format keeps a name such as `=1+1` or `007` as text, even after someone edits the cell. */
const textCell = (value: string | undefined): Cell =>
  value === undefined ? null : { value, type: String, format: '@' }

/** The colors of Excel's built-in "Bad" cell style. */
const failedStyle = { textColor: '#9C0006', backgroundColor: '#FFC7CE' }

function markedCell({ value, isPassed }: Mean): Cell {
  if (value === undefined) return null
  return isPassed === false ? { value, format: '0.0', ...failedStyle } : { value, format: '0.0' }
}

const gradeCell = (value: number | undefined): Cell =>
  value === undefined ? null : markedCell({ value, isPassed: isPassing(value) })

/**
 * Builds a cell with the local time in `tz`. Workbooks have no time zones and the library writes dates as UTC, so we
 * pass it a date that has been shifted to the local wall-clock time.
 */
function timeCell(iso: string | undefined, tz: string): Cell {
  if (iso === undefined) return null
  return { value: new Date(toWallClock(Date.parse(iso), tz)), format: 'yyyy-mm-dd hh:mm' }
}
