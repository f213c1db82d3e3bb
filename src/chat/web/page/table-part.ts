/**
 * Draws a table in the web chat without scrolling sideways, on any screen. CSS alone cannot tell which layout fits, so
 * up to three are tried and measured: one line for each row, wrapped cells, and rows stacked as blocks.
 */
import type { RefObject, VNode } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { Table } from '../../../core/message.ts'
import { arrangeTable, type Cell } from '../../../core/table.ts'
import { html } from './html.ts'
import { MarkedValue } from './marked-value.ts'
import { usePage } from './page-context.ts'

/** A longer cell is wrapped. */
const maxUnwrappedLength = 28
/** A table with a longer cell is text to read, so all of its rows are shown. */
const maxDataCellLength = 48
const rowsShownAtFirst = 10
/** A button is not worth it for fewer rows. */
const minFoldedRows = 3

/** Columns are easier to compare than stacked rows, so a wrapped table may be this much taller. */
const wrappedHeightAllowance = 1.3

const shownText = ({ short, text }: Cell): string => short ?? text

/** A table shows every column. Where they do not fit side by side, each row becomes a block with the headings in it. */
export function TablePart({ table, showsAllRows = false }: { table: Table; showsAllRows?: boolean }): VNode {
  const { strings } = usePage()
  const box = useLayout()
  const [isUnfolded, setUnfolded] = useState(showsAllRows)
  const { columns, rows } = arrangeTable(table)
  const columnClasses = columns.map((_, column) => (isNumeric(rows, column) ? 'number' : ''))
  const isProse = rows.some((cells) => cells.some((cell) => shownText(cell).length > maxDataCellLength))
  const isFolded = !isUnfolded && !isProse && rows.length >= rowsShownAtFirst + minFoldedRows

  const renderCell = (cell: Cell, column: number): VNode => {
    const { length } = shownText(cell)
    const isBlank = length === 0 && cell.tone === undefined && cell.percent === undefined
    const classes = [columnClasses[column], length > maxUnwrappedLength && 'long', isBlank && 'blank'].filter(Boolean)
    return html`<td class=${classes.join(' ')} data-heading=${columns[column]}>
      <${MarkedValue} mark=${cell} name=${columns[column]} text=${cell.text}>${cell.text}<//>
    </td>`
  }
  const shownRows = isFolded ? rows.slice(0, rowsShownAtFirst) : rows

  return html`<div class="table-part">
    <div class="table" ref=${box}>
      <table>
        <thead><tr>${columns.map((name, column) => html`<th scope="col" class=${columnClasses[column]}>${name}</th>`)}</tr></thead>
        <tbody>${shownRows.map((cells) => html`<tr>${cells.map(renderCell)}</tr>`)}</tbody>
      </table>
    </div>
    ${isFolded && html`<button type="button" class="all-rows" onClick=${() => setUnfolded(true)}>${strings.allRows(rows.length)}</button>`}
  </div>`
}

/** Measures the table, because its room depends on the panels next to the chat and its width on its content. */
function useLayout(): RefObject<HTMLDivElement | null> {
  const box = useRef<HTMLDivElement>(null)
  useLayoutEffect(() => {
    const element = box.current!
    const arrange = (): void => {
      // A layout that is only tried may be shorter, which scrolls the messages up as if the reader had done so.
      const messages = element.closest('.messages') ?? element
      const { scrollTop } = messages
      chooseLayout(element)
      messages.scrollTop = scrollTop
    }
    arrange()

    // A change of size inside the observer's callback would be reported as a loop.
    const resizeObserver = new ResizeObserver(() => requestAnimationFrame(arrange))
    resizeObserver.observe(element)
    resizeObserver.observe(element.firstElementChild!)
    return () => resizeObserver.disconnect()
  }, [])
  return box
}

/** Cells on one line each if they fit, else wrapped cells, else stacked rows. */
function chooseLayout(box: HTMLElement): void {
  const fits = (layout: 'plain' | 'wrapped'): boolean => {
    box.dataset.layout = layout
    return box.scrollWidth <= box.clientWidth && !hasBrokenValue(box)
  }
  if (fits('plain')) return

  box.dataset.layout = 'stacked'
  const maxHeightPx = box.offsetHeight * wrappedHeightAllowance
  if (!fits('wrapped') || box.offsetHeight >= maxHeightPx) box.dataset.layout = 'stacked'
}

/** A value that a narrow column breaks over three lines no longer reads as one. A sentence may take more. */
function hasBrokenValue(box: HTMLElement): boolean {
  const texts = document.createTreeWalker(box.querySelector('tbody')!, NodeFilter.SHOW_TEXT)
  const range = new Range()
  while (texts.nextNode()) {
    const text = texts.currentNode.textContent!
    range.selectNode(texts.currentNode)
    if (text.length <= maxDataCellLength && !text.includes('\n') && range.getClientRects().length > 2) return true
  }
  return false
}

/** Columns of numbers, with or without a unit, are aligned to the right. Bars stay aligned to the left. */
function isNumeric(rows: Cell[][], column: number): boolean {
  const cells = rows.map((row) => row[column]!).filter(({ text }) => text !== '' && text !== '-')
  const isNumber = (cell: Cell): boolean =>
    cell.percent === undefined && /^[-+]?[\d.,]+\s?(%|[KMGTP]i?B?|B|s|ms|h|d)?$/.test(shownText(cell))
  return cells.length > 0 && cells.every(isNumber)
}
