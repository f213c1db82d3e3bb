/** What storages of each type can do, from the Proxmox documentation. */

import type { GuestRef, Version } from '../../proxmox/port.ts'
import type { StorageConfig } from '../../proxmox/replies/storage.ts'

const localOnlyTypes: ReadonlySet<string> = new Set(['btrfs', 'lvmthin', 'zfspool'])
const optionallySharedTypes: ReadonlySet<string> = new Set(['dir', 'lvm'])
const fileOnlyTypes: ReadonlySet<string> = new Set(['cephfs', 'pbs'])
const typesWithoutLinkedClones: ReadonlySet<string> = new Set([...fileOnlyTypes, 'iscsi', 'iscsidirect', 'lvm'])
const typesWithSnapshots: ReadonlySet<string> = new Set(['btrfs', 'lvmthin', 'rbd', 'zfs', 'zfspool'])
const typesWithImageFiles: ReadonlySet<string> = new Set(['cifs', 'dir', 'glusterfs', 'nfs'])
const thinTypes: ReadonlySet<string> = new Set(['btrfs', 'dir', 'glusterfs', 'lvmthin', 'nfs', 'rbd'])

/** Whether all nodes access the same data. With `possible`, that depends on the storage's setting `shared`. */
export function sharingSupport(type: string): 'always' | 'possible' | 'never' {
  if (optionallySharedTypes.has(type)) return 'possible'
  return localOnlyTypes.has(type) ? 'never' : 'always'
}

export const canHoldDisks = (type: string): boolean => !fileOnlyTypes.has(type)

/** On a storage of image files a linked clone is a qcow2 image, which a container cannot use. */
export const lacksLinkedClones = (type: string, kind: GuestRef['kind']): boolean =>
  typesWithoutLinkedClones.has(type) || (kind === 'lxc' && typesWithImageFiles.has(type))

/** Whether disks on a storage of this type can have snapshots. `qcow2`: only disks of VMs in that format. */
export function snapshotSupport(type: string): 'always' | 'qcow2' | 'never' {
  if (typesWithSnapshots.has(type)) return 'always'
  return typesWithImageFiles.has(type) ? 'qcow2' : 'never'
}

/**
 * Whether a VM's disk with this key should be a qcow2 image on a storage of this type, as the web interface chooses. The API's
 * default is raw, which prevents snapshots there. A TPM state is always raw before Proxmox VE 9.1.
 */
export function prefersQcow2(key: string, type: string, { major, minor }: Pick<Version, 'major' | 'minor'>): boolean {
  if (snapshotSupport(type) !== 'qcow2') return false

  const supportsQcow2TpmState = major > 9 || (major === 9 && minor >= 1)
  return key !== 'tpmstate0' || supportsQcow2TpmState
}

/** Whether a new disk takes only the space of its data. On CIFS that depends on the server, so it does not count. */
export function isThin({ type, options }: StorageConfig, kind: GuestRef['kind']): boolean {
  // A container's dataset has a quota, but no reservation.
  if (type === 'zfspool') return kind === 'lxc' || options.sparse === '1'
  return thinTypes.has(type) && !['falloc', 'full'].includes(options.preallocation ?? '')
}
