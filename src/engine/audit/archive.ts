/**
 * Stores the audit trail in files on this host, one per month (UTC), so that old entries can be deleted from Redis.
 *
 * Each host has its own copy, and `update` adds the entries that are currently in Redis to it. When old months expire,
 * we record the last deleted entry in a signed file called `floor`, so that verification can distinguish expiry from
 * tampering.
 *
 * Several processes share the folder without a lock, and any of them can be killed, so a month's file is never modified
 * in place. To update `2026-09.3.gz`, we write its entries and the new ones to a draft, then hard-link the draft as
 * `2026-09.4.gz`. The link fails if another process got there first, in which case we start again from that process's
 * version 4.
 */
import { randomUUID } from 'node:crypto'
import { type FileHandle, link, mkdir, open, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import type { Head } from '../../core/audit.ts'
import { bestEffort } from '../../core/observed.ts'
import { readEntries, type TrailEntry, writeEntries } from './archive-file.ts'
import { type Chain, headOf } from './chain.ts'

/** Reads the entries that are in Redis, oldest first. `from` and `until` are bounds in the syntax of `XRANGE`. */
interface RecentEntries {
  recent(from?: string, until?: string): AsyncIterable<TrailEntry>
}

/** `conflict` means that another process updated the month's file first, so the update must be retried. */
type UpdateOutcome = 'up-to-date' | 'conflict'

const floorFile = 'floor'
/** A draft file older than this is assumed to be abandoned and is deleted. */
const maxDraftAgeMs = 3600_000
const maxOpenAttempts = 5

export class Archive {
  readonly name: string
  readonly #folder: string
  readonly #chain: Chain

  constructor(folder: string, chain: Chain) {
    this.name = basename(folder)
    this.#folder = folder
    this.#chain = chain
  }

  /**
   * Returns the archived months, such as `2026-09`, oldest first. Skips expired months even if their files still exist.
   */
  async months(): Promise<string[]> {
    const oldest = (await this.#readFloor())?.month ?? ''
    const months = (await this.#listFiles()).map(({ month }) => month)
    return [...new Set(months)].filter((month) => month >= oldest).sort()
  }

  /**
   * Yields a month's entries, oldest first. Calls `onDamage` with the file's name if the file can't be read to the end.
   */
  async *month(month: string, onDamage: (file: string) => void = () => {}): AsyncGenerator<TrailEntry> {
    const { name, file } = await this.#open(month)
    if (file) yield* readEntries(file, () => onDamage(join(this.name, name)))
  }

  /** Yields the archived entries, oldest first. If `since` is given (in epoch milliseconds), skips older entries. */
  async *entries({ since = 0, onDamage }: { since?: number; onDamage?: (file: string) => void }) {
    for (const month of await this.months()) {
      if (getMonthEndMs(month) <= since) continue
      for await (const entry of this.month(month, onDamage)) if (timeOf(entry.id) >= since) yield entry
    }
  }

  /** Returns the head (number and signature) of the newest entry that was deleted because of its age, if any. */
  async floor(): Promise<Head | undefined> {
    return (await this.#readFloor())?.head
  }

  /**
   * Copies the entries that aren't archived yet from Redis to the files, one month at a time. Resolves once they have
   * been flushed to disk.
   */
  async update(log: RecentEntries): Promise<void> {
    await mkdir(this.#folder, { recursive: true, mode: 0o700 })
    await this.#deleteOldDrafts()

    // In `XRANGE`, `-` means the start of the stream.
    let from = '-'
    for (;;) {
      const next = await first(log.recent(from))
      if (!next) return

      const month = new Date(timeOf(next.id)).toISOString().slice(0, 7)
      const monthEndMs = getMonthEndMs(month)
      let outcome: UpdateOutcome
      do {
        outcome = await this.#updateMonth(month, log.recent(from, String(monthEndMs - 1)))
      } while (outcome === 'conflict')

      from = String(monthEndMs)
    }
  }

  /**
   * Deletes the months that ended before `time` (in epoch milliseconds), and returns how many entries they contained.
   * Deletes nothing if no month would remain.
   */
  async deleteBefore(time: number): Promise<number> {
    const months = await this.months()
    const firstKeptMonth = months.find((month) => getMonthEndMs(month) > time)
    if (firstKeptMonth === undefined || firstKeptMonth === months[0]) return 0

    const oldest = await first(this.#readSignedEntries(months[0]!))
    const next = await first(this.#readSignedEntries(firstKeptMonth))
    if (!oldest || !next) return 0

    // The floor is the last deleted entry. We get its number and signature from the first entry that is kept.
    await this.#writeFloor(firstKeptMonth, headOf({ seq: next.seq - 1, mac: next.prev }))
    for (const { month, name } of await this.#listFiles()) {
      if (month < firstKeptMonth) await rm(join(this.#folder, name), { force: true })
    }
    // Entries are numbered consecutively, so the difference is the number of deleted entries.
    return next.seq - oldest.seq
  }

  /** Merges the entries from Redis into a new version of the month's file, and publishes it if anything changed. */
  async #updateMonth(month: string, recent: AsyncIterable<TrailEntry>): Promise<UpdateOutcome> {
    const { version, name, file } = await this.#open(month)

    let isDamaged = false
    const onDamage = () => {
      isDamaged = true
    }
    let isChanged = false
    const onChange = () => {
      isChanged = true
    }

    const archived = file ? readEntries(file, onDamage) : noEntries()
    const draft = join(this.#folder, `${randomUUID()}.draft`)
    try {
      await writeEntries(draft, this.#merge(archived, recent, onChange))
      if (!isChanged) return 'up-to-date'

      // Keep a damaged file under another name, because an admin may want to repair it by hand.
      if (isDamaged) await link(join(this.#folder, name), join(this.#folder, `${name}.damaged`)).catch(() => {})
      return await this.#publish(draft, month, version + 1)
    } finally {
      // `readEntries` normally closes the file, but it never starts if reading from Redis fails first.
      await file?.close()
      await rm(draft, { force: true })
    }
  }

  /**
   * Merges the archived entries and those from Redis in ID order, calling `onChange` for each entry that is added or
   * replaced. If both have an entry with the same ID, keeps the archived copy unless only the one in Redis has a valid
   * signature.
   */
  async *#merge(archived: AsyncIterable<TrailEntry>, recent: AsyncIterable<TrailEntry>, onChange: () => void) {
    const recentEntries = recent[Symbol.asyncIterator]()
    let next = await recentEntries.next()

    for await (const entry of archived) {
      while (!next.done && isBefore(next.value.id, entry.id)) {
        onChange()
        yield next.value
        next = await recentEntries.next()
      }

      let chosen = entry
      if (!next.done && next.value.id === entry.id) {
        if (this.#isRepairedBy(entry, next.value)) chosen = next.value
        next = await recentEntries.next()
      }
      if (chosen !== entry) onChange()
      yield chosen
    }

    while (!next.done) {
      onChange()
      yield next.value
      next = await recentEntries.next()
    }
  }

  /** Returns whether the archived copy of an entry has an invalid signature while the copy in Redis has a valid one. */
  #isRepairedBy(archived: TrailEntry, recent: TrailEntry): boolean {
    if (isSameEntry(recent, archived)) return false
    return !this.#chain.open(archived) && Boolean(this.#chain.open(recent))
  }

  /** Makes the draft the given version of the month's file, and deletes the older versions. */
  async #publish(draft: string, month: string, version: number): Promise<UpdateOutcome> {
    try {
      await link(draft, join(this.#folder, `${month}.${version}.gz`))
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'EEXIST') return 'conflict'
      throw error
    }
    await this.#syncFolder()

    const files = (await this.#listFiles()).filter((file) => file.month === month)
    // The link also succeeds if this process was paused for so long that others have created, replaced and deleted this
    // version in the meantime. A newer version exists in that case.
    if (files.some((file) => file.version > version)) return 'conflict'

    for (const old of files) if (old.version < version) await rm(join(this.#folder, old.name), { force: true })
    return 'up-to-date'
  }

  /** Opens the newest version of a month's file. Returns version 0 and no `file` if the month doesn't have one yet. */
  async #open(month: string): Promise<{ version: number; name: string; file?: FileHandle }> {
    for (let attempt = 1; ; attempt++) {
      const files = (await this.#listFiles()).filter((file) => file.month === month)
      const newest = files.sort((a, b) => b.version - a.version)[0]
      if (!newest) return { version: 0, name: '' }

      try {
        return { ...newest, file: await open(join(this.#folder, newest.name)) }
      } catch (error) {
        // Retry if the file was replaced after we listed it. A broken link causes the same error, so limit the
        // attempts.
        if ((error as NodeJS.ErrnoException).code !== 'ENOENT' || attempt === maxOpenAttempts) throw error
      }
    }
  }

  /** Lists the archive files. For example, `2026-09.4.gz` is version 4 of the month `2026-09`. */
  async #listFiles(): Promise<{ month: string; version: number; name: string }[]> {
    return (await this.#listNames()).flatMap((name) => {
      const [, month, version] = /^(\d{4}-\d\d)\.(\d{1,9})\.gz$/.exec(name) ?? []
      return month === undefined ? [] : [{ month, version: Number(version), name }]
    })
  }

  async #listNames(): Promise<string[]> {
    return readdir(this.#folder).catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT') return []
      throw error
    })
  }

  /** Deletes the drafts left behind by processes that were killed while writing them. */
  async #deleteOldDrafts(): Promise<void> {
    for (const name of await this.#listNames()) {
      const path = join(this.#folder, name)
      const isOld = async () => Date.now() - (await stat(path)).mtimeMs > maxDraftAgeMs
      if (name.endsWith('.draft') && (await bestEffort(isOld(), 'the draft then stays', false)))
        await rm(path, { force: true })
    }
  }

  /** Yields the number of each validly signed entry of a month, with the signature of the entry before it. */
  async *#readSignedEntries(month: string): AsyncGenerator<{ seq: number; prev: string }> {
    for await (const entry of this.month(month)) {
      const record = this.#chain.open(entry)
      if (record) yield { seq: record.seq, prev: Buffer.from(entry.prev).toString() }
    }
  }

  /**
   * Returns the oldest month that hasn't expired and the head of the last deleted entry. Returns `undefined` if the
   * `floor` file can't be read or its signature is invalid.
   */
  async #readFloor(): Promise<{ month: string; head: Head } | undefined> {
    const text = await bestEffort(
      readFile(join(this.#folder, floorFile), 'utf8'),
      'without a floor, missing entries are reported',
      '',
    )
    const [month = '', ...sealed] = text.trim().split(' ')
    const head = this.#chain.openFloor(sealed.join(' '))
    return head === undefined ? undefined : { month, head }
  }

  /**
   * Atomically replaces the `floor` file. From then on, months before `month` are ignored, even if the process is
   * killed before it deletes their files.
   */
  async #writeFloor(month: string, head: Head): Promise<void> {
    const draft = join(this.#folder, `${randomUUID()}.draft`)
    await writeFile(draft, `${month} ${this.#chain.sealFloor(head)}\n`, { mode: 0o600, flush: true })
    await rename(draft, join(this.#folder, floorFile))
    await this.#syncFolder()
  }

  /** Flushes the folder to disk, so that newly linked or renamed files survive a power failure. */
  async #syncFolder(): Promise<void> {
    const folder = await open(this.#folder)
    await folder.sync().finally(() => folder.close())
  }
}

/** Returns when the entry with this Redis stream ID was stored, in epoch milliseconds. */
export const timeOf = (id: string): number => Number(id.split('-')[0])

/** Returns whether the Redis stream ID `id` sorts before `other`. */
export function isBefore(id: string, other: string): boolean {
  const [ms = 0, sequence = 0] = id.split('-').map(Number)
  const [otherMs = 0, otherSequence = 0] = other.split('-').map(Number)
  return ms < otherMs || (ms === otherMs && sequence < otherSequence)
}

/** Returns the start of the month that follows `month` (such as `2026-09`), in epoch milliseconds. */
function getMonthEndMs(month: string): number {
  const [year, monthNumber] = month.split('-').map(Number)
  // `Date.UTC` counts months from 0, so our 1-based number selects the following month.
  return Date.UTC(year!, monthNumber!)
}

const isSameEntry = (a: TrailEntry, b: TrailEntry): boolean =>
  (['entry', 'prev', 'mac'] as const).every((part) => Buffer.compare(a[part], b[part]) === 0)

/** Returns the first item and closes the iterator. */
export async function first<T>(items: AsyncIterable<T>): Promise<T | undefined> {
  for await (const item of items) return item
  return undefined
}

async function* noEntries(): AsyncGenerator<never> {}
