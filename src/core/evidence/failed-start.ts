/**
 * Finds the guests whose last start has failed. Proxmox lists them like any that was stopped on purpose.
 *
 * The task that somebody asked for may have ended well: the reboot of a VM, a rollback and a request to HA all leave the
 * start to a second task. A container's reboot, and a VM that returns to its saved memory, start within their own.
 */
import { harmlessStartError, type TaskFacts } from './guest-condition.ts'
import { hasFailed } from './task-exit.ts'

/** Somebody has stopped the task, or a container's reboot has not got past its shutdown. */
const unrelatedError = /received interrupt|interrupted by signal|unexpected status|did not stop|lxc-stop/
/** After one of these, an earlier start no longer explains why the guest is off. */
const supersedingTask = /^(qm|vz)(start|reboot|resume|rollback|stop|shutdown|suspend|destroy|create|restore)$|^hastop$/

export function isFailedStart(task: TaskFacts): boolean {
  const { type, exit = '' } = task
  if (!hasFailed(task) || harmlessStartError.test(exit) || unrelatedError.test(exit)) return false
  return /^(qmstart|vzstart|vzreboot)$/.test(type) || exit.startsWith('start failed')
}

/** By VMID. A task counts only for a guest that is off and on its node, since a migration runs a start on its target. */
export function findFailedStarts<T extends TaskFacts>(tasks: readonly T[]): Map<number, T> {
  const failures = tasks.filter(isFailedStart).sort(compareTimes)
  const newest = new Map(failures.map((task) => [Number(task.id), task]))

  for (const task of tasks) {
    const failure = newest.get(Number(task.id))
    if (!failure || hasFailed(task) || !supersedingTask.test(task.type)) continue
    if (compareTimes(task, failure) > 0) newest.delete(Number(task.id))
  }
  return newest
}

/** Times are whole seconds. Within one, the task that ended last came last. */
const compareTimes = (a: TaskFacts, b: TaskFacts): number =>
  a.starttime - b.starttime || (a.endtime ?? Number.MAX_SAFE_INTEGER) - (b.endtime ?? Number.MAX_SAFE_INTEGER)
