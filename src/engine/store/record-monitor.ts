/**
 * Notices when somebody other than Quorum deletes a record in Redis or puts back an older copy.
 *
 * Records are signed, but an older copy has a valid signature too, and a deleted record has none to check. So stores
 * report the revision of each record that they use, and `check` reads a few of them again each time it is called. For
 * example, if this process has seen revision 7 of an incident and Redis holds revision 5, the incident is reported as
 * `rolled-back`.
 *
 * The revisions are only in this process's memory, so a change made while no process runs is not detected here.
 *
 * A loss is also missed if Quorum overwrites it before the next check, or if an older text keeps the newer revision.
 * Ended jobs, the inbox, the delivery queue, single web chat messages, locks, caches and sign-ins can be deleted
 * unnoticed.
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
  /** Never goes down while only Quorum writes the record. */
  revision: number
  /** Quorum may delete the record from now on, or has done so. */
  mayBeDeleted?: boolean
}

/** Reads a record from Redis. Undefined if it is missing. */
type ReadRecord = (id: string) => Promise<RecordState | undefined>

/** Starts or continues to monitor a record. A store calls this with a state that it has just written or read. */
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

/** A record is monitored for this long after the process last used it. Redis must keep it for longer. */
export const monitorForMs = 24 * 3600_000
const maxRecordsPerKind = 1000
const readsPerKindAndCheck = 25

/**
 * Detects records that were deleted from Redis or replaced by an older copy, which a signature cannot show. It remembers
 * the newest revision that this process has seen of each record, and compares Redis with that.
 */
export class RecordMonitor {
  /** By kind and id, least recently used first. */
  readonly #records = new Map<RecordKind, Map<string, TrackedRecord>>()
  /** The ids that the next checks read. */
  readonly #unchecked = new Map<RecordKind, string[]>()
  readonly #now: () => number

  constructor(now = Date.now) {
    this.#now = now
  }

  /** Stores that register the same kind must use different ids for different records. */
  register(kind: RecordKind, read: ReadRecord): TrackRecord {
    const records = this.#records.get(kind) ?? new Map<string, TrackedRecord>()
    this.#records.set(kind, records)

    return (id, state) => {
      const known = records.get(id)
      // A map keeps the order of insertion, so this moves the record to the end.
      records.delete(id)
      records.set(id, { read, state: known ? pickNewer(known.state, state) : state, usedAt: this.#now() })
      if (records.size > maxRecordsPerKind) records.delete(records.keys().next().value!)
    }
  }

  /** Stops monitoring all records so far, after Quorum itself has deleted them. */
  clear(): void {
    for (const records of this.#records.values()) records.clear()
  }

  /** Reads the next few records of each kind. A lost record is returned once, and then forgotten. */
  async check(): Promise<LostRecord[]> {
    const checks = [...this.#records].flatMap(([kind, records]) => {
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

    // The state is taken before the read, because what this process writes meanwhile may be newer than the answer.
    const known = record.state
    let stored: RecordState | undefined
    try {
      stored = await record.read(id)
    } catch (error) {
      // A key of another type has replaced the record. Any other error says nothing about it.
      if (!String(error).includes('WRONGTYPE')) return undefined
    }

    if (stored && stored.revision >= known.revision) {
      record.state = stored
      return undefined
    }
    if (!stored && known.mayBeDeleted) return undefined

    const isStillMonitored = records.delete(id)
    if (!isStillMonitored) return undefined
    return stored ? 'rolled-back' : 'missing'
  }
}

const pickNewer = (a: RecordState, b: RecordState): RecordState => (b.revision > a.revision ? b : a)
