/**
 * Helpers for `vm cdrom`, which inserts and ejects a VM's discs.
 *
 * A CD-ROM drive is a configuration key such as `ide2`, whose value specifies the disc. Inserting an ISO image isn't
 * enough to boot from it: the drive must also be listed in the `boot` option, as in `order=scsi0;ide2`.
 */
import type { GuestConfig } from '../../proxmox/port.ts'
import { isDriversIso } from '../storage/iso.ts'
import { parseConfig } from './config/parse.ts'

/** Proxmox's name for an empty CD-ROM drive. */
export const noDisc = 'none'

/**
 * Returns the disc in a CD-ROM drive: a volume ID, `none`, or `cdrom` for the node's physical drive. Returns
 * `undefined` if the VM has no such drive.
 */
export function discIn(config: Readonly<Record<string, string>>, key: string): string | undefined {
  return parseConfig(config).cdroms.find((drive) => drive.key === key)?.disc
}

/**
 * Slots for a new drive, best first. The Proxmox UI starts with `ide2`, and q35 machines don't support `ide1` or
 * `ide3`.
 */
const cdromSlots = ['ide2', 'ide0', 'sata0', 'sata1', 'sata2', 'sata3', 'sata4', 'sata5', 'ide1', 'ide3']

export const findFreeCdromSlot = (config: Readonly<Record<string, string>>): string | undefined =>
  cdromSlots.find((key) => config[key] === undefined)

/**
 * Returns whether the disc may be bootable but its drive isn't in the VM's boot order, so the VM wouldn't boot from it.
 * A VM with no boot order tries its CD-ROM drive anyway.
 */
export function isMissingFromBootOrder(config: GuestConfig, key: string, disc: string): boolean {
  const { bootOrder } = parseConfig(config)
  const mayBeBootable = disc !== noDisc && !isDriversIso(disc)
  return mayBeBootable && bootOrder.length > 0 && !bootOrder.includes(key)
}

/**
 * Returns a `boot` value with this drive placed after the last disk, so that an installed system still boots first. For
 * example, `order=scsi0;net0` becomes `order=scsi0;ide2;net0`.
 */
export function bootOrderWith(config: GuestConfig, key: string): string {
  const { bootOrder, disks, hostPaths, devices } = parseConfig(config)
  // Physical disks (`hostPaths`) and passed-through devices can hold the installed system too.
  const diskKeys = [...disks, ...hostPaths, ...devices].map((device) => device.key)

  const otherKeys = bootOrder.filter((bootKey) => bootKey !== key)
  const lastDiskIndex = otherKeys.findLastIndex((bootKey) => diskKeys.includes(bootKey))
  const position = lastDiskIndex < 0 ? otherKeys.length : lastDiskIndex + 1
  return `order=${otherKeys.toSpliced(position, 0, key).join(';')}`
}
