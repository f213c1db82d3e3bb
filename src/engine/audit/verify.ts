/**
 * Verifies the audit trail in one pass, and names what was done to it.
 *
 * Entries are numbered without gaps, and each is signed together with the signature (MAC) of the one before it. A wrong
 * MAC means `changed`, a skipped number `missing`, and a number out of order `moved` or `inserted`. For example, 1 2 4
 * 3 reports entry 3 as moved, and 1 2 4 reports it as missing.
 *
 * A head is the number and MAC of an entry that was once the newest. Heads that were saved elsewhere show what the
 * chain cannot: that its end was `cut`, or that it was `rewritten` by somebody who has the key.
 */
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

  const verifier = new ChainVerifier(floor, savedHeads)
  for await (const stored of entries) verifier.add(stored, chain.open(stored))
  return verifier.verdict(heads.length)
}

/** The state of one check: the entries so far, and the faults found. */
class ChainVerifier {
  readonly #savedHeads: ReadonlyMap<number, ReadonlySet<string>>
  readonly #changed = new Set<number>()
  readonly #missing: AuditRange[] = []
  readonly #faults: AuditFault[] = []
  /** The numbers of the entries that differ from a saved head. */
  readonly #differing: number[] = []
  #lastMatchingSeq: number
  #entryCount = 0
  #firstSeq: number | undefined
  /** The newest entry in its correct position. Its MAC is absent when the entry was modified. */
  #last: { seq: number; mac: string | undefined }

  constructor(floor: { seq: number; mac: string }, savedHeads: ReadonlyMap<number, ReadonlySet<string>>) {
    this.#savedHeads = savedHeads
    this.#last = floor
    this.#lastMatchingSeq = floor.seq
    this.#compareWithSaved(floor)
  }

  /** @param record undefined if the entry was modified */
  add(stored: StoredEntry, record: AuditRecord | undefined): void {
    this.#entryCount += 1
    const next = this.#last.seq + 1
    const seq = record?.seq ?? next
    this.#firstSeq ??= seq

    if (!record) {
      // It may have replaced the next entry or been inserted before it. The next valid entry shows which.
      this.#changed.add(seq)
      this.#last = { seq, mac: undefined }
      return
    }

    const entry = { seq, mac: Buffer.from(stored.mac).toString() }
    if (seq < next) {
      this.#addOutOfOrder(entry)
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
  #addOutOfOrder(entry: { seq: number; mac: string }): void {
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
    if (heads.size === 1 && heads.has(mac)) this.#lastMatchingSeq = Math.max(this.#lastMatchingSeq, seq)
    else this.#differing.push(seq)
  }

  verdict(heads: number): AuditVerdict {
    const missing = this.#missing.map((range) => ({ code: 'missing' as const, ...range }))
    const faults = [...this.#listChanges(), ...missing, ...this.#faults, ...this.#listHeadFaults()]
    faults.sort((a, b) => a.from - b.from)

    const { seq, mac } = this.#last
    const extent: Pick<AuditVerdict, 'entries' | 'first' | 'head'> = { entries: this.#entryCount }
    if (this.#firstSeq !== undefined) extent.first = this.#firstSeq
    if (this.#entryCount > 0 && mac !== undefined) extent.head = headOf({ seq, mac })
    return { ...extent, heads, faults }
  }

  /** If no MAC at all is right, the chain was most likely written with another key. */
  #listChanges(): AuditFault[] {
    const areAllChanged = this.#entryCount > 1 && this.#changed.size === this.#entryCount
    if (areAllChanged) return [{ code: 'other-key', from: this.#firstSeq ?? 1, to: this.#last.seq }]
    return groupIntoRanges(this.#changed).map((range) => ({ code: 'changed', ...range }))
  }

  /** The faults that only the saved heads can show. */
  #listHeadFaults(): AuditFault[] {
    const faults: AuditFault[] = []

    const newestSaved = Math.max(0, ...this.#savedHeads.keys())
    if (newestSaved > this.#last.seq) faults.push({ code: 'cut', from: this.#last.seq + 1, to: newestSaved })

    if (this.#differing.length > 0) {
      const to = Math.min(...this.#differing)
      faults.push({ code: 'rewritten', from: Math.min(this.#lastMatchingSeq + 1, to), to })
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
