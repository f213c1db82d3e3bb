import type { Prediction } from '../../cluster/ha/prediction/impact.ts'
import { holdSeconds } from '../../cluster/ha/prediction/storage-cut.ts'
import type { ClusterTask } from './drills.ts'
import type { Snapshot } from './job/observe.ts'
import type { Baseline } from './job/prepare.ts'
import type { DrillGuest } from './report/report.ts'

/** What is known of a guest so far. All times are seconds. */
export type GuestMeasurement = Partial<DrillGuest> & {
  /** The part of its uncertainty that comes from not knowing exactly when it went down. */
  downUncertainty?: number
}

/** A guest that HA has started elsewhere has run for less time than the drill, by at least this. */
const restartSeconds = 30
const stopTask = /^(?:qm|vz)(?:shutdown|stop)$/
const startTask = /^(?:qm|vz)start$/

export const isMoving = ({ outcome }: { outcome: string }): boolean =>
  outcome === 'moves' || outcome === 'migrates' || outcome === 'relocates'

/** When its node loses a storage a guest stays where it is, whatever its users notice. */
const staysInPlace = ({ outcome }: Pick<Prediction, 'outcome'>): boolean => outcome === 'stalls' || outcome === 'stays'

/**
 * Measures when a guest went down and when it ran again elsewhere, by the times of the Proxmox tasks that stopped and
 * started it. Without a stop task (a power loss leaves none) it went down with the fault; without a start task its uptime
 * says when it started.
 */
export function measureGuest(
  prediction: Prediction,
  baseline: Baseline,
  snapshot: Snapshot,
  fault: { at: number; uncertainty: number },
  pollSeconds: number,
): GuestMeasurement {
  const tasks = snapshot.tasks.filter(isAbout(prediction, baseline))
  const start = tasks.find(({ type, node, exit }) => startTask.test(type) && node !== prediction.from && exit === 'OK')
  const running = snapshot.running[prediction.sid]
  const isElsewhere = running !== undefined && running.node !== prediction.from
  const to = isElsewhere ? { to: running.node } : {}
  if (staysInPlace(prediction)) return to
  if (prediction.outcome === 'migrates') {
    const shortestUptime = snapshot.now - baseline.at - pollSeconds - restartSeconds
    const isLive = running !== undefined && start === undefined && running.uptime >= shortestUptime
    return isLive ? { ...to, downSeconds: 0, uncertaintySeconds: 1 } : to
  }
  const stoppedAt = findStop(prediction, tasks)
  const downAt = stoppedAt ?? fault.at
  const downUncertainty = stoppedAt === undefined ? Math.ceil(fault.uncertainty + 1) : 1
  const upAt = start?.endtime ?? (isElsewhere ? snapshot.now - running.uptime : undefined)
  if (upAt === undefined) return { downAt, downUncertainty }
  const uncertaintySeconds = downUncertainty + upUncertainty(start, pollSeconds)
  return { ...to, ...downtime(downAt, upAt), downUncertainty, uncertaintySeconds }
}

/**
 * Corrects a measurement by the tasks that the node recorded itself, which can be read only when it is back: the last stops
 * before it went down, and the start of a guest that waited for it. `end`: where the guest runs now, and since when.
 */
export function correctMeasurement(
  prediction: Prediction,
  baseline: Baseline,
  measured: GuestMeasurement,
  nodeTasks: readonly ClusterTask[],
  end: { node: string; since: number } | undefined,
): GuestMeasurement {
  const tasks = nodeTasks.filter(isAbout(prediction, baseline))
  const stoppedAt = findStop(prediction, tasks, measured.upAt)
  const downAt = stoppedAt ?? measured.downAt
  const downUncertainty = stoppedAt === undefined ? (measured.downUncertainty ?? 1) : 1
  if (downAt === undefined || measured.downSeconds === 0) return measured
  if (measured.upAt !== undefined) {
    const others = (measured.uncertaintySeconds ?? 0) - (measured.downUncertainty ?? 0)
    const uncertaintySeconds = others + downUncertainty
    return { ...measured, ...downtime(downAt, measured.upAt), downUncertainty, uncertaintySeconds }
  }
  const hasWaited = !isMoving(prediction) && end?.node === prediction.from && end.since >= downAt
  if (!hasWaited) return { ...measured, downAt, downUncertainty }
  const [start] = tasks
    .filter(({ type, exit, endtime }) => startTask.test(type) && exit === 'OK' && (endtime ?? 0) > downAt)
    .toSorted((a, b) => a.endtime! - b.endtime!)
  const uncertaintySeconds = downUncertainty + upUncertainty(start, 1)
  return { ...measured, ...downtime(downAt, start?.endtime ?? end.since), downUncertainty, uncertaintySeconds }
}

const isAbout =
  ({ sid }: Prediction, baseline: Baseline) =>
  ({ id, starttime }: ClusterTask) =>
    id === sid.slice(sid.indexOf(':') + 1) && starttime >= baseline.at - 1

/** When the guest was stopped on its node. The last task counts: a failed shutdown is followed by a hard stop. */
function findStop({ from }: Prediction, tasks: readonly ClusterTask[], before = Number.POSITIVE_INFINITY) {
  const ends = tasks.flatMap(({ type, node, endtime }) =>
    stopTask.test(type) && node === from && endtime !== undefined && endtime <= before ? [endtime] : [],
  )
  return ends.length === 0 ? undefined : Math.max(...ends)
}

const upUncertainty = (start: ClusterTask | undefined, pollSeconds: number): number =>
  start?.endtime === undefined ? Math.ceil(pollSeconds) : 1

const downtime = (downAt: number, upAt: number) => ({
  downAt,
  upAt,
  downSeconds: Math.round(Math.max(0, upAt - downAt)),
})

/** Compares the prediction for a guest with what was measured. */
export function judgeGuest(
  prediction: Prediction,
  measured: Partial<DrillGuest>,
  withinSeconds: number,
): DrillGuest['verdict'] {
  if (staysInPlace(prediction)) return judgeInPlace(prediction, measured)
  if (!isMoving(prediction)) return measured.to === undefined ? 'as-predicted' : 'elsewhere'
  if (measured.to === undefined) return 'not-back'
  if (!(prediction.possibleTargets ?? [prediction.to]).includes(measured.to)) return 'elsewhere'
  if (measured.downSeconds === undefined) return 'unknown'
  return measured.downSeconds <= withinSeconds ? 'as-predicted' : 'late'
}

/** A guest hung if its probe was silent for half the time that its storage was cut off. */
function judgeInPlace({ outcome }: Prediction, { to, probeSeconds }: Partial<DrillGuest>): DrillGuest['verdict'] {
  if (to !== undefined) return 'elsewhere'
  if (probeSeconds === undefined) return 'in-place'
  const hung = probeSeconds > holdSeconds / 2
  if (outcome === 'stalls') return hung ? 'as-predicted' : 'went-on'
  return hung ? 'hit' : 'as-predicted'
}
