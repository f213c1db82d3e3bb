/**
 * Learns from the audit trail which jobs have ended on any host, so that none is run a second time.
 *
 * Somebody who can write to Redis could put an old signed job back into the queue. The audit trail records each end,
 * and nobody can write an entry without the key. Every worker process reads new entries each second and copies the ends
 * into local files. So deleting an entry helps an attacker only within that second, and not on the host where the job
 * has ended.
 *
 * Each entry has a number (`seq`), a signature (`mac`) and the signature of the entry before it (`prev`). The same
 * reading therefore notices gaps, and entries that Redis has lost.
 */
import type { AuditRecord, Head, ReadEntry } from '../../core/audit.ts'
import { eventLifetimeMs } from '../messaging/inbox.ts'
import type { AuditLog } from '../store/audit-log.ts'
import { type EndedJobs, startedOrderLifetimeMs } from './ended-jobs.ts'
import { droppedOrderOf } from './pending-orders.ts'

/** Entries are returned with their id in Redis, oldest first. */
interface Trail {
  /** Everything since a time (ms), also from the files of this host. */
  entries(since: number): AsyncIterable<ReadEntry & { id: string }>
  /** The entries in Redis after this id. */
  entriesAfter(id: string): AsyncIterable<ReadEntry & { id: string }>
}

interface Options {
  trail: Trail
  log: Pick<AuditLog, 'hasLost' | 'unread'>
  /** Where this host remembers what it has read: how jobs have ended, and which have sent something to Proxmox. */
  ended: EndedJobs
  acted: Pick<EndedJobs, 'of' | 'add'>
  now(): number
  /** How often it reads without being asked. @default 1000 */
  intervalMs?: number | undefined
  /** Runs each of those reads, and reports them if they keep failing or hang. */
  supervise?(round: () => Promise<void>): Promise<unknown>
  /** Called with the number of an entry that does not follow the one that was read before. */
  broken(at: number): void
  /** Called with an entry that this process has read or written, and that Redis no longer has. */
  lost(head: Head): void
}

const readIntervalMs = 1000
const readBackMs = startedOrderLifetimeMs + eventLifetimeMs

export class AuditedJobEnds {
  readonly #options: Options
  #lastEntry: { id: string; seq: number; mac: string; isLost?: true } | undefined
  #hasReadFiles = false
  #currentRead: Promise<void> = Promise.resolve()
  #nextRead: Promise<void> | undefined
  #currentWrite: Promise<void> = Promise.resolve()
  readonly #timer: NodeJS.Timeout
  readonly #closing = new AbortController()

  constructor(options: Options) {
    this.#options = options
    const { supervise = (round) => round().catch(() => {}), intervalMs = readIntervalMs } = options
    this.#timer = setInterval(() => void supervise(() => this.catchUp()), intervalMs)
    this.#timer.unref()
  }

  /** How a job has ended. `cancelled` also for a job that was cancelled and has not stopped yet. */
  async of(job: string): Promise<string | undefined> {
    return this.#options.ended.of(job)
  }

  /** Resolves when every entry that was written before this call is read. Rejects if `close` comes first. */
  catchUp(): Promise<void> {
    // Calls that come while the trail is being read share the next reading.
    this.#nextRead ??= this.#currentRead
      .catch(() => {})
      .then(() => {
        this.#nextRead = undefined
        this.#currentRead = this.#read()
        return this.#currentRead
      })
    return this.#nextRead
  }

  async #read(): Promise<void> {
    const { log, broken, lost } = this.#options
    const { signal } = this.#closing
    const unreadHeads = [...log.unread]

    // Every job waits for this reading, so the check and the first entries share one round trip.
    const lossChecked = this.#reportLostLastEntry()
    // Its failure is thrown where it is awaited.
    lossChecked.catch(() => {})

    for await (const { id, seq, prev, mac, record } of this.#newEntries()) {
      await lossChecked
      signal.throwIfAborted()
      if (!record) {
        broken((this.#lastEntry?.seq ?? 0) + 1)
        continue
      }
      const isNext = this.#lastEntry === undefined || (seq === this.#lastEntry.seq + 1 && prev === this.#lastEntry.mac)
      if (!isNext) broken(seq)
      log.unread.delete(`${seq}.${mac}`)
      this.#currentWrite = this.#remember(record)
      await this.#currentWrite
      this.#lastEntry = { id, seq, mac }
    }

    await lossChecked
    signal.throwIfAborted()
    this.#hasReadFiles = true
    const [unread] = unreadHeads.filter((head) => log.unread.delete(head))
    if (unread !== undefined) lost(unread)
  }

  async #reportLostLastEntry(): Promise<void> {
    const last = this.#lastEntry
    if (!last || last.isLost) return
    // `isLost` is tested again because the check of an earlier, failed reading may have set it meanwhile.
    if (!(await this.#options.log.hasLost(last)) || last.isLost) return

    this.#closing.signal.throwIfAborted()
    last.isLost = true
    this.#options.lost(`${last.seq}.${last.mac}`)
  }

  /** New entries arrive in Redis, so the files are read only once, also while the trail is empty. */
  #newEntries(): ReturnType<Trail['entries']> {
    const { trail, now } = this.#options
    if (this.#lastEntry) return trail.entriesAfter(this.#lastEntry.id)
    const sinceMs = now() - readBackMs
    return this.#hasReadFiles ? trail.entriesAfter(String(sinceMs)) : trail.entries(sinceMs)
  }

  async #remember({ kind, job, card, result, revoked }: AuditRecord): Promise<void> {
    if (revoked && (await this.#options.ended.of(revoked)) === undefined) await this.#options.ended.add(revoked, kind)
    // A change that was made at once has no job, so the key of its card is used instead.
    const id = job ?? card
    if (kind === 'effect' && job !== undefined && (await this.#options.acted.of(job)) === undefined) {
      await this.#options.acted.add(job, 'acted')
    }
    const dropped = droppedOrderOf({ kind, job })
    if (dropped && (await this.#options.ended.of(dropped)) === undefined) await this.#options.ended.add(dropped, kind)
    if (id === undefined || (kind !== 'ended' && kind !== 'cancelled')) return
    const state = kind === 'cancelled' ? kind : (result ?? kind)
    if ((await this.#options.ended.of(id)) !== state) await this.#options.ended.add(id, state)
  }

  /**
   * Afterwards nothing is written or reported, so the caller may delete the data folder and the trail. It waits for the disk
   * only, because a reading never ends while Redis is down.
   */
  async close(): Promise<void> {
    clearInterval(this.#timer)
    this.#closing.abort()
    await this.#currentWrite.catch(() => {})
  }
}
