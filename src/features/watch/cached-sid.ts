/** Caches guests' service IDs (sids), such as `vm:100`, which the cluster watcher uses as keys on every poll. */
import { sidOf } from '../../cluster/guests/ha-state.ts'
import type { Guest } from '../../proxmox/port.ts'

/** Sparse arrays, which are faster to read than maps as long as the VMIDs are close together. */
const sidsByVmid: Record<Guest['kind'], string[]> = { qemu: [], lxc: [] }

/**
 * Like `sidOf`, but returns the same string each time. A new string has to be hashed before it can be used as a key,
 * which is slow for thousands of guests per poll.
 */
export function getCachedSid(guest: Pick<Guest, 'kind' | 'vmid'>): string {
  const sids = sidsByVmid[guest.kind]
  sids[guest.vmid] ??= sidOf(guest)
  return sids[guest.vmid]!
}
