/**
 * Checks a LUN (a disk that a storage array provides over iSCSI) before we create an LVM volume group on it.
 *
 * Proxmox uses an array in two layers: an iSCSI storage lists the LUNs, and an LVM storage specifies one of them as its
 * `base`. If that LUN has no LVM data yet, a request with `base` overwrites its beginning, even if the request later
 * fails. The API doesn't show what a LUN contains, or which LUN a volume group is on. So there are two cases:
 *
 * - If the volume group already exists, we add it without `base`, which doesn't write to any disk.
 * - Otherwise the user must agree to erase the LUN. Proxmox itself rejects a LUN that belongs to another group.
 *
 * A node doesn't list a LUN on which it has an active logical volume, so an existing group's LUN may be missing from
 * the list.
 */

import { UserError } from '../../core/errors.ts'
import { formatSize } from '../../core/values/args.ts'
import type { Proxmox, StorageConfig, VolumeGroup } from '../../proxmox/port.ts'
import { findPrivilegeToSeeVolumes } from './hidden-volumes.ts'
import type { StorageParams } from './storage-params.ts'

/** A LUN and what we know about its contents. */
export interface Lun {
  volid: string
  /** The size in bytes of the volume group if it exists, or else of the LUN. */
  size: number
  /**
   * `ours`: the volume group exists, so the LUN is left alone. `unproved`: the LUN may hold data, and will be erased.
   */
  holds: 'ours' | 'unproved'
}

export interface LunReaders {
  proxmox: Proxmox
  /** Must use the token that can make changes, because the read-only token always gets an empty list of LUNs. */
  volumes: Pick<Proxmox, 'storageContents' | 'permissions'>
}

/**
 * Checks that the LUN `base` can be used for the volume group `vg`, and reports whether that would erase it.
 * @throws UserError `no-such-base`, `no-such-lun`, `list-hidden`, `lun-in-use`, `vg-elsewhere`
 */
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

  // If the volume group exists, just make sure that it isn't on a local disk.
  const group = groups.find(({ name }) => name === vg)
  if (group) {
    const localDisk = findLocalDisk(group, await proxmox.hostDisks(node, false, options))
    if (localDisk !== undefined) throw new UserError('vg-elsewhere', { base, vg, node, disk: localDisk })
    return { volid: base, size: group.disks.reduce((sum, { size }) => sum + size, 0), holds: 'ours' }
  }

  const lun = luns.find(({ volid }) => volid === base)
  // Before reporting a missing LUN, check whether our token is even allowed to see LUNs.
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
 * Returns a local disk that the volume group is on, if any. A node's disk list excludes iSCSI LUNs, so a match means
 * that the group is local. If a local group such as `pve` were marked as shared, HA could start guests on nodes that
 * don't have their disks.
 */
function findLocalDisk(group: VolumeGroup, localDisks: readonly { devpath: string }[]): string | undefined {
  return group.disks.find(({ device }) => localDisks.some(({ devpath }) => devpath === device))?.device
}

/** Returns the parameters to send to Proxmox, which only include `base` if the LUN is meant to be erased. */
export function paramsForLun(params: StorageParams, lun: Pick<Lun, 'holds'> | undefined): StorageParams {
  const { base: _, ...withoutBase } = params
  return lun?.holds === 'unproved' ? params : withoutBase
}

/** Returns whether the storage is a volume group on one of the LUNs of the iSCSI storage `array`. */
export const isOnLunOf = (array: string, { options }: Pick<StorageConfig, 'options'>): boolean =>
  options.base?.startsWith(`${array}:`) === true

/** Returns the shared volume groups that have no `base`. They might be on `array`, but Proxmox can't tell us. */
export function listGroupsPerhapsOn(array: string, sections: readonly StorageConfig[]): StorageConfig[] {
  if (sections.find(({ storage }) => storage === array)?.type !== 'iscsi') return []
  return sections.filter(({ type, shared, options }) => type === 'lvm' && shared && options.base === undefined)
}
