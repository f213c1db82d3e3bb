/**
 * Finds the snapshot of a guest that a user refers to by name, by day or not at all, as in a plain `vm rollback web1`.
 */
import { UserError } from '../../../core/errors.ts'
import type { GuestRef, GuestSnapshot, Proxmox } from '../../../proxmox/port.ts'
import type { ChosenDay } from '../chosen-day.ts'

/**
 * Finds a snapshot by name. Without a name, returns the one that the guest is currently based on, or else the newest.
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
 * Returns the newest snapshot taken on `day`. If a name is given, returns that snapshot after checking its day.
 * @throws UserError `no-snapshot-of-day`, `not-of-day`, or any error of `findSnapshot`
 */
export function findSnapshotOfDay(
  snapshots: readonly GuestSnapshot[],
  typedName: string | undefined,
  vmid: number,
  day: ChosenDay,
): GuestSnapshot {
  const toDated = ({ name, takenAt }: GuestSnapshot) => ({ name, atSeconds: takenAt })
  // Without any snapshots, `findSnapshot` throws `no-snapshots`.
  if (typedName !== undefined || snapshots.length === 0) {
    const named = findSnapshot(snapshots, typedName, vmid)
    day.requireIncludes(toDated(named), vmid)
    return named
  }

  const newest = snapshots.toSorted((a, b) => a.takenAt - b.takenAt).findLast(({ takenAt }) => day.includes(takenAt))
  if (newest) return newest
  throw day.refuse('no-snapshot-of-day', snapshots.map(toDated), vmid)
}

/** Fetches the guest's snapshot with this name, or returns `undefined` if there is none. */
export const readGuestSnapshot = async (
  proxmox: Proxmox,
  guest: GuestRef,
  name: string,
): Promise<GuestSnapshot | undefined> => (await proxmox.snapshots(guest)).find((snapshot) => snapshot.name === name)
