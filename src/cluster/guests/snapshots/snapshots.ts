import { UserError } from '../../../core/errors.ts'
import type { GuestRef, GuestSnapshot, Proxmox } from '../../../proxmox/port.ts'

/**
 * Finds a snapshot by name. Without a name it is the one that the guest is based on now, or else the newest.
 * @throws UserError `no-snapshots`, `unknown-snapshot`
 */
export function findSnapshot(
  snapshots: readonly GuestSnapshot[],
  typedName: string | undefined,
  vmid: number,
): GuestSnapshot {
  const match = snapshots.find(({ name, isCurrent }) => (typedName === undefined ? isCurrent : name === typedName))
  if (match) return match
  if (typedName === undefined && snapshots.length > 0) return snapshots.at(-1)!

  throw new UserError(snapshots.length === 0 ? 'no-snapshots' : 'unknown-snapshot', { snapshot: typedName ?? '', vmid })
}

/** Undefined if the guest has no snapshot of this name. */
export const readGuestSnapshot = async (
  proxmox: Proxmox,
  guest: GuestRef,
  name: string,
): Promise<GuestSnapshot | undefined> => (await proxmox.snapshots(guest)).find((snapshot) => snapshot.name === name)
