import type { ClusterEvent, EventKind } from '../../core/cluster-events.ts'
import { Draft } from './copy-on-write.ts'
import { severityOf } from './severity.ts'
import type { ClusterSnapshot } from './snapshot.ts'
import type { WatchState } from './state.ts'

/** What is undefined is left out of the event. */
type Details = { [K in Exclude<keyof ClusterEvent, 'kind' | 'cluster' | 'key' | 'at'>]?: ClusterEvent[K] | undefined }

/**
 * Collects the events of one snapshot. An event's key is made of its kind, its subject and how often that has happened,
 * so repeating the comparison after a crash gives the same keys.
 */
export class EventCollector {
  readonly events: ClusterEvent[] = []
  /** Milliseconds on Proxmox's clock: the time of this snapshot. */
  readonly now: number
  /** Milliseconds on Proxmox's clock: when the HA manager last wrote its status, so when its changes happened. */
  readonly managerTime: number
  readonly #cluster: string
  readonly #counts: Draft<number>
  readonly #earlierEvents: number

  constructor(cluster: string, state: WatchState, snapshot: ClusterSnapshot) {
    this.#cluster = cluster
    this.#counts = new Draft(state.eventCounts)
    this.#earlierEvents = state.earlierEvents
    this.now = snapshot.at + state.clockSkewMs
    const seconds = snapshot.manager?.timestamp
    // The timestamp of a dead master, or of one with a wrong clock, is of no use.
    const isPlausible = seconds !== undefined && Math.abs(seconds * 1000 - this.now) < 60_000
    this.managerTime = isPlausible ? seconds * 1000 : this.now
  }

  get counts(): Readonly<Record<string, number>> {
    return this.#counts.value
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
    const name = subject === '' ? kind : `${kind}:${subject}`
    const count = (this.#counts.get(name) ?? 0) + 1
    this.#counts.set(name, count)

    const usualSeverity = severityOf(details.planned ? { kind, planned: true } : { kind })
    const { severity = usualSeverity, ...rest } = details
    const known = Object.entries(rest).filter(([, value]) => value !== undefined)
    this.events.push({
      kind,
      cluster: this.#cluster,
      key: this.#earlierEvents === 0 ? `${name}:${count}` : `${name}:${this.#earlierEvents}.${count}`,
      severity,
      at: new Date(at).toISOString(),
      ...Object.fromEntries(known),
    })
  }
}
