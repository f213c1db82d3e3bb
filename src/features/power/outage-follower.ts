/**
 * Makes sure that a shutdown of the whole cluster hides no failure once it is over.
 *
 * `cluster shutdown` and `cluster start` store an expectation: a list of events, such as a node going offline, that
 * open no incident. That leaves two gaps. A guest that never starts again causes no new event, so after a start the
 * guests that stayed off are reported here. And people may press the power buttons without ever running
 * `cluster start`, so the expectation is ended here once the cluster has had quorum for ten minutes.
 */

import { sidOf } from '../../cluster/guests/ha-state.ts'
import type { ClusterEvent } from '../../core/cluster-events.ts'
import { type Expectation, findWholeClusterChange } from '../../core/expected.ts'
import type { Expectations } from '../../engine/jobs/expectations.ts'
import type { Loops, RunningLoop } from '../../engine/loops/loops.ts'
import { maxAffected, type ObservedGuest } from '../incidents/affected.ts'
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
  /** Turns events into incidents. */
  report(events: readonly ClusterEvent[]): Promise<void>
  /** The wall clock, in milliseconds. */
  now(): number
}

const intervalMs = 5000
/** By then the nodes have booted and Ceph has settled, so a new problem is no longer one of the shutdown. */
const backAfterMs = 10 * 60_000
/** The further time that people have to arm HA and to switch on the other nodes. */
const restoreTimeoutMs = 20 * 60_000

/** Runs in every worker process. It reads the watcher's stored view, and asks Proxmox only once after a start. */
export class OutageFollower {
  readonly #options: Options
  /** Where Quorum goes down with the cluster, the watcher has not seen the outage, so earlier times prove nothing. */
  readonly #createdAtMs: number

  constructor(options: Options) {
    this.#options = options
    this.#createdAtMs = options.now()
  }

  start(loops: Loops): RunningLoop {
    const { cluster } = this.#options
    return loops.start({ name: 'after-shutdown', cluster, intervalMs }, ({ signal }) => this.check(signal))
  }

  /** Does what is due now. `start` calls this every five seconds. */
  async check(signal: AbortSignal = new AbortController().signal): Promise<void> {
    const { cluster, expectations, events, now } = this.#options
    const [expectation, view] = await Promise.all([expectations.findWholeCluster(cluster), events.view()])
    if (!view) return

    const isStartOver = expectation && findWholeClusterChange(expectation) === 'comes-up' && now() >= expectation.overBy
    if (isStartOver && !expectation.areGuestsChecked) {
      // A cluster without quorum is an incident already, which says more than a list of all its guests.
      if (view.state === 'fresh') await this.#reportUnstartedGuests(expectation, view, signal)
      await expectations.amendWholeCluster(expectation, { ...expectation, areGuestsChecked: true })
    }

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
    const startEndedAtMs = Date.parse(at) - (now() - until)
    const unstarted = guests.filter((observed) => isWanted(observed.guest) && isLeftOff(observed, startEndedAtMs))
    if (unstarted.length === 0) return

    const toEvent = ({ guest, name, node }: ObservedGuest): ClusterEvent => {
      const key = `guest.not-started ${guest} ${job}`
      return { kind: 'guest.not-started', cluster, key, severity: 'critical', at, node, guest, values: { name } }
    }
    await report(unstarted.slice(0, maxAffected).map(toEvent))
  }

  async #noteReturn(expectation: Expectation | undefined): Promise<void> {
    const { cluster, power, expectations, now } = this.#options
    if (expectation && expectation.until > now()) {
      const released = { ...expectation, until: now(), overBy: now() + restoreTimeoutMs }
      await expectations.amendWholeCluster(expectation, released)
    }

    const record = await power.readShutdown(cluster)
    if (isUnfinished(record)) await power.saveShutdown(cluster, { ...record, backByHandAtMs: now() })
  }
}

/** @param startEndedAtMs on the clock of Proxmox. A guest that somebody has stopped since is meant to be off. */
function isLeftOff({ running, isUnreachable, stopRequestedAt = 0 }: ObservedGuest, startEndedAtMs: number): boolean {
  const isOff = running === false || isUnreachable === true
  return isOff && stopRequestedAt <= startEndedAtMs
}
