/**
 * When a guest is suddenly listed as stopped, this file uses the cluster's task list to decide whether someone asked
 * for that or the guest died. It also decides whether HA takes care of the guest.
 *
 * Proxmox records every requested operation as a task, such as `qmshutdown` for a VM, `vzstop` for a container or
 * `vzdump` for a backup. If no task explains a stop, the guest has died. A bulk task such as `stopall` explains
 * nothing, because it may only cover some guests, and it starts a separate task for each of them.
 *
 * Proxmox only lists about 25 tasks per node, so the poller adds all others that could explain a stop (see
 * `findTasksNeededSince`). If some may be missing because the node's task history couldn't be read, we postpone the
 * decision until it can.
 */

import { findFailedStarts, isFailedStart } from '../../core/evidence/failed-start.ts'
import { type HaVerdict, protectionOf } from '../../core/evidence/ha-protection.ts'
import { hasSucceeded } from '../../core/evidence/task-exit.ts'
import type { RecentTask } from '../../proxmox/calls/recent-tasks.ts'
import type { Task } from '../../proxmox/port.ts'
import { Draft } from './copy-on-write.ts'
import type { PendingStop, ServiceState, WatchState } from './state.ts'
import { findReadUntil } from './tasks.ts'

/**
 * The result of checking a stop:
 *
 * - `explained`: a task stopped the guest.
 * - `pending`: it's too early to tell. Either a backup stopped the guest and will start it again, or we haven't read
 *   all tasks yet.
 * - `unexplained`: the list covers the time of the stop, and no task accounts for it.
 */
type StopVerdict = 'explained' | 'pending' | 'unexplained'

const stoppingTasks =
  /^(qm|vz)(stop|shutdown|reboot|suspend|rollback|destroy|restore)$|^(qmigrate|vzmigrate|ha(stop|migrate))$/
const migrations = /^(qmigrate|vzmigrate)$/
const startingTasks = /^(qm|vz)start$/

/** How stale a guest's listed status can be. If a node's status daemon hangs, Proxmox repeats it for five minutes. */
export const staleListMs = 6 * 60_000
/** How long after its task has timed out a shutdown may still complete, for example while a guest installs updates. */
const slowShutdownMs = 30 * 60_000
/** The tolerance for a guest's start time, which we compute from an uptime that lags. */
const startToleranceMs = 30_000
/** The longest it takes for a stop to be listed, as long as pvestatd and the watcher are working. */
export const listLagMs = 60_000

type TasksByUpid = Readonly<Record<string, Task>>

export const isSuccessfulStart = (task: Task): boolean =>
  startingTasks.test(task.type) && task.endtime !== undefined && hasSucceeded(task)

/**
 * Returns the IDs (such as `vm:100`) of the guests that a task has deleted. Being missing from the guest list proves
 * nothing, because our token may just not be allowed to see the guest.
 */
export function findDeletedGuests(tasks: readonly Task[]): string[] {
  const changes = tasks.filter(
    (task) => /^(qm|vz)(destroy|create|restore|start)$/.test(task.type) && hasSucceeded(task),
  )
  const newestByVmid = new Map(changes.sort((a, b) => getEndMs(a) - getEndMs(b)).map((task) => [task.id, task]))
  const deletions = [...newestByVmid.values()].filter(({ type }) => type.endsWith('destroy'))
  return deletions.map(({ type, id }) => `${type === 'vzdestroy' ? 'ct' : 'vm'}:${id}`)
}

/**
 * Returns a function that gives the time since which the watcher needs all finished tasks of a node, in seconds: those
 * that it hasn't seen yet, and those that could explain a stop that is pending or still to be listed.
 * @param seenAtMs the time of the previous poll, on Proxmox's clock
 */
export function findTasksNeededSince(state: WatchState, seenAtMs: number): (node: string) => number {
  const { guests, unseenSince } = state.faults ?? {}
  const stops = guests?.pages.flatMap((page) => Object.values(page).flatMap(({ stop }) => stop ?? [])) ?? []

  return (node) => {
    const earliestStopMs = Math.min(
      (unseenSince?.[node] ?? seenAtMs) - listLagMs,
      ...stops.filter((stop) => stop.node === node || stop.formerNode === node).map(({ notBeforeMs }) => notBeforeMs),
    )
    return Math.min(findReadUntil(state, node), Math.floor((earliestStopMs - slowShutdownMs) / 1000))
  }
}

/** Returns whether the task can leave its guest stopped. A successful migration can't, as it keeps the power state. */
function mayLeaveGuestStopped(task: Task): boolean {
  const isCompletedMigration = migrations.test(task.type) && task.endtime !== undefined && hasSucceeded(task)
  return stoppingTasks.test(task.type) && !isCompletedMigration
}

const canStopGuests = ({ type }: Task): boolean => type === 'vzdump' || stoppingTasks.test(type)

/**
 * Updates our memory of long-running tasks that can stop guests. Returns the same object if nothing changed.
 *
 * A long task drops out of the list as soon as it ends if enough others began after it. So we remember running tasks,
 * and assume that one which is no longer listed has just ended.
 */
export function rememberLongTasks(previous: TasksByUpid, listedTasks: readonly Task[], nowMs: number): TasksByUpid {
  const remembered = new Draft(previous)
  const listedUpids = new Set(listedTasks.map(({ upid }) => upid))
  for (const task of Object.values(previous)) {
    if (getEndMs(task) < nowMs - slowShutdownMs) remembered.delete(task.upid)
    // The spread comes last, so a task that we have already given an end time keeps it.
    else if (!listedUpids.has(task.upid)) remembered.set(task.upid, { endtime: Math.floor(nowMs / 1000), ...task })
  }

  for (const task of listedTasks.filter(canStopGuests)) {
    if (task.endtime === undefined) remembered.set(task.upid, task)
    else remembered.delete(task.upid)
  }
  return remembered.value
}

/**
 * Checks stops against one task list, which it indexes so that checking many stops doesn't scan all tasks each time.
 */
export class StopReasons {
  readonly #byVmid: ReadonlyMap<string, readonly Task[]>
  readonly #byNode: ReadonlyMap<string, readonly Task[]>
  readonly #listedByNode: ReadonlyMap<string, readonly RecentTask[]>

  constructor(listedTasks: readonly Task[], longTasks: TasksByUpid) {
    const unlisted = Object.values(longTasks).filter(({ endtime }) => endtime !== undefined)
    const tasks = [...listedTasks, ...unlisted]
    this.#listedByNode = Map.groupBy(listedTasks, ({ node }) => node)
    this.#byVmid = Map.groupBy(tasks, ({ id }) => id)
    this.#byNode = Map.groupBy(tasks, ({ node }) => node)
  }

  /** Decides whether the stop has an explanation. `sid` identifies the guest, as in `vm:100`. */
  judge(sid: string, stop: PendingStop): StopVerdict {
    const { nodeDownAtMs } = stop
    if (nodeDownAtMs === undefined) return this.#judgeByTasks(sid, stop)

    // The node was down recently. That explains the stop, unless the guest has been started since.
    const starts = this.#byVmid.get(sid.split(':')[1]!)?.filter(isSuccessfulStart) ?? []
    const startedAtMs = Math.max(
      stop.startedAtMs - startToleranceMs,
      ...starts.map(({ starttime }) => starttime * 1000),
    )
    if (startedAtMs <= nodeDownAtMs) return 'explained'

    // The guest has had a new process since the outage, so ignore the tasks from when the node went down.
    return this.#judgeByTasks(sid, { ...stop, notBeforeMs: Math.max(stop.notBeforeMs, startedAtMs) })
  }

  /** Returns whether a later task has started or stopped a guest whose start had failed. */
  isSuperseded(sid: string): boolean {
    const tasks = this.#byVmid.get(sid.split(':')[1]!) ?? []
    return tasks.some(isFailedStart) && findFailedStarts(tasks).size === 0
  }

  /**
   * Looks for an explanation among the guest's own tasks, then backups. If there is none, checks
   * whether the list is complete enough for us to be sure.
   */
  #judgeByTasks(sid: string, stop: PendingStop): StopVerdict {
    const [guestType, vmid = ''] = sid.split(':')
    const guestTasks = this.#byVmid.get(vmid) ?? []
    if (guestTasks.some((task) => hasStoppedGuest(task, guestTasks, stop))) return 'explained'

    // Check both nodes, since a guest that was moved right after its backup first shows as stopped on the new one.
    const nodes = [stop.node, stop.formerNode ?? stop.node]
    const backups = nodes
      .flatMap((node) => this.#byNode.get(node) ?? [])
      .filter(({ type, id }) => type === 'vzdump' && (id === '' || id === vmid))
    const isStartedByTask = guestTasks.some((task) => hasStartedGuest(task, guestTasks, stop))
    const mayBeBackupProcess = guestType === 'vm' && !isStartedByTask
    if (mayBeBackupProcess && backups.some((backup) => hasStartedProcess(backup, stop))) return 'explained'
    // Wait for a running backup of this guest. It releases its lock before it cleans up and restarts the guest.
    if (backups.some(({ id, endtime }) => id === vmid && endtime === undefined)) return 'pending'

    // No task explains the stop, but one that we haven't been able to read might.
    if (nodes.some((node) => mayLackTasks(this.#listedByNode.get(node) ?? [], stop))) return 'pending'

    // A guest that has moved without a migration was already off. For example, an admin has moved its configuration.
    const hasMovedUnseen = stop.formerNode !== undefined && !guestTasks.some(({ type }) => migrations.test(type))
    return hasMovedUnseen && !isStartedByTask && !stop.isCovered ? 'explained' : 'unexplained'
  }
}

/** Returns the end time in milliseconds, or infinity for a task that is still running. */
const getEndMs = ({ endtime }: Task): number => (endtime === undefined ? Number.POSITIVE_INFINITY : endtime * 1000)

/** Returns whether the task explains the stop. It doesn't if the guest was started again afterwards. */
function hasStoppedGuest(task: Task, guestTasks: readonly Task[], { notBeforeMs }: PendingStop): boolean {
  if (!mayLeaveGuestStopped(task)) return false
  if (task.endtime === undefined) return true

  if (guestTasks.some((other) => isSuccessfulStart(other) && isStartAfter(other, task))) return false

  const isTimedOutShutdown = task.type.endsWith('shutdown') && !hasSucceeded(task)
  return getEndMs(task) >= notBeforeMs - (isTimedOutShutdown ? slowShutdownMs : staleListMs)
}

/** Returns whether `start` came after `stop`. If they began in the same second, the end times decide. */
function isStartAfter(start: Task, stop: Task): boolean {
  if (start.starttime !== stop.starttime) return start.starttime > stop.starttime
  return getEndMs(start) > getEndMs(stop)
}

/** Returns whether this task started the process that has now stopped. */
function hasStartedGuest(task: Task, guestTasks: readonly Task[], { node, startedAtMs }: PendingStop): boolean {
  if (!isSuccessfulStart(task) || task.node !== node || getEndMs(task) < startedAtMs - startToleranceMs) return false
  return guestTasks.every((other) => !mayLeaveGuestStopped(other) || isStartAfter(task, other))
}

/**
 * Returns whether the stopped process may have been the backup's own. To back up a VM that is off, vzdump starts a
 * paused process and ends it afterwards, and neither step has its own task.
 */
function hasStartedProcess(backup: Task, { startedAtMs, notBeforeMs }: PendingStop): boolean {
  const isStartDuringBackup = startedAtMs >= backup.starttime * 1000 - startToleranceMs
  return isStartDuringBackup && getEndMs(backup) >= notBeforeMs
}

/** Returns whether tasks from the time of the stop may have dropped out of a node's list before we could read them. */
function mayLackTasks(nodeTasks: readonly RecentTask[], { notBeforeMs }: PendingStop): boolean {
  // Look at end times. An early start time proves nothing, because a long task stays listed due to its late end.
  const reachesBack = nodeTasks.some((task) => getEndMs(task) <= notBeforeMs)
  return nodeTasks.some(({ followsGap }) => followsGap) && !reachesBack
}

/**
 * - `none`: HA doesn't manage the guest, or won't restart it.
 * - `expected`: HA should restart the guest, as far as we know. A dead LRM only shows after half a minute.
 * - `handled`: HA is stopping, moving or recovering the guest, or has failed to restart it. Other events cover those.
 */
export type HaRestart = 'none' | 'expected' | 'handled'

interface HaFacts {
  /** The guest's HA state in the guest list, which lags behind the manager's status in `service`. */
  haState: string | undefined
  service: ServiceState | undefined
  /** Returns `undefined` if this poll couldn't read the HA status. */
  readVerdict(): HaVerdict | undefined
  /** The guest was still running at this time, on the watcher's `watchedMs` clock. */
  ranAtMs: number
}

export const isManagedByHa = ({ haState, service }: Pick<HaFacts, 'haState' | 'service'>): boolean =>
  [haState, service?.state].some((state) => state !== undefined && state !== 'ignored')

/**
 * Decides whether a stopped guest can be left to HA, or must be reported like a guest without HA. Being listed in HA
 * isn't enough: HA restarts nothing while it is disarmed, has frozen the guest, has given up on it, or lacks a working
 * manager or LRM.
 */
export function judgeHaRestart(sid: string, { haState, service, readVerdict, ranAtMs }: HaFacts): HaRestart {
  if (!isManagedByHa({ haState, service })) return 'none'

  // HA leaves a guest running if it fails to stop it, so the error can be older than the stop.
  if (service?.state === 'error') return service.since < ranAtMs ? 'none' : 'handled'

  const verdict = readVerdict()
  if (!verdict) return 'expected'
  if (protectionOf(verdict, sid).verdict === 'unprotected') return 'none'
  return service?.state === 'started' ? 'expected' : 'handled'
}
