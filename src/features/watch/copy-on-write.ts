/**
 * Changes to stored records that leave the old record as it was. Where nothing changes, `value` is the same object, which
 * is how the watcher sees that there is nothing to store.
 */

export type Row = object | string | number | boolean

/** For a record of up to some hundred rows, which is copied as a whole. */
export class Draft<T extends Row> {
  readonly #old: Readonly<Record<string, T>>
  #copy: Record<string, T> | undefined

  constructor(old: Readonly<Record<string, T>>) {
    this.#old = old
  }

  get value(): Readonly<Record<string, T>> {
    return this.#copy ?? this.#old
  }

  get(name: string): T | undefined {
    return Object.hasOwn(this.value, name) ? this.value[name] : undefined
  }

  set(name: string, row: T): void {
    const old = this.get(name)
    if (old !== undefined && isEqual(old, row)) return
    this.#writable()[name] = row
  }

  delete(name: string): void {
    if (this.get(name) !== undefined) delete this.#writable()[name]
  }

  /** Deletes all other rows and returns their names. */
  keepOnly(isWanted: (name: string) => boolean): string[] {
    const unwanted = Object.keys(this.value).filter((name) => !isWanted(name))
    for (const name of unwanted) delete this.#writable()[name]
    return unwanted
  }

  #writable(): Record<string, T> {
    this.#copy ??= { ...this.#old }
    return this.#copy
  }
}

/** A record in pages, as plain JSON. A row's page follows from a hash of its name. */
export interface Table<T> {
  readonly size: number
  readonly pages: readonly Readonly<Record<string, T>>[]
}

export const emptyTable: Table<never> = { size: 0, pages: [{}] }

/** Rows on a page, on average; with more of them the number of pages doubles. */
const rowsPerPage = 16

/**
 * For thousands of rows: a change copies one page. With 10,000 guests this saves a third of the time of a comparison
 * (`npm run bench -- --only watch-diff`).
 */
export class TableDraft<T extends Row> {
  readonly #old: Table<T>
  #size: number
  #pages: readonly Readonly<Record<string, T>>[]

  constructor(old: Table<T>) {
    this.#old = old
    this.#size = old.size
    this.#pages = old.pages
  }

  get value(): Table<T> {
    return this.#pages === this.#old.pages ? this.#old : { size: this.#size, pages: this.#pages }
  }

  get size(): number {
    return this.#size
  }

  get(name: string): T | undefined {
    const row = this.#pages[pageOf(name, this.#pages.length)]![name]
    // A page inherits functions such as `constructor`. `Object.hasOwn` would be a second lookup, four times for each guest.
    return typeof row === 'function' ? undefined : row
  }

  set(name: string, row: T): void {
    const old = this.get(name)
    if (old !== undefined && isEqual(old, row)) return
    if (old === undefined) this.#grow()
    this.#writablePage(name)[name] = row
  }

  delete(name: string): void {
    if (this.get(name) === undefined) return
    delete this.#writablePage(name)[name]
    this.#size -= 1
  }

  /** Deletes all other rows and returns their names. */
  keepOnly(isWanted: (name: string) => boolean): string[] {
    const unwanted = this.#pages.flatMap((page) => Object.keys(page).filter((name) => !isWanted(name)))
    for (const name of unwanted) this.delete(name)
    return unwanted
  }

  #writablePage(name: string): Record<string, T> {
    if (this.#pages === this.#old.pages) this.#pages = [...this.#pages]
    const pages = this.#pages as Record<string, T>[]
    const index = pageOf(name, pages.length)
    if (pages[index] === this.#old.pages[index]) pages[index] = { ...pages[index] }
    return pages[index]!
  }

  #grow(): void {
    this.#size += 1
    const before = this.#pages
    if (this.#size <= before.length * rowsPerPage) return
    const pages: Record<string, T>[] = Array.from({ length: before.length * 2 }, () => ({}))
    for (const page of before) for (const name in page) pages[pageOf(name, pages.length)]![name] = page[name]!
    this.#pages = pages
  }
}

/** @param pages a power of two */
function pageOf(name: string, pages: number): number {
  let hash = 0
  for (let i = 0; i < name.length; i++) hash = (hash * 31 + name.charCodeAt(i)) | 0
  return hash & (pages - 1)
}

/** Compares one level deep; the few small objects inside of rows are compared as JSON. */
function isEqual(a: Row, b: Row): boolean {
  if (a === b || typeof a !== 'object' || typeof b !== 'object') return a === b
  const [left, right] = [a as Record<string, unknown>, b as Record<string, unknown>]
  for (const name in left) if (!isEqualValue(left[name], right[name])) return false
  for (const name in right) if (right[name] !== undefined && left[name] === undefined) return false
  return true
}

const isEqualValue = (a: unknown, b: unknown): boolean =>
  a === b || (typeof a === 'object' && a !== null && JSON.stringify(a) === JSON.stringify(b))
