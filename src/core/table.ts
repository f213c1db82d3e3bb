/**
 * Builds the tables in chat messages, and arranges them for display.
 *
 * A table stores plain text in a fixed column order for scripts that parse the output. The column order for users and
 * the cells' marks (display hints, such as a colored dot or a usage bar) are stored separately.
 */
import type { Mark, Table } from './message.ts'

export interface Cell extends Mark {
  text: string
}

/**
 * Builds a table from rows of plain strings or cells with marks. Scripts rely on the order of `columns`, so use
 * `leading` to change the order in which users see them.
 * @param leading the headings of the columns to show first
 */
export function tableOf(columns: string[], rows: (string | Cell)[][], leading: string[] = []): Table {
  const cells = rows.map((row) => row.map((cell) => (typeof cell === 'string' ? { text: cell } : cell)))
  const table: Table = { columns, rows: cells.map((row) => row.map(({ text }) => text)) }

  const leadingColumns = leading.map((heading) => columns.indexOf(heading)).filter((index) => index >= 0)
  if (leadingColumns.length > 0) table.leadingColumns = leadingColumns

  const hasMarks = rows.some((row) => row.some((cell) => typeof cell !== 'string'))
  if (hasMarks) table.marks = cells.map((row) => row.map(({ text: _text, ...mark }) => mark))

  return table
}

/** Returns the ID of the job or incident that a table's row is about, such as `j-4f2a9c`, if it has one. */
export const findRecordId = (row: readonly string[]): string | undefined => row.find((cell) => /^[ij]-\w+$/.test(cell))

/** Returns a table as users see it, with the leading columns first and each cell combined with its mark. */
export function arrangeTable(table: Table): { columns: string[]; rows: Cell[][] } {
  const { columns, rows, leadingColumns = [], marks = [] } = table
  const otherColumns = [...columns.keys()].filter((index) => !leadingColumns.includes(index))
  const order = [...leadingColumns, ...otherColumns]

  return {
    columns: order.map((index) => columns[index] ?? ''),
    rows: rows.map((row, rowIndex) => order.map((index) => ({ ...marks[rowIndex]?.[index], text: row[index] ?? '' }))),
  }
}
