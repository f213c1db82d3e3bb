import { sidOf } from '../../cluster/guests/ha-state.ts'
import type { Guest } from '../../proxmox/port.ts'

const sidsByVmid = { qemu: new Map<number, string>(), lxc: new Map<number, string>() }

/** Like `sidOf`. A new string must be hashed before it is used as a key, which is slow for thousands of guests in each poll. */
export function getCachedSid(guest: Pick<Guest, 'kind' | 'vmid'>): string {
  const sids = sidsByVmid[guest.kind]
  const cached = sids.get(guest.vmid)
  if (cached !== undefined) return cached
  const sid = sidOf(guest)
  sids.set(guest.vmid, sid)
  return sid
}
