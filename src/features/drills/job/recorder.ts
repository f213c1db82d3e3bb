/** Turns the snapshots that a drill takes of the cluster into its timeline and each guest's downtime. */
import { measureGuest } from '../downtime.ts'
import type { InjectedFault } from './inject-fault.ts'
import type { Measurements } from './measure.ts'
import type { Snapshot } from './observe.ts'
import type { Baseline, DrillContext } from './prepare.ts'

/** Collects the measurements of one wait. All times are in seconds on Proxmox's clock, unless they end in `Ms`. */
export class Recorder {
  readonly #order: DrillContext['payload']
  readonly #baseline: Baseline
  readonly #fault: InjectedFault
  readonly #measurements: Measurements
  #previous: Snapshot | undefined
  #lastSnapshotAtMs = performance.now()

  /** @param earlier the measurements to continue from */
  constructor(drill: { context: DrillContext; baseline: Baseline }, fault: InjectedFault, earlier: Measurements) {
    this.#order = drill.context.payload
    this.#baseline = drill.baseline
    this.#fault = fault
    this.#measurements = structuredClone(earlier)
  }

  get measurements(): Readonly<Measurements> {
    return this.#measurements
  }

  /** How long we have gone without a snapshot. */
  get blindMs(): number {
    return performance.now() - this.#lastSnapshotAtMs
  }

  /** Records when the node went down or lost its storage. */
  markLoss(at: number): void {
    this.#measurements.lostAt = at
  }

  addToTimeline(at: number, what: string): void {
    this.#measurements.timeline.push({ at, what })
  }

  /** Records what has changed since the previous snapshot, the loss of the node, and each guest's times. */
  addSnapshot(snapshot: Snapshot): void {
    const { node, kind } = this.#order
    const { guests, lostAt } = this.#measurements

    if (this.#previous) {
      for (const change of listChanges(this.#previous, snapshot)) this.addToTimeline(snapshot.seenAt, change)
    }

    const isNodeLost = kind !== 'storage' && !snapshot.online.includes(node)
    if (isNodeLost && lostAt === undefined) this.markLoss(Math.max(snapshot.seenAt, this.#fault.to))

    const downAt = this.#estimateWhenGuestsStopped(snapshot)
    const pollSeconds = this.#previous ? snapshot.now - this.#previous.now : 1
    for (const prediction of this.#baseline.impact.predictions) {
      const measured = measureGuest(prediction, this.#baseline, snapshot, downAt, pollSeconds)
      guests[prediction.sid] = { ...guests[prediction.sid], ...measured }
    }

    this.#previous = snapshot
    this.#lastSnapshotAtMs = performance.now()
  }

  /**
   * Returns the middle of the interval in which the guests went down. A power or network cut stops them immediately,
   * while a shutdown stops them at some point before the node goes offline.
   */
  #estimateWhenGuestsStopped(snapshot: Snapshot): { at: number; uncertainty: number } {
    const { kind } = this.#order
    const isSudden = kind === 'power' || kind === 'network'
    const { from, to } = isSudden
      ? this.#fault
      : { from: this.#fault.to, to: this.#measurements.lostAt ?? snapshot.now }
    return { at: (from + to) / 2, uncertainty: (to - from) / 2 }
  }
}

/** Returns what has changed between two snapshots, such as `pve1 offline` or `vm:100 started @ pve2`. */
function listChanges(before: Snapshot, after: Snapshot): string[] {
  const lines: string[] = []
  for (const node of before.online) {
    if (!after.online.includes(node)) lines.push(`${node} offline`)
  }
  for (const node of after.online) {
    if (!before.online.includes(node)) lines.push(`${node} online`)
  }
  for (const [sid, { node, state }] of Object.entries(after.services)) {
    const previous = before.services[sid]
    if (!previous) continue
    if (previous.node !== node || previous.state !== state) lines.push(`${sid} ${state} @ ${node}`)
  }
  return lines
}
