/** What storages of each type can do, from the Proxmox documentation. Nothing is refused for an unknown type. */

import type { GuestRef, Version } from '../../proxmox/port.ts'

const onDisksOfTheNode: ReadonlySet<string> = new Set(['btrfs', 'lvmthin', 'zfspool'])
const onAnyDisks: ReadonlySet<string> = new Set(['dir', 'lvm'])
const forFilesOnly: ReadonlySet<string> = new Set(['cephfs', 'pbs'])
const withoutClones: ReadonlySet<string> = new Set([...forFilesOnly, 'iscsi', 'iscsidirect', 'lvm'])

/** Whether all nodes access the same data. `possible`: if their disks are shared, which the setting `shared` says. */
export function sharingOf(type: string): 'always' | 'possible' | 'never' {
  if (onAnyDisks.has(type)) return 'possible'
  return onDisksOfTheNode.has(type) ? 'never' : 'always'
}

/** Whether it can hold disks of guests. */
export const canHoldDisks = (type: string): boolean => !forFilesOnly.has(type)

/** Whether this type has no linked clones. Those of image files are qcow2 images, which a container cannot use. */
export const refusesLinks = (type: string, kind: GuestRef['kind']): boolean =>
  withoutClones.has(type) || (kind === 'lxc' && withImageFiles.has(type))

const withSnapshots: ReadonlySet<string> = new Set(['btrfs', 'lvmthin', 'rbd', 'zfs', 'zfspool'])
const withImageFiles: ReadonlySet<string> = new Set(['cifs', 'dir', 'glusterfs', 'nfs'])

/** Whether its disks can have snapshots. `qcow2`: only disks of VMs in that format. */
export function snapshotSupport(type: string): 'always' | 'qcow2' | 'never' {
  if (withSnapshots.has(type)) return 'always'
  return withImageFiles.has(type) ? 'qcow2' : 'never'
}

/**
 * Whether a VM's disk with this key should be a qcow2 image on a storage of this type, as the web interface chooses. The API's
 * default is raw, which prevents snapshots there. A TPM state is always raw before Proxmox VE 9.1.
 */
export function prefersQcow2(key: string, type: string, { major, minor }: Pick<Version, 'major' | 'minor'>): boolean {
  if (snapshotSupport(type) !== 'qcow2') return false
  return key !== 'tpmstate0' || major > 9 || (major === 9 && minor >= 1)
}
