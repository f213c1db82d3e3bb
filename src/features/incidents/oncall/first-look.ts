/**
 * Holds back the escalation of older incidents after Quorum has started or stood still, until it has looked at their
 * cluster again.
 *
 * For example, Quorum is stopped during a node's failure, and the node comes back. The stored incident still says that
 * the node is offline and that the next person is due. Paging them at once would wake them for a failure that is over.
 */
import type { Incident } from '../incidents.ts'
import { isPowerCut } from '../power-cut.ts'

interface Options {
  clusterNames: readonly string[]
  /** Returns when the latest look that the cluster's incidents reflect began, on the wall clock. */
  lookedAt(cluster: string): Promise<number | undefined>
  /** The wall clock, in milliseconds. */
  now(): number
  /** The clock that incidents use, in milliseconds. */
  incidentNow(): number
}

/** How long we wait for the look. The watcher may be broken, and that must not silence the alerts. */
const maxWaitMs = 30_000
/** The notifier runs every second. After a longer pause than this, as in an outage of Redis, we wait for a new look. */
const maxPauseMs = 10_000

export class FirstLook {
  readonly #options: Options
  #lastCheckAt: number | undefined
  /** When the latest wait began on both clocks, and the clusters that haven't been looked at since. */
  #wait: { since: number; incidentSince: number; clusters: Set<string> } | undefined

  constructor(options: Options) {
    this.#options = options
  }

  /** Checks which clusters have been looked at. Call this before reading the incidents, so that they show the look. */
  async update(): Promise<void> {
    const wait = this.#findWait()
    if (!wait) return

    for (const cluster of wait.clusters) {
      const lookedAt = await this.#options.lookedAt(cluster)
      if (lookedAt !== undefined && lookedAt >= wait.since) wait.clusters.delete(cluster)
    }
  }

  /** Returns whether the incident may be outdated, so that nobody should be alerted about it yet. */
  isAwaitedFor(incident: Incident): boolean {
    const wait = this.#findWait()
    // A power cut is reported by the UPS and not by the cluster, and its battery leaves no time to wait.
    if (!wait?.clusters.has(incident.cluster) || isPowerCut(incident)) return false
    return incident.state === 'open' && Date.parse(incident.learntAt) < wait.incidentSince
  }

  /** Begins a wait on the first call and after a pause. Returns the current wait, or `undefined` if its time is up. */
  #findWait() {
    const { clusterNames, incidentNow } = this.#options
    const now = this.#options.now()
    const waitedMs = () => Math.abs(now - (this.#wait?.since ?? Number.NEGATIVE_INFINITY))

    const hasPaused = this.#lastCheckAt === undefined || now - this.#lastCheckAt > maxPauseMs
    this.#lastCheckAt = now
    // Leave time between two waits, or a notifier whose rounds are all slow would never alert.
    if (hasPaused && waitedMs() > 2 * maxWaitMs) {
      this.#wait = { since: now, incidentSince: incidentNow(), clusters: new Set(clusterNames) }
    }
    return waitedMs() < maxWaitMs ? this.#wait : undefined
  }
}
