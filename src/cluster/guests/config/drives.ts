/**
 * Parses the drives in a guest's configuration: disks, mount points, CD-ROM drives and paths on the host node.
 *
 * The key alone doesn't determine the kind of drive. `scsi0: local-lvm:vm-100-disk-0,size=8G` is a storage volume,
 * identified by a volume ID (`volid`) of the form `STORAGE:NAME`. Under the same key, `/dev/sdb` would be a physical
 * disk and `local:iso/debian.iso,media=cdrom` a CD-ROM drive. Whether Proxmox can back up, migrate or delete a drive
 * depends on its kind, so callers switch on `kind`.
 */
import type { GuestConfig } from '../../../proxmox/port.ts'
import { entriesMatching, isOff, isOn, parseDiskSize, parseOptions, storageOfVolume } from './grammar.ts'

interface BaseDrive {
  /** The configuration key, such as `scsi0`, `ide2`, `rootfs` or `unused0`. */
  key: string
  /** All options other than the volume or path, such as `discard` or `mp`. */
  options: Readonly<Record<string, string>>
  /** The size from the `size` option, or `undefined` if the configuration doesn't specify it. */
  bytes: number | undefined
}

interface StorageBackedDrive extends BaseDrive {
  volid: string
  storage: string
}

/** An attached storage volume: a disk or mount point (`disk`), the UEFI variables (`efi`) or the TPM state (`tpm`). */
export interface Disk extends StorageBackedDrive {
  kind: 'disk' | 'efi' | 'tpm'
  isBackedUp: boolean
  /** Whether the guest's replication jobs include this disk. */
  allowsReplication: boolean
  /** Whether an admin has set `shared=1` to declare that the volume is available on every node. */
  isMarkedShared: boolean
}

/** A volume that has been detached from the guest but still holds its data. */
export interface UnusedDisk extends StorageBackedDrive {
  kind: 'unused'
}

/** A CD-ROM drive whose disc Proxmox generates from the VM's cloud-init settings on every start. */
export interface CloudInitDrive extends StorageBackedDrive {
  kind: 'cloud-init'
}

/** A disk or directory on the host node. Proxmox never deletes, resizes or snapshots it. */
export interface HostPath extends BaseDrive {
  kind: 'physical-disk' | 'bind-mount'
  path: string
  isBackedUp: boolean
  /** Whether an admin has set `shared=1` to declare that the path is available on every node. */
  isMarkedShared: boolean
}

/** A regular CD-ROM drive, whose disc can be changed. */
export interface CdromDrive extends BaseDrive {
  kind: 'cdrom'
  /** A volume ID, a path, `cdrom` for the node's physical drive, or `none` if the drive is empty. */
  disc: string
  /** The storage that holds the disc, or `undefined` if `disc` isn't a volume ID. */
  storage: string | undefined
}

export type VolumeDrive = Disk | UnusedDisk | CloudInitDrive
export type Drive = VolumeDrive | HostPath | CdromDrive

const driveKeyPattern = /^(?:(?:ide|sata|scsi|virtio|mp|unused)\d+|efidisk0|tpmstate0|rootfs)$/
/** Matches `local-lvm:cloudinit`, `local-lvm:vm-100-cloudinit` and `local:100/vm-100-cloudinit.qcow2`. */
const cloudInitVolumePattern = /(?::cloudinit|[:/]vm-\d+-cloudinit(?:\.(?:raw|qcow2|vmdk))?)$/
const firmwareKinds: Record<string, Disk['kind']> = { efidisk0: 'efi', tpmstate0: 'tpm' }

/** Returns whether the key is that of a container's drive. */
export const isMountKey = (key: string): boolean => /^(?:mp\d+|rootfs)$/.test(key)

export const parseDrives = (config: GuestConfig): Drive[] =>
  entriesMatching(config, driveKeyPattern).map(([key, value]) => parseDrive(key, value))

function parseDrive(key: string, value: string): Drive {
  // The volume or path usually comes first, without a name. If it has one, that is `file` or, for containers, `volume`.
  const { file, volume, ...options } = parseOptions(value, 'file')
  const source = file ?? volume ?? 'none'
  const storage = storageOfVolume(source)
  const drive = { key, options, bytes: parseDiskSize(options.size) }

  if (storage !== undefined) {
    if (key.startsWith('unused')) return { ...drive, kind: 'unused', volid: source, storage }
    if (cloudInitVolumePattern.test(source)) return { ...drive, kind: 'cloud-init', volid: source, storage }
  }

  const isCdrom = options.media === 'cdrom' || ['none', 'cdrom'].includes(source)
  if (isCdrom) return { ...drive, kind: 'cdrom', disc: source, storage }
  if (storage === undefined) return parseHostPath(drive, source)

  // By default, backups exclude a container's mount points and include all other disks.
  const isBackedUp = key.startsWith('mp') ? isOn(options.backup) : !isOff(options.backup)
  return {
    ...drive,
    kind: firmwareKinds[key] ?? 'disk',
    volid: source,
    storage,
    isBackedUp,
    allowsReplication: !isOff(options.replicate),
    isMarkedShared: isOn(options.shared),
  }
}

function parseHostPath(drive: BaseDrive, path: string): HostPath {
  const { key, options } = drive
  const common = { ...drive, path, isMarkedShared: isOn(options.shared) }
  if (!isMountKey(key)) return { ...common, kind: 'physical-disk', isBackedUp: !isOff(options.backup) }

  // A container backup includes a host path only if it is the root file system, regardless of the `backup` option.
  return { ...common, kind: path.startsWith('/dev/') ? 'physical-disk' : 'bind-mount', isBackedUp: key === 'rootfs' }
}

/** Returns the drive's volume ID, path or disc, as written in the configuration. */
export function sourceOf(drive: Drive): string {
  if ('volid' in drive) return drive.volid
  return drive.kind === 'cdrom' ? drive.disc : drive.path
}

/** Returns the disk's image format, based on its file extension. A volume that isn't a file is always `raw`. */
export const formatOf = ({ volid }: Pick<Disk, 'volid'>): string => /\.(qcow2|vmdk)$/.exec(volid)?.[1] ?? 'raw'
