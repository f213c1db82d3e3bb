/**
 * Describes each Proxmox storage type for the simulator: its properties in `storage.cfg`, the content and image formats
 * that it can hold, and how its volumes are named. Based on the API schema and the chapter "Proxmox VE Storage" of
 * pve-docs.
 *
 * The type determines a disk's name and features. On file storage a disk is called `100/vm-100-disk-0.qcow2`, and only
 * the qcow2 format supports snapshots. On thin LVM, ZFS and Ceph it is called `vm-100-disk-0`, and the storage itself
 * takes the snapshots. A name with `base-` belongs to a template, and a linked clone's name may start with the name of
 * its base image.
 */
import { fail } from '../../base/fault.ts'
import type { StorageEntry, Volume } from '../../model/storages.ts'

/** The way in which a storage type stores images. It determines error messages and how used space is counted. */
type Layout = 'file' | 'lvm' | 'lvmthin' | 'zfs' | 'rbd' | 'iscsi' | 'pbs' | 'esxi'

interface TypeFacts {
  layout: Layout
  /** The kinds of content that the type can hold. */
  contents: string[]
  defaultContent: string[]
  /** The `storage.cfg` properties that must be given when the storage is added. */
  required: string[]
  optional: string[]
  /** Set if every storage of this type is shared, regardless of `storage.cfg`. */
  shared?: true | undefined
}

const FILE_CONTENTS = ['images', 'rootdir', 'vztmpl', 'iso', 'backup', 'snippets', 'import', 'none']
const GUEST_CONTENTS = ['images', 'rootdir', 'none']
const COMMON_OPTIONS = ['nodes', 'disable', 'content', 'bwlimit']
const FILE_OPTIONS = [
  'format',
  'mkdir',
  'create-base-path',
  'create-subdirs',
  'content-dirs',
  'prune-backups',
  'maxfiles',
  'max-protected-backups',
  'preallocation',
  'snapshot-as-volume-chain',
]

type Properties = Pick<TypeFacts, 'required' | 'optional' | 'shared'>

const fileType = ({ required, optional, shared }: Properties): TypeFacts => ({
  layout: 'file',
  contents: FILE_CONTENTS,
  defaultContent: ['images', 'rootdir'],
  required,
  optional: [...FILE_OPTIONS, ...optional],
  shared,
})

const blockType = (layout: Layout, properties: Properties): TypeFacts => ({
  layout,
  contents: GUEST_CONTENTS,
  defaultContent: ['images', 'rootdir'],
  ...properties,
})

/** Adapts a type so that by default it holds only VM disks (`images`) and no containers (`rootdir`). */
const withImagesOnly = (facts: TypeFacts): TypeFacts => ({ ...facts, defaultContent: ['images'] })

const MOUNT_OPTIONS = ['path', 'options']
const CEPH_OPTIONS = ['pool', 'monhost', 'username', 'keyring', 'krbd', 'namespace', 'data-pool']

const ISCSI: TypeFacts = {
  ...blockType('iscsi', { required: ['portal', 'target'], optional: [], shared: true }),
  contents: ['images', 'none'],
  defaultContent: ['images'],
}

const TYPES: Record<string, TypeFacts> = {
  dir: fileType({ required: ['path'], optional: ['shared', 'is_mountpoint'] }),
  btrfs: fileType({ required: ['path'], optional: ['is_mountpoint', 'nocow'] }),
  nfs: withImagesOnly(fileType({ required: ['server', 'export'], optional: MOUNT_OPTIONS, shared: true })),
  cifs: withImagesOnly(
    fileType({
      required: ['server', 'share'],
      optional: [...MOUNT_OPTIONS, 'subdir', 'username', 'password', 'domain', 'smbversion'],
      shared: true,
    }),
  ),
  cephfs: {
    ...fileType({ required: [], optional: ['path', 'monhost', 'username', 'fuse', 'fs-name', 'subdir', 'keyring'] }),
    contents: ['vztmpl', 'iso', 'backup', 'snippets', 'import', 'none'],
    defaultContent: ['backup'],
    shared: true,
  },
  lvm: withImagesOnly(
    blockType('lvm', {
      required: ['vgname'],
      optional: ['base', 'shared', 'saferemove', 'saferemove_throughput', 'tagged_only', 'snapshot-as-volume-chain'],
    }),
  ),
  lvmthin: blockType('lvmthin', { required: ['thinpool', 'vgname'], optional: [] }),
  zfspool: blockType('zfs', { required: ['pool'], optional: ['blocksize', 'sparse', 'mountpoint'] }),
  zfs: withImagesOnly(
    blockType('zfs', {
      required: ['iscsiprovider', 'portal', 'pool', 'target', 'blocksize'],
      optional: ['sparse', 'nowritecache'],
      shared: true,
    }),
  ),
  rbd: withImagesOnly(blockType('rbd', { required: [], optional: CEPH_OPTIONS, shared: true })),
  iscsi: ISCSI,
  iscsidirect: ISCSI,
  pbs: {
    layout: 'pbs',
    contents: ['backup', 'none'],
    defaultContent: ['backup'],
    required: ['server', 'datastore'],
    optional: [
      'username',
      'password',
      'fingerprint',
      'namespace',
      'port',
      'encryption-key',
      'master-pubkey',
      'prune-backups',
      'max-protected-backups',
      'maxfiles',
    ],
    shared: true,
  },
  esxi: {
    layout: 'esxi',
    contents: ['import'],
    defaultContent: ['import'],
    required: ['server', 'username', 'password'],
    optional: ['skip-cert-verification', 'port'],
  },
}

export function typeFacts(type: string): TypeFacts {
  const facts = TYPES[type]
  if (!facts) throw fail(`unknown section type '${type}'`)
  return facts
}

export const getLayout = (entry: StorageEntry): Layout => typeFacts(entry.type).layout

export const isShared = (entry: StorageEntry) => entry.shared || typeFacts(entry.type).shared === true

export const takesProperty = (type: string, name: string) =>
  COMMON_OPTIONS.includes(name) || typeFacts(type).required.includes(name) || typeFacts(type).optional.includes(name)

/** Returns whether the property can't be changed after the storage has been added. */
export const isFixed = (type: string, name: string) =>
  typeFacts(type).required.includes(name) || ['path', 'base'].includes(name)

/** Returns the disk image formats that the storage supports, with its default format first. */
export function imageFormats(entry: StorageEntry): string[] {
  const layout = getLayout(entry)
  if (layout === 'file') {
    const preferred = entry.options.format
    const all = entry.type === 'btrfs' ? ['raw', 'subvol', 'qcow2', 'vmdk'] : ['raw', 'qcow2', 'vmdk', 'subvol']
    return preferred === undefined ? all : [String(preferred), ...all.filter((format) => format !== preferred)]
  }
  if (layout === 'zfs') return ['raw', 'subvol']
  if (layout === 'lvm' && Number(entry.options['snapshot-as-volume-chain'] ?? 0) === 1) return ['raw', 'qcow2']
  return ['raw']
}

/** The directory of each content type on a file storage. Guest disks are in `images`. */
const FILE_FOLDERS: Record<string, string> = {
  iso: 'template/iso',
  vztmpl: 'template/cache',
  backup: 'dump',
  snippets: 'snippets',
  import: 'import',
}

/** Returns the directory at which a file storage is mounted. */
export const mountPoint = (entry: StorageEntry) => String(entry.options.path ?? `/mnt/pve/${entry.storage}`)

export const contentFolder = (entry: StorageEntry, content: string): string =>
  `${mountPoint(entry)}/${FILE_FOLDERS[content] ?? 'images'}`

/** Returns the file or device path of a volume, like `pvesm path` does. */
export function volumePath(entry: StorageEntry, name: string): string {
  const layout = getLayout(entry)
  const image = stripBaseImage(name)

  if (layout === 'file') {
    // A name such as `iso/debian.iso` starts with its content type, while a disk's name starts with a VMID.
    const [, folder = '', rest = ''] = /^([a-z]+)\/(.+)$/.exec(name) ?? []
    const directory = FILE_FOLDERS[folder]
    return directory === undefined
      ? `${mountPoint(entry)}/images/${image}`
      : `${mountPoint(entry)}/${directory}/${rest}`
  }

  if (layout === 'zfs') return `/dev/zvol/${entry.options.pool}/${image}`
  if (layout === 'rbd') return `rbd:${entry.options.pool ?? 'rbd'}/${image}`
  // Drop the SCSI address, such as `0.0.1.`, from the start of the LUN's name.
  if (layout === 'iscsi') return `/dev/disk/by-id/${name.replace(/^\d+\.\d+\.\d+\./, '')}`
  return `/dev/${entry.options.vgname}/${image}`
}

/**
 * Removes the base image from a linked clone's name, and returns other names unchanged. For example:
 * - `102/base-102-disk-0.qcow2/112/vm-112-disk-0.qcow2` becomes `112/vm-112-disk-0.qcow2`.
 * - `base-102-disk-0/vm-112-disk-0` becomes `vm-112-disk-0`.
 */
export function stripBaseImage(name: string): string {
  const parts = name.split('/')
  if (parts.length === 4) return parts.slice(2).join('/')
  return parts.length === 2 && parts[0]?.startsWith('base-') ? (parts[1] ?? name) : name
}

/** Returns the last path segment of a volume's name, such as `vm-100-disk-0.qcow2`. */
export const baseName = (name: string) => name.slice(name.lastIndexOf('/') + 1)

/** What a volume's name reveals about the volume. `vmid` is the guest that owns it, if any. */
export interface VolumeName {
  content: Volume['content']
  format: string
  vmid?: number
}

const LAYOUT_NAMES_IN_ERRORS: Partial<Record<Layout, string>> = { file: 'directory', lvmthin: 'lvm', esxi: 'esxi' }

/** Parses a volume name. Throws an error such as `unable to parse directory volume name 'abc'` if it is invalid. */
export function parseVolumeName(entry: StorageEntry, name: string): VolumeName {
  const layout = getLayout(entry)
  const parsed = layout === 'file' ? parseFileName(name) : parseBlockName(layout, name)
  if (!parsed) throw fail(`unable to parse ${LAYOUT_NAMES_IN_ERRORS[layout] ?? layout} volume name '${name}'`)
  return parsed
}

function parseFileName(name: string): VolumeName | undefined {
  // Matches a disk such as `100/vm-100-disk-0.qcow2`, optionally preceded by the base image of a linked clone.
  const [, ownerId, format] = /^(?:\d+\/[^/]+\/)?(\d+)\/[^/]+\.(raw|qcow2|vmdk|subvol)$/.exec(name) ?? []
  if (ownerId !== undefined && format !== undefined) return { content: 'images', format, vmid: Number(ownerId) }

  const [, folder, file = ''] = /^(iso|vztmpl|backup|snippets|import)\/([^/]+)$/.exec(name) ?? []
  if (folder === 'iso') return /\.(iso|img)$/i.test(file) ? { content: 'iso', format: 'iso' } : undefined
  if (folder === 'vztmpl') {
    const [, compression] = /\.tar\.(gz|xz|zst|bz2)$/i.exec(file) ?? []
    return compression === undefined ? undefined : { content: 'vztmpl', format: `t${compression.toLowerCase()}` }
  }
  if (folder === 'snippets') return { content: 'snippets', format: 'snippet' }
  if (folder === 'import') {
    const [, kind] = /\.(ova|ovf|qcow2|raw|vmdk)$/.exec(file) ?? []
    return kind === undefined ? undefined : { content: 'import', format: kind }
  }
  if (folder !== 'backup') return undefined

  // Matches a backup such as `vzdump-qemu-100-2026_12_17-07_26_12.vma.zst`.
  const [, vmid, archiveFormat] =
    /^vzdump-(?:qemu|lxc)-(\d+)-.+?\.((?:vma|tar)(?:\.(?:gz|lzo|zst))?|tgz)$/.exec(file) ?? []
  return archiveFormat === undefined ? undefined : { content: 'backup', format: archiveFormat, vmid: Number(vmid) }
}

function parseBlockName(layout: Layout, name: string): VolumeName | undefined {
  if (layout === 'iscsi') {
    return /^\d+\.\d+\.\d+\.\S+$/.test(name) ? { content: 'images', format: 'raw' } : undefined
  }

  if (layout === 'pbs') {
    // Matches `backup/vm/100/2026-12-17T07:26:12Z`.
    const [, vmid] = /^backup\/(?:vm|ct|host)\/(\d+)\/.+$/.exec(name) ?? []
    return vmid === undefined ? undefined : { content: 'backup', format: 'pbs-vm', vmid: Number(vmid) }
  }

  // Matches `vm-100-disk-0`, or a linked clone such as `base-102-disk-0/vm-112-disk-0`.
  const [, kind, vmid] = /^(?:base-\d+-[^\s/]+\/)?(vm|base|subvol|basevol)-(\d+)-[^\s/]+$/.exec(name) ?? []
  if (kind === undefined) return undefined

  if (kind === 'subvol' || kind === 'basevol') return { content: 'rootdir', format: 'subvol', vmid: Number(vmid) }
  return { content: 'images', format: name.endsWith('.qcow2') ? 'qcow2' : 'raw', vmid: Number(vmid) }
}

export type Feature = 'snapshot' | 'clone' | 'copy' | 'template' | 'resize' | 'rename'

/**
 * Returns whether the storage supports the feature for this volume, or for its snapshot `snapname` if given. `clone`
 * means a linked clone, and `copy` a full one.
 */
export function hasFeature(
  entry: StorageEntry,
  volume: { name: string; format: string },
  feature: Feature,
  snapname?: string,
): boolean {
  const layout = getLayout(entry)
  // A base image is a template's disk, such as `base-102-disk-0` or `basevol-102-disk-0`.
  const isBase = /(?:^|\/)base(?:vol)?-[^/]+$/.test(volume.name)
  if (layout === 'iscsi') return feature === 'copy' && !isBase

  const needsQcow2ForSnapshots = layout === 'file' || layout === 'lvm'
  const canSnapshot = !needsQcow2ForSnapshots || volume.format === 'qcow2'

  // From a snapshot, only thin LVM and Ceph can make a linked clone, and ZFS can't make a full copy.
  if (snapname !== undefined) {
    if (feature === 'clone') return layout === 'lvmthin' || layout === 'rbd'
    return canSnapshot && (feature !== 'copy' || layout !== 'zfs')
  }

  // Any volume can be copied. Apart from that, a base image only supports linked clones. Thick LVM has no base images.
  if (feature === 'copy') return true
  if (feature === 'clone') return isBase && layout !== 'lvm'
  if (isBase) return false
  if (feature === 'template') return layout !== 'lvm'
  return feature === 'snapshot' ? canSnapshot : true
}
