/**
 * Finds the changes that were made directly in Proxmox rather than through Quorum, using Proxmox's task list. They are
 * listed in a recap, the summary of what happened during a period.
 *
 * One action often creates several tasks. For example, starting an HA guest creates a `hastart` task under the user's
 * name, and then a `qmstart` task by `root@pam` when HA does the work. A migration or reboot can also stop and start
 * its guest with separate tasks. We merge such follow-up tasks into the change that caused them, and they may alter its
 * outcome.
 */

import { isByRoot } from '../../core/evidence/node-boot.ts'
import { hasSucceeded } from '../../core/evidence/task-exit.ts'
import type { Task } from '../../proxmox/port.ts'
import { taskTitle } from '../../proxmox/tasks/task-history.ts'
import { vmidOfTask } from './ordered-changes.ts'
import { type Change, type Ending, type GuestVerb, guestVerbs } from './recap.ts'
import { isHaRequest, mayBeByHa, TaskActors, type TaskSources } from './task-actors.ts'

/** Task types that aren't changes: consoles and Proxmox's housekeeping. Backups have their own recap section. */
const routineTypes =
  /^(?:vncproxy|vncshell|spiceproxy|spiceshell|termproxy|aptupdate|acmerenew|vzdump|auth-realm-sync)$/

/** Task types that may stop and start their guest with separate tasks. `igrate` also matches `qmigrate`. */
const restartTypes = /(?:igrate|reboot|vzdump)$/

/** Bulk task types, such as `startall`. We skip them, because they only start a separate task for each guest. */
const bulkTypes = /^(?:(?:start|stop|migrate|suspend)all|bulk-.*)$/

/**
 * The verbs for task types whose name differs from the verb. The keys are task types without the `qm`, `vz` or `ha`
 * prefix, which turns `qmigrate` into `igrate`.
 */
const verbsByAction: Readonly<Record<string, GuestVerb>> = {
  destroy: 'delete',
  config: 'set',
  pause: 'suspend',
  igrate: 'migrate',
  move_volume: 'move',
}

/** Maps verbs to HA requests. HA stops a guest by shutting it down, so `stop` and `shutdown` are the same request. */
const haActions: Partial<Record<GuestVerb, string>> = {
  start: 'start',
  stop: 'stop',
  shutdown: 'stop',
  migrate: 'migrate',
}

/**
 * How long after a request HA may carry it out. It usually takes a few 10 s rounds, or more if other guests go first.
 */
const haDelayMs = 5 * 60_000
/** How long after its reboot task has finished a VM's start task may begin. */
const restartDelayMs = 15_000

function toGuestVerb({ type }: Task): GuestVerb | undefined {
  const action = type.replace(/^(?:qm|vz|ha)/, '')
  return verbsByAction[action] ?? guestVerbs.find((verb) => verb === action)
}

function toOutcome(task: Task): Ending {
  if (task.exit === undefined) return 'unconfirmed'
  return hasSucceeded(task) ? 'done' : 'failed'
}

/**
 * Returns the changes made outside Quorum, oldest first.
 * @param ordered the changes made through Quorum, whose tasks are left out
 */
export function findOutsideChanges(sources: TaskSources, ordered: readonly Change[]): Change[] {
  // Within the same second, sort tasks that can cause others first. Nodes don't list them in that order.
  const rank = ({ type }: Task): number => (bulkTypes.test(type) || restartTypes.test(type) ? 0 : 1)
  const tasks = sources.tasks.toSorted((a, b) => a.starttime - b.starttime || rank(a) - rank(b))

  const reader = new TaskReader(new TaskActors(sources, ordered))
  for (const task of tasks) reader.read(task)
  return reader.changes
}

/**
 * A task that later tasks for the same guest may belong to. `change` is undefined if we don't list the task, for
 * example because it is part of a Quorum job.
 */
interface ParentTask {
  task: Task
  change: Change | undefined
}

/** Collects `changes` from tasks, which must be passed to `read` from oldest to newest. */
class TaskReader {
  readonly changes: Change[] = []
  readonly #actors: TaskActors
  /** Requests that HA has not carried out yet. */
  readonly #haRequestsByVmid = new Map<number, ParentTask>()
  /** The last migration, reboot or backup of each guest. */
  readonly #restartsByVmid = new Map<number, ParentTask>()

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

    // Merge the task into an earlier one if possible, and otherwise treat it as a new change.
    const parent = this.#addToRestart(task, vmid) ?? this.#addToHaRequest(task, vmid)
    const change = parent ? parent.change : this.#addChange(task, vmid)

    if (isHaRequest(task)) this.#haRequestsByVmid.set(vmid, { task, change })
    else if (restartTypes.test(task.type)) this.#restartsByVmid.set(vmid, { task, change })
  }

  /**
   * Merges the task into the migration, reboot or backup that it is part of, and returns that parent, if any. `hastart`
   * qualifies because rebooting an HA-managed VM asks HA to start it.
   */
  #addToRestart(task: Task, vmid: number): ParentTask | undefined {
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

    // A task on another node reveals the destination of a migration.
    if (change?.deed.kind === 'guests' && task.node !== restart.task.node) {
      change.deed.destination = task.node
      change.nodes.push(task.node)
    }
    return restart
  }

  /**
   * Merges the task into the HA request that it carries out, and returns that request, if any. The real outcome comes
   * from this task, since the request's own task always ends with OK.
   */
  #addToHaRequest(task: Task, vmid: number): ParentTask | undefined {
    const request = this.#haRequestsByVmid.get(vmid)
    if (!request || !mayBeByHa(task)) return undefined

    const isSameAction = haActions[toGuestVerb(task)!] === haActions[toGuestVerb(request.task)!]
    if (!isSameAction || (task.starttime - request.task.starttime) * 1000 > haDelayMs) return undefined

    const outcome = toOutcome(task)
    // Keep the request after a failure, because HA may try again.
    if (outcome === 'done') this.#haRequestsByVmid.delete(vmid)
    if (request.change) Object.assign(request.change, { outcome, error: task.exit, endMs: this.#actors.endMs(task) })
    return request
  }

  /**
   * Records the task as a new change. Returns `undefined` for routine tasks and those that are part of a Quorum job.
   */
  #addChange(task: Task, vmid: number | undefined): Change | undefined {
    if (routineTypes.test(task.type)) return undefined

    const actor = this.#actors.find(task, vmid)
    if (actor.kind === 'job') {
      // If the task comes from a Quorum job on the whole node, such as a reboot, note that the job affected this guest.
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
      // A successful HA request only means that HA was asked. `#addToHaRequest` fills in the real outcome.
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
