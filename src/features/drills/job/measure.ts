/**
 * The phase of a drill that observes the cluster from the moment a node is made to fail until its guests have
 * recovered.
 *
 * Proxmox HA first fences the lost node (makes sure that it has reset itself), and then starts its guests elsewhere. We
 * take snapshots of the cluster throughout, which yield the timeline and each guest's downtime. The phase stops early
 * if a user aborts or something unpredicted happens, such as the loss of quorum or of another node. Either way, the
 * next phase restores the node.
 *
 * The phase has two steps whose results are stored: waiting for the node to go down, and waiting for the guests to run
 * again. After a crash, only an unfinished step is repeated, and the guests' times are derived again from Proxmox's
 * tasks.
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
/** How long a node may take to show that it is shutting down, in seconds on Proxmox's clock. */
const reactionSeconds = 90
/**
 * The tolerance for comparing a task's start time with the time of the fault. They come from the clocks of two
 * different nodes.
 */
const clockSkewSeconds = 10

/** The two stored steps share the name `measure`, so the first has the iteration number 2 to tell them apart. */
export const lossStep = defineStep('measure', 2).returning<Measurements>()
export const recoveryStep = defineStep('measure').returning<Measurements>()

/** Why a drill was stopped early. `about` fills the placeholder in the text for `code`. */
export interface StopReason {
  code: keyof typeof drillEn.stops
  about: string
}

/** What was measured during the fault. Times are in seconds on Proxmox's clock. */
export interface Measurements {
  guests: Record<string, GuestMeasurement>
  timeline: { at: number; what: string }[]
  /** When the node went down or lost its storage. Undefined if that hasn't been seen. */
  lostAt?: number
  /** Set if the drill was stopped early. */
  stop?: StopReason
}

/**
 * Evaluates a snapshot. Returns `done` if the wait is over, a reason to stop the drill, or `undefined` to keep waiting.
 */
export type Judge = (snapshot: Snapshot) => Promise<'done' | StopReason | undefined>

/** Measures from the fault until every guest that should move runs elsewhere, or until there is a reason to stop. */
export async function measure(drill: Drill, fault: InjectedFault): Promise<Measurements> {
  const { step, strings } = drill.context

  // Store the loss of the node as a separate step, because after a crash the node may already be back.
  const untilLoss = await step.run(lossStep, () => waitForLoss(drill, fault))
  // HA can only recover the guests that were stopped for their replication once it may start them again.
  if (untilLoss.lostAt !== undefined) await drill.guard.release()
  const { stop, ...measurements } = await step.run(recoveryStep, async () =>
    untilLoss.stop ? untilLoss : waitForRecovery(drill, fault, untilLoss),
  )

  if (!stop) return measurements
  return { ...measurements, stop: { ...stop, about: stop.about || strings.common.unknown } }
}

/**
 * Waits until the node is offline or has lost its storage. Stops the drill if the fault seems to have had no effect.
 */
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
      // Only a reboot can be over this quickly. In any other case, the node was down while we weren't watching.
      if (kind !== 'reboot' || fault.isResumed) return { code: 'control-lost', about: '' }
    }
    if (measurements.lostAt !== undefined) return 'done'

    if (mayBeGoingDown(node, snapshot, fault) || snapshot.now - fault.to < reactionSeconds) return undefined
    // The node hasn't reacted in time. We can only blame it (`not-gone`) if we know that the command was sent.
    return { code: fault.isCertain ? 'not-gone' : 'control-lost', about: node }
  })
}

/** Returns whether a node that is still online may have begun to shut down. */
function mayBeGoingDown(node: string, { bootedAt, leaving, tasks }: Snapshot, fault: InjectedFault): boolean {
  // `bootedAt` stays undefined until the node has responded, so a node that hasn't may already be going down.
  if (bootedAt === undefined || leaving?.includes(node)) return true

  // A node first stops its guests without HA, in a `stopall` task that can take minutes. Its HA service only reports
  // the shutdown after that.
  const since = fault.from - clockSkewSeconds
  return tasks.some((task) => task.type === 'stopall' && task.node === node && task.starttime >= since)
}

/**
 * Waits until every guest that should move runs elsewhere. If that takes longer than predicted, stops treating the
 * outage as expected, which opens an incident.
 */
function waitForRecovery(drill: Drill, fault: InjectedFault, measurements: Measurements): Promise<Measurements> {
  const { context, baseline, withinSeconds } = drill
  const { node, kind } = context.payload
  if (kind === 'storage') return observeUntil(drill, fault, measurements, waitForStorageHold(context, measurements))

  let isLate = false
  return observeUntil(drill, fault, measurements, async (snapshot) => {
    if (hasRecovered(baseline, snapshot, measurements.lostAt)) return 'done'

    const secondsSinceLoss = snapshot.now - (measurements.lostAt ?? snapshot.now)
    if (!isLate && secondsSinceLoss > withinSeconds) {
      isLate = true
      await context.endExpectation({ succeeded: false })
    }

    const isBackEarly = kind !== 'reboot' && snapshot.online.includes(node)
    return isBackEarly ? { code: 'back-early', about: node } : undefined
  })
}

/**
 * Takes snapshots until `judge` returns `done` or there is a reason to stop. Each snapshot updates `measurements` in
 * place.
 */
async function observeUntil(
  drill: Drill,
  fault: InjectedFault,
  measurements: Measurements,
  judge: Judge,
): Promise<Measurements> {
  const { context, baseline, observer } = drill
  let previous: Snapshot | undefined
  let sawClusterAt = performance.now()
  let stopReasonCount = 0

  async function observeOnce(): ReturnType<Judge> {
    const snapshot = await bestEffort(observer.takeSnapshot(), 'a round without one counts as blind')
    if (snapshot) {
      sawClusterAt = performance.now()
      addSnapshot(drill, fault, measurements, previous, snapshot)
      await drill.failedStarts.announceTasks(snapshot)
      previous = snapshot
    }

    // Check for an abort after taking the snapshot, so that the report lists the guests that are already down.
    const stopRequest = await context.readStopRequest()
    if (stopRequest) return stopReasonFor(stopRequest)

    if (!snapshot) {
      const isBlindForTooLong = performance.now() - sawClusterAt > maxBlindMs
      return isBlindForTooLong ? { code: 'control-lost', about: '' } : undefined
    }

    const result = findStopReason(baseline, snapshot) ?? (await judge(snapshot))
    if (result === 'done') return result

    // A single snapshot may be wrong, so only stop after two in a row have given a reason to.
    stopReasonCount = result === undefined ? 0 : stopReasonCount + 1
    return stopReasonCount > 1 ? result : undefined
  }

  const end = await context.pollUntil(observeOnce, { intervalMs: snapshotIntervalMs, timeoutMs })
  if (end === 'done') return measurements
  // `end` is undefined if the polling has timed out.
  return { ...measurements, stop: end ?? { code: 'timeout', about: '' } }
}

export const stopReasonFor = (request: StopRequest): StopReason =>
  // A request with `by` is a user's abort. Any other means that the requester or approver has lost their rights.
  'by' in request ? { code: 'aborted', about: request.by } : { code: 'not-allowed', about: '' }

/**
 * Updates `measurements` in place with the snapshot's timeline entries, the loss of the node, and each guest's times.
 */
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

  // Estimate when the guests went down. A power or network cut stops them immediately, while a shutdown stops them at
  // some point before the node goes offline. Use the middle of that interval.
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

/**
 * Returns the first unpredicted event in the snapshot, if any. Checks for lost quorum, another node going offline, a
 * guest newly in the HA state `error`, and HA recovering a guest that the fault shouldn't affect.
 */
export function findStopReason(baseline: Baseline, snapshot: Snapshot): StopReason | undefined {
  const { node, kind } = baseline.impact
  // In a storage drill no node should fail, so HA should leave all guests alone.
  const mayFail = (name: string) => name === node && kind !== 'storage'
  if (!snapshot.quorate) return { code: 'quorum-gone', about: '' }

  const lost = baseline.online.filter((name) => !mayFail(name) && !snapshot.online.includes(name))
  // The drill's own node is only in this list in a storage drill, where it should have stayed online.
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

/** Returns whether the node has gone down and every guest that should move either runs elsewhere or never will. */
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

/**
 * Returns timeline entries for what changed between two snapshots, such as `pve1 offline` or `vm:100 started @ pve2`.
 */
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
