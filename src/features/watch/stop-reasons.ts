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
import { CopyOnWriteRecord } from './copy-on-write.ts'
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

/** These match a task's type. `qm` is the prefix for VMs, and `vz` for containers. */
const stoppingTasks = /^(qm|vz)(stop|shutdown|reboot|suspend|rollback|destroy|restore)$/
const haTasks = /^ha(stop|migrate)$/
const migrations = /^(qmigrate|vzmigrate)$/
const startingTasks = /^(qm|vz)start$/
/** The tasks that show whether a guest exists. */
const existenceTasks = /^(qm|vz)(destroy|create|restore|start)$/

/** How stale a guest's listed status can be. If a node's status daemon hangs, Proxmox repeats it for five minutes. */
export const staleListMs = 6 * 60_000
/** How long after its task has timed out a shutdown may still complete, for example while a guest installs updates. */
const slowShutdownMs = 30 * 60_000
/** The tolerance for a guest's start time, which we compute from an uptime that lags. */
const startToleranceMs = 30_000
/** The longest it takes for a stop to be listed, as long as pvestatd and the watcher are working. */
export const listLagMs = 60_000

type TasksByUpid = Readonly<Record<string, Task>>

const isRunning = (task: Task): boolean => task.endtime === undefined
const isBackup = ({ type }: Task): boolean => type === 'vzdump'
const isMigration = ({ type }: Task): boolean => migrations.test(type)
const isStopOrMove = (task: Task): boolean =>
  stoppingTasks.test(task.type) || haTasks.test(task.type) || isMigration(task)

export const isSuccessfulStart = (task: Task): boolean =>
  startingTasks.test(task.type) && !isRunning(task) && hasSucceeded(task)

/** Returns whether the task can leave its guest stopped. A successful migration can't, as it keeps the power state. */
function mayLeaveGuestStopped(task: Task): boolean {
  const isCompletedMigration = isMigration(task) && !isRunning(task) && hasSucceeded(task)
  return isStopOrMove(task) && !isCompletedMigration
}

/** Returns the end time in milliseconds, or infinity for a task that is still running. */
const getEndMs = ({ endtime }: Task): number => (endtime === undefined ? Number.POSITIVE_INFINITY : endtime * 1000)

/** Returns whether `start` came after `stop`. If they began in the same second, the end times decide. */
function isStartAfter(start: Task, stop: Task): boolean {
  if (start.starttime !== stop.starttime) return start.starttime > stop.starttime
  return getEndMs(start) > getEndMs(stop)
}

/**
 * Returns the IDs (such as `vm:100`) of the guests that a task has deleted. Being missing from the guest list proves
 * nothing, because our token may just not be allowed to see the guest.
 */
export function findDeletedGuests(tasks: readonly Task[]): string[] {
  const changes = tasks.filter((task) => existenceTasks.test(task.type) && hasSucceeded(task))
  const oldestFirst = changes.toSorted((a, b) => getEndMs(a) - getEndMs(b))
  // The map keeps the last task of each guest.
  const newestByVmid = new Map(oldestFirst.map((task) => [task.id, task]))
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
  const faults = guests?.pages.flatMap((page) => Object.values(page)) ?? []
  const pendingStops = faults.map(({ stop }) => stop).filter((stop) => stop !== undefined)

  return (node) => {
    const guestsSeenAtMs = unseenSince?.[node] ?? seenAtMs
    const stopsOnNode = pendingStops.filter((stop) => stop.node === node || stop.formerNode === node)
    const earliestStopMs = Math.min(guestsSeenAtMs - listLagMs, ...stopsOnNode.map(({ notBeforeMs }) => notBeforeMs))
    const earliestTaskSeconds = Math.floor((earliestStopMs - slowShutdownMs) / 1000)
    return Math.min(findReadUntil(state, node), earliestTaskSeconds)
  }
}

/**
 * Updates our memory of long-running tasks that can stop guests. Returns the same object if nothing changed.
 *
 * A long task drops out of the list as soon as it ends if enough others began after it. So we remember running tasks,
 * and assume that one which is no longer listed has just ended.
 */
export function rememberLongTasks(previous: TasksByUpid, listedTasks: readonly Task[], nowMs: number): TasksByUpid {
  const remembered = new CopyOnWriteRecord(previous)
  const listedUpids = new Set(listedTasks.map(({ upid }) => upid))
  for (const task of Object.values(previous)) {
    const isTooOld = getEndMs(task) < nowMs - slowShutdownMs
    const hasJustEnded = isRunning(task) && !listedUpids.has(task.upid)
    if (isTooOld) remembered.delete(task.upid)
    else if (hasJustEnded) remembered.set(task.upid, { ...task, endtime: Math.floor(nowMs / 1000) })
  }

  const stoppingOrBackup = listedTasks.filter((task) => isStopOrMove(task) || isBackup(task))
  for (const task of stoppingOrBackup) {
    if (isRunning(task)) remembered.set(task.upid, task)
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
    const unlisted = Object.values(longTasks).filter((task) => !isRunning(task))
    const tasks = [...listedTasks, ...unlisted]
    this.#listedByNode = Map.groupBy(listedTasks, ({ node }) => node)
    this.#byVmid = Map.groupBy(tasks, ({ id }) => id)
    this.#byNode = Map.groupBy(tasks, ({ node }) => node)
  }

  /** Decides whether the stop has an explanation. `sid` identifies the guest, as in `vm:100`. */
  judge(sid: string, stop: PendingStop): StopVerdict {
    if (stop.nodeDownAtMs === undefined) return this.#judgeByTasks(sid, stop)

    // The node was down recently. That explains the stop, unless the guest has been started since.
    const starts = this.#listGuestTasks(sid).filter(isSuccessfulStart)
    const startTimesMs = starts.map(({ starttime }) => starttime * 1000)
    const startedAtMs = Math.max(stop.startedAtMs - startToleranceMs, ...startTimesMs)
    if (startedAtMs <= stop.nodeDownAtMs) return 'explained'

    // The guest has had a new process since then, so ignore the tasks from when the node went down.
    return this.#judgeByTasks(sid, { ...stop, notBeforeMs: Math.max(stop.notBeforeMs, startedAtMs) })
  }

  /** Returns whether a later task has started or stopped a guest whose start had failed. */
  isSuperseded(sid: string): boolean {
    const tasks = this.#listGuestTasks(sid)
    return tasks.some(isFailedStart) && findFailedStarts(tasks).size === 0
  }

  #judgeByTasks(sid: string, stop: PendingStop): StopVerdict {
    const guest = new StoppedGuest(sid, stop, this.#listGuestTasks(sid))
    // Check both nodes, since a guest that was moved right after its backup first shows as stopped on the new one.
    const nodes = stop.formerNode === undefined ? [stop.node] : [stop.node, stop.formerNode]
    const backups = nodes.flatMap((node) => this.#byNode.get(node) ?? []).filter(isBackup)

    const isExplainedByTask = guest.wasStoppedByTask() || guest.ranOnlyForBackup(backups)
    if (isExplainedByTask) return 'explained'

    const isTooEarly = guest.isBeingBackedUp(backups) || nodes.some((node) => this.#mayLackTasks(node, stop))
    if (isTooEarly) return 'pending'

    // This rests on the absence of tasks, so it can only be decided now that we know that none are missing.
    return guest.wasMovedWhileOff() ? 'explained' : 'unexplained'
  }

  #listGuestTasks(sid: string): readonly Task[] {
    return this.#byVmid.get(getVmid(sid)) ?? []
  }

  /** Returns whether tasks from the time of the stop may have dropped out of a node's list before we read them. */
  #mayLackTasks(node: string, { notBeforeMs }: PendingStop): boolean {
    const tasks = this.#listedByNode.get(node) ?? []
    // Look at end times. An early start time proves nothing, because a long task stays listed due to its late end.
    const reachesBack = tasks.some((task) => getEndMs(task) <= notBeforeMs)
    return tasks.some(({ followsGap }) => followsGap) && !reachesBack
  }
}

/** Returns `100` for `vm:100`, which is how a task identifies its guest. */
const getVmid = (sid: string): string => sid.slice(sid.indexOf(':') + 1)

/** A guest that has stopped, with the tasks that could explain it. Each public method checks one explanation. */
class StoppedGuest {
  readonly #vmid: string
  readonly #isVm: boolean
  readonly #stop: PendingStop
  readonly #tasks: readonly Task[]

  constructor(sid: string, stop: PendingStop, guestTasks: readonly Task[]) {
    this.#vmid = getVmid(sid)
    this.#isVm = sid.startsWith('vm:')
    this.#stop = stop
    this.#tasks = guestTasks
  }

  /** Returns whether one of the guest's own tasks has stopped it, or is doing so now. */
  wasStoppedByTask(): boolean {
    return this.#tasks.filter(mayLeaveGuestStopped).some((task) => isRunning(task) || this.#hasCausedStop(task))
  }

  /**
   * Returns whether the stopped process may have been a backup's own. To back up a VM that is off, vzdump starts a
   * paused process and ends it afterwards, and neither step has its own task.
   */
  ranOnlyForBackup(backups: readonly Task[]): boolean {
    if (!this.#isVm || this.#wasStartedByTask()) return false

    const { startedAtMs, notBeforeMs } = this.#stop
    return backups.some((backup) => {
      // A backup of several guests has no ID.
      const mayIncludeGuest = backup.id === '' || backup.id === this.#vmid
      const isStartDuringBackup = startedAtMs >= backup.starttime * 1000 - startToleranceMs
      return mayIncludeGuest && isStartDuringBackup && getEndMs(backup) >= notBeforeMs
    })
  }

  /** Returns whether a backup of this guest is running. It releases its lock before it restarts the guest. */
  isBeingBackedUp(backups: readonly Task[]): boolean {
    return backups.some((backup) => backup.id === this.#vmid && isRunning(backup))
  }

  /**
   * Returns whether the guest has moved without a migration, which means that it was already off. For example, an admin
   * has moved its configuration.
   */
  wasMovedWhileOff(): boolean {
    const hasMoved = this.#stop.formerNode !== undefined
    return hasMoved && !this.#tasks.some(isMigration) && !this.#wasStartedByTask() && !this.#stop.isCovered
  }

  /** Returns whether a finished task is recent enough to explain the stop, and the guest wasn't started after it. */
  #hasCausedStop(task: Task): boolean {
    const wasStartedAgain = this.#tasks.some((other) => isSuccessfulStart(other) && isStartAfter(other, task))
    if (wasStartedAgain) return false

    const isTimedOutShutdown = task.type.endsWith('shutdown') && !hasSucceeded(task)
    const maxDelayMs = isTimedOutShutdown ? slowShutdownMs : staleListMs
    return getEndMs(task) >= this.#stop.notBeforeMs - maxDelayMs
  }

  /** Returns whether a task started the process that has now stopped. */
  #wasStartedByTask(): boolean {
    const { node, startedAtMs } = this.#stop
    const stops = this.#tasks.filter(mayLeaveGuestStopped)
    return this.#tasks.filter(isSuccessfulStart).some((start) => {
      const matchesProcess = start.node === node && getEndMs(start) >= startedAtMs - startToleranceMs
      return matchesProcess && stops.every((stop) => isStartAfter(start, stop))
    })
  }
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
  /** The guest was still running at this time, on the same clock as `service.since`. */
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
