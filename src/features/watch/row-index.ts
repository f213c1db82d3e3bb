/**
 * A map that is optimized for looking up its keys in the same order over and over.
 *
 * Every poll of the cluster lists the guests in the same order, and nearly all are unchanged, so finding a guest's
 * stored row takes longer than comparing it. Each entry therefore remembers which entry was requested after it. If
 * `vm:101` followed `vm:100` in the last poll, we now find it without a hash lookup. Any other order just falls back to
 * the `Map`.
 */

interface Entry<T> {
  readonly name: string
  /** Set to `undefined` on deletion, because another entry may still point to this one. */
  row: T | undefined
  next: Entry<T> | undefined
}

export class RowIndex<T> {
  readonly #entries = new Map<string, Entry<T>>()
  #lastFound: Entry<T> = { name: '', row: undefined, next: undefined }

  get(name: string): T | undefined {
    const expected = this.#lastFound.next
    const isExpected = expected?.name === name && expected.row !== undefined
    const entry = isExpected ? expected : this.#entries.get(name)
    if (!entry) return undefined

    // Remember the new successor. A row that has changed is read twice in a row, which isn't part of the order.
    if (!isExpected && entry !== this.#lastFound) this.#lastFound.next = entry
    this.#lastFound = entry
    return entry.row
  }

  set(name: string, row: T): void {
    const entry = this.#entries.get(name)
    if (entry) entry.row = row
    else this.#entries.set(name, { name, row, next: undefined })
  }

  delete(name: string): void {
    const entry = this.#entries.get(name)
    if (!entry) return

    entry.row = undefined
    this.#entries.delete(name)
  }
}
