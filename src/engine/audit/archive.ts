/**
 * Keeps the audit trail in files on this host, one for each month (UTC), so that Redis can delete old entries.
 *
 * Each host has its own copy, to which `update` adds the entries that are in Redis at that moment. When months are
 * deleted for their age, the signed file `floor` names the last deleted entry. That tells an expiry from tampering.
 *
 * Several processes share the folder without a lock, and any of them can be killed. So a file is never changed:
 * `2026-09.4.gz` is written as a draft with all entries of `2026-09.3.gz` and newer ones, and gets its name by a hard
 * link. The link fails if another process was first, and the slower one then starts again from that version 4.
 */
import { randomUUID } from 'node:crypto'
import { type FileHandle, link, mkdir, open, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import type { Head } from '../../core/audit.ts'
import { bestEffort } from '../../core/observed.ts'
import { readEntries, type TrailEntry, writeEntries } from './archive-file.ts'
import { type Chain, headOf } from './chain.ts'

/** The entries in Redis, oldest first. The bounds are those of XRANGE. */
interface RecentEntries {
  recent(from?: string, until?: string): AsyncIterable<TrailEntry>
}

/** It is a conflict if another process has written the same version of a month first. */
type UpdateOutcome = 'up-to-date' | 'conflict'

const floorFile = 'floor'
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

  /** The months that have a file, oldest first. */
  async months(): Promise<string[]> {
    const oldest = (await this.#readFloor())?.month ?? ''
    const months = (await this.#listFiles()).map(({ month }) => month)
    return [...new Set(months)].filter((month) => month >= oldest).sort()
  }

  /** The entries of a month, oldest first. `onDamage` gets the name of a file that cannot be read to its end. */
  async *month(month: string, onDamage: (file: string) => void = () => {}): AsyncGenerator<TrailEntry> {
    const { name, file } = await this.#open(month)
    if (file) yield* readEntries(file, () => onDamage(join(this.name, name)))
  }

  /** The entries of all months, or those since a time (ms). */
  async *entries({ since = 0, onDamage }: { since?: number; onDamage?: (file: string) => void }) {
    for (const month of await this.months()) {
      if (getMonthEndMs(month) <= since) continue
      for await (const entry of this.month(month, onDamage)) if (timeOf(entry.id) >= since) yield entry
    }
  }

  /** The newest entry that was deleted because of its age, if there is one. */
  async floor(): Promise<Head | undefined> {
    return (await this.#readFloor())?.head
  }

  /** Adds the entries that are in Redis and not in the files. When it resolves, they are on the disk. */
  async update(log: RecentEntries): Promise<void> {
    await mkdir(this.#folder, { recursive: true, mode: 0o700 })
    await this.#deleteOldDrafts()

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

  /** Deletes the months that ended before `time` (ms), and returns how many entries they had. */
  async deleteBefore(time: number): Promise<number> {
    const months = await this.months()
    const firstKeptMonth = months.find((month) => getMonthEndMs(month) > time)
    if (firstKeptMonth === undefined || firstKeptMonth === months[0]) return 0

    const oldest = await first(this.#readSignedEntries(months[0]!))
    const next = await first(this.#readSignedEntries(firstKeptMonth))
    if (!oldest || !next) return 0

    await this.#writeFloor(firstKeptMonth, headOf({ seq: next.seq - 1, mac: next.prev }))
    for (const { month, name } of await this.#listFiles()) {
      if (month < firstKeptMonth) await rm(join(this.#folder, name), { force: true })
    }
    return next.seq - oldest.seq
  }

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

      // A damaged version is kept under another name, because somebody may want to repair it by hand.
      if (isDamaged) await link(join(this.#folder, name), join(this.#folder, `${name}.damaged`)).catch(() => {})
      return await this.#publish(draft, month, version + 1)
    } finally {
      // `readEntries` closes the file, but never starts if Redis fails first.
      await file?.close()
      await rm(draft, { force: true })
    }
  }

  /** Merges both sequences by id. If the two copies of an entry differ, the one whose signature is right counts. */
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

  #isRepairedBy(archived: TrailEntry, recent: TrailEntry): boolean {
    if (isSameEntry(recent, archived)) return false
    return !this.#chain.open(archived) && Boolean(this.#chain.open(recent))
  }

  async #publish(draft: string, month: string, version: number): Promise<UpdateOutcome> {
    try {
      await link(draft, join(this.#folder, `${month}.${version}.gz`))
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'EEXIST') return 'conflict'
      throw error
    }
    await this.#syncFolder()

    const files = (await this.#listFiles()).filter((file) => file.month === month)
    // If this process was frozen, others may have replaced and deleted this version before it was written here.
    if (files.some((file) => file.version > version)) return 'conflict'

    for (const old of files) if (old.version < version) await rm(join(this.#folder, old.name), { force: true })
    return 'up-to-date'
  }

  /** Opens the newest version of a month. A month that has no file yet has version 0. */
  async #open(month: string): Promise<{ version: number; name: string; file?: FileHandle }> {
    for (let attempt = 1; ; attempt++) {
      const files = (await this.#listFiles()).filter((file) => file.month === month)
      const newest = files.sort((a, b) => b.version - a.version)[0]
      if (!newest) return { version: 0, name: '' }

      try {
        return { ...newest, file: await open(join(this.#folder, newest.name)) }
      } catch (error) {
        // The file may have been replaced since it was listed. A broken link fails the same way, hence the limit.
        if ((error as NodeJS.ErrnoException).code !== 'ENOENT' || attempt === maxOpenAttempts) throw error
      }
    }
  }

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

  /** Deletes files that were being written when a process was killed. */
  async #deleteOldDrafts(): Promise<void> {
    for (const name of await this.#listNames()) {
      const path = join(this.#folder, name)
      const isOld = async () => Date.now() - (await stat(path)).mtimeMs > maxDraftAgeMs
      if (name.endsWith('.draft') && (await bestEffort(isOld(), 'the draft then stays', false)))
        await rm(path, { force: true })
    }
  }

  async *#readSignedEntries(month: string): AsyncGenerator<{ seq: number; prev: string }> {
    for await (const entry of this.month(month)) {
      const record = this.#chain.open(entry)
      if (record) yield { seq: record.seq, prev: Buffer.from(entry.prev).toString() }
    }
  }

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

  /** Older months do not count from this moment on, also if the process is killed before it has deleted them. */
  async #writeFloor(month: string, head: Head): Promise<void> {
    const draft = join(this.#folder, `${randomUUID()}.draft`)
    await writeFile(draft, `${month} ${this.#chain.sealFloor(head)}\n`, { mode: 0o600, flush: true })
    await rename(draft, join(this.#folder, floorFile))
    await this.#syncFolder()
  }

  /** Makes new names in the folder survive a power failure. */
  async #syncFolder(): Promise<void> {
    const folder = await open(this.#folder)
    await folder.sync().finally(() => folder.close())
  }
}

/** When the entry with this id was stored, in milliseconds. */
export const timeOf = (id: string): number => Number(id.split('-')[0])

export function isBefore(id: string, other: string): boolean {
  const [ms = 0, number = 0] = id.split('-').map(Number)
  const [otherMs = 0, otherNumber = 0] = other.split('-').map(Number)
  return ms < otherMs || (ms === otherMs && number < otherNumber)
}

/** The first moment after a month, in milliseconds. */
function getMonthEndMs(month: string): number {
  const [year, number] = month.split('-').map(Number)
  return Date.UTC(year!, number!)
}

const isSameEntry = (a: TrailEntry, b: TrailEntry): boolean =>
  (['entry', 'prev', 'mac'] as const).every((part) => Buffer.compare(a[part], b[part]) === 0)

/** Returns the first item and closes the iterator. */
export async function first<T>(items: AsyncIterable<T>): Promise<T | undefined> {
  for await (const item of items) return item
  return undefined
}

async function* noEntries(): AsyncGenerator<never> {}
