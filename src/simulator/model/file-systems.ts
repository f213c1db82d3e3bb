/** The file systems inside guests. Their figures are invented. */

import { GIB } from '../base/sizes.ts'
import { isCdrom, listDisks, sizeOfDrive } from './drives.ts'
import type { GuestConfig } from './guests.ts'
import type { SimCluster } from './model.ts'

export interface GuestFileSystem {
  mountpoint: string
  /** As the guest's system names it, such as `sda1`. */
  device: string
  type: string
  /** The key of its disk in the configuration. */
  drive: string
  usedBytes: number
  /** In a VM it stays as it is when the disk grows. */
  totalBytes: number
}

const USUAL_USED_SHARE = 0.3
/** Proxmox shows this size for a container without a limit. */
const UNLIMITED_BYTES = 4 * GIB

/** Unless the guest was given others, it has one file system on its boot disk. A VM that runs from a CD has none, as recorded. */
export function listFileSystems({ fileSystems, keys }: GuestConfig): GuestFileSystem[] {
  if (fileSystems) return fileSystems

  const bootOrder = /order=([^,]*)/.exec(String(keys.boot))?.[1]?.split(';')
  const isBootable = (key: string): boolean => bootOrder?.includes(key) ?? /^(scsi|virtio|ide|sata|rootfs)/.test(key)
  const disk = listDisks(keys).find(({ key, drive }) => isBootable(key) && !isCdrom(drive))
  if (!disk) return []

  const totalBytes = sizeOfDrive(disk.drive) || UNLIMITED_BYTES
  const figures = { drive: disk.key, usedBytes: Math.round(totalBytes * USUAL_USED_SHARE), totalBytes }
  const isWindows = String(keys.ostype).startsWith('w')
  if (isWindows) return [{ ...figures, mountpoint: 'C:\\', device: '\\\\?\\Volume{1}\\', type: 'NTFS' }]
  return [{ ...figures, mountpoint: '/', device: disk.key.startsWith('virtio') ? 'vda1' : 'sda1', type: 'ext4' }]
}

/** What Proxmox reports as `disk` while a guest runs. It cannot look into a VM. */
export const reportedDiskBytes = (guest: GuestConfig): number =>
  guest.type === 'lxc' ? (listFileSystems(guest)[0]?.usedBytes ?? 0) : 0

/** Fills or empties the first file system of a guest, to a share from 0 to 1. */
export function fillFileSystem(sim: SimCluster, vmid: number, usedShare: number): void {
  const guests = sim.nodes.flatMap(({ config }) => config.guests.get(vmid) ?? [])
  if (guests.length === 0) throw new RangeError(`no guest ${vmid}`)

  for (const guest of guests) {
    // Proxmox grows the file system of a container together with its disk.
    if (guest.type === 'lxc') delete guest.fileSystems

    const [first, ...others] = listFileSystems(guest)
    if (!first) throw new RangeError(`guest ${vmid} has no disk`)
    guest.fileSystems = [{ ...first, usedBytes: Math.floor(first.totalBytes * usedShare) }, ...others]
  }
}
