/**
 * Finds the headings and the rows in the text of a class list.
 *
 * Excel separates cells with semicolons where the comma is the decimal sign, and with tabs in "Unicode text". People put
 * titles above the headings. So each separator is tried on each of the first lines, and the line with the most known
 * headings decides. What is above it is ignored, and that includes a `sep=;` line.
 */
import { CsvError, parse } from 'csv-parse/sync'
import { meaningOf } from './headings.ts'
import { ListFault } from './list-faults.ts'

export interface SheetRow {
  /** From 1: where the row begins in the file. */
  line: number
  cells: string[]
}

export interface Sheet {
  header: SheetRow
  /** Without the empty ones. */
  rows: SheetRow[]
}

/** A file of one column fits all of them. The comma is last, because a Spanish Excel saves `Pérez, Ana` without quotes. */
const usualDelimiters = [';', '\t', ',']

const maxTitleLines = 30

/** Excel's way to keep the zeros of `="0102"` is not valid CSV. */
const textFormula = /(?<=^|[,;\t])="(\w*)"(?=$|[,;\t])/gm

/** @throws ListFault `no-headings`, `open-quote` */
export function readTable(text: string): Sheet {
  const lines = text.replace(textFormula, '$1').split('\n')
  const declared = /^"?sep=(.)/i.exec(text)?.[1]
  const delimiters = declared ? [declared] : usualDelimiters

  const candidates = lines
    .slice(0, maxTitleLines)
    .flatMap((line, index) =>
      delimiters.map((delimiter) => ({ index, delimiter, count: countHeadings(line, delimiter) })),
    )
  const [best] = candidates.filter(({ count }) => count > 0).sort((a, b) => b.count - a.count)
  if (!best) throw new ListFault('no-headings')

  const [header, ...rows] = parseRows(lines.slice(best.index).join('\n'), best.delimiter, best.index + 1)
  return { header: header!, rows: rows.filter(({ cells }) => cells.some((cell) => cell !== '')) }
}

/** No known heading contains a separator, so splitting the line is enough. A line without a name is not the header. */
function countHeadings(line: string, delimiter: string): number {
  const meanings = line.split(delimiter).flatMap((cell) => (/[;\t]/.test(cell) ? [] : (meaningOf(cell) ?? [])))
  return meanings.includes('name') ? meanings.length : 0
}

function parseRows(text: string, delimiter: string, firstLine: number): SheetRow[] {
  const rows: SheetRow[] = []
  let line = firstLine

  function addRow(cells: string[], { lines }: { lines: number }): undefined {
    // Two stray quotes would make one cell of all the students between them.
    if (cells.some((cell) => swallowsRow(cell, delimiter, cells.length))) throw new ListFault('open-quote', line)

    rows.push({ line, cells: cells.map(cleanCell) })
    line = firstLine + lines
  }

  try {
    parse(text, { delimiter, record_delimiter: '\n', relax_column_count: true, trim: true, on_record: addRow })
  } catch (error) {
    // The parser notices an open quote only lines later, so the line is that in which the row began.
    throw error instanceof CsvError ? new ListFault('open-quote', line) : error
  }
  return rows
}

const swallowsRow = (cell: string, delimiter: string, cellCount: number): boolean =>
  cell.includes('\n') && cell.split(delimiter).length >= cellCount && cellCount > 1

/** Pasted text brings invisible characters, and control characters must not reach the teacher's terminal. */
const cleanCell = (cell: string): string =>
  cell
    .normalize()
    .replace(/\p{Cf}/gu, '')
    .replace(/[\p{Cc}\s]+/gu, ' ')
    .trim()
