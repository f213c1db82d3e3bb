/**
 * Reads the students from a class list: a CSV file exported by Moodle or Canvas, or saved from a spreadsheet. For
 * example, these two files describe the same student:
 *
 *     Nombre;Apellido(s);Número de ID        Student,SIS User ID
 *     Ana;Pérez Mora;0102                    "Pérez Mora, Ana",0102
 *
 * Grades are later exported under the identifiers from this list, so a wrong identifier would give a grade to someone
 * else. We therefore don't guess, and reject the file at the first ambiguous row.
 */
import { classSizes } from '../../../config/schema.ts'
import { readTextFile } from '../../../config/text-file.ts'
import { escapeFormulas } from '../../../core/values/spreadsheet.ts'
import { areNamesAlike } from '../classroom/student-names.ts'
import { type ColumnKind, meaningOf, simplifyHeading } from './headings.ts'
import { ListFault } from './list-faults.ts'
import { findSharedIdentifier, type IdentifierKind, identifierKinds, type Listing, listIdentifiers } from './listing.ts'
import { readTable, type Sheet, type SheetRow } from './read-table.ts'

export interface ListEntry {
  line: number
  listing: Listing
}

/** The index of each recognized column. */
type Columns = Partial<Record<ColumnKind | 'canvasId', number>>

const maxMebibytes = 1
const maxCellLength = 100

/** Canvas exports the dummy user of its "Student View" along with the real students, under one of these names. */
const testStudentNames = ['Test Student', 'Estudiante de prueba', 'Alumno de prueba']

/**
 * Matches garbled accents, such as `PÃ©rez`. They occur in files that were saved for DOS or an old Mac, or converted to
 * UTF-8 twice.
 */
const damagedAccent = /[\uFFFD‚¡¢£¤¥‡]|Ã[^\p{L} ]|Ãº|\p{Ll}[Ž–—]\p{Ll}/u

/** Matches an identifier that a spreadsheet has reformatted as a number: `1,23E+09`, or `102.0` for `0102`. */
const formattedNumber = /^(?:\d(?:[.,]\d+)?E\+\d+|\d+[.,]00?)$/i

/**
 * Reads and validates the class list at `path`, and returns its students in file order.
 * @throws ListFault for the first problem found.
 */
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

/** Detects a Canvas export by its `SIS` headings or its "Points Possible" row, which Canvas never translates. */
function isFromCanvas({ header, rows }: Sheet): boolean {
  return (
    header.cells.some((heading) => /^sis(?:user|login)id$/.test(simplifyHeading(heading))) || rows.some(isPointsRow)
  )
}

/**
 * Detects the extra rows that Canvas puts below its headings: one with each assignment's points, and one without a
 * student that says how grades are posted.
 */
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

/**
 * Throws if a row has a different number of cells than the header, since its cells may have shifted.
 *
 * Some programs add a trailing separator to only the header or only the rows. We tolerate that if all rows have the
 * same width, cover every heading, and have nothing beyond the last heading.
 */
function checkWidths({ header, rows }: Sheet): void {
  const widthWithoutTrailingBlanks = ({ cells }: SheetRow): number => cells.findLastIndex((cell) => cell !== '') + 1
  const headingCount = widthWithoutTrailingBlanks(header)
  const isUniform = rows.every(
    (row) =>
      row.cells.length === rows[0]!.cells.length &&
      row.cells.length >= headingCount &&
      widthWithoutTrailingBlanks(row) <= headingCount,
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

  // If every relevant cell is itself a known heading, this is a repeated header row.
  if (Object.values(columns).every((index) => meaningOf(cells[index]!))) throw new ListFault('second-headings', line)

  const parts = [readCell('name'), readCell('surname'), readCell('secondSurname')]
  const name = columns.surname === undefined ? putFirstNamesFirst(parts[0]!) : parts.filter(Boolean).join(' ')
  // Spreadsheets often end with a row such as "Total" or "Average".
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

/** Turns `Pérez, Ana` into `Ana Pérez`. A name with a suffix, such as `Sam Ford, Jr.`, is left unchanged. */
function putFirstNamesFirst(name: string): string {
  const [surnames, firstNames, ...rest] = name.split(',').map((part) => part.trim())
  if (!firstNames || rest.length > 0 || /^(?:[JS]r\.?|I{2,3}|IV)$/.test(firstNames)) return name
  return `${firstNames} ${surnames}`.trim()
}

/**
 * Validates an identifier. Our exports write identifiers unescaped, so we must reject any that a spreadsheet would run
 * as a formula.
 */
function readIdentifier(cell: string, kind: IdentifierKind, line: number): string {
  // Strip the apostrophe that users type before a number to preserve its leading zeros.
  const value = cell.replace(/^'(?=\d)/, '')
  if (formattedNumber.test(value)) throw new ListFault('rounded-id', line, { value })
  if (escapeFormulas(value) !== value) throw new ListFault('formula', line, { value })
  if (kind === 'email' && !/^[^\s@]+@[^\s@]+$/.test(value)) throw new ListFault('bad-email', line, { value })
  return value
}

/** Throws if the entry shares an identifier with an earlier one, or can't be told apart from a namesake. */
function checkIsDistinct({ line, listing }: ListEntry, earlier: readonly ListEntry[]): void {
  for (const other of earlier) {
    const shared = findSharedIdentifier(listing, other.listing)
    if (shared) throw new ListFault('same-identifier', line, { value: shared, other: other.line })

    const canTellApart = listIdentifiers(listing).length > 0 && listIdentifiers(other.listing).length > 0
    if (!canTellApart && areNamesAlike(listing.name, other.listing.name))
      throw new ListFault('same-name', line, { value: listing.name, other: other.line })
  }
}
