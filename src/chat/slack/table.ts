/**
 * Renders a table as Slack's table block. Slack refuses the whole message if a table exceeds its limits, so the rows
 * that do not fit are replaced by a last row such as "and 12 more", and extra columns are named below the table.
 */
import type { KnownBlock, TableBlock } from '@slack/types'
import { andMore } from '../../core/cards/name-list.ts'
import type { Language } from '../../core/language.ts'
import type { Table } from '../../core/message.ts'
import { arrangeTable } from '../../core/table.ts'
import { splitTimestamps } from '../../core/time.ts'
import { cellText } from '../marks.ts'
import { translate } from '../texts.ts'
import { smallText } from './budget.ts'
import { cut, cutEscaped, dateFormats } from './texts.ts'

/** Slack's limits are 100 rows, 20 columns and 10,000 characters in all cells (docs.slack.dev, table block). */
const limits = { rows: 99, columns: 20, characters: 9000, note: 200 }

/** A table, and below it the headings of the columns that Slack has no room for. */
export function tableBlocks(table: Table, language: Language): KnownBlock[] {
  if (table.columns.length === 0) return []
  const { columns, rows } = arrangeTable(table)
  const texts = rows.map((row) => row.map(cellText))
  const blocks: KnownBlock[] = [tableBlock(columns, texts, language)]

  const hiddenColumns = columns.slice(limits.columns)
  if (hiddenColumns.length > 0) {
    blocks.push(
      smallText(cutEscaped(`${translate('hiddenColumns', [language])} ${hiddenColumns.join(', ')}`, limits.note)),
    )
  }
  return blocks
}

/** Rows that do not fit are counted in the last row. Slack refuses empty cells and rows of different lengths. */
function tableBlock(columns: string[], rows: string[][], language: Language): TableBlock {
  const width = Math.min(columns.length, limits.columns)
  const paddedRows = [columns, ...rows].map((row) => Array.from({ length: width }, (_, i) => row[i] ?? ''))
  // A cell can hold a name or a shell line, so it is cut only as far as one row needs to fit.
  const maxCellLength = Math.floor(limits.characters / Math.max(width, 4))

  const shownRows: ReturnType<typeof toCell>[][] = []
  let charactersLeft = limits.characters
  for (const row of paddedRows.slice(0, limits.rows)) {
    const cells = row.map((text) => toCell(text, maxCellLength))
    const length = row.reduce((sum, text) => sum + cut(text, maxCellLength).length, 0)
    if (length > charactersLeft && shownRows.length > 0) break

    charactersLeft -= length
    shownRows.push(cells)
  }

  const hiddenRowCount = paddedRows.length - shownRows.length
  if (hiddenRowCount > 0) {
    const noteRow = paddedRows[0]!.map((_, column) => (column === 0 ? andMore(hiddenRowCount, language) : ''))
    shownRows.push(noteRow.map((text) => toCell(text, maxCellLength)))
  }

  // Slack cuts off what is wider than its column, unless the column wraps.
  return {
    type: 'table',
    rows: shownRows,
    column_settings: Array.from({ length: width }, () => ({ is_wrapped: true })),
  }
}

/** Only rich text shows times in the reader's zone. */
function toCell(text: string, maxLength: number) {
  const parts = splitTimestamps(text)
  if (parts.every((part) => typeof part === 'string')) return rawText(text, maxLength)

  const elements = parts.map((part) => {
    if (typeof part === 'string') return { type: 'text' as const, text: cut(part, maxLength) }
    return { type: 'date' as const, timestamp: part.seconds, format: dateFormats[part.style], fallback: part.text }
  })
  return { type: 'rich_text' as const, elements: [{ type: 'rich_text_section' as const, elements }] }
}

const rawText = (text: string, maxLength: number) => ({ type: 'raw_text' as const, text: cut(text, maxLength) || '–' })
