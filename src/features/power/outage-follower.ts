/**
 * Makes sure that real failures aren't hidden after a planned shutdown of the whole cluster.
 *
 * `cluster shutdown` and `cluster start` store an "expectation": a list of events, such as a node going offline, that
 * shouldn't open an incident. That leaves two gaps, which this class closes:
 *
 * 1. A guest that never starts again causes no new event. So after a start, we report the guests that stayed off.
 * 2. Someone may press the power buttons and never run `cluster start`. So we end the expectation once the cluster has
 *    had quorum for ten minutes.
 */

import { sidOf } from '../../cluster/guests/ha-state.ts'
import type { ClusterEvent } from '../../core/cluster-events.ts'
import { type Expectation, findWholeClusterChange } from '../../core/expected.ts'
import type { Expectations } from '../../engine/jobs/expectations.ts'
import type { Loops, RunningLoop } from '../../engine/loops/loops.ts'
import type { ObservedGuest } from '../incidents/affected.ts'
import type { ReadCluster } from '../incidents/cluster-observer.ts'
import type { EventLog } from '../watch/event-log.ts'
import type { ClusterView } from '../watch/freshness.ts'
import { isUnfinished } from './planned-outage.ts'
import type { Power } from './power.ts'

interface Options {
  cluster: string
  power: Pick<Power, 'readShutdown' | 'saveShutdown'>
  expectations: Pick<Expectations, 'findWholeCluster' | 'amendWholeCluster'>
  events: Pick<EventLog<object>, 'view'>
  readCluster: ReadCluster
  /** Opens incidents for the events. */
  report(events: readonly ClusterEvent[]): Promise<void>
  /** Returns the real time in milliseconds. */
  now(): number
}

const intervalMs = 5000
/**
 * How long the cluster must have had quorum before we consider it back. By then the nodes have booted and Ceph has
 * settled, so new problems aren't caused by the shutdown.
 */
const backAfterMs = 10 * 60_000
/** The extra time that users then get to arm HA and power on the remaining nodes. */
const restoreTimeoutMs = 20 * 60_000

/**
 * Runs in every worker process. Works from the cluster state that the watcher has stored, and only queries Proxmox once
 * after each start.
 */
export class OutageFollower {
  readonly #options: Options
  /**
   * We only count the time with quorum from this moment. If this process went down with the cluster, the watcher never
   * saw the outage, so its earlier timestamps prove nothing.
   */
  readonly #createdAtMs: number

  constructor(options: Options) {
    this.#options = options
    this.#createdAtMs = options.now()
  }

  start(loops: Loops): RunningLoop {
    const { cluster } = this.#options
    return loops.start({ name: 'after-shutdown', cluster, intervalMs }, ({ signal }) => this.check(signal))
  }

  /** Runs one round of checks. `start` calls this every five seconds. */
  async check(signal: AbortSignal = new AbortController().signal): Promise<void> {
    const { cluster, expectations, events, now } = this.#options
    const [expectation, view] = await Promise.all([expectations.findWholeCluster(cluster), events.view()])
    if (!view) return

    // Gap 1: once the deadline (`overBy`) of a `cluster start` has passed, check its guests a single time.
    const isStartOver = expectation && findWholeClusterChange(expectation) === 'comes-up' && now() >= expectation.overBy
    if (isStartOver && !expectation.areGuestsChecked) {
      // Skip this unless the watcher sees a cluster with quorum. Otherwise there is already an incident, which is more
      // useful than a list of all the guests.
      if (view.state === 'fresh') await this.#reportUnstartedGuests(expectation, view, signal)
      await expectations.amendWholeCluster(expectation, { ...expectation, areGuestsChecked: true })
    }

    // Gap 2: the watcher's view is `fresh` while the cluster has quorum, and `view.since` is when that began.
    const stableSinceMs = Math.max(Date.parse(view.since), this.#createdAtMs, expectation?.jobEndsAt ?? 0)
    if (view.state === 'fresh' && now() - stableSinceMs >= backAfterMs) await this.#noteReturn(expectation)
  }

  async #reportUnstartedGuests({ job, until }: Expectation, view: ClusterView, signal: AbortSignal): Promise<void> {
    const { cluster, power, readCluster, report, now } = this.#options
    const record = await power.readShutdown(cluster)
    const expectedSids = new Set(record?.guests.map(sidOf))
    const isWanted = (guest: string): boolean => expectedSids.has(guest)
    const { guests } = await readCluster({ isWanted, wait: 'routine', signal })

    const at = view.clock ?? new Date(now()).toISOString()
    // Convert the end of the start from our clock to Proxmox's.
    const startEndedAtMs = Date.parse(at) - (now() - until)
    const unstarted = guests.filter((observed) => isWanted(observed.guest) && isLeftOff(observed, startEndedAtMs))
    if (unstarted.length === 0) return

    const toEvent = ({ guest, name, node }: ObservedGuest): ClusterEvent => {
      const key = `guest.not-started ${guest} ${job}`
      return { kind: 'guest.not-started', cluster, key, severity: 'critical', at, node, guest, values: { name } }
    }
    await report(unstarted.map(toEvent))
  }

  /** Ends the expectation, and notes in an unfinished shutdown record that the cluster was brought back by hand. */
  async #noteReturn(expectation: Expectation | undefined): Promise<void> {
    const { cluster, power, expectations, now } = this.#options
    if (expectation && expectation.until > now()) {
      // New problems are no longer expected after `until`. Those already seen become incidents if they outlast
      // `overBy`.
      const released = { ...expectation, until: now(), overBy: now() + restoreTimeoutMs }
      await expectations.amendWholeCluster(expectation, released)
    }

    const record = await power.readShutdown(cluster)
    if (isUnfinished(record)) await power.saveShutdown(cluster, { ...record, backByHandAtMs: now() })
  }
}

/**
 * Returns whether the start left the guest off. A guest that someone has stopped since then is meant to be off.
 * @param startEndedAtMs on Proxmox's clock
 */
function isLeftOff({ running, isUnreachable, stopRequestedAt = 0 }: ObservedGuest, startEndedAtMs: number): boolean {
  const isOff = running === false || isUnreachable === true
  return isOff && stopRequestedAt <= startEndedAtMs
}
