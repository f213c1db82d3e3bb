/**
 * Recognizes failed starts by Proxmox's HA manager that are harmless.
 *
 * A rollback, restore, reboot or backup can stop a guest without telling HA. HA then tries to start the guest, finds it
 * locked, and may begin to move it to another node. The cluster watcher uses this file to avoid reporting either the
 * failed start or the abandoned move.
 */
import type { Task } from '../../proxmox/port.ts'

/** Task types that can stop a guest temporarily. The prefix `qm` is for VMs and `vz` for containers. */
const interruptingTasks = /^(qm|vz)(rollback|restore|reboot)$|^vzdump$/
const lockError = /is locked|can't lock file/
/** Task times are in whole seconds, and a lock is released shortly after its task ends. */
const lockToleranceSeconds = 2
/**
 * How long a guest counts as busy. Within a few of its rounds, HA abandons a move that it began because of the lock.
 */
const relocationSeconds = 60

/** Returns whether an HA task only failed because another task was restarting the guest at that moment. */
export function hasFailedOnBusyGuest(failedTask: Task, tasks: readonly Task[]): boolean {
  const { exit = '', starttime, endtime = starttime } = failedTask
  if (exit.includes('already running')) return true
  if (!lockError.test(exit)) return false

  return tasks.some((other) => {
    // A backup job for several guests has an empty `id`, so assume that it covers every guest on its node.
    const isSameGuest = other.id === failedTask.id || (other.id === '' && other.node === failedTask.node)
    const overlaps = other.starttime <= endtime && !hasEndedBefore(other, starttime - lockToleranceSeconds)
    return interruptingTasks.test(other.type) && isSameGuest && overlaps
  })
}

/** Returns the sorted VMIDs of the guests that HA recently failed to start because another task had locked them. */
export function findBusyGuests(tasks: readonly Task[], nowSeconds: number): string[] {
  const starts = tasks.filter(
    (task) => /^(qm|vz)start$/.test(task.type) && !hasEndedBefore(task, nowSeconds - relocationSeconds),
  )
  const vmids = starts.filter((task) => hasFailedOnBusyGuest(task, tasks)).map(({ id }) => id)
  return [...new Set(vmids)].sort()
}

const hasEndedBefore = ({ endtime }: Task, seconds: number): boolean => endtime !== undefined && endtime < seconds
