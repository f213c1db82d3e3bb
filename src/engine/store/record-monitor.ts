/**
 * Detects when someone other than Quorum deletes a record in Redis or replaces it with an older copy.
 *
 * Signatures can't reveal this, because an older copy is validly signed too, and a deleted record leaves nothing to
 * verify. So stores report the revision of each record that they use, and every call to `check` reads a few of those
 * records again. For example, if this process has seen revision 7 of an incident and Redis now holds revision 5, the
 * incident is reported as `rolled-back`.
 *
 * Limitations:
 * - The revisions are only kept in memory, so a change made while no process is running isn't detected here.
 * - A loss is missed if Quorum overwrites the record before the next check, or if older content is stored with the
 *   newer revision.
 * - Finished jobs, the inbox, the delivery queue, individual web chat messages, locks, caches and sign-ins can be
 *   deleted without being noticed.
 */

export type RecordKind =
  | 'job'
  | 'queue-entry'
  | 'pending-order'
  | 'card'
  | 'web-channel'
  | 'cluster-events'
  | 'incident'
  | 'expectation'
  | 'maintenance-window'
  | 'oncall-swap'
  | 'page'
  | 'drill-schedule'
  | 'drill-report'
  | 'expiry'
  | 'ha-draft'
  | 'drain'
  | 'shutdown'
  | 'ups'
  | 'snooze'
  | 'brief'
  | 'team'

export interface RecordState {
  /** The record's version number. It never decreases as long as only Quorum writes the record. */
  revision: number
  /** Set if Quorum has deleted the record or may do so at any time, so that its absence isn't reported as a loss. */
  mayBeDeleted?: boolean
}

/** Reads a record's current state from Redis. Returns `undefined` if the record is missing. */
type ReadRecord = (id: string) => Promise<RecordState | undefined>

/** Starts monitoring a record, or updates its known state. A store calls this after writing or reading the record. */
export type TrackRecord = (id: string, state: RecordState) => void

export interface LostRecord {
  kind: RecordKind
  id: string
  problem: 'missing' | 'rolled-back'
}

interface TrackedRecord {
  state: RecordState
  read: ReadRecord
  usedAt: number
}

/** How long a record is monitored after this process last used it. The record must not expire from Redis any sooner. */
export const monitorForMs = 24 * 3600_000
const maxRecordsPerKind = 1000
const readsPerKindAndCheck = 25

/**
 * Remembers the newest revision that this process has seen of each record, and compares it with what is in Redis to
 * find deleted and rolled-back records.
 */
export class RecordMonitor {
  /** The monitored records by kind and ID. Within each kind, the least recently used record comes first. */
  readonly #records = new Map<RecordKind, Map<string, TrackedRecord>>()
  /** For each kind, the IDs that `check` has yet to read in its current pass over the records. */
  readonly #unchecked = new Map<RecordKind, string[]>()
  readonly #now: () => number

  constructor(now = Date.now) {
    this.#now = now
  }

  /**
   * Registers a store's way of reading its records, and returns the function with which the store reports their states.
   * Stores that register the same kind must not use the same ID for different records.
   */
  register(kind: RecordKind, read: ReadRecord): TrackRecord {
    const records = this.#records.get(kind) ?? new Map<string, TrackedRecord>()
    this.#records.set(kind, records)

    return (id, state) => {
      const known = records.get(id)
      // Delete and re-insert the record to move it to the end of the map, which keeps insertion order.
      records.delete(id)
      records.set(id, { read, state: known ? pickNewer(known.state, state) : state, usedAt: this.#now() })
      if (records.size > maxRecordsPerKind) records.delete(records.keys().next().value!)
    }
  }

  /** Forgets all currently monitored records. Call this after Quorum itself has deleted them. */
  clear(): void {
    for (const records of this.#records.values()) records.clear()
  }

  /** Checks the next few records of each kind and returns the lost ones. Each loss is only reported once. */
  async check(): Promise<LostRecord[]> {
    const checks = [...this.#records].flatMap(([kind, records]) => {
      // Continue the current pass over this kind's records, or start a new one if it is finished.
      const unchecked = this.#unchecked.get(kind) ?? []
      const ids = unchecked.length > 0 ? unchecked : [...records.keys()]
      this.#unchecked.set(kind, ids.slice(readsPerKindAndCheck))

      return ids.slice(0, readsPerKindAndCheck).map(async (id) => {
        const problem = await this.#checkRecord(records, id)
        return problem ? [{ kind, id, problem }] : []
      })
    })
    return (await Promise.all(checks)).flat()
  }

  async #checkRecord(records: Map<string, TrackedRecord>, id: string): Promise<LostRecord['problem'] | undefined> {
    const record = records.get(id)
    if (!record || this.#now() - record.usedAt > monitorForMs) {
      records.delete(id)
      return undefined
    }

    // Capture the known state before reading. This process may write a newer revision during the read, which would make
    // the response look like a rollback.
    const known = record.state
    let stored: RecordState | undefined
    try {
      stored = await record.read(id)
    } catch (error) {
      // `WRONGTYPE` means that a key of another type has replaced the record, so treat it as missing. Any other error
      // tells us nothing about the record.
      if (!String(error).includes('WRONGTYPE')) return undefined
    }

    if (stored && stored.revision >= known.revision) {
      record.state = stored
      return undefined
    }
    if (!stored && known.mayBeDeleted) return undefined

    // Stop monitoring the record, so that the loss is only reported once. Don't report it at all if it was forgotten
    // during the read, such as by `clear`.
    const isStillMonitored = records.delete(id)
    if (!isStillMonitored) return undefined
    return stored ? 'rolled-back' : 'missing'
  }
}

const pickNewer = (a: RecordState, b: RecordState): RecordState => (b.revision > a.revision ? b : a)
