import stringWidth from 'string-width'
import type { Language } from '../../core/language.ts'
import type { Message } from '../../core/message.ts'
import { firstLines } from '../cards.ts'
import { code, codeOverhead, plain } from './text.ts'

type Table = NonNullable<Message['table']>

/** A longer cell is whole too, but the other cells of its column are not padded to match it. */
const widestPadding = 80
const rightToLeft = /[\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc]/

/** A cell in one line. Text from right to left is isolated, so that it does not reverse its neighbours. */
function cell(text: string): string {
  const line = plain(text).replace(/\s+/g, ' ').trim() || '–'
  return rightToLeft.test(line) ? `\u2068${line}\u2069` : line
}

const padded = (text: string, width: number): string => text + ' '.repeat(Math.max(0, width - stringWidth(text)))

const cellsOf = ({ columns, rows }: Table): string[][] => [columns, ...rows].map((row) => row.map(cell))

/** Every row, in aligned columns. */
export function alignedLines(table: Table): string[] {
  const rows = cellsOf(table)
  const widths = table.columns.map((_, i) =>
    Math.max(0, ...rows.map((row) => stringWidth(row[i] ?? '')).filter((width) => width <= widestPadding)),
  )
  return rows.map((row) =>
    row
      .map((text, i) => padded(text, widths[i] ?? 0))
      .join('  ')
      .trimEnd(),
  )
}

/**
 * A table as a code block of at most `most` characters. No cell is cut, because people type what they read there. If the rows
 * do not fit even without alignment, the last line says how many are left out.
 */
export function tableText(table: Table, most: number, language: Language): { text: string; isWhole: boolean } {
  const room = most - codeOverhead
  const aligned = alignedLines(table)
  const compact = cellsOf(table).map((row) => row.join(' | '))
  const whole = [aligned, compact].map((lines) => lines.join('\n')).find((text) => text.length <= room)
  if (whole !== undefined) return { text: code(whole), isWhole: true }
  return { text: code(firstLines(aligned, room, language)), isWhole: false }
}
