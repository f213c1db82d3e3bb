import type { Mark, Table } from './message.ts'

export interface Cell extends Mark {
  text: string
}

/**
 * A table whose cells may have marks. Programs rely on the order of `columns`, so the order for people is given apart.
 * @param leading the headings of the columns that people see first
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

/** A table as people see it: the leading columns first, and each cell with its mark. */
export function arrangeTable(table: Table): { columns: string[]; rows: Cell[][] } {
  const { columns, rows, leadingColumns = [], marks = [] } = table
  const otherColumns = [...columns.keys()].filter((index) => !leadingColumns.includes(index))
  const order = [...leadingColumns, ...otherColumns]

  return {
    columns: order.map((index) => columns[index] ?? ''),
    rows: rows.map((row, rowIndex) => order.map((index) => ({ ...marks[rowIndex]?.[index], text: row[index] ?? '' }))),
  }
}
