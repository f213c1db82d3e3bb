/**
 * Wraps a Proxmox client so that its resource list includes what the cluster watcher has found out, in any process:
 * which storages are dead, and which guests on a failed node are templates.
 *
 * Proxmox's own list keeps showing a dead storage as available for minutes. Asking the nodes again would cost every
 * command 10 seconds or more, precisely when a storage is dead.
 */

import { markLostStorages, staleStorageMs } from '../../cluster/storage/lost-storages.ts'
import { withLvmGuard } from '../../cluster/storage/storage-probes.ts'
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import { bestEffort } from '../../core/observed.ts'
import type { Proxmox, Resources, StorageOnNode } from '../../proxmox/port.ts'
import type { Poll } from './event-log.ts'

/**
 * Returns the wrapped client. The watcher itself must not use it, because it needs to see when Proxmox's own list has
 * caught up.
 * @param readPoll returns the watcher's last stored poll
 */
export function withLostStorages(
  proxmox: Proxmox,
  readPoll: () => Promise<Poll | undefined>,
  now: () => number,
): Proxmox {
  let listedStorages: readonly StorageOnNode[] = []
  return {
    // Also make disk queries fail fast on nodes where a lost storage could make LVM hang.
    ...withLvmGuard(proxmox, () => listedStorages),
    async resources(options) {
      const [resources, poll] = await Promise.all([
        proxmox.resources(options),
        bestEffort(readPoll(), "no watcher runs without Redis, and the list is then Proxmox's own"),
      ])

      // After five minutes, Proxmox's own list has caught up with anything that the poll could tell us.
      const isPollRecent = poll !== undefined && now() - poll.at < staleStorageMs
      const corrected = isPollRecent
        ? markTemplates(markLostStorages(resources, poll.lostStorages ?? []), poll.templateVmids)
        : resources
      listedStorages = corrected.storages
      return corrected
    },
  }
}

/**
 * Marks the known templates on offline nodes. On a node that is up, a guest with an unknown status is a new one, which
 * may have reused a deleted template's VMID.
 */
function markTemplates(resources: Resources, vmids: readonly number[] = []): Resources {
  const upNodes = listUpNodes(resources.nodes)
  const isUnmarked = ({ status, node, vmid }: Resources['guests'][number]): boolean =>
    status === 'unknown' && !upNodes.includes(node) && vmids.includes(vmid)
  if (!resources.guests.some(isUnmarked)) return resources

  const guests = resources.guests.map((guest) => (isUnmarked(guest) ? { ...guest, template: true } : guest))
  return { ...resources, guests }
}
