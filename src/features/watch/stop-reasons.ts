/**
 * Decides from a cluster's task list whether somebody asked for the stop of a guest, or whether it died.
 *
 * Proxmox records each requested operation as a task: `qmshutdown` for a VM, `vzstop` for a container, `stopall` for a
 * whole node, `vzdump` for a backup. A stop that no task explains is a death.
 *
 * But the list has only about 25 tasks of each node, not counting consoles. If it is full and does not reach back to the
 * stop, the explaining task may have dropped out. The stop then counts as explained, to avoid a false alarm. If the
 * node's history could not be read, the verdict waits for it.
 */

import { findFailedStarts, isFailedStart } from '../../core/evidence/failed-start.ts'
import { hasSucceeded } from '../../core/evidence/task-exit.ts'
import { groupBy } from '../../core/values/group-by.ts'
import { listedTasksPerNode, type RecentTask } from '../../proxmox/calls/recent-tasks.ts'
import type { Task } from '../../proxmox/port.ts'
import { Draft } from './copy-on-write.ts'
import type { PendingStop } from './state.ts'

/**
 * - `explained`: a task stopped the guest, or may have.
 * - `pending`: it is too early to tell. A backup has stopped it and will start it again, or tasks are still unread.
 * - `unexplained`: the list covers the time of the stop, and has no such task.
 */
type StopVerdict = 'explained' | 'pending' | 'unexplained'

const stoppingTasks =
  /^(qm|vz)(stop|shutdown|reboot|suspend|rollback|destroy|restore)$|^(qmigrate|vzmigrate|ha(stop|migrate))$/
const migrations = /^(qmigrate|vzmigrate)$/
const startingTasks = /^(qm|vz)start$/
/** These name no guest. A node that shuts down runs `stopall`. */
const nodeWideTasks = /^(stop|migrate|suspend)all$/
const clusterWideTasks = /^bulk-(shutdown|suspend|migrate)$/

/** While pvestatd hangs, Proxmox lists the last status of a guest for five more minutes. */
export const staleListMs = 6 * 60_000
/** A guest that installs updates goes on shutting down long after the task has timed out. */
const slowShutdownMs = 30 * 60_000
/** The start time of a guest follows from an uptime, which is listed late. */
const startToleranceMs = 30_000

type TasksByUpid = Readonly<Record<string, Task>>

export const isSuccessfulStart = (task: Task): boolean =>
  startingTasks.test(task.type) && task.endtime !== undefined && hasSucceeded(task)

/** A guest that the token may not see is missing from the list too, so only a task proves a deletion. Returns `vm:100`. */
export function findDeletedGuests(tasks: readonly Task[]): string[] {
  const changes = tasks.filter(
    (task) => /^(qm|vz)(destroy|create|restore|start)$/.test(task.type) && hasSucceeded(task),
  )
  const newestByVmid = new Map(changes.sort((a, b) => getEndMs(a) - getEndMs(b)).map((task) => [task.id, task]))
  const deletions = [...newestByVmid.values()].filter(({ type }) => type.endsWith('destroy'))
  return deletions.map(({ type, id }) => `${type === 'vzdestroy' ? 'ct' : 'vm'}:${id}`)
}

/** After a migration that succeeded, a guest runs if it ran before. */
function mayLeaveGuestStopped(task: Task): boolean {
  const isCompletedMigration = migrations.test(task.type) && task.endtime !== undefined && hasSucceeded(task)
  return stoppingTasks.test(task.type) && !isCompletedMigration
}

const canStopGuests = ({ type }: Task): boolean =>
  type === 'vzdump' || [stoppingTasks, nodeWideTasks, clusterWideTasks].some((pattern) => pattern.test(type))

/**
 * A long task leaves the list at its end if enough others have begun after it. So those that run are remembered, and one that
 * is no longer listed counts as having ended just now. Returns the same object if nothing changed.
 */
export function rememberLongTasks(previous: TasksByUpid, listedTasks: readonly Task[], nowMs: number): TasksByUpid {
  const remembered = new Draft(previous)
  const listedUpids = new Set(listedTasks.map(({ upid }) => upid))
  for (const task of Object.values(previous)) {
    if (getEndMs(task) < nowMs - slowShutdownMs) remembered.delete(task.upid)
    else if (!listedUpids.has(task.upid)) remembered.set(task.upid, { endtime: Math.floor(nowMs / 1000), ...task })
  }

  for (const task of listedTasks.filter(canStopGuests)) {
    if (task.endtime === undefined) remembered.set(task.upid, task)
    else remembered.delete(task.upid)
  }
  return remembered.value
}

/** The tasks of one list, indexed so that judging many stops does not search all of them each time. */
export class StopReasons {
  readonly #byVmid: ReadonlyMap<string, readonly Task[]>
  readonly #byNode: ReadonlyMap<string, readonly Task[]>
  readonly #listedByNode: ReadonlyMap<string, readonly RecentTask[]>
  readonly #clusterWide: readonly Task[]

  constructor(listedTasks: readonly Task[], longTasks: TasksByUpid) {
    const unlisted = Object.values(longTasks).filter(({ endtime }) => endtime !== undefined)
    const tasks = [...listedTasks, ...unlisted]
    this.#listedByNode = groupBy(listedTasks, ({ node }) => node)
    this.#byVmid = groupBy(tasks, ({ id }) => id)
    this.#byNode = groupBy(tasks, ({ node }) => node)
    this.#clusterWide = tasks.filter(({ type }) => clusterWideTasks.test(type))
  }

  /** @param sid `vm:100` */
  judge(sid: string, stop: PendingStop): StopVerdict {
    const { nodeDownAtMs } = stop
    if (nodeDownAtMs === undefined) return this.#judgeByTasks(sid, stop)

    const starts = this.#byVmid.get(sid.split(':')[1]!)?.filter(isSuccessfulStart) ?? []
    const startedAtMs = Math.max(
      stop.startedAtMs - startToleranceMs,
      ...starts.map(({ starttime }) => starttime * 1000),
    )
    if (startedAtMs <= nodeDownAtMs) return 'explained'

    // The tasks with which the node went down do not explain the end of this new process.
    return this.#judgeByTasks(sid, { ...stop, notBeforeMs: Math.max(stop.notBeforeMs, startedAtMs) })
  }

  /** Whether a later task has started or stopped a guest whose start had failed. */
  isSuperseded(sid: string): boolean {
    const tasks = this.#byVmid.get(sid.split(':')[1]!) ?? []
    return tasks.some(isFailedStart) && findFailedStarts(tasks).size === 0
  }

  #judgeByTasks(sid: string, stop: PendingStop): StopVerdict {
    const [guestType, vmid = ''] = sid.split(':')
    const guestTasks = this.#byVmid.get(vmid) ?? []
    const nodeTasks = this.#byNode.get(stop.node) ?? []
    if (guestTasks.some((task) => hasStoppedGuest(task, guestTasks, stop))) return 'explained'

    const bulkTasks = [...this.#clusterWide, ...nodeTasks.filter(({ type }) => nodeWideTasks.test(type))]
    if (bulkTasks.some((task) => getEndMs(task) >= stop.notBeforeMs)) return 'explained'

    // A guest that was moved right after its backup is first listed as stopped on the other node.
    const nodes = [stop.node, stop.formerNode ?? stop.node]
    const backups = nodes
      .flatMap((node) => this.#byNode.get(node) ?? [])
      .filter(({ type, id }) => type === 'vzdump' && (id === '' || id === vmid))
    const isStartedByTask = guestTasks.some((task) => hasStartedGuest(task, guestTasks, stop))
    const mayBeBackupProcess = guestType === 'vm' && !isStartedByTask
    if (mayBeBackupProcess && backups.some((backup) => hasStartedProcess(backup, stop))) return 'explained'
    // A backup releases its lock before it cleans up and starts the guest again.
    if (backups.some(({ id, endtime }) => id === vmid && endtime === undefined)) return 'pending'

    const lists = nodes.map((node) => this.#listedByNode.get(node) ?? [])
    const shortLists = lists.filter((listedTasks) => mayHaveDroppedTasks(listedTasks, stop))
    if (shortLists.flat().some(({ followsGap }) => followsGap)) return 'pending'

    // Once a list has covered the time of the stop, it does not matter that later ones no longer do.
    if (stop.isCovered) return 'unexplained'

    // A list that still has the start of the guest has all later tasks too.
    if (isStartedByTask) return 'unexplained'

    // Somebody has moved the guest, so a list without its migration does not show all that they did.
    const hasMovedUnseen = stop.formerNode !== undefined && !guestTasks.some(({ type }) => migrations.test(type))
    if (hasMovedUnseen) return 'explained'

    return shortLists.length > 0 ? 'explained' : 'unexplained'
  }
}

/** Milliseconds. A task that still runs ends later than anything that has happened. */
const getEndMs = ({ endtime }: Task): number => (endtime === undefined ? Number.POSITIVE_INFINITY : endtime * 1000)

/** A guest that was started again after the task has had a new process since, whose end the task does not explain. */
function hasStoppedGuest(task: Task, guestTasks: readonly Task[], { notBeforeMs }: PendingStop): boolean {
  if (!mayLeaveGuestStopped(task)) return false
  if (task.endtime === undefined) return true

  if (guestTasks.some((other) => isSuccessfulStart(other) && isStartAfter(other, task))) return false

  const isTimedOutShutdown = task.type.endsWith('shutdown') && !hasSucceeded(task)
  return getEndMs(task) >= notBeforeMs - (isTimedOutShutdown ? slowShutdownMs : staleListMs)
}

/** Times are whole seconds. Within one, the start came last if it ended last. */
function isStartAfter(start: Task, stop: Task): boolean {
  if (start.starttime !== stop.starttime) return start.starttime > stop.starttime
  return getEndMs(start) > getEndMs(stop)
}

/** Whether this task began the process that has ended. */
function hasStartedGuest(task: Task, guestTasks: readonly Task[], { node, startedAtMs }: PendingStop): boolean {
  if (!isSuccessfulStart(task) || task.node !== node || getEndMs(task) < startedAtMs - startToleranceMs) return false
  return guestTasks.every((other) => !mayLeaveGuestStopped(other) || isStartAfter(task, other))
}

/** To back up a VM that is off, vzdump starts a paused process and ends it afterwards. Neither has a task of its own. */
function hasStartedProcess(backup: Task, { startedAtMs, notBeforeMs }: PendingStop): boolean {
  const isStartDuringBackup = startedAtMs >= backup.starttime * 1000 - startToleranceMs
  return isStartDuringBackup && getEndMs(backup) >= notBeforeMs
}

function mayHaveDroppedTasks(nodeTasks: readonly Task[], { notBeforeMs }: PendingStop): boolean {
  // The start proves nothing, because a long task is in the list for its late end.
  const reachesBack = nodeTasks.some((task) => getEndMs(task) <= notBeforeMs)
  return nodeTasks.length >= listedTasksPerNode && !reachesBack
}
