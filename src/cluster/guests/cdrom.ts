/**
 * Helpers for the CD-ROM drives of a VM. A drive is a key of the configuration, such as `ide2`, whose value names the
 * disc. Inserting an ISO image does not make the VM boot from it: the drive must also be in the option `boot`, as in
 * `order=scsi0;ide2`.
 */
import type { GuestConfig } from '../../proxmox/port.ts'
import { isDriversIso } from '../storage/iso.ts'
import { parseConfig } from './config/parse.ts'

/** Proxmox's name for an empty CD-ROM drive. */
export const noDisc = 'none'

/**
 * The disc in a CD-ROM drive: a volume id, `none`, or `cdrom` for the drive of the node. Undefined when the VM has no
 * such drive.
 */
export function discIn(config: Readonly<Record<string, string>>, key: string): string | undefined {
  return parseConfig(config).cdroms.find((drive) => drive.key === key)?.disc
}

/** The web interface uses ide2 first. A q35 machine does not support ide1 and ide3, so they come last. */
const cdromSlots = ['ide2', 'ide0', 'sata0', 'sata1', 'sata2', 'sata3', 'sata4', 'sata5', 'ide1', 'ide3']

export const findFreeCdromSlot = (config: Readonly<Record<string, string>>): string | undefined =>
  cdromSlots.find((key) => config[key] === undefined)

/** A VM boots only from the devices in its boot order. One without an order tries its CD-ROM drive anyway. */
export function isMissingFromBootOrder(config: GuestConfig, key: string, disc: string): boolean {
  const { bootOrder } = parseConfig(config)
  const mayBeBootable = disc !== noDisc && !isDriversIso(disc)
  return mayBeBootable && bootOrder.length > 0 && !bootOrder.includes(key)
}

/** The value of `boot` with this drive after the last disk, so that an installed system still boots first. */
export function bootOrderWith(config: GuestConfig, key: string): string {
  const { bootOrder, disks, hostPaths, devices } = parseConfig(config)
  const diskKeys = [...disks, ...hostPaths, ...devices].map((device) => device.key)

  const otherKeys = bootOrder.filter((bootKey) => bootKey !== key)
  const lastDiskIndex = otherKeys.findLastIndex((bootKey) => diskKeys.includes(bootKey))
  const position = lastDiskIndex < 0 ? otherKeys.length : lastDiskIndex + 1
  return `order=${otherKeys.toSpliced(position, 0, key).join(';')}`
}
