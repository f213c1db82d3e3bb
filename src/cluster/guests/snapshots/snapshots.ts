import { UserError } from '../../../core/errors.ts'
import type { GuestRef, GuestSnapshot, Proxmox } from '../../../proxmox/port.ts'

/**
 * Finds a snapshot by name. Without a name it is the one that the guest is based on now, or else the newest.
 * @throws UserError `no-snapshots`, `unknown-snapshot`
 */
export function findSnapshot(
  snapshots: readonly GuestSnapshot[],
  given: string | undefined,
  vmid: number,
): GuestSnapshot {
  const found = snapshots.find(({ name, isCurrent }) => (given === undefined ? isCurrent : name === given))
  if (found) return found
  if (given === undefined && snapshots.length > 0) return snapshots.at(-1)!

  throw new UserError(snapshots.length === 0 ? 'no-snapshots' : 'unknown-snapshot', { snapshot: given ?? '', vmid })
}

/** Undefined if the guest has no snapshot of this name. */
export const readGuestSnapshot = async (
  proxmox: Proxmox,
  guest: GuestRef,
  name: string,
): Promise<GuestSnapshot | undefined> => (await proxmox.snapshots(guest)).find((snapshot) => snapshot.name === name)
