/**
 * Calculates how long each guest was down during a drill (a node failure caused on purpose), and whether that matches
 * the prediction.
 *
 * Proxmox doesn't record downtime, so we derive it from tasks: it lasts from the end of the guest's shutdown or stop
 * task to the end of its start task on another node. If a task is missing, we use the time of the fault or the guest's
 * uptime instead, and report a larger uncertainty. A live migration counts as zero downtime.
 *
 * The failed node's last tasks can only be read once it is back, so `correctMeasurement` refines the times afterwards.
 */
import type { Prediction } from '../../cluster/ha/prediction/impact.ts'
import { holdSeconds } from '../../cluster/ha/prediction/storage-cut.ts'
import { correctTaskTimes } from '../../core/evidence/node-clocks.ts'
import { hasSucceeded } from '../../core/evidence/task-exit.ts'
import type { ClusterTask } from './drills.ts'
import type { Snapshot } from './job/observe.ts'
import type { Baseline } from './job/prepare.ts'
import type { DrillGuest } from './report/report.ts'

/** What we have measured for a guest so far. All times are in seconds. */
export type GuestMeasurement = Partial<DrillGuest> & {
  /** The part of `uncertaintySeconds` that comes from not knowing exactly when the guest went down. */
  downUncertainty?: number
}

/** If HA has restarted a guest elsewhere, its uptime is at least this much shorter than the drill so far. */
const restartSeconds = 30
// Task types start with `qm` for VMs and `vz` for containers, as in `qmshutdown` and `vzstart`.
const stopTask = /^(?:qm|vz)(?:shutdown|stop)$/
const startTask = /^(?:qm|vz)start$/

export const isMoving = ({ outcome }: { outcome: string }): boolean =>
  outcome === 'moves' || outcome === 'migrates' || outcome === 'relocates'

/** Returns whether the guest should stay on its node during a storage drill, whether it hangs (`stalls`) or not. */
const staysInPlace = ({ outcome }: Pick<Prediction, 'outcome'>): boolean => outcome === 'stalls' || outcome === 'stays'

/**
 * Measures when a guest went down and when it was running again elsewhere, from the tasks that stopped and started it.
 * If there is no stop task, as after a power loss, we use the time of the fault. If there is no start task, we
 * calculate the start from the guest's uptime.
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
    // A live migration has no start task and preserves the uptime, which then covers the whole drill so far.
    const minUptime = snapshot.now - baseline.at - pollSeconds - restartSeconds
    const keptUptime = running !== undefined && running.uptime >= minUptime
    const wasLiveMigration = keptUptime && start === undefined
    return wasLiveMigration ? { ...moved, downSeconds: 0, uncertaintySeconds: 1 } : moved
  }

  // Find when the guest went down and when it came back. Task times are whole seconds, so each is 1 s uncertain at
  // best.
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
 * Refines a measurement with the failed node's own tasks, which can only be read once it is back. They show the last
 * stops before it went down, and the start of a guest that waited for the node instead of moving.
 *
 * @param current The node on which the guest runs now, and since when.
 */
export function correctMeasurement(
  prediction: Prediction,
  baseline: Baseline,
  measured: GuestMeasurement,
  nodeTasks: readonly ClusterTask[],
  current: { node: string; since: number } | undefined,
): GuestMeasurement {
  const correctedTasks = nodeTasks.map((task) => toDrillClock(task, baseline, prediction.from))
  const tasks = selectGuestTasks(correctedTasks, prediction, baseline)
  const stoppedAt = findStopTime(prediction, tasks, measured.upAt)
  const downAt = stoppedAt ?? measured.downAt
  if (downAt === undefined || measured.downSeconds === 0) return measured

  const downUncertainty = stoppedAt === undefined ? (measured.downUncertainty ?? 1) : 1
  if (measured.upAt !== undefined) {
    // We already know when the guest came back, so keep that part of the uncertainty and only replace the other.
    const upUncertainty = (measured.uncertaintySeconds ?? 0) - (measured.downUncertainty ?? 0)
    const uncertaintySeconds = downUncertainty + upUncertainty
    return { ...measured, ...measureDowntime(downAt, measured.upAt), downUncertainty, uncertaintySeconds }
  }

  // We haven't seen the guest come back. If it was meant to wait for its node and has restarted there, use that start.
  const isRestartedInPlace = current?.node === prediction.from && current.since >= downAt
  if (isMoving(prediction) || !isRestartedInPlace) return { ...measured, downAt, downUncertainty }

  const upAt = findFirstStartTime(tasks, downAt) ?? current.since
  return { ...measured, ...measureDowntime(downAt, upAt), downUncertainty, uncertaintySeconds: downUncertainty + 1 }
}

/**
 * Converts a task's times to the cluster's clock, which times the drill. Of the failed node's tasks it only converts
 * the stops, because that node corrects its clock when it boots.
 */
export function toDrillClock(
  task: ClusterTask,
  { clockOffsets }: Pick<Baseline, 'clockOffsets'>,
  failedNode: string,
): ClusterTask {
  const mayFollowBoot = task.node === failedNode && !isStopTask(task) && task.type !== 'stopall'
  return mayFollowBoot ? task : correctTaskTimes(task, clockOffsets?.[task.node] ?? 0)
}

/** Returns the guest's tasks since the start of the drill. */
function selectGuestTasks(tasks: readonly ClusterTask[], { sid }: Prediction, baseline: Baseline): ClusterTask[] {
  const vmid = sid.slice(sid.indexOf(':') + 1)
  // `baseline.at` is when the drill started. Allow 1 s, because task times are whole seconds.
  return tasks.filter(({ id, starttime }) => id === vmid && starttime >= baseline.at - 1)
}

export const hasStartedGuest = ({ type, exit }: ClusterTask): boolean => startTask.test(type) && hasSucceeded({ exit })

export const isStopTask = ({ type }: ClusterTask): boolean => stopTask.test(type)

const listEndTimes = (tasks: readonly ClusterTask[]): number[] => tasks.flatMap(({ endtime }) => endtime ?? [])

/**
 * Returns when the guest stopped on its original node. Uses the last task, since a hard stop follows a failed shutdown.
 */
function findStopTime({ from }: Prediction, tasks: readonly ClusterTask[], before = Number.POSITIVE_INFINITY) {
  const stops = tasks.filter((task) => isStopTask(task) && task.node === from)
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

/**
 * Returns the verdict on one guest. A guest that should move must be running on a predicted node within
 * `withinSeconds`.
 */
export function compareWithPrediction(
  prediction: Prediction,
  measured: Partial<DrillGuest>,
  withinSeconds: number,
): DrillGuest['verdict'] {
  if (staysInPlace(prediction)) return evaluateStorageOutcome(prediction, measured)
  // `measured.to` is only set if the guest was seen running on another node.
  if (!isMoving(prediction)) return measured.to === undefined ? 'as-predicted' : 'elsewhere'
  if (measured.to === undefined) return 'not-back'

  const predictedNodes = prediction.possibleTargets ?? [prediction.to]
  if (!predictedNodes.includes(measured.to)) return 'elsewhere'

  if (measured.downSeconds === undefined) return 'unknown'
  return measured.downSeconds <= withinSeconds ? 'as-predicted' : 'late'
}

/**
 * Returns the verdict on a guest in a storage drill. We consider it to have hung if its probe failed for more than half
 * of the time without the storage. `went-on` means that a predicted hang didn't happen, and `hit` means an unpredicted
 * one.
 */
function evaluateStorageOutcome(
  { outcome }: Prediction,
  { to, probeSeconds }: Partial<DrillGuest>,
): DrillGuest['verdict'] {
  if (to !== undefined) return 'elsewhere'
  if (probeSeconds === undefined) return 'in-place'

  const hasHung = probeSeconds > holdSeconds / 2
  if (outcome === 'stalls') return hasHung ? 'as-predicted' : 'went-on'
  return hasHung ? 'hit' : 'as-predicted'
}
