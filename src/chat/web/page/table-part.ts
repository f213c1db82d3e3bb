/**
 * Renders a table in the web chat so that it never scrolls horizontally, on any screen size.
 *
 * CSS alone can't tell which layout fits, so we try and measure up to three: one line per row, wrapped cells, and rows
 * stacked as blocks.
 */
import type { RefObject, VNode } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { Table } from '../../../core/message.ts'
import { arrangeTable, type Cell } from '../../../core/table.ts'
import { html } from './html.ts'
import { MarkedValue } from './marked-value.ts'
import { usePage } from './page-context.ts'

/** Cells with more characters than this may wrap. */
const maxUnwrappedLength = 28
/** A cell with more characters than this counts as prose. A table with prose is never collapsed. */
const maxDataCellLength = 48
const rowsShownAtFirst = 10
/** Only collapse a table if that hides at least this many rows. */
const minHiddenRows = 3

/**
 * How much taller than the stacked layout the wrapped one may be. We favour it because columns are easier to compare.
 */
const wrappedHeightAllowance = 1.3

const shownText = ({ short, text }: Cell): string => short ?? text

/**
 * Renders a table with all of its columns. If they don't fit side by side, each row becomes a block of labelled values.
 */
export function TablePart({ table, showsAllRows = false }: { table: Table; showsAllRows?: boolean }): VNode {
  const { strings } = usePage()
  const box = useLayout()
  const [isExpanded, setExpanded] = useState(showsAllRows)
  const { columns, rows } = arrangeTable(table)
  const columnClasses = columns.map((_, column) => (isNumeric(rows, column) ? 'number' : ''))
  const isProse = rows.some((cells) => cells.some((cell) => shownText(cell).length > maxDataCellLength))
  const isCollapsed = !isExpanded && !isProse && rows.length >= rowsShownAtFirst + minHiddenRows

  const renderCell = (cell: Cell, column: number): VNode => {
    const { length } = shownText(cell)
    const isBlank = length === 0 && cell.tone === undefined && cell.percent === undefined
    const classes = [columnClasses[column], length > maxUnwrappedLength && 'long', isBlank && 'blank'].filter(Boolean)
    return html`<td class=${classes.join(' ')} data-heading=${columns[column]}>
      <${MarkedValue} mark=${cell} name=${columns[column]} text=${cell.text}>${cell.text}<//>
    </td>`
  }
  const shownRows = isCollapsed ? rows.slice(0, rowsShownAtFirst) : rows

  return html`<div class="table-part">
    <div class="table" ref=${box}>
      <table>
        <thead><tr>${columns.map((name, column) => html`<th scope="col" class=${columnClasses[column]}>${name}</th>`)}</tr></thead>
        <tbody>${shownRows.map((cells) => html`<tr>${cells.map(renderCell)}</tr>`)}</tbody>
      </table>
    </div>
    ${isCollapsed && html`<button type="button" class="all-rows" onClick=${() => setExpanded(true)}>${strings.allRows(rows.length)}</button>`}
  </div>`
}

/** Picks the layout again whenever the table or its container is resized, for example when a side panel opens. */
function useLayout(): RefObject<HTMLDivElement | null> {
  const box = useRef<HTMLDivElement>(null)
  useLayoutEffect(() => {
    const element = box.current!
    const updateLayout = (): void => {
      // Trying a shorter layout can scroll the message list up as if the user had done it, so restore the position.
      const messages = element.closest('.messages') ?? element
      const { scrollTop } = messages
      chooseLayout(element)
      messages.scrollTop = scrollTop
    }
    updateLayout()

    // Defer to the next frame, because resizing inside the callback would cause a "ResizeObserver loop" error.
    const resizeObserver = new ResizeObserver(() => requestAnimationFrame(updateLayout))
    resizeObserver.observe(element)
    resizeObserver.observe(element.firstElementChild!)
    return () => resizeObserver.disconnect()
  }, [])
  return box
}

/** Sets the first layout that fits: one line per row, wrapped cells, or stacked rows. */
function chooseLayout(box: HTMLElement): void {
  // The stylesheet picks the layout from `data-layout`, so each call applies that layout and then measures it.
  const fits = (layout: 'plain' | 'wrapped'): boolean => {
    box.dataset.layout = layout
    return box.scrollWidth <= box.clientWidth && !hasBrokenValue(box)
  }
  if (fits('plain')) return

  // Measure the stacked layout, and use the wrapped one only if it fits and isn't much taller.
  box.dataset.layout = 'stacked'
  const maxHeightPx = box.offsetHeight * wrappedHeightAllowance
  if (!fits('wrapped') || box.offsetHeight >= maxHeightPx) box.dataset.layout = 'stacked'
}

/** Returns whether a short value wraps onto three or more lines, which makes it hard to read. Prose is exempt. */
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

/** Returns whether to right-align the column because it only has numbers, such as `42` or `1.5 GiB`, and no bars. */
function isNumeric(rows: Cell[][], column: number): boolean {
  const cells = rows.map((row) => row[column]!).filter(({ text }) => text !== '' && text !== '-')
  const isNumber = (cell: Cell): boolean =>
    cell.percent === undefined && /^[-+]?[\d.,]+\s?(%|[KMGTP]i?B?|B|s|ms|h|d)?$/.test(shownText(cell))
  return cells.length > 0 && cells.every(isNumber)
}
