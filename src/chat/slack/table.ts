/**
 * Renders a table as a Slack table block.
 *
 * Slack rejects the whole message if a table exceeds its limits. So we replace the rows that don't fit with a final row
 * such as "and 12 more", and list the headings of the omitted columns below the table.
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

/**
 * Size limits for a table. Slack allows 100 rows, 20 columns and 10,000 characters across all cells (docs.slack.dev,
 * table block). We leave room for the "and 12 more" row. `note` is the maximum length of the note below the table.
 */
const limits = { rows: 99, columns: 20, characters: 9000, note: 200 }

/** Returns the table block, followed by a note that lists the omitted columns if there are any. */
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

/** Builds the table block from as many rows as fit, and adds a row that says how many were omitted. */
function tableBlock(columns: string[], rows: string[][], language: Language): TableBlock {
  const width = Math.min(columns.length, limits.columns)
  // Pad every row to the same width, because Slack rejects rows of different lengths.
  const paddedRows = [columns, ...rows].map((row) => Array.from({ length: width }, (_, i) => row[i] ?? ''))
  // Give each cell an equal share of the character limit, but at most a quarter. That guarantees that one row fits, and
  // rarely truncates a name or a shell command.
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

  // Enable wrapping, or Slack would cut off text that is wider than its column.
  return {
    type: 'table',
    rows: shownRows,
    column_settings: Array.from({ length: width }, () => ({ is_wrapped: true })),
  }
}

/** Builds a cell. Uses rich text if it has timestamps, because only rich text can show the reader's time zone. */
function toCell(text: string, maxLength: number) {
  const parts = splitTimestamps(text)
  if (parts.every((part) => typeof part === 'string')) return rawText(text, maxLength)

  const elements = parts.map((part) => {
    if (typeof part === 'string') return { type: 'text' as const, text: cut(part, maxLength) }
    return { type: 'date' as const, timestamp: part.seconds, format: dateFormats[part.style], fallback: part.text }
  })
  return { type: 'rich_text' as const, elements: [{ type: 'rich_text_section' as const, elements }] }
}

/** Builds a plain cell. Slack rejects empty cells, so an empty text becomes a dash. */
const rawText = (text: string, maxLength: number) => ({ type: 'raw_text' as const, text: cut(text, maxLength) || '–' })
