/**
 * Remembers which guests are templates. Proxmox takes that from a node's statistics, so five minutes after a node has
 * failed it lists the node's templates like any guest in an unknown state.
 */
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import type { Resources } from '../../proxmox/port.ts'
import type { ClusterSnapshot } from './snapshot.ts'

export function listTemplateVmids({ resources }: ClusterSnapshot, earlier: readonly number[]): readonly number[] {
  if (!resources) return earlier
  return resources.guests
    .filter(({ template, status, vmid }) => template || (status === 'unknown' && earlier.includes(vmid)))
    .map(({ vmid }) => vmid)
}

/** On a node that is up, an unknown guest is a new one, which may have got the VMID of a deleted template. */
export function markTemplates(resources: Resources, vmids: readonly number[] = []): Resources {
  const upNodes = listUpNodes(resources.nodes)
  const isUnmarked = ({ status, node, vmid }: Resources['guests'][number]): boolean =>
    status === 'unknown' && !upNodes.includes(node) && vmids.includes(vmid)
  if (!resources.guests.some(isUnmarked)) return resources

  const guests = resources.guests.map((guest) => (isUnmarked(guest) ? { ...guest, template: true } : guest))
  return { ...resources, guests }
}
