import { sidOf } from '../../cluster/guests/ha-state.ts'
import type { Guest } from '../../proxmox/port.ts'

/** Sparse arrays, because they are read faster than maps while the VMIDs are close together. */
const sidsByVmid: Record<Guest['kind'], string[]> = { qemu: [], lxc: [] }

/** Like `sidOf`. A new string must be hashed before it is used as a key, which is slow for thousands of guests in each poll. */
export function getCachedSid(guest: Pick<Guest, 'kind' | 'vmid'>): string {
  const sids = sidsByVmid[guest.kind]
  sids[guest.vmid] ??= sidOf(guest)
  return sids[guest.vmid]!
}
