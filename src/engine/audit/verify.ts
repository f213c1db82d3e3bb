import type { AuditFault, AuditRange, AuditRecord, AuditVerdict, Head } from '../../core/audit.ts'
import { type Chain, emptyHead, headOf, type StoredEntry, splitHead } from './chain.ts'

interface Options {
  /** The head that the oldest entry follows. Default: the beginning of the chain. */
  floor?: Head | undefined
  /** Heads of this chain that were stored outside of Redis, in any order. */
  heads?: readonly Head[]
}

/**
 * Checks a chain from its oldest to its newest entry: the MAC of each entry, then its position. Entries removed at the
 * end, or a chain rewritten with the key, can only be found with heads that were stored elsewhere.
 */
export async function verify(
  chain: Chain,
  entries: AsyncIterable<StoredEntry> | Iterable<StoredEntry>,
  options: Options = {},
): Promise<AuditVerdict> {
  const floor = splitHead(options.floor ?? emptyHead)
  const heads = (options.heads ?? []).map(splitHead).filter(({ seq }) => seq >= floor.seq)
  const savedHeads = new Map<number, Set<string>>()
  for (const { seq, mac } of heads) savedHeads.set(seq, (savedHeads.get(seq) ?? new Set()).add(mac))
  const check = new Check(floor, savedHeads)
  for await (const stored of entries) check.add(stored, chain.open(stored))
  return check.verdict(heads.length)
}

/** The state of one check: the entries so far, and the faults found. */
class Check {
  readonly #savedHeads: ReadonlyMap<number, ReadonlySet<string>>
  readonly #changed = new Set<number>()
  readonly #missing: AuditRange[] = []
  readonly #faults: AuditFault[] = []
  /** Entries that differ from a saved head, and the newest one that is the same. */
  readonly #differing: number[] = []
  #lastSame: number
  #entries = 0
  #first: number | undefined
  /** The newest entry in its correct position. Its MAC is absent when the entry was modified. */
  #last: { seq: number; mac: string | undefined }

  constructor(floor: { seq: number; mac: string }, savedHeads: ReadonlyMap<number, ReadonlySet<string>>) {
    this.#savedHeads = savedHeads
    this.#last = floor
    this.#lastSame = floor.seq
    this.#compareWithSaved(floor)
  }

  /** @param record undefined if the entry was modified */
  add(stored: StoredEntry, record: AuditRecord | undefined): void {
    this.#entries += 1
    const next = this.#last.seq + 1
    const seq = record?.seq ?? next
    this.#first ??= seq
    if (!record) {
      // It may have replaced the next entry or been inserted before it. The next valid entry shows which.
      this.#changed.add(seq)
      this.#last = { seq, mac: undefined }
      return
    }
    const entry = { seq, mac: Buffer.from(stored.mac).toString() }
    if (seq < next) {
      this.#addPassed(entry)
      return
    }
    if (seq > next) this.#missing.push({ from: next, to: seq - 1 })
    const { mac } = this.#last
    if (seq === next && mac !== undefined && Buffer.from(stored.prev).toString() !== mac) {
      this.#faults.push({ code: 'unlinked', from: seq, to: seq })
    }
    this.#last = entry
    this.#compareWithSaved(entry)
  }

  /** A valid entry with a number that was already passed: it was moved here, or inserted. */
  #addPassed(entry: { seq: number; mac: string }): void {
    const { seq } = entry
    // The modified entry before this one was inserted, and was counted in its place.
    if (this.#last.mac === undefined && this.#changed.has(seq)) {
      for (const number of this.#changed) if (number >= seq) this.#changed.delete(number)
      this.#addFault('inserted', seq)
      this.#last = entry
      this.#compareWithSaved(entry)
      return
    }
    const moved = this.#takeFromMissing(seq)
    this.#addFault(moved ? 'moved' : 'inserted', seq)
    if (moved) this.#compareWithSaved(entry)
  }

  /** Consecutive entries with the same fault are one fault: after a new start of the trail there can be many. */
  #addFault(code: 'inserted' | 'moved', seq: number): void {
    const last = this.#faults.at(-1)
    if (last?.code === code && last.to === seq - 1) last.to = seq
    else this.#faults.push({ code, from: seq, to: seq })
  }

  /** False if this entry was not missing. */
  #takeFromMissing(seq: number): boolean {
    const at = this.#missing.findIndex(({ from, to }) => from <= seq && seq <= to)
    if (at < 0) return false
    const { from, to } = this.#missing[at]!
    const rest = [
      { from, to: seq - 1 },
      { from: seq + 1, to },
    ]
    this.#missing.splice(at, 1, ...rest.filter((range) => range.from <= range.to))
    return true
  }

  #compareWithSaved({ seq, mac }: { seq: number; mac: string }): void {
    const heads = this.#savedHeads.get(seq)
    if (!heads) return
    if (heads.size === 1 && heads.has(mac)) this.#lastSame = Math.max(this.#lastSame, seq)
    else this.#differing.push(seq)
  }

  verdict(heads: number): AuditVerdict {
    const { seq: last, mac } = this.#last
    const newest = Math.max(0, ...this.#savedHeads.keys())
    if (newest > last) this.#faults.push({ code: 'cut', from: last + 1, to: newest })
    if (this.#differing.length > 0) {
      const to = Math.min(...this.#differing)
      this.#faults.push({ code: 'rewritten', from: Math.min(this.#lastSame + 1, to), to })
    }
    const allChanged = this.#entries > 1 && this.#changed.size === this.#entries
    const changed = allChanged
      ? [{ code: 'other-key' as const, from: this.#first ?? 1, to: last }]
      : rangesOf(this.#changed).map((range) => ({ code: 'changed' as const, ...range }))
    const missing = this.#missing.map((range) => ({ code: 'missing' as const, ...range }))
    const faults = [...changed, ...missing, ...this.#faults]
    return {
      entries: this.#entries,
      ...(this.#first === undefined ? {} : { first: this.#first }),
      ...(this.#entries > 0 && mac !== undefined ? { head: headOf({ seq: last, mac }) } : {}),
      heads,
      faults: faults.sort((a, b) => a.from - b.from),
    }
  }
}

/** Consecutive numbers become one range. */
function rangesOf(numbers: ReadonlySet<number>): AuditRange[] {
  const found: AuditRange[] = []
  for (const seq of [...numbers].sort((a, b) => a - b)) {
    const before = found.at(-1)
    if (before && before.to === seq - 1) before.to = seq
    else found.push({ from: seq, to: seq })
  }
  return found
}
