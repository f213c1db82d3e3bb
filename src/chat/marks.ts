/**
 * Formats values as text in the same way for Slack and Discord. Escaping the result is up to each platform.
 *
 * A value can have a "mark": a tone (good, bad, …) that becomes a colored dot, and a percentage that becomes a bar. For
 * example, memory at 60 % is prefixed with `▰▰▰▱▱`. There are also helpers for tables that have no room for columns,
 * and for cards whose layout a platform rejects.
 */

import { andMore } from '../core/cards/name-list.ts'
import type { Language } from '../core/language.ts'
import { type Field, type Mark, type Message, toneIcons } from '../core/message.ts'
import { arrangeTable, type Cell } from '../core/table.ts'
import { isShellField } from './cards.ts'

const barLength = 5

function drawBar(percent: number): string {
  const filledCount = Math.max(0, Math.min(barLength, Math.round((percent / 100) * barLength)))
  return '▰'.repeat(filledCount) + '▱'.repeat(barLength - filledCount)
}

/** Returns the dot and the bar that go before a value, each followed by a space. */
export function markPrefix({ tone, percent }: Mark): string {
  const dot = tone === undefined ? '' : `${toneIcons[tone]} `
  const hasBar = percent !== undefined && Number.isFinite(percent)
  return hasBar ? `${dot}${drawBar(percent)} ` : dot
}

/** Formats a table cell as its mark and its text, using the short form of the text if it has one. */
export const cellText = (cell: Cell): string => (markPrefix(cell) + (cell.short ?? cell.text)).trimEnd()

export const fieldText = (field: Field): string => cellText({ ...field, text: field.value })

/** Returns whether a field is a minor detail. Shell commands never are, so that they keep their code block. */
export const isDetail = (field: Field): boolean => field.weight === 'detail' && !isShellField(field)

/** Formats a row's cells as `heading: value`, skipping empty cells. */
export function labelledCells(columns: readonly string[], row: readonly Cell[]): string[] {
  return row.flatMap((cell, index) => {
    const text = cellText(cell)
    if (text === '') return []
    return columns[index] ? `${columns[index]}: ${text}` : text
  })
}

export interface Excerpt {
  text: string
  isWhole: boolean
}

/**
 * Formats one line per item until `maxLength` characters are used up, and then adds a note on how many items remain.
 * Stops calling `write` at the first item that doesn't fit.
 */
export function writeFirst<Item>(
  items: readonly Item[],
  write: (item: Item) => string,
  maxLength: number,
  language: Language,
): Excerpt {
  const lines: string[] = []
  let room = maxLength - andMore(items.length, language).length

  for (const item of items) {
    const line = write(item)
    room -= line.length + 1
    if (room < 0) return { text: [...lines, andMore(items.length - lines.length, language)].join('\n'), isWhole: false }
    lines.push(line)
  }
  return { text: lines.join('\n'), isWhole: true }
}

/** An upper bound on the table rows that can fit into a plain-text message. */
const maxPlainRows = 100

/** Formats a card's fields and table as plain lines, as a fallback for when a platform rejects its layout. */
export function plainValues({ fields = [], table }: Message): string[] {
  const values = fields.filter((field) => !isShellField(field))
  const ordered = [...values.filter((field) => !isDetail(field)), ...values.filter(isDetail)]
  const lines = ordered.map((field) => `${field.name}: ${fieldText(field)}`)
  if (!table) return lines

  const { columns, rows } = arrangeTable(table)
  lines.push(...rows.slice(0, maxPlainRows).map((row) => labelledCells(columns, row).join(' · ')))
  if (rows.length > maxPlainRows) lines.push('…')
  return lines
}

/** Makes text safe for inline code, in which neither platform can escape a backtick or a line break. */
export const forInlineCode = (text: string): string => text.replaceAll('`', "'").replace(/\s+/g, ' ').trim()
