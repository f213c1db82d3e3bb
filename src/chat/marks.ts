/**
 * Writes values as text in the same way for Slack and Discord. The results are not escaped; each platform does that.
 *
 * A value can have a "mark": a tone (good, bad, …), which becomes a coloured dot, and a percentage, which becomes a
 * bar. For example, memory at 60 % gets the bar `▰▰▰▱▱` before its text. There are also helpers for tables where there
 * is no room for columns, and for when a platform refuses the layout of a card.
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

/** The dot and the bar before a value, each followed by a space. */
export function markPrefix({ tone, percent }: Mark): string {
  const dot = tone === undefined ? '' : `${toneIcons[tone]} `
  const hasBar = percent !== undefined && Number.isFinite(percent)
  return hasBar ? `${dot}${drawBar(percent)} ` : dot
}

export const cellText = (cell: Cell): string => (markPrefix(cell) + (cell.short ?? cell.text)).trimEnd()

export const fieldText = (field: Field): string => cellText({ ...field, text: field.value })

/** Lines to paste keep their code block, whatever their weight. */
export const isDetail = (field: Field): boolean => field.weight === 'detail' && !isShellField(field)

/** The cells of a row, each after its heading. Empty cells are left out. */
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

/** A line for each of the first items that fit into `maxLength` characters, and how many follow. The others are never written. */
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

/** More rows than these never fit into a plain message. */
const maxPlainRows = 100

/** The fields and rows of a card as lines, for when a platform refuses its layout. */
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

/** A text that stays between two backticks: neither chat can escape a backtick or a line break there. */
export const forInlineCode = (text: string): string => text.replaceAll('`', "'").replace(/\s+/g, ' ').trim()
