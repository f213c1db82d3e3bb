/**
 * Tells whether a migration has switched to its target, after which a stop cannot undo it.
 *
 * The task runs on for some seconds, to remove what is left on the source and to unlock the guest. A stop in that time
 * only makes it end with "migration problems", although the guest has moved.
 */
import { bestEffort } from '../../core/observed.ts'
import type { Proxmox } from '../../proxmox/port.ts'

/** A live migration logs this shortly before it moves the guest's configuration (QemuMigrate.pm). Others log nothing. */
const switchLine = 'migration status: completed'

export async function hasSwitched(proxmox: Proxmox, upid: string): Promise<boolean> {
  if (upid.split(':')[5] === 'qmigrate') {
    const reading = proxmox.taskLog(upid, { start: 0, limit: 0 }, { wait: 'urgent' })
    const log = await bestEffort(reading, 'the task is stopped, as was asked')
    if (log?.lines.some((line) => line.endsWith(switchLine))) return true
  }
  return hasMovedGuest(proxmox, upid)
}

/** Whether this task is a migration whose guest is on another node by now. */
export async function hasMovedGuest(proxmox: Proxmox, upid: string): Promise<boolean> {
  const [, source, , , , type, id] = upid.split(':')
  if (type !== 'qmigrate' && type !== 'vzmigrate') return false

  const listed = await bestEffort(proxmox.resources({ wait: 'urgent' }), 'no move is claimed')
  return listed?.guests.some(({ vmid, node }) => String(vmid) === id && node !== source) ?? false
}
