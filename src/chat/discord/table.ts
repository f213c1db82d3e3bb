/**
 * Formats a table as text for Discord, which doesn't support tables.
 *
 * A code block keeps columns aligned, but only until a phone wraps its lines. So a narrow table without emoji becomes a
 * code block, and any other table becomes a list with one entry per row, such as `**web1** · running · pve1`. If there
 * are more than three columns, we label each value with its heading, provided that all rows still fit.
 */
import stringWidth from 'string-width'
import type { Language } from '../../core/language.ts'
import type { Table } from '../../core/message.ts'
import { arrangeTable, type Cell } from '../../core/table.ts'
import { cellText, type Excerpt, labelledCells, markPrefix, writeFirst } from '../marks.ts'
import { code, codeOverhead, escaped, plain } from './texts.ts'

/** Phones wrap the lines of a code block at about this many characters, which breaks the columns. */
const phoneWidth = 36
/** With more columns than this, readers can't match the values to a single line of headings. */
const maxUnlabelledColumns = 3
/** The widest that we pad a column. A wider cell is still shown in full, but others aren't padded to match. */
const maxPaddedWidth = 80
const maxHeadingsLength = 500
const rightToLeft = /[\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc]/

const toOneLine = (text: string): string => text.replace(/\s+/g, ' ').trim() || '–'

/** Wraps right-to-left text in Unicode isolates, so that it doesn't reverse the order of the text around it. */
const isolateDirection = (text: string): string => (rightToLeft.test(text) ? `\u2068${text}\u2069` : text)

const padToWidth = (text: string, width: number): string => text + ' '.repeat(Math.max(0, width - stringWidth(text)))

function alignColumns(texts: readonly (readonly string[])[]): string[] {
  const rows = texts.map((row) => row.map((text) => isolateDirection(toOneLine(plain(text)))))
  const widths = (rows[0] ?? []).map((_, i) =>
    Math.max(0, ...rows.map((row) => stringWidth(row[i] ?? '')).filter((width) => width <= maxPaddedWidth)),
  )

  return rows.map((row) =>
    row
      .map((text, i) => padToWidth(text, widths[i] ?? 0))
      .join('  ')
      .trimEnd(),
  )
}

/** Formats the whole table in aligned columns, without shortening any value. */
export const alignedLines = ({ columns, rows }: Table): string[] => alignColumns([columns, ...rows])

/**
 * Formats a table in at most `maxLength` characters. A narrow table becomes a code block. Any other becomes a list,
 * whose lines can wrap and contain status dots and bars. We never truncate a cell, because users type what they read
 * there. Instead we drop rows, and the last line says how many.
 */
export function tableText(table: Table, maxLength: number, language: Language): Excerpt {
  if (table.columns.length === 0) return { text: '', isWhole: true }
  const { columns, rows } = arrangeTable(table)

  // Use a code block if the table is narrow enough.
  const lines = alignForPhone(columns, rows)
  if (lines) {
    const { text, isWhole } = writeFirst(lines, (line) => line, maxLength - codeOverhead, language)
    return { text: code(text), isWhole }
  }

  // Allow one character more than fits, so that a row with a truncated cell is always dropped.
  const writeCell = (text: string): string => isolateDirection(escaped(toOneLine(text), maxLength + 1))

  const writeList = (headings: string[], writeRow: (row: Cell[]) => string): Excerpt => {
    const headingLine = `-# ${escaped(headings.map(toOneLine).join(' · '), Math.min(maxHeadingsLength, Math.floor(maxLength / 2)))}`
    const { text, isWhole } = writeFirst(rows, writeRow, maxLength - headingLine.length - 1, language)
    return { text: `${headingLine}\n${text}`.trimEnd(), isWhole }
  }

  const writeName = ([first]: Cell[]): string => `${markPrefix(first!)}**${writeCell(first!.short ?? first!.text)}**`

  // With many columns, try two lines per row with a label on each value. If that doesn't fit, use one line per row.
  if (columns.length > maxUnlabelledColumns) {
    const labelled = writeList(columns.slice(0, 1), (row) => {
      const values = labelledCells(columns.slice(1), row.slice(1)).map(writeCell)
      return `${writeName(row)}\n${values.join(' · ')}`.trimEnd()
    })
    if (labelled.isWhole) return labelled
  }
  return writeList(columns, (row) => [writeName(row), ...row.slice(1).map(cellText).map(writeCell)].join(' · '))
}

/**
 * Returns the aligned lines, or `undefined` if they wouldn't stay aligned on a phone, because they are too long or
 * contain emoji (such as status dots) or bars, which differ in width from letters.
 */
function alignForPhone(columns: string[], rows: Cell[][]): string[] | undefined {
  const hasSymbols = rows.some((row) => row.some((cell) => /[\p{Extended_Pictographic}▰▱█░]/u.test(cellText(cell))))
  if (hasSymbols) return undefined

  const lines = alignColumns([columns, ...rows.map((row) => row.map(cellText))])
  return lines.every((line) => stringWidth(line) <= phoneWidth) ? lines : undefined
}
