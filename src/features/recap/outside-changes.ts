/**
 * For a recap: finds the changes that were made outside of Quorum, from Proxmox's task list.
 *
 * One action often leaves several tasks. Starting a guest under high availability (HA) creates `hastart` by the person,
 * and then `qmstart` by `root@pam` when HA does the work. A migration or a reboot can stop and start its guest with
 * further tasks. Such follow-up tasks are merged into the change that caused them, and can change its outcome.
 */

import { isByRoot } from '../../core/evidence/node-boot.ts'
import { hasSucceeded } from '../../core/evidence/task-exit.ts'
import type { Task } from '../../proxmox/port.ts'
import { taskTitle } from '../../proxmox/tasks/task-history.ts'
import { vmidOfTask } from './ordered-changes.ts'
import { type Change, type Ending, type GuestVerb, guestVerbs } from './recap.ts'
import { isHaRequest, mayBeByHa, TaskActors, type TaskSources } from './task-actors.ts'

/** Consoles, and what Proxmox does by itself. Backups have a section of their own. */
const routineTypes =
  /^(?:vncproxy|vncshell|spiceproxy|spiceshell|termproxy|aptupdate|acmerenew|vzdump|auth-realm-sync)$/

/** Each of these can stop and start its guest with further tasks. */
const restartTypes = /(?:igrate|reboot|vzdump)$/

/** These only start a task for each guest. */
const bulkTypes = /^(?:(?:start|stop|migrate|suspend)all|bulk-.*)$/

/** By task type without its prefix `qm`, `vz` or `ha`, which leaves `igrate` of `qmigrate`. */
const verbsByAction: Readonly<Record<string, GuestVerb>> = {
  destroy: 'delete',
  config: 'set',
  pause: 'suspend',
  igrate: 'migrate',
  move_volume: 'move',
}

/** What HA does with a guest. It stops one with a shutdown, so both are the same request. */
const haActions: Partial<Record<GuestVerb, string>> = {
  start: 'start',
  stop: 'stop',
  shutdown: 'stop',
  migrate: 'migrate',
}

/** HA acts within a few rounds of 10 s, or later when it has other guests to move first. */
const haDelayMs = 5 * 60_000
/** A VM that reboots is started again just after the task of its reboot. */
const restartDelayMs = 15_000

function toGuestVerb({ type }: Task): GuestVerb | undefined {
  const action = type.replace(/^(?:qm|vz|ha)/, '')
  return verbsByAction[action] ?? guestVerbs.find((verb) => verb === action)
}

function toOutcome(task: Task): Ending {
  if (task.exit === undefined) return 'unconfirmed'
  return hasSucceeded(task) ? 'done' : 'failed'
}

/** @param ordered the changes through Quorum, whose tasks are left out */
export function findOutsideChanges(sources: TaskSources, ordered: readonly Change[]): Change[] {
  // A task can begin in the same second as the one that causes it, and a node does not list them in that order.
  const rank = ({ type }: Task): number => (bulkTypes.test(type) || restartTypes.test(type) ? 0 : 1)
  const tasks = sources.tasks.toSorted((a, b) => a.starttime - b.starttime || rank(a) - rank(b))

  const reader = new TaskReader(new TaskActors(sources, ordered))
  for (const task of tasks) reader.read(task)
  return reader.changes
}

/** A task that later tasks of its guest can be part of. A task of Quorum has no change here. */
interface Cause {
  task: Task
  change: Change | undefined
}

/** Reads tasks from the oldest to the newest. */
class TaskReader {
  readonly changes: Change[] = []
  readonly #actors: TaskActors
  /** Requests that HA has not carried out yet. */
  readonly #haRequestsByVmid = new Map<number, Cause>()
  /** The last migration, reboot or backup of each guest. */
  readonly #restartsByVmid = new Map<number, Cause>()

  constructor(actors: TaskActors) {
    this.#actors = actors
  }

  read(task: Task): void {
    const vmid = vmidOfTask(task)
    this.#actors.learnFrom(task, vmid)
    if (bulkTypes.test(task.type)) return
    if (vmid === undefined) {
      this.#addChange(task, vmid)
      return
    }

    const cause = this.#addToRestart(task, vmid) ?? this.#addToHaRequest(task, vmid)
    const change = cause ? cause.change : this.#addChange(task, vmid)

    if (isHaRequest(task)) this.#haRequestsByVmid.set(vmid, { task, change })
    else if (restartTypes.test(task.type)) this.#restartsByVmid.set(vmid, { task, change })
  }

  /** Finds the migration, reboot or backup that the task is part of. The reboot of a VM under HA asks HA to start it. */
  #addToRestart(task: Task, vmid: number): Cause | undefined {
    const restart = this.#restartsByVmid.get(vmid)
    if (!restart || !isByRoot(task) || !/^(?:hastart|(?:qm|vz)(?:start|resume|shutdown|stop))$/.test(task.type))
      return undefined

    const isStartOfReboot = restart.task.type.endsWith('reboot') && toGuestVerb(task) === 'start'
    const delayMs = isStartOfReboot ? restartDelayMs : 0
    if (task.starttime * 1000 > this.#actors.endMs(restart.task) + delayMs) return undefined

    const { change } = restart
    if (change && isStartOfReboot && toOutcome(task) === 'failed') {
      change.outcome = 'failed'
      change.error = task.exit
    }

    // A migration starts the guest on its destination.
    if (change?.deed.kind === 'guests' && task.node !== restart.task.node) {
      change.deed.destination = task.node
      change.nodes.push(task.node)
    }
    return restart
  }

  /** Finds the request that HA carries out with this task. The request's own task ends with OK whatever comes of it. */
  #addToHaRequest(task: Task, vmid: number): Cause | undefined {
    const request = this.#haRequestsByVmid.get(vmid)
    if (!request || !mayBeByHa(task)) return undefined

    const isSameAction = haActions[toGuestVerb(task)!] === haActions[toGuestVerb(request.task)!]
    if (!isSameAction || (task.starttime - request.task.starttime) * 1000 > haDelayMs) return undefined

    const outcome = toOutcome(task)
    if (outcome === 'done') this.#haRequestsByVmid.delete(vmid)
    if (request.change) Object.assign(request.change, { outcome, error: task.exit, endMs: this.#actors.endMs(task) })
    return request
  }

  /** Routine tasks, and those that belong to a job of Quorum, make no change. */
  #addChange(task: Task, vmid: number | undefined): Change | undefined {
    if (routineTypes.test(task.type)) return undefined

    const actor = this.#actors.find(task, vmid)
    if (actor.kind === 'job') {
      if (vmid !== undefined) actor.nodeJob?.vmids.push(vmid)
      return undefined
    }

    const verb = vmid === undefined ? undefined : toGuestVerb(task)
    const outcome = toOutcome(task)

    const change: Change = {
      atMs: task.starttime * 1000,
      endMs: this.#actors.endMs(task),
      actor,
      deed: verb ? { kind: 'guests', verb } : { kind: 'task', title: taskTitle(task) },
      outcome: isHaRequest(task) && outcome === 'done' ? 'unconfirmed' : outcome,
      error: task.exit,
      vmids: vmid === undefined ? [] : [vmid],
      nodes: [task.node],
      approvers: [],
    }
    this.changes.push(change)
    return change
  }
}
