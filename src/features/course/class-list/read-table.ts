/**
 * Splits the text of a class list (a teacher's CSV file of students) into a header and rows.
 *
 * We know neither the separator nor where the header is. Excel uses semicolons in locales with a decimal comma and tabs
 * in "Unicode text" files, and users put titles above the headings. So we try each separator on each of the first
 * lines, and pick the combination that yields the most known headings. Everything above that line is skipped, including
 * Excel's `sep=;` line.
 *
 * `csv-parse` reads the rows, but can't choose the separator. Given a list of separators it splits the unquoted
 * `Pérez Mora, Ana`, and its `delimiter_auto` picks the space in a title.
 */
import { CsvError, parse } from 'csv-parse/sync'
import { meaningOf } from './headings.ts'
import { ListFault } from './list-faults.ts'

export interface SheetRow {
  /** The 1-based line of the file on which the row begins. */
  line: number
  cells: string[]
}

export interface Sheet {
  header: SheetRow
  /** The rows below the header, except for empty ones. */
  rows: SheetRow[]
}

const usualDelimiters = [';', '\t', ',']

/** How many lines from the top we search for the header. */
const maxTitleLines = 30

/** Matches a cell like `="0102"`. This is Excel's way to preserve leading zeros, but it isn't valid CSV. */
const textFormula = /(?<=^|[,;\t])="(\w*)"(?=$|[,;\t])/gm

/**
 * Finds the header of a class list and parses the rows below it.
 * @throws ListFault `no-headings`, `open-quote`
 */
export function readTable(text: string): Sheet {
  const lines = text.replace(textFormula, '$1').split('\n')
  const declaredDelimiter = /^"?sep=(.)/i.exec(text)?.[1]

  const candidates = lines.slice(0, maxTitleLines).flatMap((line, index) => {
    const delimiters = declaredDelimiter ? [declaredDelimiter] : listDelimiters(line)
    return delimiters.map((delimiter) => ({ index, delimiter, count: countHeadings(line, delimiter) }))
  })
  const [best, next] = candidates.filter(({ count }) => count > 0).sort((a, b) => b.count - a.count)
  if (!best) throw new ListFault('no-headings')

  // A line such as `Students` may be the heading of the only column, or a title above the real headings.
  const isSingleColumn = !lines[best.index]!.includes(best.delimiter)
  if (isSingleColumn && next) throw new ListFault('second-headings', next.index + 1)

  const [header, ...rows] = parseRows(lines.slice(best.index).join('\n'), best.delimiter, best.index + 1)
  return { header: header!, rows: rows.filter(({ cells }) => cells.some((cell) => cell !== '')) }
}

/**
 * Returns the separators that occur in a line. A line without any has a single column, which we read with semicolons,
 * because Excel in Spanish saves `Pérez, Ana` without quotes.
 */
function listDelimiters(line: string): string[] {
  const found = usualDelimiters.filter((delimiter) => line.includes(delimiter))
  return found.length > 0 ? found : [';']
}

/**
 * Counts the known headings in a line, or returns 0 if it has no name column and so can't be the header. A plain split
 * is enough, because no known heading contains a separator.
 */
function countHeadings(line: string, delimiter: string): number {
  // A cell that still contains a semicolon or tab was split with the wrong separator, so it doesn't count.
  const meanings = line.split(delimiter).flatMap((cell) => (/[;\t]/.test(cell) ? [] : (meaningOf(cell) ?? [])))
  return meanings.includes('name') ? meanings.length : 0
}

function parseRows(text: string, delimiter: string, firstLine: number): SheetRow[] {
  const rows: SheetRow[] = []
  let line = firstLine

  function addRow(cells: string[], { lines }: { lines: number }): undefined {
    // Two stray quotes are valid CSV, but would merge all the students between them into one cell.
    if (cells.some((cell) => containsWholeRow(cell, delimiter, cells.length))) throw new ListFault('open-quote', line)

    rows.push({ line, cells: cells.map(cleanCell) })
    // `lines` is how many lines the parser has consumed, so this is where the next row begins.
    line = firstLine + lines
  }

  try {
    parse(text, { delimiter, record_delimiter: '\n', relax_column_count: true, trim: true, on_record: addRow })
  } catch (error) {
    // The parser may only notice an unclosed quote several lines later, so report the line where the row began.
    throw error instanceof CsvError ? new ListFault('open-quote', line) : error
  }
  return rows
}

/** Returns whether a cell has a line break and enough separators to contain a whole other row. */
const containsWholeRow = (cell: string, delimiter: string, cellCount: number): boolean =>
  cell.includes('\n') && cell.split(delimiter).length >= cellCount && cellCount > 1

/**
 * Removes the invisible characters that come with pasted text, and replaces control characters with spaces so that they
 * can't reach the teacher's terminal.
 */
const cleanCell = (cell: string): string =>
  cell
    .normalize()
    .replace(/\p{Cf}/gu, '')
    .replace(/[\p{Cc}\s]+/gu, ' ')
    .trim()
