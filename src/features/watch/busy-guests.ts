import type { Task } from '../../proxmox/port.ts'

/** Tasks that stop a guest for a while without notifying HA, which then tries to start it and finds it locked. */
const interruptingTasks = /^(qm|vz)(rollback|restore|reboot)$|^vzdump$/
const lockError = /is locked|can't lock file/
/** Task times are whole seconds, and the lock is released a moment after the task. */
const lockToleranceSeconds = 2
/** HA gives up a relocation, which it began because of the lock, within a few of its rounds. */
const relocationSeconds = 60

/** Whether a task of the HA manager failed only because another task was restarting the guest at that moment. */
export function hasCollided(failed: Task, tasks: readonly Task[]): boolean {
  const { exit = '', starttime, endtime = starttime } = failed
  if (exit.includes('already running')) return true
  if (!lockError.test(exit)) return false

  return tasks.some((other) => {
    // A backup job for several guests names none of them.
    const isSameGuest = other.id === failed.id || (other.id === '' && other.node === failed.node)
    const overlaps = other.starttime <= endtime && !hasEndedBefore(other, starttime - lockToleranceSeconds)
    return interruptingTasks.test(other.type) && isSameGuest && overlaps
  })
}

/** The VMIDs, sorted, that HA could not start lately because another task had locked them. */
export function findBusyGuests(tasks: readonly Task[], nowSeconds: number): string[] {
  const starts = tasks.filter(
    (task) => /^(qm|vz)start$/.test(task.type) && !hasEndedBefore(task, nowSeconds - relocationSeconds),
  )
  const vmids = starts.filter((task) => hasCollided(task, tasks)).map(({ id }) => id)
  return [...new Set(vmids)].sort()
}

const hasEndedBefore = ({ endtime }: Task, seconds: number): boolean => endtime !== undefined && endtime < seconds
