/** The capabilities of each storage type, according to the Proxmox documentation. */

import type { GuestRef, Version } from '../../proxmox/port.ts'
import type { StorageConfig } from '../../proxmox/replies/storage.ts'

const localOnlyTypes: ReadonlySet<string> = new Set(['btrfs', 'lvmthin', 'zfspool'])
const optionallySharedTypes: ReadonlySet<string> = new Set(['dir', 'lvm'])
/** These hold only files such as backups, and no guest disks. */
const fileOnlyTypes: ReadonlySet<string> = new Set(['cephfs', 'pbs'])
const typesWithoutLinkedClones: ReadonlySet<string> = new Set([...fileOnlyTypes, 'iscsi', 'iscsidirect', 'lvm'])
const typesWithSnapshots: ReadonlySet<string> = new Set(['btrfs', 'lvmthin', 'rbd', 'zfs', 'zfspool'])
/** These store each disk as a file, which can be in the qcow2 format. */
const typesWithImageFiles: ReadonlySet<string> = new Set(['cifs', 'dir', 'glusterfs', 'nfs'])
const thinTypes: ReadonlySet<string> = new Set(['btrfs', 'dir', 'glusterfs', 'lvmthin', 'nfs', 'rbd'])

/** Returns whether all nodes see the same data. `possible` means that it depends on the storage's `shared` setting. */
export function sharingSupport(type: string): 'always' | 'possible' | 'never' {
  if (optionallySharedTypes.has(type)) return 'possible'
  return localOnlyTypes.has(type) ? 'never' : 'always'
}

export const canHoldDisks = (type: string): boolean => !fileOnlyTypes.has(type)

/**
 * Returns whether the storage type can't hold linked clones of this kind of guest. On file-based storage, a linked
 * clone is a qcow2 image, which containers can't use.
 */
export const lacksLinkedClones = (type: string, kind: GuestRef['kind']): boolean =>
  typesWithoutLinkedClones.has(type) || (kind === 'lxc' && typesWithImageFiles.has(type))

/** Returns whether disks on this storage type support snapshots. `qcow2` means only VM disks in that format. */
export function snapshotSupport(type: string): 'always' | 'qcow2' | 'never' {
  if (typesWithSnapshots.has(type)) return 'always'
  return typesWithImageFiles.has(type) ? 'qcow2' : 'never'
}

/**
 * Returns whether the VM disk `key` (such as `scsi0`) should use qcow2 on this storage type, as it would in the web
 * interface. The API defaults to raw, which would rule out snapshots there. Before Proxmox VE 9.1, the TPM state is
 * always raw.
 */
export function prefersQcow2(key: string, type: string, { major, minor }: Pick<Version, 'major' | 'minor'>): boolean {
  if (snapshotSupport(type) !== 'qcow2') return false

  const supportsQcow2TpmState = major > 9 || (major === 9 && minor >= 1)
  return key !== 'tpmstate0' || supportsQcow2TpmState
}

/**
 * Returns whether new disks are thin-provisioned. On CIFS that depends on the server, so we assume that they aren't.
 */
export function isThin({ type, options }: StorageConfig, kind: GuestRef['kind']): boolean {
  // A container's ZFS dataset has a quota but no reservation, so it is always thin.
  if (type === 'zfspool') return kind === 'lxc' || options.sparse === '1'
  // The preallocation modes `falloc` and `full` reserve a disk's whole size when it's created.
  return thinTypes.has(type) && !['falloc', 'full'].includes(options.preallocation ?? '')
}
