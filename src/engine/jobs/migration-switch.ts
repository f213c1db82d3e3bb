/**
 * Detects whether a migration has already switched the guest over to the target node. From then on, stopping the task
 * can't undo the migration.
 *
 * The task keeps running for a few seconds after the switch, to clean up the source node and unlock the guest. Stopping
 * it in that window only makes it finish with "migration problems", even though the guest has moved.
 */
import { bestEffort } from '../../core/observed.ts'
import type { Proxmox } from '../../proxmox/port.ts'

/** What a live migration logs just before it moves the guest's config (QemuMigrate.pm). Other kinds log nothing. */
const switchLogLine = 'migration status: completed'

/** Returns whether the task is a migration that is too far along to stop, or `false` if we can't tell. */
export async function hasSwitched(proxmox: Proxmox, upid: string): Promise<boolean> {
  // A task ID has the form `UPID:node:pid:pstart:starttime:type:id:user:`. The type `qmigrate` is a VM migration.
  if (upid.split(':')[5] === 'qmigrate') {
    // A `limit` of 0 fetches the whole log.
    const logRequest = proxmox.taskLog(upid, { start: 0, limit: 0 }, { wait: 'urgent' })
    const log = await bestEffort(logRequest, 'the task is stopped, as was asked')
    if (log?.lines.some((line) => line.endsWith(switchLogLine))) return true
  }
  return hasMovedGuest(proxmox, upid)
}

/** Returns whether the task is a VM or container migration whose guest is already on another node. */
export async function hasMovedGuest(proxmox: Proxmox, upid: string): Promise<boolean> {
  const [, source, , , , type, id] = upid.split(':')
  if (type !== 'qmigrate' && type !== 'vzmigrate') return false

  const resources = await bestEffort(proxmox.resources({ wait: 'urgent' }), 'no move is claimed')
  return resources?.guests.some(({ vmid, node }) => String(vmid) === id && node !== source) ?? false
}
