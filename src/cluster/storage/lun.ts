/**
 * Checks a LUN, a disk that a storage array offers over iSCSI, before an LVM volume group is created on it.
 *
 * Proxmox uses an array in two layers: an iSCSI storage lists the LUNs, and an LVM storage names one of them as its
 * `base`. Creating that overwrites the start of a LUN that has no LVM yet, and the API cannot show that a LUN is empty.
 * So a LUN that seems to hold another volume group is refused, and one that shows nothing is only `unproved`, never
 * known to be empty.
 */
import { UserError } from '../../core/errors.ts'
import { formatSize } from '../../core/values/args.ts'
import type { Proxmox, StorageConfig, Volume, VolumeGroup } from '../../proxmox/port.ts'

/** A LUN, and what is known about its contents. */
export interface Lun {
  volid: string
  size: number
  /** `ours`: it contains the volume group of that name. `unproved`: it may contain data. */
  holds: 'ours' | 'unproved'
}

/** LVM reserves some space and rounds down to extents of 4 MiB. */
const reservedBytes = 16 * 1024 ** 2

/**
 * Checks a LUN before a volume group is created on it. Proxmox shows existing volume groups, but no file systems. On a
 * LUN without LVM it overwrites the first sector, even if the volume group cannot be created afterwards.
 * @throws UserError `no-such-base`, `no-such-lun`, `lun-in-use`, `vg-elsewhere`, `lun-of-another`
 */
export async function inspectLun(
  proxmox: Proxmox,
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
    proxmox.storageContents(node, baseStorage, undefined, options),
    proxmox.volumeGroups(node, options),
  ])
  const lun = luns.find(({ volid }) => volid === base)
  if (!lun) {
    const available = luns.map(({ volid, size }) => `${volid} (${formatSize(size)})`).join(', ')
    throw new UserError('no-such-lun', { base, array: baseStorage, luns: available || '-' })
  }
  return { volid: base, size: lun.size, holds: identifyContents(lun, luns, groups, vg) }
}

/** Proxmox does not say on which LUN a volume group is, so it is recognized by its size. */
function identifyContents(
  lun: Volume,
  luns: readonly Volume[],
  groups: readonly VolumeGroup[],
  vg: string,
): Lun['holds'] {
  const fitsLun = ({ disks }: VolumeGroup) => {
    const spareBytes = lun.size - (disks[0]?.size ?? 0)
    return disks.length === 1 && spareBytes >= 0 && spareBytes <= reservedBytes
  }
  const hasUniqueSize = luns.filter(({ size }) => Math.abs(size - lun.size) <= reservedBytes).length === 1
  const values = { base: lun.volid, size: formatSize(lun.size), vg }

  const namedGroup = groups.find(({ name }) => name === vg)
  if (namedGroup) {
    if (fitsLun(namedGroup) && hasUniqueSize) return 'ours'
    throw new UserError('vg-elsewhere', values)
  }

  const otherGroup = groups.find(fitsLun)
  if (otherGroup) throw new UserError('lun-of-another', { ...values, other: otherGroup.name })
  return 'unproved'
}

/** Whether this storage is a volume group on a LUN of the iSCSI storage `array`. */
export const isOnLunOf = (array: string, { options }: Pick<StorageConfig, 'options'>): boolean =>
  options.base?.startsWith(`${array}:`) === true
