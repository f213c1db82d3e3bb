/**
 * Builds the tables in chat messages, and reads them.
 *
 * A table stores each cell as plain text. The cells' marks (display hints, such as a colored dot or a usage bar) are
 * stored separately.
 */
import type { Mark, Table } from './message.ts'

export interface Cell extends Mark {
  text: string
}

/** Builds a table from rows of plain strings or cells with marks. */
export function tableOf(columns: string[], rows: (string | Cell)[][]): Table {
  const cells = rows.map((row) => row.map((cell) => (typeof cell === 'string' ? { text: cell } : cell)))
  const table: Table = { columns, rows: cells.map((row) => row.map(({ text }) => text)) }

  const hasMarks = rows.some((row) => row.some((cell) => typeof cell !== 'string'))
  if (hasMarks) table.marks = cells.map((row) => row.map(({ text: _text, ...mark }) => mark))

  return table
}

/** Returns the ID of the job or incident that a table's row is about, such as `j-4f2a9c`, if it has one. */
export const findRecordId = (row: readonly string[]): string | undefined =>
  row.find((cell) => /^[ij]-[\w-]+$/.test(cell))

/** Returns a table with each cell combined with its mark. A row that is too short gets empty cells. */
export function arrangeTable({ columns, rows, marks = [] }: Table): { columns: string[]; rows: Cell[][] } {
  const toCell = (row: number, column: number): Cell => ({ ...marks[row]?.[column], text: rows[row]![column] ?? '' })
  return { columns, rows: rows.map((_cells, row) => columns.map((_heading, column) => toCell(row, column))) }
}
