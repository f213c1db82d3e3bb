/**
 * Decides whether a request that failed with a Proxmox lock timeout is safe to retry because it changed nothing.
 *
 * Proxmox waits up to 10 s for a lock and then fails the call or task, for example with `can't lock file
 * '/var/lock/qemu-server/lock-100.conf' - got timeout`. That is harmless if it takes the lock before its first change,
 * or cleans up what it has created. This file lists only those cases, based on the source code of qemu-server,
 * pve-container, pve-guest-common, pve-storage and pve-ha-manager.
 *
 * Two cases are deliberately missing: a restore, which leaves a partial guest behind, and the lock on a new VMID, which
 * means that another client is claiming that VMID.
 */
import { isTaskErrorLine } from '../core/evidence/task-exit.ts'
import { PveError } from './errors/errors.ts'
import type { Proxmox } from './port.ts'

export const lockTimeout = /can't lock file '[^']+' - got timeout|cfs-lock '[^']+' error: got lock request timeout/
const storageLock = /\/pve-storage-|cfs-lock 'storage-/
/** Matches a guest's configuration lock, such as `lock-100.conf` or `pve-config-100.lock`, and captures the VMID. */
const guestLock = /^can't lock file '[^']*\/(?:lock|pve-config)-(\d+)\.(?:conf|lock)'/
/** Matches the lock that is held for a whole migration or rollback. A running replication holds it too. */
const migrationLock = /^can't lock file '[^']*\/pve-migrate-\d+'/

/**
 * Task types that do all their work while holding the lock of the guest in the task's ID. Types that start with `qm`
 * are for VMs, and those with `vz` for containers.
 */
const singleLockTasks =
  /^(?:(?:qm|vz)(?:start|stop|shutdown|reboot|destroy)|qm(?:reset|pause|resume|clone|move|template)|resize)$/
/** Task types that take the guest's lock several times. Their first change sets `lock` in the guest's config. */
const snapshotTasks = /^(?:qm|vz)(?:snapshot|delsnapshot|rollback)$/
/** Task types that delete their new volumes and new guest if they fail. */
const allocatingTasks = /^(?:(?:qm|vz)(?:create|clone)|qmmove)$/
const searchedLogLines = 200

/** Returns whether a task that finished with the status `exit` hit a lock timeout and left nothing changed. */
export async function isRepeatableTask(proxmox: Proxmox, upid: string, exit: string): Promise<boolean> {
  if (!lockTimeout.test(exit)) return false

  // A UPID has the form `UPID:node:pid:pstart:starttime:type:id:user:`.
  const [, node = '', , , , type = '', id = ''] = upid.split(':')
  // The answer depends on which lock timed out. `imgdel` is the task that deletes a volume.
  if (storageLock.test(exit)) return type === 'imgdel' || (allocatingTasks.test(type) && hasCleanedUp(proxmox, upid))
  if (migrationLock.test(exit)) return /^(?:qmigrate|vzmigrate|qmrollback)$/.test(type)
  // That leaves a guest's lock, which must be that of the task's own guest (`id` is its VMID).
  if (guestLock.exec(exit)?.[1] !== id) return false
  if (!snapshotTasks.test(type)) return singleLockTasks.test(type)

  // If the config has no `lock`, the snapshot task failed before making its first change.
  const { lock } = await proxmox.guestConfig({ node, kind: type.startsWith('qm') ? 'qemu' : 'lxc', vmid: Number(id) })
  return lock === undefined
}

/**
 * Returns whether a failed task managed to delete its new volumes. Deleting needs the same storage lock, and if that
 * times out too, the task only logs the error and leaves the volume behind.
 */
async function hasCleanedUp(proxmox: Proxmox, upid: string): Promise<boolean> {
  const { total } = await proxmox.taskLog(upid, { start: 0, limit: 1 })
  const start = Math.max(0, total - searchedLogLines)
  const { lines } = await proxmox.taskLog(upid, { start, limit: searchedLogLines })
  return !lines.some((line) => lockTimeout.test(line) && !isTaskErrorLine(line))
}

/** API paths, each paired with a lock that Proxmox holds around the call's entire change. */
const enclosingLocks: readonly [path: RegExp, lock: RegExp][] = [
  [/^\/cluster\/ha\//, /cfs-lock 'domain-ha'/],
  [/^\/storage\b/, /cfs-lock 'file-storage_cfg'/],
  [/\/qemu\/\d+\/config$/, storageLock],
]

/** Returns whether a write request failed with a lock timeout before it changed anything. */
export function isRepeatableCall(error: unknown): boolean {
  if (!(error instanceof PveError) || error.method === 'GET' || !lockTimeout.test(error.text)) return false

  // A guest's lock is only safe if it belongs to the guest in the request's path.
  const lockedVmid = guestLock.exec(error.text)?.[1]
  if (lockedVmid !== undefined) return lockedVmid === /\/(?:qemu|lxc)\/(\d+)/.exec(error.path)?.[1]
  return enclosingLocks.some(([path, lock]) => path.test(error.path) && lock.test(error.text))
}
