/**
 * Checks a LUN, a disk that a storage array offers over iSCSI, before an LVM volume group is created on it.
 *
 * Proxmox uses an array in two layers: an iSCSI storage lists the LUNs, and an LVM storage names one of them as its
 * `base`. A request with a `base` overwrites the start of a LUN that has no LVM yet, even if it fails afterwards. The
 * API shows neither what a LUN holds nor on which LUN a group is. So a group that exists is added without `base`, which
 * writes to no disk, and every other request needs the consent to erase the LUN. Proxmox itself refuses a LUN that
 * belongs to another group.
 *
 * A node does not list a LUN on which it has an active logical volume, so the LUN of an existing group may not show.
 */

import { UserError } from '../../core/errors.ts'
import { formatSize } from '../../core/values/args.ts'
import type { Proxmox, StorageConfig, VolumeGroup } from '../../proxmox/port.ts'
import { findPrivilegeToSeeVolumes } from './hidden-volumes.ts'
import type { StorageParams } from './storage-params.ts'

/** A LUN, and what is known about its contents. */
export interface Lun {
  volid: string
  /** In bytes: of the volume group if that exists, and otherwise of the LUN. */
  size: number
  /** `ours`: the volume group exists, so the LUN is not touched. `unproved`: the LUN is erased, and may contain data. */
  holds: 'ours' | 'unproved'
}

export interface LunReaders {
  proxmox: Proxmox
  /** Must use the acting token, because Proxmox gives the read token an empty list of LUNs. */
  volumes: Pick<Proxmox, 'storageContents' | 'permissions'>
}

/** @throws UserError `no-such-base`, `no-such-lun`, `list-hidden`, `lun-in-use`, `vg-elsewhere` */
export async function inspectLun(
  { proxmox, volumes }: LunReaders,
  { base, vg, node, signal }: { base: string; vg: string; node: string; signal?: AbortSignal },
): Promise<Lun> {
  const options = signal === undefined ? {} : { signal }
  const baseStorage = base.slice(0, base.indexOf(':'))
  const sections = await proxmox.storageConfig(options)
  if (sections.find(({ storage }) => storage === baseStorage)?.type !== 'iscsi') {
    throw new UserError('no-such-base', { base, array: baseStorage })
  }

  const storageOnLun = sections.find((section) => section.options.base === base)
  if (storageOnLun) throw new UserError('lun-in-use', { base, storage: storageOnLun.storage })

  const [luns, groups] = await Promise.all([
    volumes.storageContents(node, baseStorage, undefined, options),
    proxmox.volumeGroups(node, options),
  ])

  const group = groups.find(({ name }) => name === vg)
  if (group) {
    const localDisk = findLocalDisk(group, await proxmox.hostDisks(node, false, options))
    if (localDisk !== undefined) throw new UserError('vg-elsewhere', { base, vg, node, disk: localDisk })
    return { volid: base, size: group.disks.reduce((sum, { size }) => sum + size, 0), holds: 'ours' }
  }

  const lun = luns.find(({ volid }) => volid === base)
  if (!lun) {
    const array = { storage: baseStorage, type: 'iscsi', content: [] }
    const privilege = findPrivilegeToSeeVolumes(await volumes.permissions(options), array)
    if (privilege !== undefined) throw new UserError('list-hidden', { privilege })

    const available = luns.map(({ volid, size }) => `${volid} (${formatSize(size)})`).join(', ')
    throw new UserError('no-such-lun', { base, array: baseStorage, luns: available || '-' })
  }

  return { volid: base, size: lun.size, holds: 'unproved' }
}

/**
 * A node's list of disks leaves out iSCSI LUNs, so a group on a listed disk is on none. Marked as shared, a local group
 * such as `pve` would let HA start guests on nodes that lack their disks.
 */
function findLocalDisk(group: VolumeGroup, localDisks: readonly { devpath: string }[]): string | undefined {
  return group.disks.find(({ device }) => localDisks.some(({ devpath }) => devpath === device))?.device
}

/** The parameters to send to Proxmox. They have a `base` only if the LUN is to be erased. */
export function paramsForLun(params: StorageParams, lun: Pick<Lun, 'holds'> | undefined): StorageParams {
  const { base: _, ...withoutBase } = params
  return lun?.holds === 'unproved' ? params : withoutBase
}

/** Whether this storage is a volume group on a LUN of the iSCSI storage `array`. */
export const isOnLunOf = (array: string, { options }: Pick<StorageConfig, 'options'>): boolean =>
  options.base?.startsWith(`${array}:`) === true

/** The shared volume groups that may be on a LUN of `array` without naming it. Proxmox cannot show whether they are. */
export function listGroupsPerhapsOn(array: string, sections: readonly StorageConfig[]): StorageConfig[] {
  if (sections.find(({ storage }) => storage === array)?.type !== 'iscsi') return []
  return sections.filter(({ type, shared, options }) => type === 'lvm' && shared && options.base === undefined)
}
