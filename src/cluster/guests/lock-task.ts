/**
 * Finds the running task that holds a guest's lock. While a task works on a guest, Proxmox writes a lock such as
 * `backup` into its configuration, but doesn't record which task that is. So we match tasks by VMID or by type.
 *
 * A backup's log tells us more: which guest a multi-guest backup has reached, and whether that guest was running
 * before. The log is the only source for the latter, because there is no separate task when a backup stops a container.
 */

import { findBackupTask, isSwitchedOff } from '../../core/evidence/guest-condition.ts'
import { observe } from '../../core/observed.ts'
import { requestEach } from '../../core/parallel.ts'
import type { CallOptions } from '../../proxmox/http/call-options.ts'
import type { Guest, GuestRef, Proxmox, Task } from '../../proxmox/port.ts'

/**
 * Returns a running task that may hold this lock. Matching on the guest's node and VMID isn't enough: a migration runs
 * on the previous node, a clone is filed under its source's VMID, and a multi-guest backup has no VMID.
 */
export function findLockTask(
  guest: Pick<GuestRef, 'vmid' | 'node'>,
  lock: string,
  tasks: readonly Task[],
): Task | undefined {
  const backup = lock === 'backup' ? findBackupTask(guest, tasks) : undefined
  if (backup) return backup

  return tasks.find(({ id, type, endtime }) => {
    // Skip finished tasks and console sessions such as `vncproxy`.
    if (endtime !== undefined || type.endsWith('proxy')) return false
    if (id === String(guest.vmid)) return true
    // A task's type usually ends with the name of its lock, as in `qmigrate` and `migrate`. A container's clone is an
    // exception: the new container is locked with `create`.
    return type.endsWith(lock) || (lock === 'create' && type === 'vzclone')
  })
}

/**
 * What a running backup has done to a guest:
 *
 * - `interrupted`: it stopped or paused the guest, and will start or resume it afterwards.
 * - `was-off`: the guest was already stopped, and stays stopped.
 * - `left-running`: the guest was running, and the backup hasn't interrupted it.
 * - `elsewhere`: the backup is working on another guest.
 */
export type BackupProgress = 'interrupted' | 'was-off' | 'left-running' | 'elsewhere' | 'unknown'

/** How many log lines we read at most. Backing up one VM writes up to about 130. */
const maxLogLines = 20_000
const guestHeading = /^INFO: Starting Backup of VM (\d+)/

/**
 * Parses a running backup's log, as written by `exec_backup_task` in Proxmox's VZDump.pm, for its effect on a guest.
 */
export async function readBackupProgress(
  proxmox: Pick<Proxmox, 'taskLog'>,
  { vmid }: Pick<GuestRef, 'vmid'>,
  { upid }: { upid: string },
  options?: CallOptions,
): Promise<BackupProgress> {
  const log = await observe(proxmox.taskLog(upid, { start: 0, limit: maxLogLines }, options))
  if (!log.isKnown || log.value.lines.length >= maxLogLines) return 'unknown'

  const { lines } = log.value
  // The last heading shows which guest is being backed up now.
  const headingIndex = lines.findLastIndex((line) => guestHeading.test(line))
  if (headingIndex < 0) return 'unknown'
  if (Number(guestHeading.exec(lines[headingIndex]!)![1]) !== vmid) return 'elsewhere'

  const guestLines = lines.slice(headingIndex)
  if (guestLines.includes('INFO: status = stopped')) return 'was-off'
  if (guestLines.some((line) => /^INFO: (stopping virtual guest|suspending guest|backup mode: stop)$/.test(line)))
    return 'interrupted'
  return guestLines.some((line) => /^INFO: backup mode: snapshot$/.test(line)) ? 'left-running' : 'unknown'
}

/**
 * Like `findLockTask`, but ignores a multi-guest backup that is working on another guest. Otherwise, tonight's backup
 * would seem to explain a stale lock from last night's.
 */
export async function readLockTask(
  proxmox: Pick<Proxmox, 'taskLog'>,
  guest: Pick<GuestRef, 'vmid' | 'node'>,
  lock: string,
  tasks: readonly Task[],
): Promise<Task | undefined> {
  const task = findLockTask(guest, lock, tasks)
  // Only a backup (`vzdump`) with an empty `id` covers several guests.
  if (task?.type !== 'vzdump' || task.id !== '') return task
  if ((await readBackupProgress(proxmox, guest, task)) !== 'elsewhere') return task

  const otherTasks = tasks.filter(({ upid }) => upid !== task.upid)
  return findLockTask(guest, lock, otherTasks)
}

/** Returns the VMIDs of the guests that are only off until their backup finishes (at most one at a time per node). */
export async function listStoppedByBackup(
  proxmox: Pick<Proxmox, 'taskLog'>,
  guests: readonly Guest[],
  options: CallOptions,
): Promise<number[]> {
  const stoppedGuests = guests.filter((guest) => guest.backup && isSwitchedOff(guest))
  const progress = await requestEach(stoppedGuests, (guest) =>
    readBackupProgress(proxmox, guest, guest.backup!, options),
  )
  return stoppedGuests.filter((_, index) => progress[index] === 'interrupted').map(({ vmid }) => vmid)
}
