/**
 * Editable, copy-on-write views of the keyed records in the cluster watcher's state. `CopyOnWriteRecord` is for small
 * records and `CopyOnWriteTable` for large ones.
 *
 * A view never modifies the record that it was created from. If nothing is changed, or a row is only set to an equal
 * value, `value` is still the original object. The watcher can therefore use `===` to detect that a poll has nothing to
 * store.
 */
import { RowIndex } from './row-index.ts'

export type Row = object | string | number | boolean

/** A view of a record with up to a few hundred rows. The first change copies the whole record. */
export class CopyOnWriteRecord<T extends Row> {
  readonly #original: Readonly<Record<string, T>>
  #copy: Record<string, T> | undefined

  constructor(original: Readonly<Record<string, T>>) {
    this.#original = original
  }

  get value(): Readonly<Record<string, T>> {
    return this.#copy ?? this.#original
  }

  get(name: string): T | undefined {
    return Object.hasOwn(this.value, name) ? this.value[name] : undefined
  }

  set(name: string, row: T): void {
    const previous = this.get(name)
    if (previous !== undefined && isEqual(previous, row)) return
    this.#ensureCopy()[name] = row
  }

  delete(name: string): void {
    if (this.get(name) !== undefined) delete this.#ensureCopy()[name]
  }

  /** Deletes the rows that aren't wanted, and returns their names. */
  keepOnly(isWanted: (name: string) => boolean): string[] {
    const unwanted = Object.keys(this.value).filter((name) => !isWanted(name))
    for (const name of unwanted) delete this.#ensureCopy()[name]
    return unwanted
  }

  #ensureCopy(): Record<string, T> {
    this.#copy ??= { ...this.#original }
    return this.#copy
  }
}

/** A record split into pages, as plain JSON. A hash of each row's name determines its page. */
export interface PagedTable<T> {
  readonly size: number
  readonly pages: readonly Readonly<Record<string, T>>[]
}

export const emptyTable: PagedTable<never> = { size: 0, pages: [{}] }

/** The maximum average number of rows per page. Beyond it, the number of pages doubles. */
const rowsPerPage = 16

/**
 * A fast lookup of all rows in one version of a table. The first view to change that version takes the index over and
 * keeps it up to date for the next version.
 */
interface Index<T> {
  pages: PagedTable<T>['pages']
  readonly rows: RowIndex<T>
}

/** Indexes only live in memory, so a table that was read from Redis gets a new one. */
const indexByPages = new WeakMap<PagedTable<Row>['pages'], Index<Row>>()

/** A view of a table with thousands of rows. A change only copies the affected page and the list of pages. */
export class CopyOnWriteTable<T extends Row> {
  readonly #original: PagedTable<T>
  #size: number
  #pages: PagedTable<T>['pages']
  #index: Index<T> | undefined

  /**
   * Creates a view with an index, for a pass over all guests. Every page has different keys, so V8 can't optimize
   * lookups in them, and finding a row would take longer than comparing it (`npm run bench -- --only watch-diff`).
   */
  static indexed<T extends Row>(original: PagedTable<T>): CopyOnWriteTable<T> {
    const { pages } = original
    if (!indexByPages.has(pages)) {
      const rows = new RowIndex<T>()
      for (const page of pages) for (const name in page) rows.set(name, page[name]!)
      indexByPages.set(pages, { pages, rows })
    }

    const view = new CopyOnWriteTable(original)
    view.#index = indexByPages.get(pages) as Index<T>
    return view
  }

  constructor(original: PagedTable<T>) {
    this.#original = original
    this.#size = original.size
    this.#pages = original.pages
  }

  get value(): PagedTable<T> {
    return this.#pages === this.#original.pages ? this.#original : { size: this.#size, pages: this.#pages }
  }

  get size(): number {
    return this.#size
  }

  get(name: string): T | undefined {
    const indexedRows = this.#indexedRows
    if (indexedRows) return indexedRows.get(name)

    const page = this.#pages[getPageIndex(name, this.#pages.length)]!
    return Object.hasOwn(page, name) ? page[name] : undefined
  }

  set(name: string, row: T): void {
    const previous = this.get(name)
    if (previous !== undefined && isEqual(previous, row)) return
    if (previous === undefined) this.#grow()
    this.#ensurePageCopy(name)[name] = row
    this.#indexedRows?.set(name, row)
  }

  delete(name: string): void {
    if (this.get(name) === undefined) return
    delete this.#ensurePageCopy(name)[name]
    this.#indexedRows?.delete(name)
    this.#size -= 1
  }

  /** Deletes the rows that aren't wanted, and returns their names. */
  keepOnly(isWanted: (name: string) => boolean): string[] {
    const unwanted = this.#pages.flatMap((page) => Object.keys(page).filter((name) => !isWanted(name)))
    for (const name of unwanted) this.delete(name)
    return unwanted
  }

  /** The index's rows. Undefined if there is no index, or if another view of the same table has taken it over. */
  get #indexedRows(): RowIndex<T> | undefined {
    return this.#index?.pages === this.#pages ? this.#index.rows : undefined
  }

  /** Switches to a new list of pages, and moves the index along if this view can still use it. */
  #replacePages(pages: PagedTable<T>['pages']): void {
    if (this.#index?.pages === this.#pages) {
      indexByPages.delete(this.#pages)
      indexByPages.set(pages, this.#index)
      this.#index.pages = pages
    }
    this.#pages = pages
  }

  /** Returns the page for this row, first copying it and the list of pages if the original still shares them. */
  #ensurePageCopy(name: string): Record<string, T> {
    if (this.#pages === this.#original.pages) this.#replacePages([...this.#pages])
    const pages = this.#pages as Record<string, T>[]
    const index = getPageIndex(name, pages.length)
    if (pages[index] === this.#original.pages[index]) pages[index] = { ...pages[index] }
    return pages[index]!
  }

  /** Accounts for one more row, and redistributes all rows over twice as many pages if the table is too full. */
  #grow(): void {
    this.#size += 1
    const oldPages = this.#pages
    if (this.#size <= oldPages.length * rowsPerPage) return
    const pages: Record<string, T>[] = Array.from({ length: oldPages.length * 2 }, () => ({}))
    for (const page of oldPages) for (const name in page) pages[getPageIndex(name, pages.length)]![name] = page[name]!
    this.#replacePages(pages)
  }
}

/** Hashes a row's name to a page. `pageCount` must be a power of two. */
function getPageIndex(name: string, pageCount: number): number {
  let hash = 0
  for (let i = 0; i < name.length; i++) hash = (hash * 31 + name.charCodeAt(i)) | 0
  return hash & (pageCount - 1)
}

/** Compares two rows field by field. The few small objects nested inside rows are compared as JSON. */
function isEqual(a: Row, b: Row): boolean {
  if (a === b || typeof a !== 'object' || typeof b !== 'object') return a === b
  const [left, right] = [a as Record<string, unknown>, b as Record<string, unknown>]
  for (const name in left) if (!isEqualValue(left[name], right[name])) return false
  for (const name in right) if (right[name] !== undefined && left[name] === undefined) return false
  return true
}

const isEqualValue = (a: unknown, b: unknown): boolean =>
  a === b || (typeof a === 'object' && a !== null && JSON.stringify(a) === JSON.stringify(b))
