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

    const { mac: previousMac } = this.#last
    const followsOtherEntry = previousMac !== undefined && Buffer.from(stored.prev).toString() !== previousMac
    if (seq > next) this.#missing.push({ from: next, to: seq - 1 })
    else if (followsOtherEntry) this.#faults.push({ code: 'unlinked', from: seq, to: seq })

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

    const wasMissing = this.#takeFromMissing(seq)
    this.#addFault(wasMissing ? 'moved' : 'inserted', seq)
    if (wasMissing) this.#compareWithSaved(entry)
  }

  /** Consecutive entries with the same fault are one fault: after a new start of the trail there can be many. */
  #addFault(code: 'inserted' | 'moved', seq: number): void {
    const last = this.#faults.at(-1)
    if (last?.code === code && last.to === seq - 1) last.to = seq
    else this.#faults.push({ code, from: seq, to: seq })
  }

  /** Splits the missing range around an entry that has turned up. Returns whether the entry was missing. */
  #takeFromMissing(seq: number): boolean {
    const index = this.#missing.findIndex(({ from, to }) => from <= seq && seq <= to)
    if (index < 0) return false

    const { from, to } = this.#missing[index]!
    const rest = [
      { from, to: seq - 1 },
      { from: seq + 1, to },
    ]
    this.#missing.splice(index, 1, ...rest.filter((range) => range.from <= range.to))
    return true
  }

  #compareWithSaved({ seq, mac }: { seq: number; mac: string }): void {
    const heads = this.#savedHeads.get(seq)
    if (!heads) return
    if (heads.size === 1 && heads.has(mac)) this.#lastSame = Math.max(this.#lastSame, seq)
    else this.#differing.push(seq)
  }

  verdict(heads: number): AuditVerdict {
    const missing = this.#missing.map((range) => ({ code: 'missing' as const, ...range }))
    const faults = [...this.#listChanges(), ...missing, ...this.#faults, ...this.#listHeadFaults()]
    faults.sort((a, b) => a.from - b.from)

    const { seq, mac } = this.#last
    const extent: Pick<AuditVerdict, 'entries' | 'first' | 'head'> = { entries: this.#entries }
    if (this.#first !== undefined) extent.first = this.#first
    if (this.#entries > 0 && mac !== undefined) extent.head = headOf({ seq, mac })
    return { ...extent, heads, faults }
  }

  /** If no MAC at all is right, the chain was most likely written with another key. */
  #listChanges(): AuditFault[] {
    const areAllChanged = this.#entries > 1 && this.#changed.size === this.#entries
    if (areAllChanged) return [{ code: 'other-key', from: this.#first ?? 1, to: this.#last.seq }]
    return groupIntoRanges(this.#changed).map((range) => ({ code: 'changed', ...range }))
  }

  /** The faults that only the saved heads can show. */
  #listHeadFaults(): AuditFault[] {
    const faults: AuditFault[] = []

    const newestSaved = Math.max(0, ...this.#savedHeads.keys())
    if (newestSaved > this.#last.seq) faults.push({ code: 'cut', from: this.#last.seq + 1, to: newestSaved })

    if (this.#differing.length > 0) {
      const to = Math.min(...this.#differing)
      faults.push({ code: 'rewritten', from: Math.min(this.#lastSame + 1, to), to })
    }
    return faults
  }
}

/** Consecutive numbers become one range. */
function groupIntoRanges(numbers: ReadonlySet<number>): AuditRange[] {
  const ranges: AuditRange[] = []
  for (const seq of [...numbers].sort((a, b) => a - b)) {
    const before = ranges.at(-1)
    if (before && before.to === seq - 1) before.to = seq
    else ranges.push({ from: seq, to: seq })
  }
  return ranges
}
