/** Detects that a request deletes or overwrites a volume which another guest uses. */
import { isDriveKey, isMountKey, isVolume, parseDrive } from '../model/drives.ts'
import type { GuestConfig } from '../model/guests.ts'
import { type NodeContext, nodeByName } from '../model/model.ts'
import { type Backing, findBacking, type Volume } from '../model/storages.ts'
import { recordHarm } from './record.ts'

interface ErasedVolume {
  backing: Backing
  volume: Volume
  volid: string
}

/** Records harm if a guest that the request doesn't name uses the volume, whether that guest is running or not. */
export function noteErasedVolume(place: NodeContext, erased: ErasedVolume): void {
  const { sim, node, cause } = place
  if (!cause) return

  const otherGuests = [...node.config.guests.values()].filter(({ vmid }) => !cause.vmids.includes(vmid))
  const vmids = otherGuests.filter((guest) => usesVolume(place, guest, erased)).map(({ vmid }) => vmid)
  if (vmids.length > 0) recordHarm(sim, cause, { kind: 'volume-erased', node: node.name, vmids, subject: erased.volid })
}

function usesVolume({ sim, node }: NodeContext, guest: GuestConfig, { backing, volume }: ErasedVolume): boolean {
  return listAttachedVolids(guest).some((volid) => {
    const storage = volid.slice(0, volid.indexOf(':'))
    if (volid !== `${storage}:${volume.name}`) return false

    // Compare the disk space instead of the storage's name. Each node has its own `local-lvm`, and two storages can
    // point at the same export.
    const entry = node.config.storages.get(storage)
    const guestNode = nodeByName(sim, guest.node)
    return entry !== undefined && guestNode !== undefined && findBacking(sim, guestNode, entry) === backing
  })
}

/** Returns the volumes of the guest's drives and mount points, including those in pending changes and snapshots. */
function listAttachedVolids({ keys, pending, snapshots }: GuestConfig): string[] {
  return [keys, pending, ...snapshots.map((snapshot) => snapshot.keys)]
    .flatMap((values) => Object.entries(values))
    .filter(([key, value]) => value !== null && (isDriveKey(key) || isMountKey(key)))
    .map(([, value]) => parseDrive(String(value)))
    .filter(isVolume)
    .map(({ file }) => file)
}
