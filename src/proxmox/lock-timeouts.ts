/**
 * Tells which timeouts of Proxmox's locks have changed nothing, so that the request can be sent again.
 *
 * Proxmox waits up to 10 s for a lock, and then fails the call or the task. That is harmless if the lock comes before
 * the first change, or if Proxmox removes what it has made. Only such cases are listed, from the sources of qemu-server,
 * pve-container, pve-guest-common, pve-storage and pve-ha-manager. A restore is not among them, because it leaves a half
 * guest. Nor is the lock of a new VMID, which means that another client is taking that VMID.
 */
import { PveError } from './errors/errors.ts'
import type { Proxmox } from './port.ts'

export const lockTimeout = /can't lock file '[^']+' - got timeout|cfs-lock '[^']+' error: got lock request timeout/
const storageLock = /\/pve-storage-|cfs-lock 'storage-/
const guestLock = /^can't lock file '[^']*\/(?:lock|pve-config)-(\d+)\.(?:conf|lock)'/
/** A replication holds this one. It encloses a whole migration or rollback. */
const migrationLock = /^can't lock file '[^']*\/pve-migrate-\d+'/

/** These do all their work inside the lock of the guest that the task is filed under. */
const singleLockTasks =
  /^(?:(?:qm|vz)(?:start|stop|shutdown|reboot|destroy)|qm(?:reset|pause|resume|clone|move|template)|resize)$/
/** These take that lock repeatedly. With their first change they write a `lock` into the configuration. */
const snapshotTasks = /^(?:qm|vz)(?:snapshot|delsnapshot|rollback)$/
/** After an error these delete their new volumes, and their new guest. */
const allocatingTasks = /^(?:(?:qm|vz)(?:create|clone)|qmmove)$/
const searchedLogLines = 200

export async function isRepeatableTask(proxmox: Proxmox, upid: string, exit: string): Promise<boolean> {
  if (!lockTimeout.test(exit)) return false

  const [, node = '', , , , type = '', id = ''] = upid.split(':')
  if (storageLock.test(exit)) return type === 'imgdel' || (allocatingTasks.test(type) && hasCleanedUp(proxmox, upid))
  if (migrationLock.test(exit)) return /^(?:qmigrate|vzmigrate|qmrollback)$/.test(type)
  if (guestLock.exec(exit)?.[1] !== id) return false
  if (!snapshotTasks.test(type)) return singleLockTasks.test(type)

  const { lock } = await proxmox.guestConfig({ node, kind: type.startsWith('qm') ? 'qemu' : 'lxc', vmid: Number(id) })
  return lock === undefined
}

/** Deleting a volume needs the same lock. If that times out too, the task only logs it, and the volume stays. */
async function hasCleanedUp(proxmox: Proxmox, upid: string): Promise<boolean> {
  const { total } = await proxmox.taskLog(upid, { start: 0, limit: 1 })
  const start = Math.max(0, total - searchedLogLines)
  const { lines } = await proxmox.taskLog(upid, { start, limit: searchedLogLines })
  return !lines.some((line) => lockTimeout.test(line) && !line.startsWith('TASK ERROR'))
}

/** Calls, each with the lock that encloses its change. */
const enclosingLocks: readonly [path: RegExp, lock: RegExp][] = [
  [/^\/cluster\/ha\//, /cfs-lock 'domain-ha'/],
  [/^\/storage\b/, /cfs-lock 'file-storage_cfg'/],
  [/\/qemu\/\d+\/config$/, storageLock],
]

export function isRepeatableCall(error: unknown): boolean {
  if (!(error instanceof PveError) || error.method === 'GET' || !lockTimeout.test(error.text)) return false

  const lockedVmid = guestLock.exec(error.text)?.[1]
  if (lockedVmid !== undefined) return lockedVmid === /\/(?:qemu|lxc)\/(\d+)/.exec(error.path)?.[1]
  return enclosingLocks.some(([path, lock]) => path.test(error.path) && lock.test(error.text))
}
