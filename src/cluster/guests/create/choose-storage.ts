/**
 * Chooses the storage for a new disk, or validates the storage that the user specified.
 *
 * Proxmox lists each storage once per node, along with the content types that it accepts: `images` for VM disks and
 * `rootdir` for containers. We prefer shared storage, because a guest on it can be recovered on another node. Among the
 * storages with enough free space, we then prefer one that supports snapshots.
 */
import { UserError } from '../../../core/errors.ts'
import type { GuestRef, StorageOnNode } from '../../../proxmox/port.ts'
import { snapshotSupport } from '../../storage/storage-features.ts'

/** A requested disk. The user can specify its storage separately or as part of the disk (`local-lvm:32`). */
interface NewDisk {
  kind?: GuestRef['kind']
  storage?: string | undefined
  disk: { storage?: string; bytes: number }
}

/** Finds a storage on the node by name. Ignores case, because the name may have been typed by a user. */
export const findStorageOnNode = (
  storages: readonly StorageOnNode[],
  node: string,
  typedName: string,
): StorageOnNode | undefined =>
  storages.find((entry) => entry.node === node && entry.storage.toLowerCase() === typedName.toLowerCase())

/** Returns the content type that a storage must accept to hold the disks of this kind of guest. */
export const diskContent = (kind: GuestRef['kind'] = 'qemu') => (kind === 'qemu' ? 'images' : 'rootdir')

/** An iSCSI storage offers its LUNs as `images`, but Proxmox can't create a disk on it. */
const offersOnlyLuns = ({ type }: StorageOnNode): boolean => type === 'iscsi' || type === 'iscsidirect'

/** Returns the node's available storages that accept this content type, with the shared ones first. */
export const storagesFor = (storages: readonly StorageOnNode[], node: string, content: string): StorageOnNode[] =>
  storages
    .filter((entry) => entry.node === node && entry.status === 'available' && entry.content.includes(content))
    .filter((entry) => !offersOnlyLuns(entry))
    .sort((a, b) => Number(b.shared) - Number(a.shared) || a.storage.localeCompare(b.storage))

/**
 * Throws if the storage can't hold a disk of this size and kind. A storage of unknown size passes the space check.
 * @throws UserError `not-for-images`, `too-little-space`
 */
export function refuseUnfitStorage(entry: StorageOnNode, needBytes: number, kind?: GuestRef['kind']): void {
  const { storage, node, content } = entry
  if (!content.includes(diskContent(kind)) || offersOnlyLuns(entry))
    throw new UserError('not-for-images', { storage, node })
  const freeBytes = freeBytesOn(entry)
  if (freeBytes < needBytes) throw new UserError('too-little-space', { storage, freeBytes, needBytes })
}

/** Returns the storage's free space in bytes, or `Infinity` if its size is unknown. */
export const freeBytesOn = ({ total, used }: StorageOnNode): number =>
  total === undefined || used === undefined ? Number.POSITIVE_INFINITY : total - used

/**
 * Returns the best storage for a new disk. `usable` must list shared storages first, as `storagesFor` does, and local
 * ones are considered only if there is no shared one. Prefers a storage with enough space and snapshot support, then
 * one with enough space, and falls back to the first.
 */
export function suggestStorage(
  usable: readonly StorageOnNode[],
  kind: GuestRef['kind'],
  needBytes: number,
): StorageOnNode | undefined {
  const [first] = usable
  const withRoom = usable.filter((entry) => entry.shared === first?.shared && freeBytesOn(entry) >= needBytes)
  // `qcow2` means that snapshots need that image format, which only VMs can use.
  const takesSnapshots = ({ type }: StorageOnNode): boolean =>
    snapshotSupport(type) === 'always' || (snapshotSupport(type) === 'qcow2' && kind === 'qemu')

  return withRoom.find(takesSnapshots) ?? withRoom[0] ?? first
}

/**
 * Returns the storage that `pickStorage` finds for a new disk, if the disk fits on it.
 * @throws UserError any error of `pickStorage` or `refuseUnfitStorage`
 */
export function chooseStorage(storages: readonly StorageOnNode[], node: string, newDisk: NewDisk): StorageOnNode {
  const chosen = pickStorage(storages, node, newDisk)
  refuseUnfitStorage(chosen, newDisk.disk.bytes, newDisk.kind)
  return chosen
}

/**
 * Returns the storage for a new disk: the one that the user specified, or else the pick of `suggestStorage`.
 * @throws UserError `two-storages`, `no-images-storage`, `unknown-storage`
 */
export function pickStorage(
  storages: readonly StorageOnNode[],
  node: string,
  { kind, storage, disk }: NewDisk,
): StorageOnNode {
  if (disk.storage !== undefined && storage !== undefined && disk.storage !== storage) {
    throw new UserError('two-storages', { inDisk: disk.storage, given: storage })
  }

  const typedName = disk.storage ?? storage
  const chosen =
    typedName === undefined
      ? suggestStorage(storagesFor(storages, node, diskContent(kind)), kind ?? 'qemu', disk.bytes)
      : findStorageOnNode(storages, node, typedName)

  if (!chosen) {
    if (typedName === undefined) throw new UserError('no-images-storage', { node })
    const names = storages.filter((entry) => entry.node === node).map((entry) => entry.storage)
    throw new UserError('unknown-storage', { given: typedName, node, storages: names.join(', ') })
  }
  return chosen
}
