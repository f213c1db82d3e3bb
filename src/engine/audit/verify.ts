/**
 * Verifies the audit trail in a single pass and reports how it has been tampered with, if at all.
 *
 * Entries are numbered consecutively, and each entry's signature (MAC) also covers the MAC of the previous entry. We
 * report an invalid MAC as `changed`, a skipped number as `missing`, and a number that is out of order as `moved` or
 * `inserted`. For example, entry 3 is `moved` in the sequence 1 2 4 3, and `missing` in 1 2 4.
 *
 * A head is the number and MAC of an entry that was the newest at some point. Heads saved outside Redis reveal what the
 * chain alone can't: that its end was `cut` off, or that it was `rewritten` by an attacker who has the key.
 */
import type { AuditFault, AuditRange, AuditRecord, AuditVerdict, Head } from '../../core/audit.ts'
import { type Chain, emptyHead, headOf, type StoredEntry, splitHead } from './chain.ts'

interface Options {
  /**
   * The head of the entry just before the first one to check, if older entries have been deleted. Defaults to the start
   * of the chain.
   */
  floor?: Head | undefined
  /** Heads of this chain that were saved outside Redis, in any order. */
  heads?: readonly Head[]
}

/**
 * Checks the MAC and position of each entry, and returns the faults that were found. `entries` must be ordered oldest
 * first. Without `options.heads`, this can't detect entries removed from the end, or a chain that was rewritten with
 * the key.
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

/** Holds the state of one verification. Pass each entry to `add`, then call `verdict` for the result. */
class ChainVerifier {
  /** The MACs of the saved heads, by entry number. */
  readonly #savedHeads: ReadonlyMap<number, ReadonlySet<string>>
  readonly #changed = new Set<number>()
  readonly #missing: AuditRange[] = []
  readonly #faults: AuditFault[] = []
  /** The numbers of the entries whose MAC differs from a saved head. */
  readonly #differing: number[] = []
  /** The highest entry number that matched a saved head. Starts at the floor. */
  #lastMatchingSeq: number
  #entryCount = 0
  #firstSeq: number | undefined
  /** The newest entry that was in its correct position. `mac` is `undefined` if that entry was modified. */
  #last: { seq: number; mac: string | undefined }

  constructor(floor: { seq: number; mac: string }, savedHeads: ReadonlyMap<number, ReadonlySet<string>>) {
    this.#savedHeads = savedHeads
    this.#last = floor
    this.#lastMatchingSeq = floor.seq
    this.#compareWithSaved(floor)
  }

  /**
   * Checks the next entry of the trail.
   * @param record The parsed entry, or `undefined` if its MAC is invalid.
   */
  add(stored: StoredEntry, record: AuditRecord | undefined): void {
    this.#entryCount += 1
    const expectedSeq = this.#last.seq + 1
    const seq = record?.seq ?? expectedSeq
    this.#firstSeq ??= seq

    if (!record) {
      // Assume for now that this entry replaced the expected one. If it was inserted before it instead, the next valid
      // entry will show that.
      this.#changed.add(seq)
      this.#last = { seq, mac: undefined }
      return
    }

    const entry = { seq, mac: Buffer.from(stored.mac).toString() }
    if (seq < expectedSeq) {
      this.#addOutOfOrder(entry)
      return
    }

    const { mac: previousMac } = this.#last
    const followsOtherEntry = previousMac !== undefined && Buffer.from(stored.prev).toString() !== previousMac
    if (seq > expectedSeq) this.#missing.push({ from: expectedSeq, to: seq - 1 })
    // `unlinked` means that the entry is valid and has the right number, but was signed after a different predecessor.
    else if (followsOtherEntry) this.#faults.push({ code: 'unlinked', from: seq, to: seq })

    this.#last = entry
    this.#compareWithSaved(entry)
  }

  /** Handles a valid entry whose number we have already passed, which means that an entry was moved or inserted. */
  #addOutOfOrder(entry: { seq: number; mac: string }): void {
    const { seq } = entry
    // We gave this number to a preceding modified entry, but here is the real one. So the modified entry was inserted.
    if (this.#last.mac === undefined && this.#changed.has(seq)) {
      for (const changedSeq of this.#changed) if (changedSeq >= seq) this.#changed.delete(changedSeq)
      this.#addFault('inserted', seq)
      this.#last = entry
      this.#compareWithSaved(entry)
      return
    }

    const wasMissing = this.#takeFromMissing(seq)
    this.#addFault(wasMissing ? 'moved' : 'inserted', seq)
    if (wasMissing) this.#compareWithSaved(entry)
  }

  /**
   * Records a fault, merging consecutive entries with the same fault into one range. There can be many of these if the
   * trail was restarted from the beginning.
   */
  #addFault(code: 'inserted' | 'moved', seq: number): void {
    const last = this.#faults.at(-1)
    if (last?.code === code && last.to === seq - 1) last.to = seq
    else this.#faults.push({ code, from: seq, to: seq })
  }

  /** Removes an entry that has turned up from the missing ranges, and returns whether it was missing. */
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

  /**
   * Returns the result for the entries added so far.
   * @param heads The number of saved heads that the trail was compared with.
   */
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

  /**
   * Returns the faults for entries with an invalid MAC. If there are several entries and none is valid, reports
   * `other-key` instead, because the chain was most likely signed with a different key.
   */
  #listChanges(): AuditFault[] {
    const areAllChanged = this.#entryCount > 1 && this.#changed.size === this.#entryCount
    if (areAllChanged) return [{ code: 'other-key', from: this.#firstSeq ?? 1, to: this.#last.seq }]
    return groupIntoRanges(this.#changed).map((range) => ({ code: 'changed', ...range }))
  }

  /** Returns the faults that only the saved heads can reveal: `cut` and `rewritten`. */
  #listHeadFaults(): AuditFault[] {
    const faults: AuditFault[] = []

    const newestSaved = Math.max(0, ...this.#savedHeads.keys())
    if (newestSaved > this.#last.seq) faults.push({ code: 'cut', from: this.#last.seq + 1, to: newestSaved })

    if (this.#differing.length > 0) {
      // The rewrite began somewhere after the last head that still matches, and no later than the first one that
      // differs.
      const to = Math.min(...this.#differing)
      faults.push({ code: 'rewritten', from: Math.min(this.#lastMatchingSeq + 1, to), to })
    }
    return faults
  }
}

/** Groups consecutive numbers into ranges. For example, 1, 2, 3, 7 becomes 1–3 and 7–7. */
function groupIntoRanges(numbers: ReadonlySet<number>): AuditRange[] {
  const ranges: AuditRange[] = []
  for (const seq of [...numbers].sort((a, b) => a - b)) {
    const lastRange = ranges.at(-1)
    if (lastRange && lastRange.to === seq - 1) lastRange.to = seq
    else ranges.push({ from: seq, to: seq })
  }
  return ranges
}
