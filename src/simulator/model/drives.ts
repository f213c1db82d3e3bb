/**
 * Parses, formats and classifies the drives and network cards in a simulated guest's configuration.
 *
 * Proxmox stores each device as a string, under a key that names its slot:
 *
 *     scsi0: local-lvm:vm-100-disk-0,size=32G
 *     net0: virtio=BC:24:11:00:00:01,bridge=vmbr0
 *
 * The part of a drive before the first comma is a volume, a path on the node, or a keyword such as `none`. The
 * predicates in this file tell these apart.
 */
import { fail } from '../base/fault.ts'
import { parseProperties, printProperties } from '../base/properties.ts'
import { formatSize, parseSize } from '../base/sizes.ts'
import type { ConfigKeys } from './guests.ts'

export interface Drive {
  /** A volume ID, `none`, `cdrom`, a path, or `STORAGE:GIB` to request a new volume. */
  file: string
  options: Record<string, string>
}

export function parseDrive(value: string): Drive {
  // The first value may also be named: `file=…` in a VM's drive, and `volume=…` in a container's mount point.
  const { file, volume, ...options } = parseProperties(value, 'file')
  return { file: volume ?? file ?? '', options }
}

export const printDrive = ({ file, options }: Drive) => printProperties(file, options)

/** Builds the configuration value for the volume `file` with the given size, keeping a drive's other options. */
export const driveValue = (file: string, size: number, { options }: Pick<Drive, 'options'>) =>
  printDrive({ file, options: { ...options, size: formatSize(size) } })

export const isCdrom = (drive: Drive) => drive.options.media === 'cdrom'

/** Returns whether this is a CD-ROM drive without a volume, such as `none` or `cdrom`. */
export const isEmptyCdrom = (drive: Drive) => isCdrom(drive) && !drive.file.includes(':')

export const isCloudinit = ({ file }: Drive) => /[:/]vm-\d+-cloudinit(\.qcow2|\.raw)?$/.test(file)

/** The number of slots on each bus, in the order in which Proxmox processes them. */
const BUSES = { ide: 4, scsi: 31, virtio: 16, sata: 6, efidisk: 1, tpmstate: 1 }

const DRIVE_KEYS = Object.entries(BUSES).flatMap(([bus, count]) =>
  Array.from({ length: count }, (_, i) => `${bus}${i}`),
)

const DRIVES = new Set(DRIVE_KEYS)
export const isDriveKey = (key: string) => DRIVES.has(key)
export const isUnusedKey = (key: string) => /^unused\d+$/.test(key)
export const isNetKey = (key: string) => /^net\d+$/.test(key)
/** Returns whether the key is a container's root file system or one of its mount points. */
export const isMountKey = (key: string) => /^(?:rootfs|mp\d+)$/.test(key)

export interface DriveEntry {
  key: string
  drive: Drive
}

const readDriveEntry = (keys: ConfigKeys, key: string): DriveEntry => ({ key, drive: parseDrive(String(keys[key])) })

/** Returns a VM's attached drives, including CD-ROM drives. */
export const listDrives = (keys: ConfigKeys): DriveEntry[] =>
  DRIVE_KEYS.filter((key) => keys[key] !== undefined).map((key) => readDriveEntry(keys, key))

/** Returns the volumes that were detached from the guest but not deleted. */
export const listUnusedDisks = (keys: ConfigKeys): DriveEntry[] =>
  Object.keys(keys)
    .filter(isUnusedKey)
    .map((key) => readDriveEntry(keys, key))

export const listMounts = (keys: ConfigKeys): DriveEntry[] =>
  Object.keys(keys)
    .filter(isMountKey)
    .map((key) => readDriveEntry(keys, key))

/**
 * Returns the drives and mount points that are backed by a volume, including cloud-init drives. Excludes CD-ROM images,
 * paths on the node and empty drives.
 */
export const listDisks = (keys: ConfigKeys): DriveEntry[] =>
  [...listDrives(keys), ...listMounts(keys)].filter(({ drive }) => isDisk(drive))

/** Returns whether the drive is a device or directory of the node. Like a volume ID, its path can contain a colon. */
export const isPath = ({ file }: Drive): boolean => file.startsWith('/')

export const isVolume = (drive: Drive): boolean => drive.file.includes(':') && !isPath(drive)

/** Returns whether the drive has `shared=1`, the user's promise that it is available on every node. */
export const isMarkedShared = ({ options }: Drive): boolean => /^(1|on|yes|true)$/i.test(options.shared ?? '')

export const isDisk = (drive: Drive) => isVolume(drive) && (!isCdrom(drive) || isCloudinit(drive))

export const sizeOfDrive = (drive: Drive) => parseSize(drive.options.size)

/** Returns the storage of each volume that the guest has attached, ignoring CD-ROM drives. May contain duplicates. */
export const listUsedStorages = (keys: ConfigKeys): string[] =>
  [...listDrives(keys), ...listMounts(keys)]
    .filter(({ drive }) => !isCdrom(drive))
    .flatMap(({ drive }) => /^([^/:]+):/.exec(drive.file)?.[1] ?? [])

/** Returns the size in bytes of the disk that the guest boots from, or 0 if there is none. */
export function bootDiskSize(keys: ConfigKeys): number {
  // The `boot` option looks like `order=scsi0;ide2;net0`.
  const order = /order=([^,]*)/.exec(String(keys.boot ?? ''))?.[1]?.split(';')
  const disk = (order ?? ['rootfs', ...listDrives(keys).map(({ key }) => key)])
    .filter((key) => keys[key] !== undefined && /^(scsi|virtio|ide|sata|rootfs)/.test(key))
    .map((key) => readDriveEntry(keys, key).drive)
    .find((drive) => !isCdrom(drive))
  return disk ? sizeOfDrive(disk) : 0
}

/**
 * Returns the default `boot` option, which lists the first disk, the first CD-ROM and the first network card. Returns a
 * single space if the guest has none of these.
 */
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

/**
 * Parses a network card in any of the forms `virtio=BC:24:11:00:00:01,bridge=vmbr0`, `virtio,bridge=vmbr0` and
 * `model=virtio,macaddr=…`.
 */
export function parseNet(value: string): Net {
  const { model, macaddr, ...rest } = parseProperties(value, 'model')
  const modelKey = Object.keys(rest).find((key) => MODELS.test(key))
  const name = model ?? modelKey
  if (name === undefined) throw fail(`unable to parse network options '${value}'`)
  const options = Object.fromEntries(Object.entries(rest).filter(([key]) => key !== modelKey))
  return { model: name, mac: macaddr ?? (modelKey && rest[modelKey]), options }
}

export const printNet = ({ model, mac, options }: Net) =>
  printProperties(mac === undefined ? model : `${model}=${mac}`, options)
