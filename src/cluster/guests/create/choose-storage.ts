/**
 * Chooses the storage for the disk of a new guest, or checks the one that a person has named.
 *
 * Proxmox lists each storage once for every node, with the types of content that it takes: `images` for the disks of
 * VMs, and `rootdir` for containers. A shared storage is preferred, because a guest on it can be recovered on another
 * node. Among those with room, one that can take snapshots comes first.
 */
import { UserError } from '../../../core/errors.ts'
import type { GuestRef, StorageOnNode } from '../../../proxmox/port.ts'
import { snapshotSupport } from '../../storage/storage-features.ts'

/** A storage can be named by itself or as part of the disk (`local-lvm:32`). */
interface NewDisk {
  kind?: GuestRef['kind']
  storage?: string | undefined
  disk: { storage?: string; bytes: number }
}

/** Names of storages are compared without regard to case, as people type them. */
export const findStorageOnNode = (
  storages: readonly StorageOnNode[],
  node: string,
  typedName: string,
): StorageOnNode | undefined =>
  storages.find((entry) => entry.node === node && entry.storage.toLowerCase() === typedName.toLowerCase())

/** The content type of the storages that can hold disks of this kind of guest. */
export const diskContent = (kind: GuestRef['kind'] = 'qemu') => (kind === 'qemu' ? 'images' : 'rootdir')

/** The available storages of a node that take this content type, shared ones first. */
export const storagesFor = (storages: readonly StorageOnNode[], node: string, content: string): StorageOnNode[] =>
  storages
    .filter((entry) => entry.node === node && entry.status === 'available' && entry.content.includes(content))
    .sort((a, b) => Number(b.shared) - Number(a.shared) || a.storage.localeCompare(b.storage))

/** @throws UserError `not-for-images`, `too-little-space`. While its size is unknown, a storage is not refused. */
export function refuseUnfitStorage(entry: StorageOnNode, needBytes: number, kind?: GuestRef['kind']): void {
  const { storage, node, content } = entry
  if (!content.includes(diskContent(kind))) throw new UserError('not-for-images', { storage, node })
  const freeBytes = freeBytesOn(entry)
  if (freeBytes < needBytes) throw new UserError('too-little-space', { storage, freeBytes, needBytes })
}

/** Infinite while the size is unknown. */
export const freeBytesOn = ({ total, used }: StorageOnNode): number =>
  total === undefined || used === undefined ? Number.POSITIVE_INFINITY : total - used

/** Among the shared storages, or the local ones if there is none: the first that has room and can take snapshots of the disk. */
export function suggestStorage(
  usable: readonly StorageOnNode[],
  kind: GuestRef['kind'],
  needBytes: number,
): StorageOnNode | undefined {
  const [first] = usable
  const withRoom = usable.filter((entry) => entry.shared === first?.shared && freeBytesOn(entry) >= needBytes)
  const takesSnapshots = ({ type }: StorageOnNode): boolean =>
    snapshotSupport(type) === 'always' || (snapshotSupport(type) === 'qcow2' && kind === 'qemu')

  return withRoom.find(takesSnapshots) ?? withRoom[0] ?? first
}

/**
 * The storage for a new disk: the given one, else a shared one, if possible with snapshots.
 * @throws UserError `two-storages`, `no-images-storage`, `unknown-storage`, and as `refuseUnfitStorage`
 */
export function chooseStorage(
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

  refuseUnfitStorage(chosen, disk.bytes, kind)
  return chosen
}
