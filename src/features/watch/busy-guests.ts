/**
 * Recognises failed starts by Proxmox's high-availability (HA) manager that are harmless.
 *
 * A rollback, restore, reboot or backup can stop a guest without telling HA. HA then tries to start the guest, finds it
 * locked, and may begin to move it to another node. The watcher reports neither that failed start nor the abandoned
 * move.
 */
import type { Task } from '../../proxmox/port.ts'

/** The types of tasks that can stop a guest for a while. `qm` is for VMs, `vz` for containers. */
const interruptingTasks = /^(qm|vz)(rollback|restore|reboot)$|^vzdump$/
const lockError = /is locked|can't lock file/
/** Task times are whole seconds, and the lock is released a moment after the task. */
const lockToleranceSeconds = 2
/** HA gives up a relocation, which it began because of the lock, within a few of its rounds. */
const relocationSeconds = 60

/** Whether a task of the HA manager failed only because another task was restarting the guest at that moment. */
export function hasFailedOnBusyGuest(failedTask: Task, tasks: readonly Task[]): boolean {
  const { exit = '', starttime, endtime = starttime } = failedTask
  if (exit.includes('already running')) return true
  if (!lockError.test(exit)) return false

  return tasks.some((other) => {
    // A backup job for several guests names none of them.
    const isSameGuest = other.id === failedTask.id || (other.id === '' && other.node === failedTask.node)
    const overlaps = other.starttime <= endtime && !hasEndedBefore(other, starttime - lockToleranceSeconds)
    return interruptingTasks.test(other.type) && isSameGuest && overlaps
  })
}

/** The VMIDs, sorted, that HA could not start lately because another task had locked them. */
export function findBusyGuests(tasks: readonly Task[], nowSeconds: number): string[] {
  const starts = tasks.filter(
    (task) => /^(qm|vz)start$/.test(task.type) && !hasEndedBefore(task, nowSeconds - relocationSeconds),
  )
  const vmids = starts.filter((task) => hasFailedOnBusyGuest(task, tasks)).map(({ id }) => id)
  return [...new Set(vmids)].sort()
}

const hasEndedBefore = ({ endtime }: Task, seconds: number): boolean => endtime !== undefined && endtime < seconds
