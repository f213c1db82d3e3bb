import type { AuditRecord, Head, ReadEntry } from '../../core/audit.ts'
import { eventLivesMs } from '../messaging/inbox.ts'
import type { AuditLog } from '../store/audit-log.ts'
import { begunOrderLivesMs, type EndedJobs } from './ended-jobs.ts'
import { droppedOrderOf } from './pending-orders.ts'

/** Entries are returned with their id in Redis, oldest first. */
interface Trail {
  /** Everything since a time (ms), also from the files of this host. */
  entries(since: number): AsyncIterable<ReadEntry & { id: string }>
  /** The entries in Redis after this id. */
  entriesAfter(id: string): AsyncIterable<ReadEntry & { id: string }>
}

interface Parts {
  trail: Trail
  log: Pick<AuditLog, 'hasLost' | 'unread'>
  /** Where this host remembers what it has read: how jobs have ended, and which have sent something to Proxmox. */
  ended: EndedJobs
  acted: Pick<EndedJobs, 'of' | 'add'>
  now(): number
  /** How often it reads without being asked. @default 1000 */
  intervalMs?: number | undefined
  /** Called with the number of an entry that does not follow the one that was read before. */
  broken(at: number): void
  /** Called with an entry that this process has read or written, and that Redis no longer has. */
  lost(head: Head): void
}

const readIntervalMs = 1000
const readBackMs = begunOrderLivesMs + eventLivesMs

/**
 * Ended jobs of all hosts, according to the audit trail, which nobody can write without the key. Every worker process reads
 * new entries each second and remembers them in a file. So deleting an entry from Redis helps an attacker only within that
 * second, and not on the host where the job has ended.
 */
export class AuditedJobEnds {
  readonly #o: Parts
  #last: { id: string; seq: number; mac: string; isLost?: true } | undefined
  #hasReadFiles = false
  #running: Promise<void> = Promise.resolve()
  #next: Promise<void> | undefined
  #writing: Promise<void> = Promise.resolve()
  readonly #timer: NodeJS.Timeout
  readonly #closing = new AbortController()

  constructor(parts: Parts) {
    this.#o = parts
    this.#timer = setInterval(() => void this.catchUp().catch(() => {}), parts.intervalMs ?? readIntervalMs)
    this.#timer.unref()
  }

  /** How a job has ended. `cancelled` also for a job that was cancelled and has not stopped yet. */
  async of(job: string): Promise<string | undefined> {
    return this.#o.ended.of(job)
  }

  /** Resolves when every entry that was written before this call is read. Rejects if `close` comes first. */
  catchUp(): Promise<void> {
    // Calls that come while the trail is being read share the next reading.
    this.#next ??= this.#running
      .catch(() => {})
      .then(() => {
        this.#next = undefined
        this.#running = this.#read()
        return this.#running
      })
    return this.#next
  }

  async #read(): Promise<void> {
    const { log, broken, lost } = this.#o
    const { signal } = this.#closing
    const written = [...log.unread]

    // Every job waits for this reading, so the check and the first entries share one round trip.
    const lossChecked = this.#reportLostLastEntry()
    // Its failure is thrown where it is awaited.
    lossChecked.catch(() => {})

    for await (const { id, seq, prev, mac, record } of this.#newEntries()) {
      await lossChecked
      signal.throwIfAborted()
      if (!record) {
        broken((this.#last?.seq ?? 0) + 1)
        continue
      }
      const isNext = this.#last === undefined || (seq === this.#last.seq + 1 && prev === this.#last.mac)
      if (!isNext) broken(seq)
      log.unread.delete(`${seq}.${mac}`)
      this.#writing = this.#remember(record)
      await this.#writing
      this.#last = { id, seq, mac }
    }

    await lossChecked
    signal.throwIfAborted()
    this.#hasReadFiles = true
    const [unread] = written.filter((head) => log.unread.delete(head))
    if (unread !== undefined) lost(unread)
  }

  async #reportLostLastEntry(): Promise<void> {
    const last = this.#last
    if (!last || last.isLost) return
    // The second look at `isLost` is for a check that has outlived a failed reading.
    if (!(await this.#o.log.hasLost(last)) || last.isLost) return

    this.#closing.signal.throwIfAborted()
    last.isLost = true
    this.#o.lost(`${last.seq}.${last.mac}`)
  }

  /** New entries arrive in Redis, so the files are read only once, also while the trail is empty. */
  #newEntries(): ReturnType<Trail['entries']> {
    const { trail, now } = this.#o
    if (this.#last) return trail.entriesAfter(this.#last.id)
    const sinceMs = now() - readBackMs
    return this.#hasReadFiles ? trail.entriesAfter(String(sinceMs)) : trail.entries(sinceMs)
  }

  async #remember({ kind, job, card, result, revoked }: AuditRecord): Promise<void> {
    if (revoked && (await this.#o.ended.of(revoked)) === undefined) await this.#o.ended.add(revoked, kind)
    // A change that was made at once has no job; its card stands for it.
    const id = job ?? card
    if (kind === 'effect' && job !== undefined && (await this.#o.acted.of(job)) === undefined) {
      await this.#o.acted.add(job, 'acted')
    }
    const dropped = droppedOrderOf({ kind, job })
    if (dropped && (await this.#o.ended.of(dropped)) === undefined) await this.#o.ended.add(dropped, kind)
    if (id === undefined || (kind !== 'ended' && kind !== 'cancelled')) return
    const state = kind === 'cancelled' ? kind : (result ?? kind)
    if ((await this.#o.ended.of(id)) !== state) await this.#o.ended.add(id, state)
  }

  /**
   * Afterwards nothing is written or reported, so the caller may delete the data folder and the trail. It waits for the disk
   * only, because a reading never ends while Redis is down.
   */
  async close(): Promise<void> {
    clearInterval(this.#timer)
    this.#closing.abort()
    await this.#writing.catch(() => {})
  }
}
