/**
 * Finds the guests whose last start failed. In Proxmox's lists, they look the same as guests that were stopped on
 * purpose.
 *
 * The task that the user requested may have succeeded, because a VM reboot, a rollback and an HA request all start the
 * guest in a second task. In contrast, rebooting a container and resuming a VM from its saved memory both start the
 * guest within the same task.
 */
import { harmlessStartError, type TaskFacts } from './guest-condition.ts'
import { hasFailed } from './task-exit.ts'

/**
 * Matches errors that aren't start failures: the task was interrupted, or a container's reboot failed to shut it down.
 */
const unrelatedError = /received interrupt|interrupted by signal|unexpected status|did not stop|lxc-stop/
/** Matches the types of tasks after whose success an earlier failed start no longer explains why the guest is off. */
const supersedingTask = /^(qm|vz)(start|reboot|resume|rollback|stop|shutdown|suspend|destroy|create|restore)$|^hastop$/

export function isFailedStart(task: TaskFacts): boolean {
  const { type, exit = '' } = task
  if (!hasFailed(task) || harmlessStartError.test(exit) || unrelatedError.test(exit)) return false
  // `qm…` tasks act on VMs and `vz…` tasks on containers. Any other task counts if its error says that a start failed.
  return /^(qmstart|vzstart|vzreboot)$/.test(type) || exit.startsWith('start failed')
}

/**
 * Returns each guest's latest failed start by VMID, unless a later task has superseded it. Callers should only use an
 * entry if the guest is off and is on the task's node, because a migration runs a start task on its target.
 */
export function findFailedStarts<T extends TaskFacts>(tasks: readonly T[]): Map<number, T> {
  const failures = tasks.filter(isFailedStart).sort(compareTimes)
  const latestFailures = new Map(failures.map((task) => [Number(task.id), task]))

  for (const task of tasks) {
    const failure = latestFailures.get(Number(task.id))
    if (!failure || hasFailed(task) || !supersedingTask.test(task.type)) continue
    if (compareTimes(task, failure) > 0) latestFailures.delete(Number(task.id))
  }
  return latestFailures
}

/** Orders tasks by start time. Times are in whole seconds, so we break ties by end time. */
const compareTimes = (a: TaskFacts, b: TaskFacts): number =>
  a.starttime - b.starttime || (a.endtime ?? Number.MAX_SAFE_INTEGER) - (b.endtime ?? Number.MAX_SAFE_INTEGER)
