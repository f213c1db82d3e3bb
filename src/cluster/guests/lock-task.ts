/**
 * Finds the task behind a guest's lock. Proxmox writes a lock such as `backup` into the configuration while a task
 * works on the guest, but not which task that is. So it is matched by its VMID or its type.
 *
 * A backup's log tells more: which guest a job for many has reached, and whether that guest ran before. Nothing else
 * shows the latter, because the stop of a container by its backup is no task.
 */

import { findBackupTask, isSwitchedOff } from '../../core/evidence/guest-condition.ts'
import { observe } from '../../core/observed.ts'
import { requestEach } from '../../core/parallel.ts'
import type { CallOptions } from '../../proxmox/http/call-options.ts'
import type { Guest, GuestRef, Proxmox, Task } from '../../proxmox/port.ts'

/**
 * The running task that may hold this lock of a guest. A migration runs on the previous node, a clone is filed under its source,
 * and a backup of several guests under none.
 */
export function findLockTask(
  guest: Pick<GuestRef, 'vmid' | 'node'>,
  lock: string,
  tasks: readonly Task[],
): Task | undefined {
  const backup = lock === 'backup' ? findBackupTask(guest, tasks) : undefined
  if (backup) return backup

  return tasks.find(({ id, type, endtime }) => {
    if (endtime !== undefined || type.endsWith('proxy')) return false
    if (id === String(guest.vmid)) return true
    return type.endsWith(lock) || (lock === 'create' && type === 'vzclone')
  })
}

/**
 * - `interrupted`: the backup has stopped or paused the guest, and lets it run again.
 * - `was-off`: the guest was stopped before, and stays so.
 * - `left-running`: the guest ran, and the backup has not touched its power.
 * - `elsewhere`: the job works on another guest.
 */
export type BackupProgress = 'interrupted' | 'was-off' | 'left-running' | 'elsewhere' | 'unknown'

/** The backup of a VM writes up to about 130 lines. */
const maxLogLines = 20_000
const guestHeading = /^INFO: Starting Backup of VM (\d+)/

/** What a running backup has done to a guest. The lines are those of `exec_backup_task` in Proxmox's VZDump.pm. */
export async function readBackupProgress(
  proxmox: Pick<Proxmox, 'taskLog'>,
  { vmid }: Pick<GuestRef, 'vmid'>,
  { upid }: { upid: string },
  options?: CallOptions,
): Promise<BackupProgress> {
  const log = await observe(proxmox.taskLog(upid, { start: 0, limit: maxLogLines }, options))
  if (!log.isKnown || log.value.lines.length >= maxLogLines) return 'unknown'

  const { lines } = log.value
  const headingIndex = lines.findLastIndex((line) => guestHeading.test(line))
  if (headingIndex < 0) return 'unknown'
  if (Number(guestHeading.exec(lines[headingIndex]!)![1]) !== vmid) return 'elsewhere'

  const ownLines = lines.slice(headingIndex)
  if (ownLines.includes('INFO: status = stopped')) return 'was-off'
  if (ownLines.some((line) => /^INFO: (stopping virtual guest|suspending guest|backup mode: stop)$/.test(line)))
    return 'interrupted'
  return ownLines.some((line) => /^INFO: backup mode: snapshot$/.test(line)) ? 'left-running' : 'unknown'
}

/** Like `findLockTask`, but tonight's job for many guests does not explain a lock that last night's has left behind. */
export async function readLockTask(
  proxmox: Pick<Proxmox, 'taskLog'>,
  guest: Pick<GuestRef, 'vmid' | 'node'>,
  lock: string,
  tasks: readonly Task[],
): Promise<Task | undefined> {
  const task = findLockTask(guest, lock, tasks)
  if (task?.type !== 'vzdump' || task.id !== '') return task
  if ((await readBackupProgress(proxmox, guest, task)) !== 'elsewhere') return task

  const otherTasks = tasks.filter(({ upid }) => upid !== task.upid)
  return findLockTask(guest, lock, otherTasks)
}

/** The VMIDs of the guests that are off only until their backup ends. A node backs up one guest at a time. */
export async function listStoppedByBackup(
  proxmox: Pick<Proxmox, 'taskLog'>,
  guests: readonly Guest[],
  options: CallOptions,
): Promise<number[]> {
  const held = guests.filter((guest) => guest.backup && isSwitchedOff(guest))
  const progress = await requestEach(held, (guest) => readBackupProgress(proxmox, guest, guest.backup!, options))
  return held.filter((_, index) => progress[index] === 'interrupted').map(({ vmid }) => vmid)
}
