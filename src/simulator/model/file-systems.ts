/**
 * Simulates the file systems inside guests, so that the guest agent and the statistics can report disk usage. The
 * numbers are made up: by default a guest has one file system that is 30% full.
 */

import { GIB } from '../base/sizes.ts'
import { isCdrom, listDisks, sizeOfDrive } from './drives.ts'
import type { GuestConfig } from './guests.ts'
import type { SimCluster } from './model.ts'

export interface GuestFileSystem {
  mountpoint: string
  /** The device name inside the guest, such as `sda1`. */
  device: string
  type: string
  /** The configuration key of its disk, such as `scsi0`. */
  drive: string
  usedBytes: number
  /** In a VM, this doesn't change when the disk is enlarged. */
  totalBytes: number
}

const USUAL_USED_SHARE = 0.3
/** The size that Proxmox shows for a container without a disk limit. */
const UNLIMITED_BYTES = 4 * GIB

/**
 * Returns the file systems that were set for the guest, or else a single default one on its boot disk. A VM that runs
 * from a CD has none, as in our recordings of a real cluster.
 */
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

/**
 * Returns the usage that Proxmox reports as `disk` for a running guest. It is 0 for a VM, which Proxmox can't see into.
 */
export const reportedDiskBytes = (guest: GuestConfig): number =>
  guest.type === 'lxc' ? (listFileSystems(guest)[0]?.usedBytes ?? 0) : 0

/** Sets how full the guest's first file system is, as a fraction from 0 to 1. */
export function fillFileSystem(sim: SimCluster, vmid: number, usedShare: number): void {
  // Standalone nodes each have their own configuration, so the VMID may match more than one guest.
  const guests = sim.nodes.flatMap(({ config }) => config.guests.get(vmid) ?? [])
  if (guests.length === 0) throw new RangeError(`no guest ${vmid}`)

  for (const guest of guests) {
    // Proxmox grows a container's file system along with its disk, so derive the size from the disk again.
    if (guest.type === 'lxc') delete guest.fileSystems

    const [first, ...others] = listFileSystems(guest)
    if (!first) throw new RangeError(`guest ${vmid} has no disk`)
    guest.fileSystems = [{ ...first, usedBytes: Math.floor(first.totalBytes * usedShare) }, ...others]
  }
}
