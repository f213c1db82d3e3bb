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
import { type GuestMeasurement, isMoving } from '../downtime.ts'
import { nameFaultTarget } from '../order.ts'
import { judgeStorageHold, judgeStorageLoss } from '../storage-fault.ts'
import type { drillEn } from '../texts.ts'
import type { InjectedFault } from './inject-fault.ts'
import { isStuck, maxBlindMs, type Snapshot, snapshotIntervalMs } from './observe.ts'
import type { Baseline, Drill } from './prepare.ts'
import { Recorder } from './recorder.ts'
import { hasBootedSinceFault } from './restore.ts'

const timeoutMs = 20 * 60_000
/** How long a node may take to show that it is shutting down, in seconds on Proxmox's clock. */
const reactionSeconds = 90
/**
 * The tolerance for comparing a task's start time with the time of the fault. They come from the clocks of two
 * different nodes.
 */
const clockSkewSeconds = 10

export const lossStep = defineStep('measure', 'loss').returning<Measurements>()
export const recoveryStep = defineStep('measure').returning<Measurements>()

/** Why a drill was stopped early. */
export interface StopReason {
  code: keyof typeof drillEn.stops
  /** The nodes, guests or user that the text for `code` names, if it names any. */
  about?: string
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

/** What a snapshot means for a wait: it is over, it goes on, or the whole drill should stop. */
export type Verdict = 'done' | 'keep-waiting' | StopReason
export type Judge = (snapshot: Snapshot) => Verdict | Promise<Verdict>

/** Measures from the fault until every guest that should move runs elsewhere, or until there is a reason to stop. */
export async function measure(drill: Drill, fault: InjectedFault): Promise<Measurements> {
  const { step } = drill.context

  // Store the loss of the node as a separate step, because after a crash the node may already be back.
  const untilLoss = await step.run(lossStep, () => waitForLoss(drill, fault))
  // HA can only recover the guests that were stopped for their replication once it may start them again.
  if (untilLoss.lostAt !== undefined) await drill.guard.release()
  return step.run(recoveryStep, async () => (untilLoss.stop ? untilLoss : waitForRecovery(drill, fault, untilLoss)))
}

/** Waits until the node is offline or has lost its storage. */
function waitForLoss(drill: Drill, fault: InjectedFault): Promise<Measurements> {
  const order = drill.context.payload
  const recorder = new Recorder(drill, fault, { guests: {}, timeline: [] })
  recorder.addToTimeline(fault.from, `${nameFaultTarget(order)} ${order.kind}`)

  const judgeLoss = order.kind === 'storage' ? judgeStorageLoss : judgeNodeLoss
  return observeUntil(drill, recorder, judgeLoss(drill, fault, recorder))
}

/** Waits until every guest that should move runs elsewhere. If only a storage is lost, waits to see that none does. */
function waitForRecovery(drill: Drill, fault: InjectedFault, untilLoss: Measurements): Promise<Measurements> {
  const recorder = new Recorder(drill, fault, untilLoss)

  const judgeRecovery = drill.context.payload.kind === 'storage' ? judgeStorageHold : judgeFailover
  return observeUntil(drill, recorder, judgeRecovery(drill, recorder))
}

/** Takes and records snapshots until `judge` returns `done` or there is a reason to stop. */
async function observeUntil(drill: Drill, recorder: Recorder, judge: Judge): Promise<Measurements> {
  const { context, baseline } = drill
  let previousVerdict: Verdict = 'keep-waiting'

  async function checkForEnd(): Promise<'done' | StopReason | undefined> {
    const snapshot = await recordSnapshot(drill, recorder)

    // Check for an abort after taking the snapshot, so that the report lists the guests that are already down.
    const stopRequest = await context.readStopRequest()
    if (stopRequest) return stopReasonFor(stopRequest)
    if (!snapshot) return recorder.blindMs > maxBlindMs ? { code: 'control-lost' } : undefined

    const verdict = findStopReason(baseline, snapshot) ?? (await judge(snapshot))
    if (verdict === 'done') return verdict

    // A single snapshot may be wrong, so only stop after two in a row have given a reason to.
    const hadReasonToStop = previousVerdict !== 'keep-waiting'
    previousVerdict = verdict
    return hadReasonToStop && verdict !== 'keep-waiting' ? verdict : undefined
  }

  const end = await context.pollUntil(checkForEnd, { intervalMs: snapshotIntervalMs, timeoutMs })
  if (end === 'done') return recorder.measurements
  return { ...recorder.measurements, stop: end ?? { code: 'timeout' } }
}

/** Takes a snapshot and records it. Returns `undefined` if the cluster can't be read. */
async function recordSnapshot(drill: Drill, recorder: Recorder): Promise<Snapshot | undefined> {
  const snapshot = await bestEffort(drill.observer.takeSnapshot(), 'a round without one counts as blind')
  if (!snapshot) return undefined

  recorder.addSnapshot(snapshot)
  await drill.failedStarts.announceTasks(snapshot)
  return snapshot
}

/** Returns a judge that waits for the node to go down, and stops the drill if the fault seems to have had no effect. */
function judgeNodeLoss(drill: Drill, fault: InjectedFault, recorder: Recorder): Judge {
  const { node, kind } = drill.context.payload

  return (snapshot) => {
    if (hasBootedSinceFault(snapshot, fault)) {
      recorder.markLoss(fault.to)
      // Only a reboot can be over this quickly. In any other case, the node was down while we weren't watching.
      return kind === 'reboot' && !fault.isResumed ? 'done' : { code: 'control-lost' }
    }
    if (recorder.measurements.lostAt !== undefined) return 'done'

    const hasTimeLeft = snapshot.now - fault.to < reactionSeconds
    if (hasTimeLeft || mayBeGoingDown(node, snapshot, fault)) return 'keep-waiting'
    // The node hasn't reacted in time. We can only blame it if we know that the request was sent.
    return fault.isCertain ? { code: 'not-gone', about: node } : { code: 'control-lost' }
  }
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
 * Returns a judge that waits for the guests to run elsewhere. If that takes longer than predicted, it stops treating
 * the node's loss as expected, which opens an incident.
 */
function judgeFailover({ context, baseline, withinSeconds }: Drill, recorder: Recorder): Judge {
  const { node, kind } = context.payload
  let hasOpenedIncident = false

  return async (snapshot) => {
    const { lostAt } = recorder.measurements
    if (hasRecovered(baseline, snapshot, lostAt)) return 'done'

    const isLate = lostAt !== undefined && snapshot.now - lostAt > withinSeconds
    if (isLate && !hasOpenedIncident) {
      hasOpenedIncident = true
      await context.endExpectation({ succeeded: false })
    }

    const isBackEarly = kind !== 'reboot' && snapshot.online.includes(node)
    return isBackEarly ? { code: 'back-early', about: node } : 'keep-waiting'
  }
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

export const stopReasonFor = (request: StopRequest): StopReason =>
  // A request with `by` is a user's abort. Any other means that the requester or approver has lost their rights.
  'by' in request ? { code: 'aborted', about: request.by } : { code: 'not-allowed' }

/** Returns the most serious event in the snapshot that the drill didn't predict, if there is one. */
export function findStopReason(baseline: Baseline, snapshot: Snapshot): StopReason | undefined {
  if (!snapshot.quorate) return { code: 'quorum-gone' }

  return (
    findUnpredictedNodeLoss(baseline, snapshot) ??
    findNewGuestError(baseline, snapshot) ??
    findUnpredictedFailover(baseline, snapshot)
  )
}

/** Returns whether the drill makes this node fail. In a storage drill, every node should stay online. */
const isMeantToFail = ({ impact }: Baseline, node: string): boolean => node === impact.node && impact.kind !== 'storage'

function findUnpredictedNodeLoss(baseline: Baseline, snapshot: Snapshot): StopReason | undefined {
  const lost = baseline.online.filter((node) => !isMeantToFail(baseline, node) && !snapshot.online.includes(node))
  if (lost.length === 0) return undefined

  // The drill's own node is only in this list in a storage drill.
  return { code: lost.includes(baseline.impact.node) ? 'unpredicted' : 'another-node', about: lost.join(', ') }
}

function findNewGuestError(baseline: Baseline, { services }: Snapshot): StopReason | undefined {
  const sids = Object.keys(services).filter((sid) => services[sid]?.state === 'error' && !baseline.errors.includes(sid))
  return sids.length > 0 ? { code: 'guest-error', about: sids.join(', ') } : undefined
}

/** Finds the guests that HA is recovering although the fault shouldn't affect their node. */
function findUnpredictedFailover(baseline: Baseline, { services }: Snapshot): StopReason | undefined {
  const sids: string[] = []
  for (const [sid, node] of Object.entries(baseline.running)) {
    const state = services[sid]?.state
    const isBeingRecovered = state === 'fence' || state === 'recovery'
    if (isBeingRecovered && !isMeantToFail(baseline, node)) sids.push(sid)
  }
  return sids.length > 0 ? { code: 'unpredicted', about: sids.join(', ') } : undefined
}
