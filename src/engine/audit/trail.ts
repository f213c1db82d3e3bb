/**
 * Reads the audit trail as one sequence, although recent entries are in a Redis stream and older ones in this host's
 * files.
 *
 * The two parts overlap, because the files also have copies of recent entries. They are joined by the stream id, which
 * begins with the time in milliseconds. An entry whose signature (MAC) is wrong is returned without a `record`, never
 * left out.
 *
 * Each entry's signature covers that of the entry before it, so a removed or rewritten entry breaks the chain. A head
 * names an entry by its number and signature: one that was saved elsewhere shows whether the end was cut off.
 * The floor is the signed head of the newest entry that was deleted from Redis. It shows that the entries before it
 * were removed by Quorum.
 */
import type {
  AuditFault,
  AuditRecord,
  AuditTrail,
  AuditVerdict,
  Head,
  ReadEntry,
  RecentRecords,
} from '../../core/audit.ts'
import { UserError } from '../../core/errors.ts'
import { type Archive, first, isBefore, timeOf } from './archive.ts'
import type { TrailEntry } from './archive-file.ts'
import { type Chain, headOf, splitHead } from './chain.ts'
import { verify } from './verify.ts'
import { verifyArchive } from './verify-archive.ts'

interface RecentPart {
  /** Oldest first. The bounds are those of XRANGE. */
  recent(from?: string, until?: string): AsyncIterable<TrailEntry>
  newest(): AsyncIterable<TrailEntry>
  length(): Promise<number>
  /** The signed head of the newest entry that was deleted from Redis. */
  floor(): Promise<string | undefined>
  trim(id: string, floor: string): Promise<void>
}

/** An entry with its id in Redis. */
type LoggedEntry = ReadEntry & { id: string }

/** If Redis has too many entries, a tenth is deleted, so that this is not necessary again at once. */
const shareKeptAfterTrim = 0.9

export class Trail implements AuditTrail {
  readonly #chain: Chain
  readonly #log: RecentPart
  readonly #savedHeads: () => readonly Head[]
  readonly #archive: Archive | undefined

  /**
   * @param savedHeads heads that this host has saved outside of Redis
   * @param archive without it, the whole trail is in Redis
   */
  constructor(chain: Chain, log: RecentPart, savedHeads: () => readonly Head[], archive?: Archive) {
    this.#chain = chain
    this.#log = log
    this.#savedHeads = savedHeads
    this.#archive = archive
  }

  async list(isWanted: (record: AuditRecord) => boolean, limit: number): Promise<ReadEntry[]> {
    // A modified entry matches every filter, so that nobody can hide it.
    const matches = ({ record }: ReadEntry) => !record || isWanted(record)

    let matching: ReadEntry[] = []
    let oldestIdInRedis: string | undefined
    for await (const stored of this.#log.newest()) {
      oldestIdInRedis = stored.id
      const entry = this.#read(stored)
      if (matches(entry)) matching.unshift(entry)
      if (matching.length >= limit) return matching
    }

    const archive = this.#archive
    if (!archive) return matching

    for (const month of (await archive.months()).reverse()) {
      const older: ReadEntry[] = []
      for await (const stored of archive.month(month)) {
        if (oldestIdInRedis !== undefined && !isBefore(stored.id, oldestIdInRedis)) break

        const entry = this.#read(stored)
        if (matches(entry)) older.push(entry)
        if (older.length > limit - matching.length) older.shift()
      }

      matching = [...older, ...matching]
      if (matching.length >= limit) break
    }
    return matching
  }

  async since(sinceMs: number, limit: number): Promise<RecentRecords> {
    const entries: LoggedEntry[] = []
    let hasOlderEntry = false
    for await (const stored of this.#log.newest()) {
      hasOlderEntry = timeOf(stored.id) < sinceMs
      if (hasOlderEntry || entries.length === limit) break
      entries.push(this.#read(stored))
    }

    const oldest = entries.at(-1)
    const isComplete = !oldest || hasOlderEntry || oldest.seq === 1
    const records = entries.flatMap(({ record }) => record ?? []).reverse()
    return {
      records,
      completeSinceMs: isComplete ? sinceMs : timeOf(oldest.id),
      hasModifiedEntries: records.length < entries.length,
    }
  }

  /** Everything since a time (ms), oldest first. */
  async *entries(since = 0): AsyncGenerator<LoggedEntry> {
    let lastId = String(since)
    const oldest = await first(this.#log.recent())
    const isInRedis = oldest !== undefined && timeOf(oldest.id) <= since
    if (this.#archive && !isInRedis) {
      for await (const stored of this.#archive.entries({ since })) {
        yield this.#read(stored)
        lastId = stored.id
      }
    }
    yield* this.entriesAfter(lastId)
  }

  /** The entries in Redis after the one with this id, oldest first. */
  async *entriesAfter(id: string): AsyncGenerator<LoggedEntry> {
    for await (const stored of this.#log.recent(`(${id}`)) yield this.#read(stored)
  }

  async verify(heads: readonly Head[] = []): Promise<AuditVerdict> {
    for (const head of heads) requireHead(head)
    const savedHeads = this.#savedHeads()
    const allHeads = [...heads, ...savedHeads]

    // The floor is read again after the files, so entries that are trimmed in the meantime are not reported as missing.
    const archived =
      this.#archive &&
      (await verifyArchive(this.#chain, this.#archive, {
        floor: await this.#floor(),
        oldestId: (await first(this.#log.recent()))?.id,
        heads: allHeads,
        savedHeads,
      }))
    const recent = await verify(this.#chain, this.#log.recent(), { floor: await this.#floor(), heads: allHeads })
    if (!archived) return recent

    const isAlsoRecent = (fault: AuditFault) =>
      recent.faults.some(({ code, from, to }) => code === fault.code && from === fault.from && to === fault.to)
    const archivedFaults = archived.faults.filter((fault) => !isAlsoRecent(fault))

    const verdict = { ...recent }
    if (archived.entries > 0) verdict.first = archived.first!
    verdict.entries += archived.entries
    verdict.heads += archived.heads
    verdict.absent = archived.absent
    verdict.faults = [...archivedFaults, ...recent.faults]
    return verdict
  }

  /**
   * Copies everything to the files of this host. Then deletes from Redis what was stored before `before` (ms), and the
   * oldest entries if there are more than `limit`. Returns the newest deleted entry, and how many of the deleted ones had a
   * wrong signature. Only an intact entry can be the floor, so without one nothing is deleted.
   */
  async moveToFiles({ before, limit }: { before: number; limit: number }): Promise<{ head?: Head; modified: number }> {
    const newest = await first(this.#log.newest())
    if (!this.#archive || !newest) return { modified: 0 }

    const length = await this.#log.length()
    await this.#archive.update(this.#log)

    const surplus = length > limit ? length - limit * shareKeptAfterTrim : 0
    let last: { id: string; head: Head; modified: number } | undefined
    let count = 0
    let modified = 0
    for await (const stored of this.#log.recent()) {
      // Newer entries may not be in the files yet. This one stays too, so that Redis always has the end of the trail.
      if (!isBefore(stored.id, newest.id)) break

      const isExpired = timeOf(stored.id) < before
      if (count >= surplus && !isExpired) break

      count += 1
      const record = this.#chain.open(stored)
      if (record) last = { id: stored.id, head: headOf({ seq: record.seq, mac: text(stored.mac) }), modified }
      else modified += 1
    }
    if (!last) return { modified: 0 }

    await this.#log.trim(last.id, this.#chain.sealFloor(last.head))
    return last
  }

  async #floor(): Promise<Head | undefined> {
    const sealed = await this.#log.floor()
    return sealed === undefined ? undefined : this.#chain.openFloor(sealed)
  }

  #read(stored: TrailEntry): LoggedEntry {
    const record = this.#chain.open(stored)
    const entry: LoggedEntry = {
      id: stored.id,
      seq: record?.seq ?? readClaimedSeq(text(stored.entry)),
      mac: text(stored.mac),
      prev: text(stored.prev),
    }
    if (record !== undefined) entry.record = record
    return entry
  }
}

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString()

/** @throws UserError `bad-head` */
function requireHead(head: string): void {
  try {
    splitHead(head)
  } catch {
    throw new UserError('bad-head', { given: head.slice(0, 80) })
  }
}

/** The number that a modified entry claims to have. */
function readClaimedSeq(text: string): number {
  const seq = Number(/"seq":(\d{1,15})/.exec(text)?.[1])
  return Number.isFinite(seq) ? seq : 0
}
