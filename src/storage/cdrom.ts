import { type Drive, drivesOf, isCloudInit } from '../guests/guest.ts'

/** Proxmox's name for an empty CD-ROM drive. */
export const noDisc = 'none'

/** CD-ROM drives in which discs can be changed. */
export const discDrives = (config: Readonly<Record<string, string>>): Drive[] =>
  drivesOf(config).filter((drive) => drive.cdrom && !isCloudInit(drive))

/**
 * The disc in a CD-ROM drive: a volume id, `none`, or `cdrom` for the drive of the node. Undefined when the VM has no
 * such drive.
 */
export function discIn(config: Readonly<Record<string, string>>, key: string): string | undefined {
  const drive = discDrives(config).find((one) => one.key === key)
  return drive && (drive.volid ?? noDisc)
}

/** The web interface uses ide2 first. A q35 machine does not support ide1 and ide3, so they come last. */
const places = ['ide2', 'ide0', 'sata0', 'sata1', 'sata2', 'sata3', 'sata4', 'sata5', 'ide1', 'ide3']

/** A free slot for a new CD-ROM drive. */
export const freePlace = (config: Readonly<Record<string, string>>): string | undefined =>
  places.find((key) => config[key] === undefined)
