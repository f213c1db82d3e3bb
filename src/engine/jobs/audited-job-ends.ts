/**
 * Follows the audit trail to learn which jobs have finished on any host, so that no job is run twice.
 *
 * An attacker who can write to Redis could put an old, validly signed job back into the queue. But the audit trail
 * records the end of every job, and its entries can't be forged without the key. Every worker process reads the new
 * entries once a second and copies the job results to local files. Deleting an entry therefore only helps the attacker
 * within that second, and not on the host where the job finished.
 *
 * Each entry has a number (`seq`), a signature (`mac`) and the previous entry's signature (`prev`), so we also detect
 * gaps in the trail and entries that Redis has lost.
 */
import type { AuditRecord, Head, ReadEntry } from '../../core/audit.ts'
import { eventLifetimeMs } from '../messaging/inbox.ts'
import type { AuditLog } from '../store/audit-log.ts'
import { type EndedJobs, startedOrderLifetimeMs } from './ended-jobs.ts'
import { droppedOrderOf } from './pending-orders.ts'

/** Reads audit entries together with their Redis stream IDs, oldest first. */
interface Trail {
  /** Yields all entries since the given time (in epoch milliseconds), including those in this host's archive files. */
  entries(since: number): AsyncIterable<ReadEntry & { id: string }>
  /** Yields the entries in Redis that come after the given stream ID. */
  entriesAfter(id: string): AsyncIterable<ReadEntry & { id: string }>
}

interface Options {
  trail: Trail
  log: Pick<AuditLog, 'hasLost' | 'unread'>
  /** This host's record of the jobs that have finished, and their results. */
  ended: EndedJobs
  /** This host's record of the jobs that have sent a change to Proxmox. */
  acted: Pick<EndedJobs, 'of' | 'add'>
  now(): number
  /** How often to poll for new entries. Defaults to one second. */
  intervalMs?: number | undefined
  /** Wraps each poll, and reports if polls keep failing or hang. If omitted, failures are ignored. */
  supervise?(round: () => Promise<void>): Promise<unknown>
  /** Called with the number of an entry that was modified or doesn't follow the previous entry. */
  broken(at: number): void
  /**
   * Called with the head (number and signature) of an entry that this process has read or written, but that Redis no
   * longer has.
   */
  lost(head: Head): void
}

const readIntervalMs = 1000
/** How far back the first read goes. This covers the time for which a signed event or job remains valid. */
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

  /**
   * Returns the job's result, or `undefined` if it isn't known to have finished. Also returns `cancelled` for a job
   * that was cancelled but hasn't stopped yet.
   */
  async of(job: string): Promise<string | undefined> {
    return this.#options.ended.of(job)
  }

  /** Resolves once every entry that was written before this call has been read. Rejects if `close` is called first. */
  catchUp(): Promise<void> {
    // A read that is in progress may miss the latest entries, so all callers that arrive during it share the next read.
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
    // `log.unread` holds the heads of the entries that this process has written but not yet read back.
    const unreadHeads = [...log.unread]

    // Every job waits for this read, so run the loss check in parallel with fetching the entries to save a round trip.
    const lossChecked = this.#reportLostLastEntry()
    // Avoid an unhandled rejection. The error is still thrown where we await the promise below.
    lossChecked.catch(() => {})

    for await (const { id, seq, prev, mac, record } of this.#newEntries()) {
      await lossChecked
      signal.throwIfAborted()
      // An entry has no `record` if its signature is invalid. We can't trust its number then, so report the expected
      // one.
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
    // If this process wrote an entry before the read began and we haven't come across it, Redis has lost it.
    const [lostHead] = unreadHeads.filter((head) => log.unread.delete(head))
    if (lostHead !== undefined) lost(lostHead)
  }

  /** Calls `lost` if the last entry that we read has disappeared from Redis. Reports each entry only once. */
  async #reportLostLastEntry(): Promise<void> {
    const last = this.#lastEntry
    if (!last || last.isLost) return
    // Test `isLost` again after the `await`, because the check from an earlier, failed read may have set it in the
    // meantime.
    if (!(await this.#options.log.hasLost(last)) || last.isLost) return

    this.#closing.signal.throwIfAborted()
    last.isLost = true
    this.#options.lost(`${last.seq}.${last.mac}`)
  }

  /**
   * Returns the entries that we haven't read yet. New entries always arrive in Redis, so we only need to read the
   * archive files once, even if the trail is still empty.
   */
  #newEntries(): ReturnType<Trail['entries']> {
    const { trail, now } = this.#options
    if (this.#lastEntry) return trail.entriesAfter(this.#lastEntry.id)
    const sinceMs = now() - readBackMs
    return this.#hasReadFiles ? trail.entriesAfter(String(sinceMs)) : trail.entries(sinceMs)
  }

  /**
   * Copies what matters from an audit entry to this host's files: revoked web sign-ins, jobs that have sent a change,
   * orders that were rejected or cancelled, and job results.
   */
  async #remember({ kind, job, card, result, revoked }: AuditRecord): Promise<void> {
    // `ended` also holds the IDs of revoked sign-ins and dropped orders, since those must not be replayed either.
    if (revoked && (await this.#options.ended.of(revoked)) === undefined) await this.#options.ended.add(revoked, kind)
    // A change that was applied immediately has no job, so use the key of its card instead.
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
   * Stops following the trail. Once this resolves, nothing more is written or reported, so the caller may delete the
   * data folder and the trail. We only wait for the current disk write, because a read never finishes while Redis is
   * down.
   */
  async close(): Promise<void> {
    clearInterval(this.#timer)
    this.#closing.abort()
    await this.#currentWrite.catch(() => {})
  }
}
