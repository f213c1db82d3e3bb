/**
 * Works out for how long each guest was down during a drill, and whether that matches the prediction.
 *
 * Proxmox records no downtime, so it is derived from tasks: from the end of the guest's shutdown or stop to the end of
 * its start on another node. Where a task is missing, the time of the fault or the guest's uptime stands in, and the
 * stated uncertainty grows. A live migration counts as no downtime.
 *
 * The last tasks of the failed node can be read only when it is back, so `correctMeasurement` refines the times
 * afterwards.
 */
import type { Prediction } from '../../cluster/ha/prediction/impact.ts'
import { holdSeconds } from '../../cluster/ha/prediction/storage-cut.ts'
import { hasSucceeded } from '../../core/evidence/task-exit.ts'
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
  const running = snapshot.running[prediction.sid]
  const runsElsewhere = running !== undefined && running.node !== prediction.from
  const moved: GuestMeasurement = runsElsewhere ? { to: running.node } : {}
  if (staysInPlace(prediction)) return moved

  const tasks = selectGuestTasks(snapshot.tasks, prediction, baseline)
  const start = tasks.find((task) => hasStartedGuest(task) && task.node !== prediction.from)

  if (prediction.outcome === 'migrates') {
    const minUptime = snapshot.now - baseline.at - pollSeconds - restartSeconds
    const keptUptime = running !== undefined && running.uptime >= minUptime
    const wasLiveMigration = keptUptime && start === undefined
    return wasLiveMigration ? { ...moved, downSeconds: 0, uncertaintySeconds: 1 } : moved
  }

  const stoppedAt = findStopTime(prediction, tasks)
  const downAt = stoppedAt ?? fault.at
  const downUncertainty = stoppedAt === undefined ? Math.ceil(fault.uncertainty + 1) : 1

  const startedAtByUptime = runsElsewhere ? snapshot.now - running.uptime : undefined
  const upAt = start?.endtime ?? startedAtByUptime
  if (upAt === undefined) return { downAt, downUncertainty }

  const upUncertainty = start?.endtime === undefined ? Math.ceil(pollSeconds) : 1
  const uncertaintySeconds = downUncertainty + upUncertainty
  return { ...moved, ...measureDowntime(downAt, upAt), downUncertainty, uncertaintySeconds }
}

/**
 * Corrects a measurement by the tasks that the node recorded itself, which can be read only when it is back: the last stops
 * before it went down, and the start of a guest that waited for it.
 * @param current where the guest runs now, and since when
 */
export function correctMeasurement(
  prediction: Prediction,
  baseline: Baseline,
  measured: GuestMeasurement,
  nodeTasks: readonly ClusterTask[],
  current: { node: string; since: number } | undefined,
): GuestMeasurement {
  const tasks = selectGuestTasks(nodeTasks, prediction, baseline)
  const stoppedAt = findStopTime(prediction, tasks, measured.upAt)
  const downAt = stoppedAt ?? measured.downAt
  if (downAt === undefined || measured.downSeconds === 0) return measured

  const downUncertainty = stoppedAt === undefined ? (measured.downUncertainty ?? 1) : 1
  if (measured.upAt !== undefined) {
    const upUncertainty = (measured.uncertaintySeconds ?? 0) - (measured.downUncertainty ?? 0)
    const uncertaintySeconds = downUncertainty + upUncertainty
    return { ...measured, ...measureDowntime(downAt, measured.upAt), downUncertainty, uncertaintySeconds }
  }

  const isRestartedInPlace = current?.node === prediction.from && current.since >= downAt
  if (isMoving(prediction) || !isRestartedInPlace) return { ...measured, downAt, downUncertainty }

  const upAt = findFirstStartTime(tasks, downAt) ?? current.since
  return { ...measured, ...measureDowntime(downAt, upAt), downUncertainty, uncertaintySeconds: downUncertainty + 1 }
}

/** The tasks about one guest since the drill began. */
function selectGuestTasks(tasks: readonly ClusterTask[], { sid }: Prediction, baseline: Baseline): ClusterTask[] {
  const vmid = sid.slice(sid.indexOf(':') + 1)
  return tasks.filter(({ id, starttime }) => id === vmid && starttime >= baseline.at - 1)
}

export const hasStartedGuest = ({ type, exit }: ClusterTask): boolean => startTask.test(type) && hasSucceeded({ exit })

const listEndTimes = (tasks: readonly ClusterTask[]): number[] => tasks.flatMap(({ endtime }) => endtime ?? [])

/** When the guest was stopped on its node. The last task counts: a failed shutdown is followed by a hard stop. */
function findStopTime({ from }: Prediction, tasks: readonly ClusterTask[], before = Number.POSITIVE_INFINITY) {
  const stops = tasks.filter(({ type, node }) => stopTask.test(type) && node === from)
  const times = listEndTimes(stops).filter((time) => time <= before)
  return times.length === 0 ? undefined : Math.max(...times)
}

function findFirstStartTime(tasks: readonly ClusterTask[], after: number): number | undefined {
  const times = listEndTimes(tasks.filter(hasStartedGuest)).filter((time) => time > after)
  return times.length === 0 ? undefined : Math.min(...times)
}

function measureDowntime(downAt: number, upAt: number) {
  return { downAt, upAt, downSeconds: Math.round(Math.max(0, upAt - downAt)) }
}

export function compareWithPrediction(
  prediction: Prediction,
  measured: Partial<DrillGuest>,
  withinSeconds: number,
): DrillGuest['verdict'] {
  if (staysInPlace(prediction)) return judgeInPlace(prediction, measured)
  if (!isMoving(prediction)) return measured.to === undefined ? 'as-predicted' : 'elsewhere'
  if (measured.to === undefined) return 'not-back'

  const predictedNodes = prediction.possibleTargets ?? [prediction.to]
  if (!predictedNodes.includes(measured.to)) return 'elsewhere'

  if (measured.downSeconds === undefined) return 'unknown'
  return measured.downSeconds <= withinSeconds ? 'as-predicted' : 'late'
}

/** A guest hung if its probe was silent for half the time that its storage was cut off. */
function judgeInPlace({ outcome }: Prediction, { to, probeSeconds }: Partial<DrillGuest>): DrillGuest['verdict'] {
  if (to !== undefined) return 'elsewhere'
  if (probeSeconds === undefined) return 'in-place'

  const hasHung = probeSeconds > holdSeconds / 2
  if (outcome === 'stalls') return hasHung ? 'as-predicted' : 'went-on'
  return hasHung ? 'hit' : 'as-predicted'
}
