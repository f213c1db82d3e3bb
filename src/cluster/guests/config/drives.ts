/**
 * Parses the drives in a guest's configuration: disks, mount points, CD-ROM drives and paths of the node.
 *
 * The key alone does not tell what a drive is. `scsi0: local-lvm:vm-100-disk-0,size=8G` is a volume, named by its
 * "volid" `STORAGE:NAME`. Under the same key, `/dev/sdb` is a physical disk, and `local:iso/debian.iso,media=cdrom` a
 * CD-ROM drive. The kind decides whether Proxmox can back it up, migrate it or delete it, so callers switch on `kind`.
 */
import type { GuestConfig } from '../../../proxmox/port.ts'
import { entriesMatching, isOff, isOn, parseDiskSize, parseOptions, storageOfVolume } from './grammar.ts'

interface AnyDrive {
  /** `scsi0`, `ide2`, `rootfs`, `unused0`. */
  key: string
  /** Everything after the volume or path, such as `discard` or `mp`. */
  options: Readonly<Record<string, string>>
  /** The size that the configuration states. It need not state one. */
  bytes: number | undefined
}

interface OnStorage extends AnyDrive {
  volid: string
  storage: string
}

/** An attached volume on a storage: a disk or mount point, the UEFI variables or the state of the TPM. */
export interface Disk extends OnStorage {
  kind: 'disk' | 'efi' | 'tpm'
  isBackedUp: boolean
  /** A replication job of the guest includes it. */
  allowsReplication: boolean
  /** Somebody has declared with `shared=1` that every node has it. */
  isMarkedShared: boolean
}

/** A detached volume, which keeps its data. */
export interface UnusedDisk extends OnStorage {
  kind: 'unused'
}

/** A CD-ROM drive whose disc Proxmox makes from the settings of the VM at each start. */
export interface CloudInitDrive extends OnStorage {
  kind: 'cloud-init'
}

/** A disk or folder of the node. Proxmox never deletes, resizes or snapshots it. */
export interface HostPath extends AnyDrive {
  kind: 'physical-disk' | 'bind-mount'
  path: string
  isBackedUp: boolean
  /** Somebody has declared with `shared=1` that every node has it. */
  isMarkedShared: boolean
}

/** A drive whose disc can be changed. */
export interface CdromDrive extends AnyDrive {
  kind: 'cdrom'
  /** A volume id, a path, `cdrom` for the drive of the node, or `none`. */
  disc: string
  /** Only a volume is on a storage. */
  storage: string | undefined
}

export type VolumeDrive = Disk | UnusedDisk | CloudInitDrive
export type Drive = VolumeDrive | HostPath | CdromDrive

const driveKeyPattern = /^(?:(?:ide|sata|scsi|virtio|mp|unused)\d+|efidisk0|tpmstate0|rootfs)$/
const mountKeyPattern = /^(?:mp\d+|rootfs)$/
const cloudInitVolumePattern = /(?::cloudinit|[:/]vm-\d+-cloudinit(?:\.(?:raw|qcow2|vmdk))?)$/
const firmwareKinds: Record<string, Disk['kind']> = { efidisk0: 'efi', tpmstate0: 'tpm' }

export const parseDrives = (config: GuestConfig): Drive[] =>
  entriesMatching(config, driveKeyPattern).map(([key, value]) => parseDrive(key, value))

function parseDrive(key: string, value: string): Drive {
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

  // By default a backup leaves out the mount points of a container and includes all other disks.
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

function parseHostPath(drive: AnyDrive, path: string): HostPath {
  const { key, options } = drive
  const common = { ...drive, path, isMarkedShared: isOn(options.shared) }
  if (!mountKeyPattern.test(key)) return { ...common, kind: 'physical-disk', isBackedUp: !isOff(options.backup) }

  // A backup of a container has its root file system and its volumes, whatever `backup` says of other mount points.
  return { ...common, kind: path.startsWith('/dev/') ? 'physical-disk' : 'bind-mount', isBackedUp: key === 'rootfs' }
}

/** The volume id, path or disc, as the configuration names it. */
export function sourceOf(drive: Drive): string {
  if ('volid' in drive) return drive.volid
  return drive.kind === 'cdrom' ? drive.disc : drive.path
}

/** The image format. Only a file can have another one than raw, and its name ends with it. */
export const formatOf = ({ volid }: Pick<Disk, 'volid'>): string => /\.(qcow2|vmdk)$/.exec(volid)?.[1] ?? 'raw'
