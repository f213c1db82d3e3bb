/**
 * Reads the people of a class list: a CSV file as Moodle or Canvas exports it, or as a spreadsheet saves it.
 *
 * Grades are later imported under these identifiers, and a wrong one gives a grade to somebody else. So an ambiguous
 * file is refused at its first fault. For example, these two give the same person:
 *
 *     Nombre;Apellido(s);Número de ID        Student,SIS User ID
 *     Ana;Pérez Mora;0102                    "Pérez Mora, Ana",0102
 */
import { classSizes } from '../../../config/schema.ts'
import { readTextFile } from '../../../config/text-file.ts'
import { escapeFormulas } from '../../../core/spreadsheet.ts'
import { areNamesAlike } from '../classroom/student-names.ts'
import { type ColumnKind, meaningOf, simplifyHeading } from './headings.ts'
import { ListFault } from './list-faults.ts'
import { findSharedIdentifier, type IdentifierKind, identifierKinds, type Listing, listIdentifiers } from './listing.ts'
import { readTable, type Sheet, type SheetRow } from './read-table.ts'

export interface ListEntry {
  line: number
  listing: Listing
}

/** The index of the column that has each meaning. */
type Columns = Partial<Record<ColumnKind | 'canvasId', number>>

const maxMebibytes = 1
const maxCellLength = 100

/** Canvas exports the student of its "Student View" with the others. */
const testStudentNames = ['Test Student', 'Estudiante de prueba', 'Alumno de prueba']

/** What accents become in a file that was saved for DOS or an old Mac, or converted to UTF-8 twice. */
const damagedAccent = /[\uFFFD‚¡¢£¤¥‡]|Ã[^\p{L} ]|Ãº|\p{Ll}[Ž–—]\p{Ll}/u

/** What a spreadsheet makes of an identifier that it takes for a number: `1,23E+09`, or `102.0` for `0102`. */
const formattedNumber = /^(?:\d(?:[.,]\d+)?E\+\d+|\d+[.,]00?)$/i

/** @throws ListFault */
export function readClassList(path: string): ListEntry[] {
  const file = readTextFile(path, maxMebibytes * 1024 * 1024, { allowsAnsi: true })
  if ('cause' in file) throw new ListFault(file.cause, undefined, { limit: maxMebibytes })

  const table = readTable(file.text)
  const isCanvas = isFromCanvas(table)
  const columns = findColumns(table.header, { isCanvas })
  const rows = table.rows.filter((row) => !isCanvas || !isCanvasSettingsRow(row, columns))
  checkWidths({ header: table.header, rows })

  const entries: ListEntry[] = []
  for (const row of rows) {
    const entry = { line: row.line, listing: readPerson(row, columns, table.header) }
    if (isCanvas && isTestStudent(entry.listing)) continue
    if (entries.length === classSizes.largest) throw new ListFault('too-many', row.line, { limit: classSizes.largest })

    checkIsDistinct(entry, entries)
    entries.push(entry)
  }
  if (entries.length === 0) throw new ListFault('nobody', table.header.line)
  return entries
}

const isPointsRow = ({ cells }: SheetRow): boolean => cells.includes('Points Possible')

/** Canvas translates neither its headings nor the row of points. */
function isFromCanvas({ header, rows }: Sheet): boolean {
  return (
    header.cells.some((heading) => /^sis(?:user|login)id$/.test(simplifyHeading(heading))) || rows.some(isPointsRow)
  )
}

/** Below its headings Canvas has the points of each assignment, and a row without a student for how they are posted. */
function isCanvasSettingsRow(row: SheetRow, columns: Columns): boolean {
  return isPointsRow(row) || Object.values(columns).every((index) => !row.cells[index])
}

const isTestStudent = ({ name, idNumber }: Listing): boolean =>
  idNumber === undefined && testStudentNames.some((testName) => areNamesAlike(testName, name))

function findColumns({ cells, line }: SheetRow, { isCanvas }: { isCanvas: boolean }): Columns {
  const columns: Columns = {}
  for (const [index, heading] of cells.entries()) {
    const meaning = isCanvas && simplifyHeading(heading) === 'id' ? 'canvasId' : meaningOf(heading)
    if (!meaning) continue

    const earlier = columns[meaning]
    if (earlier !== undefined) throw new ListFault('two-columns', line, { first: cells[earlier]!, second: heading })
    columns[meaning] = index
  }
  if (columns.name === undefined) throw new ListFault('no-headings', line)
  return columns
}

/** In a row of another width the cells may have moved. Some programs end only the headings, or only the rows, with a separator. */
function checkWidths({ header, rows }: Sheet): void {
  const countFilled = ({ cells }: SheetRow): number => cells.findLastIndex((cell) => cell !== '') + 1
  const headingCount = countFilled(header)
  const isUniform = rows.every(
    (row) =>
      row.cells.length === rows[0]!.cells.length &&
      row.cells.length >= headingCount &&
      countFilled(row) <= headingCount,
  )

  const ragged = isUniform ? undefined : rows.find(({ cells }) => cells.length !== header.cells.length)
  if (ragged) throw new ListFault('ragged', ragged.line, { found: ragged.cells.length, expected: header.cells.length })
}

function readPerson({ cells, line }: SheetRow, columns: Columns, header: SheetRow): Listing {
  function readCell(meaning: keyof Columns): string {
    const index = columns[meaning]
    if (index === undefined) return ''

    const cell = cells[index]!
    if (cell.length > maxCellLength)
      throw new ListFault('too-long', line, { heading: header.cells[index]!, limit: maxCellLength })
    // Moodle writes a dash for an empty cell.
    return cell === '-' ? '' : cell
  }

  if (Object.values(columns).every((index) => meaningOf(cells[index]!))) throw new ListFault('second-headings', line)

  const parts = [readCell('name'), readCell('surname'), readCell('secondSurname')]
  const name = columns.surname === undefined ? putFirstNamesFirst(parts[0]!) : parts.filter(Boolean).join(' ')
  const isSummary = /^(?:totale?s?|promedio|average)\b/i.test(name)
  if (isSummary || !/\p{L}/u.test(name)) throw new ListFault('no-name', line)
  if (damagedAccent.test(name)) throw new ListFault('garbled', line, { value: name })

  const listing: Listing = { name }
  for (const kind of identifierKinds) {
    const cell = readCell(kind)
    if (cell !== '') listing[kind] = readIdentifier(cell, kind, line)
  }
  return listing
}

/** `Pérez, Ana` becomes `Ana Pérez`, and `Sam Ford, Jr.` stays. */
function putFirstNamesFirst(name: string): string {
  const [surnames, firstNames, ...rest] = name.split(',').map((part) => part.trim())
  if (!firstNames || rest.length > 0 || /^(?:[JS]r\.?|I{2,3}|IV)$/.test(firstNames)) return name
  return `${firstNames} ${surnames}`.trim()
}

/** The exports write an identifier as it is, so one that a spreadsheet would run must not get in. */
function readIdentifier(cell: string, kind: IdentifierKind, line: number): string {
  // People type an apostrophe before a number to keep its zeros.
  const value = cell.replace(/^'(?=\d)/, '')
  if (formattedNumber.test(value)) throw new ListFault('rounded-id', line, { value })
  if (escapeFormulas(value) !== value) throw new ListFault('formula', line, { value })
  if (kind === 'email' && !/^[^\s@]+@[^\s@]+$/.test(value)) throw new ListFault('bad-email', line, { value })
  return value
}

function checkIsDistinct({ line, listing }: ListEntry, earlier: readonly ListEntry[]): void {
  for (const other of earlier) {
    const shared = findSharedIdentifier(listing, other.listing)
    if (shared) throw new ListFault('same-identifier', line, { value: shared, other: other.line })

    const canTellApart = listIdentifiers(listing).length > 0 && listIdentifiers(other.listing).length > 0
    if (!canTellApart && areNamesAlike(listing.name, other.listing.name))
      throw new ListFault('same-name', line, { value: listing.name, other: other.line })
  }
}
