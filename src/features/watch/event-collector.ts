/**
 * Collects the events of one comparison of snapshots, and gives each its key, time and severity.
 *
 * A key consists of the kind, the subject and a running count: the second loss of pve1 is `node.lost:pve1:2`. The
 * counts are part of the watcher's stored state, so a comparison that is repeated after a crash gives the same keys.
 * When the state begins afresh on an existing log, the log's length is added, as in `node.lost:pve1:57.1`.
 */
import type { ClusterEvent, EventKind } from '../../core/cluster-events.ts'
import { Draft } from './copy-on-write.ts'
import { severityOf } from './severity.ts'
import type { ClusterSnapshot } from './snapshot.ts'
import type { WatchState } from './state.ts'

/** The `cause` of a fault that was already there when watching began. Its event has the time of the report. */
export const preexistingCause = 'found'
/** Several snapshots must show such a fault, since the first may catch a node that is just returning. */
export const preexistingFaultAfterMs = 4_000

const maxManagerClockOffsetMs = 60_000

/** What is undefined is left out of the event. */
type Details = { [K in Exclude<keyof ClusterEvent, 'kind' | 'cluster' | 'key' | 'at'>]?: ClusterEvent[K] | undefined }

/** Create one for each snapshot, and store its `counts` with the new state. */
export class EventCollector {
  readonly events: ClusterEvent[] = []
  /** Milliseconds on Proxmox's clock: the time of this snapshot. */
  readonly now: number
  /** Milliseconds on Proxmox's clock: when the HA manager last wrote its status, so when its changes happened. */
  readonly managerTime: number
  /** Milliseconds on our clock: the time of this snapshot. */
  readonly seenAt: number
  readonly #watchedMs: number
  /** How many times faster than ours Proxmox's clock runs. It is above 1 only in the lab. */
  readonly #clockSpeed: number
  readonly #cluster: string
  readonly #counts: Draft<number>
  readonly #earlierEvents: number

  constructor(cluster: string, state: WatchState, snapshot: ClusterSnapshot) {
    this.#cluster = cluster
    this.#counts = new Draft(state.eventCounts)
    this.#earlierEvents = state.earlierEvents
    this.seenAt = snapshot.at
    this.#watchedMs = snapshot.watchedMs
    this.#clockSpeed = Math.max(1, (snapshot.simulatedGapMs ?? 0) / Math.max(1, snapshot.gapMs))
    this.now = snapshot.at + state.clockSkewMs
    const managerSeconds = snapshot.manager?.timestamp
    // The timestamp of a dead master, or of one with a wrong clock, is of no use.
    const isPlausible =
      managerSeconds !== undefined && Math.abs(managerSeconds * 1000 - this.now) < maxManagerClockOffsetMs
    this.managerTime = isPlausible ? managerSeconds * 1000 : this.now
  }

  get counts(): Readonly<Record<string, number>> {
    return this.#counts.value
  }

  /** Converts a past `ClusterSnapshot.watchedMs` to our clock, for an event's `beganAt`. */
  fromWatchedTime(watchedMs: number): number {
    return this.seenAt - (this.#watchedMs - watchedMs)
  }

  /** Converts a past time on Proxmox's clock to ours, for an event's `beganAt`. */
  fromClusterTime(atMs: number): number {
    return Math.round(this.seenAt - Math.max(0, this.now - atMs) / this.#clockSpeed)
  }

  /** Whether such an event was ever reported. */
  hasReported(kind: EventKind, subject: string): boolean {
    return this.#counts.get(`${kind}:${subject}`) !== undefined
  }

  /**
   * @param subject what the event is about, for its key: a node, a guest, or '' for the cluster
   * @param at milliseconds on Proxmox's clock
   */
  report(kind: EventKind, subject: string, details: Details, at = this.now): void {
    const counterName = subject === '' ? kind : `${kind}:${subject}`
    const count = (this.#counts.get(counterName) ?? 0) + 1
    this.#counts.set(counterName, count)

    const usualSeverity = severityOf(details.planned ? { kind, planned: true } : { kind })
    const { severity = usualSeverity, ...rest } = details
    const definedDetails = Object.entries(rest).filter(([, value]) => value !== undefined)
    this.events.push({
      kind,
      cluster: this.#cluster,
      key: this.#earlierEvents === 0 ? `${counterName}:${count}` : `${counterName}:${this.#earlierEvents}.${count}`,
      severity,
      at: new Date(at).toISOString(),
      ...Object.fromEntries(definedDetails),
    })
  }
}
