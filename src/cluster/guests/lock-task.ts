/**
 * Finds the task behind a guest's lock. Proxmox writes a lock such as `backup` into the configuration while a task
 * works on the guest, but not which task that is. So it is matched by its VMID or its type.
 */
import type { GuestRef, Task } from '../../proxmox/port.ts'

/**
 * The running task that may hold this lock of a guest. A migration runs on the previous node, a clone is filed under its source,
 * and a backup of several guests under none.
 */
export function findLockTask(
  guest: Pick<GuestRef, 'vmid' | 'node'>,
  lock: string,
  tasks: readonly Task[],
): Task | undefined {
  return tasks.find(({ id, type, node, endtime }) => {
    if (endtime !== undefined || type.endsWith('proxy')) return false
    if (id === String(guest.vmid)) return true
    if (lock === 'backup') return type === 'vzdump' && id === '' && node === guest.node
    return type.endsWith(lock) || (lock === 'create' && type === 'vzclone')
  })
}
