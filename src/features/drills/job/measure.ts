/**
 * The phase of a drill that watches the cluster from the deliberate failure of a node until its guests have recovered.
 *
 * Proxmox HA first fences a lost node (makes sure that it has reset itself), and then starts its guests elsewhere.
 * Snapshots of the cluster during that time give the timeline and each guest's downtime. The phase ends early if a
 * person aborts, or if something unpredicted happens, such as the loss of quorum or of another node. The next phase
 * restores the node in any case.
 *
 * There are two steps: until the node is lost, and until the guests run. A crash repeats only the unfinished one, and
 * the times of the guests are derived again from Proxmox's tasks.
 */
import type { Prediction } from '../../../cluster/ha/prediction/impact.ts'
import { bestEffort } from '../../../core/observed.ts'
import { defineStep } from '../../../core/steps.ts'
import type { StopRequest } from '../../../core/worker.ts'
import { type GuestMeasurement, isMoving, measureGuest } from '../downtime.ts'
import { nameFaultTarget } from '../order.ts'
import { waitForStorageHold, waitForStorageLoss } from '../storage-fault.ts'
import type { drillEn } from '../texts.ts'
import type { InjectedFault } from './inject-fault.ts'
import { isStuck, maxBlindMs, type Snapshot, snapshotIntervalMs } from './observe.ts'
import type { Baseline, Drill } from './prepare.ts'
import { hasBootedSinceFault } from './restore.ts'

const timeoutMs = 20 * 60_000
/** A node that was told to shut down says so within this time; seconds on Proxmox's clock. */
const reactionSeconds = 90

export const lossStep = defineStep('measure', 2).returning<Measurements>()
export const recoveryStep = defineStep('measure').returning<Measurements>()

/** Why a drill is ended early. */
export interface StopReason {
  code: keyof typeof drillEn.stops
  about: string
}

/** What was measured while the fault lasted. Times are seconds on Proxmox's clock. */
export interface Measurements {
  guests: Record<string, GuestMeasurement>
  timeline: { at: number; what: string }[]
  /** When the node, or its storage, was lost. */
  lostAt?: number
  /** Why the drill was ended early. */
  stop?: StopReason
}

/** Decides by a snapshot whether the phase is `done`, or the drill has to stop. Without a decision the phase continues. */
export type Judge = (snapshot: Snapshot) => Promise<'done' | StopReason | undefined>

/** Measures from the fault until every guest that moves runs elsewhere, or until there is a reason to stop. */
export async function measure(drill: Drill, fault: InjectedFault): Promise<Measurements> {
  const { runStep, strings } = drill.context

  // This step is stored as soon as the node is lost, because after a crash it may be back already.
  const untilLoss = await runStep(lossStep, () => waitForLoss(drill, fault))
  const { stop, ...measurements } = await runStep(recoveryStep, async () =>
    untilLoss.stop ? untilLoss : waitForRecovery(drill, fault, untilLoss),
  )

  if (!stop) return measurements
  return { ...measurements, stop: { ...stop, about: stop.about || strings.common.unknown } }
}

async function waitForLoss(drill: Drill, fault: InjectedFault): Promise<Measurements> {
  const { context } = drill
  const { node, kind } = context.payload
  const measurements: Measurements = {
    guests: {},
    timeline: [{ at: fault.from, what: `${nameFaultTarget(context.payload)} ${kind}` }],
  }
  if (kind === 'storage')
    return observeUntil(drill, fault, measurements, waitForStorageLoss(context, fault, measurements))

  return observeUntil(drill, fault, measurements, async (snapshot) => {
    if (hasBootedSinceFault(snapshot, fault)) {
      measurements.lostAt = fault.to
      // Only a reboot can be that fast. Otherwise the node has been down while nobody looked.
      if (kind !== 'reboot' || fault.isResumed) return { code: 'control-lost', about: '' }
    }
    if (measurements.lostAt !== undefined) return 'done'

    const isGoingDown = snapshot.bootedAt === undefined || snapshot.leaving?.includes(node)
    if (isGoingDown || snapshot.now - fault.to < reactionSeconds) return undefined
    return { code: fault.isCertain ? 'not-gone' : 'control-lost', about: node }
  })
}

/** Waits until every guest that moves runs elsewhere. A guest that takes longer than predicted opens an incident. */
function waitForRecovery(drill: Drill, fault: InjectedFault, lost: Measurements): Promise<Measurements> {
  const { context, baseline, withinSeconds } = drill
  const { node, kind } = context.payload
  if (kind === 'storage') return observeUntil(drill, fault, lost, waitForStorageHold(context, lost))

  let isLate = false
  return observeUntil(drill, fault, lost, async (snapshot) => {
    if (hasRecovered(baseline, snapshot, lost.lostAt)) return 'done'

    const secondsSinceLoss = snapshot.now - (lost.lostAt ?? snapshot.now)
    if (!isLate && secondsSinceLoss > withinSeconds) {
      isLate = true
      await context.endExpectation({ succeeded: false })
    }

    const isBackEarly = kind !== 'reboot' && snapshot.online.includes(node)
    return isBackEarly ? { code: 'back-early', about: node } : undefined
  })
}

/** Takes snapshots and adds them to the measurements until `judge` is done or there is a reason to stop. */
async function observeUntil(
  drill: Drill,
  fault: InjectedFault,
  measurements: Measurements,
  judge: Judge,
): Promise<Measurements> {
  const { context, baseline, observer } = drill
  let previous: Snapshot | undefined
  let sawClusterAt = performance.now()
  let consecutiveStopReasons = 0

  async function observeOnce(): ReturnType<Judge> {
    const snapshot = await bestEffort(observer.takeSnapshot(), 'a round without one counts as blind')
    if (snapshot) {
      sawClusterAt = performance.now()
      addSnapshot(drill, fault, measurements, previous, snapshot)
      await drill.failedStarts.announceTasks(snapshot)
      previous = snapshot
    }

    // This comes after the snapshot, so that the report of an aborted drill names the guests that are already down.
    const stopRequest = await context.readStopRequest()
    if (stopRequest) return stopReasonFor(stopRequest)

    if (!snapshot) {
      const isBlindForTooLong = performance.now() - sawClusterAt > maxBlindMs
      return isBlindForTooLong ? { code: 'control-lost', about: '' } : undefined
    }

    const result = findStopReason(baseline, snapshot) ?? (await judge(snapshot))
    if (result === 'done') return result

    // One snapshot may be wrong: a reason to stop must be in two in a row.
    consecutiveStopReasons = result === undefined ? 0 : consecutiveStopReasons + 1
    return consecutiveStopReasons > 1 ? result : undefined
  }

  const end = await context.pollUntil(observeOnce, { intervalMs: snapshotIntervalMs, timeoutMs })
  if (end === 'done') return measurements
  return { ...measurements, stop: end ?? { code: 'timeout', about: '' } }
}

export const stopReasonFor = (request: StopRequest): StopReason =>
  'by' in request ? { code: 'aborted', about: request.by } : { code: 'not-allowed', about: '' }

function addSnapshot(
  { context, baseline }: Drill,
  fault: InjectedFault,
  measurements: Measurements,
  previous: Snapshot | undefined,
  snapshot: Snapshot,
): void {
  const { node, kind } = context.payload
  measurements.timeline.push(...describeChanges(previous, snapshot))

  const isNodeLost = kind !== 'storage' && !snapshot.online.includes(node)
  if (isNodeLost && measurements.lostAt === undefined) {
    measurements.lostAt = Math.max(snapshot.seenAt, fault.to)
  }

  // Guests go down at once with their power or network, else at some time during the shutdown of their node.
  const isSudden = kind === 'power' || kind === 'network'
  const from = isSudden ? fault.from : fault.to
  const to = isSudden ? fault.to : (measurements.lostAt ?? snapshot.now)
  const downAt = { at: (from + to) / 2, uncertainty: (to - from) / 2 }

  const pollSeconds = previous ? snapshot.now - previous.now : 1
  for (const prediction of baseline.impact.predictions) {
    const { sid } = prediction
    const measured = measureGuest(prediction, baseline, snapshot, downAt, pollSeconds)
    measurements.guests[sid] = { ...measurements.guests[sid], ...measured }
  }
}

/** Looks for something that the drill did not predict, and returns the first that it finds. */
export function findStopReason(baseline: Baseline, snapshot: Snapshot): StopReason | undefined {
  const { node, kind } = baseline.impact
  // A node that loses a storage stays online, and HA leaves its guests alone.
  const mayFail = (name: string) => name === node && kind !== 'storage'
  if (!snapshot.quorate) return { code: 'quorum-gone', about: '' }

  const lost = baseline.online.filter((name) => !mayFail(name) && !snapshot.online.includes(name))
  if (lost.length > 0) return { code: lost.includes(node) ? 'unpredicted' : 'another-node', about: lost.join(', ') }

  const inError = Object.keys(snapshot.services).filter(
    (sid) => snapshot.services[sid]?.state === 'error' && !baseline.errors.includes(sid),
  )
  if (inError.length > 0) return { code: 'guest-error', about: inError.join(', ') }

  const recovering = Object.keys(baseline.running).filter(
    (sid) => !mayFail(baseline.running[sid]!) && /^(?:fence|recovery)$/.test(snapshot.services[sid]?.state ?? ''),
  )
  return recovering.length > 0 ? { code: 'unpredicted', about: recovering.join(', ') } : undefined
}

/** Whether the node is offline and every guest that moves runs elsewhere, or never will. */
export function hasRecovered(baseline: Baseline, snapshot: Snapshot, lostAt: number | undefined): boolean {
  const { node, predictions, kind } = baseline.impact
  if (lostAt === undefined || (kind !== 'reboot' && snapshot.online.includes(node))) return false

  const runsElsewhere = ({ sid }: Prediction) => {
    const running = snapshot.running[sid]
    return running !== undefined && running.node !== node && snapshot.services[sid]?.state === 'started'
  }
  const moving = predictions.filter((guest) => isMoving(guest) && baseline.running[guest.sid] !== undefined)
  return moving.every((guest) => runsElsewhere(guest) || isStuck(snapshot, guest.sid))
}

/** The lines of the timeline: nodes and HA states that changed between two snapshots, named as Proxmox names them. */
function describeChanges(before: Snapshot | undefined, after: Snapshot): { at: number; what: string }[] {
  if (!before) return []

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
  return lines.map((what) => ({ at: after.seenAt, what }))
}
