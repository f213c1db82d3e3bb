/**
 * Drives and network cards in the configuration of a guest.
 *
 * Proxmox stores each device as one text under a key that names its slot, such as `scsi0:
 * local-lvm:vm-100-disk-0,size=32G` or `net0: virtio=BC:24:11:00:00:01,bridge=vmbr0`. The part before the first comma
 * of a drive is a volume, a path of the node, or a word such as `none`. The predicates here tell these apart.
 */
import { fail } from '../base/fault.ts'
import { parseProperties, printProperties } from '../base/properties.ts'
import { formatSize, parseSize } from '../base/sizes.ts'
import type { ConfigKeys } from './guests.ts'

export interface Drive {
  /** A volume id, `none`, `cdrom`, a path, or `STORAGE:GIB` for a new volume. */
  file: string
  options: Record<string, string>
}

export function parseDrive(value: string): Drive {
  const { file, volume, ...options } = parseProperties(value, 'file')
  return { file: volume ?? file ?? '', options }
}

export const printDrive = ({ file, options }: Drive) => printProperties(file, options)

/** The value for the configuration: this volume with the options of `drive`. */
export const driveValue = (file: string, size: number, { options }: Pick<Drive, 'options'>) =>
  printDrive({ file, options: { ...options, size: formatSize(size) } })

export const isCdrom = (drive: Drive) => drive.options.media === 'cdrom'

/** A CD-ROM drive without a volume: `none`, `cdrom` or nothing. */
export const isEmptyCdrom = (drive: Drive) => isCdrom(drive) && !drive.file.includes(':')

export const isCloudinit = ({ file }: Drive) => /[:/]vm-\d+-cloudinit(\.qcow2|\.raw)?$/.test(file)

/** In the order in which Proxmox processes them. */
const BUSES = { ide: 4, scsi: 31, virtio: 16, sata: 6, efidisk: 1, tpmstate: 1 }

const DRIVE_KEYS = Object.entries(BUSES).flatMap(([bus, count]) =>
  Array.from({ length: count }, (_, i) => `${bus}${i}`),
)

const DRIVES = new Set(DRIVE_KEYS)
export const isDriveKey = (key: string) => DRIVES.has(key)
export const isUnusedKey = (key: string) => /^unused\d+$/.test(key)
export const isNetKey = (key: string) => /^net\d+$/.test(key)
/** Volumes of a container. */
export const isMountKey = (key: string) => /^(?:rootfs|mp\d+)$/.test(key)

export interface DriveEntry {
  key: string
  drive: Drive
}

const entry = (keys: ConfigKeys, key: string): DriveEntry => ({ key, drive: parseDrive(String(keys[key])) })

/** The drives of a VM, without unused ones. */
export const listDrives = (keys: ConfigKeys): DriveEntry[] =>
  DRIVE_KEYS.filter((key) => keys[key] !== undefined).map((key) => entry(keys, key))

/** Volumes that were detached and kept. */
export const listUnusedDisks = (keys: ConfigKeys): DriveEntry[] =>
  Object.keys(keys)
    .filter(isUnusedKey)
    .map((key) => entry(keys, key))

export const listMounts = (keys: ConfigKeys): DriveEntry[] =>
  Object.keys(keys)
    .filter(isMountKey)
    .map((key) => entry(keys, key))

/** Drives and mount points with a volume of the guest: no CD-ROM image (but cloud-init), no path, no empty drive. */
export const listDisks = (keys: ConfigKeys): DriveEntry[] =>
  [...listDrives(keys), ...listMounts(keys)].filter(({ drive }) => isDisk(drive))

/** A disk or folder of the node. Its path can have a colon, like a volume id. */
export const isPath = ({ file }: Drive): boolean => file.startsWith('/')

export const isVolume = (drive: Drive): boolean => drive.file.includes(':') && !isPath(drive)

export const isMarkedShared = ({ options }: Drive): boolean => /^(1|on|yes|true)$/i.test(options.shared ?? '')

export const isDisk = (drive: Drive) => isVolume(drive) && (!isCdrom(drive) || isCloudinit(drive))

export const sizeOfDrive = (drive: Drive) => parseSize(drive.options.size)

export const listUsedStorages = (keys: ConfigKeys): string[] =>
  [...listDrives(keys), ...listMounts(keys)]
    .filter(({ drive }) => !isCdrom(drive))
    .flatMap(({ drive }) => /^([^/:]+):/.exec(drive.file)?.[1] ?? [])

/** Bytes of the disk that the guest boots from; 0 without one. */
export function bootDiskSize(keys: ConfigKeys): number {
  const order = /order=([^,]*)/.exec(String(keys.boot ?? ''))?.[1]?.split(';')
  const disk = (order ?? ['rootfs', ...listDrives(keys).map(({ key }) => key)])
    .filter((key) => keys[key] !== undefined && /^(scsi|virtio|ide|sata|rootfs)/.test(key))
    .map((key) => entry(keys, key).drive)
    .find((drive) => !isCdrom(drive))
  return disk ? sizeOfDrive(disk) : 0
}

/** The first disk, the first CD-ROM, the first network card. One blank if there is none of them. */
export function defaultBoot(keys: ConfigKeys): string {
  const drives = listDrives(keys).filter(({ key }) => !/^(efidisk|tpmstate)/.test(key))
  const disk = drives.find(({ drive }) => !isCdrom(drive))
  const cdrom = drives.find(({ drive }) => isCdrom(drive))
  const [net] = Object.keys(keys)
    .filter(isNetKey)
    .sort((a, b) => Number(a.slice(3)) - Number(b.slice(3)))
  const devices = [disk?.key, cdrom?.key, net].filter((key) => key !== undefined)
  return devices.length === 0 ? ' ' : `order=${devices.join(';')}`
}

interface Net {
  model: string
  mac?: string | undefined
  options: Record<string, string>
}

const MODELS =
  /^(virtio|e1000(-8254\dem|-82544gc)?|e1000e|i82551|i82557b|i82559er|ne2k_isa|ne2k_pci|pcnet|rtl8139|vmxnet3)$/

/** `virtio=BC:24:11:00:00:01,bridge=vmbr0`, `virtio,bridge=vmbr0` or `model=virtio,macaddr=…`. */
export function parseNet(value: string): Net {
  const { model, macaddr, ...rest } = parseProperties(value, 'model')
  const short = Object.keys(rest).find((key) => MODELS.test(key))
  const name = model ?? short
  if (name === undefined) throw fail(`unable to parse network options '${value}'`)
  const options = Object.fromEntries(Object.entries(rest).filter(([key]) => key !== short))
  return { model: name, mac: macaddr ?? (short && rest[short]), options }
}

export const printNet = ({ model, mac, options }: Net) =>
  printProperties(mac === undefined ? model : `${model}=${mac}`, options)
