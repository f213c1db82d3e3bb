import { UserError } from '../../../core/errors.ts'
import type { GuestRef, GuestSnapshot, Proxmox } from '../../../proxmox/port.ts'
import type { ChosenDay } from '../chosen-day.ts'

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

/**
 * The newest snapshot of a day, or the named one if it is of that day.
 * @throws UserError `no-snapshot-of-day`, `not-of-day`, and as `findSnapshot`
 */
export function findSnapshotOfDay(
  snapshots: readonly GuestSnapshot[],
  typedName: string | undefined,
  vmid: number,
  day: ChosenDay,
): GuestSnapshot {
  const toDated = ({ name, takenAt }: GuestSnapshot) => ({ name, atSeconds: takenAt })
  if (typedName !== undefined || snapshots.length === 0) {
    const named = findSnapshot(snapshots, typedName, vmid)
    day.requireIncludes(toDated(named), vmid)
    return named
  }

  const newest = snapshots.toSorted((a, b) => a.takenAt - b.takenAt).findLast(({ takenAt }) => day.includes(takenAt))
  if (newest) return newest
  throw day.refuse('no-snapshot-of-day', snapshots.map(toDated), vmid)
}

/** Undefined if the guest has no snapshot of this name. */
export const readGuestSnapshot = async (
  proxmox: Proxmox,
  guest: GuestRef,
  name: string,
): Promise<GuestSnapshot | undefined> => (await proxmox.snapshots(guest)).find((snapshot) => snapshot.name === name)
