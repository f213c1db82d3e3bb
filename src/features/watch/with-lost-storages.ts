/**
 * Passes on what the watcher has learned about dead storages and templates to every reader of the cluster's list, in any process.
 *
 * Asking the nodes again would cost each command 10 seconds or more, just when a storage is dead.
 */

import { markLostStorages, staleStorageMs } from '../../cluster/storage/lost-storages.ts'
import { withLvmGuard } from '../../cluster/storage/storage-probes.ts'
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import { bestEffort } from '../../core/observed.ts'
import type { Proxmox, Resources, StorageOnNode } from '../../proxmox/port.ts'
import type { Poll } from './event-log.ts'

/** The watcher itself must not use this client: it has to see when Proxmox's own list has caught up. */
export function withLostStorages(
  proxmox: Proxmox,
  readPoll: () => Promise<Poll | undefined>,
  now: () => number,
): Proxmox {
  let listedStorages: readonly StorageOnNode[] = []
  return {
    ...withLvmGuard(proxmox, () => listedStorages),
    async resources(options) {
      const [resources, poll] = await Promise.all([
        proxmox.resources(options),
        bestEffort(readPoll(), "no watcher runs without Redis, and the list is then Proxmox's own"),
      ])

      const isNewerThanList = poll !== undefined && now() - poll.at < staleStorageMs
      const corrected = isNewerThanList
        ? markTemplates(markLostStorages(resources, poll.lostStorages ?? []), poll.templateVmids)
        : resources
      listedStorages = corrected.storages
      return corrected
    },
  }
}

/** On a node that is up, an unknown guest is a new one, which may have got the VMID of a deleted template. */
function markTemplates(resources: Resources, vmids: readonly number[] = []): Resources {
  const upNodes = listUpNodes(resources.nodes)
  const isUnmarked = ({ status, node, vmid }: Resources['guests'][number]): boolean =>
    status === 'unknown' && !upNodes.includes(node) && vmids.includes(vmid)
  if (!resources.guests.some(isUnmarked)) return resources

  const guests = resources.guests.map((guest) => (isUnmarked(guest) ? { ...guest, template: true } : guest))
  return { ...resources, guests }
}
