/**
 * The types of storage: properties in storage.cfg, contents, image formats, names of volumes. Source: pve-docs, chapter
 * "Proxmox VE Storage", and the API schema.
 *
 * The type decides how a disk is named and what it can do. On file storage a disk is `100/vm-100-disk-0.qcow2`, and has
 * snapshots only in the format qcow2. On thin LVM, ZFS and Ceph it is `vm-100-disk-0`, and the storage itself takes the
 * snapshots. A name with `base-` belongs to a template, and a linked clone's name may begin with that of its base.
 */
import { fail } from '../../base/fault.ts'
import type { StorageEntry, Volume } from '../../model/storages.ts'

/** How a type stores images. It decides about error texts and used space. */
type Layout = 'file' | 'lvm' | 'lvmthin' | 'zfs' | 'rbd' | 'iscsi' | 'pbs' | 'esxi'

interface TypeFacts {
  layout: Layout
  contents: string[]
  defaultContent: string[]
  required: string[]
  optional: string[]
  /** Every storage of this type is shared, whatever storage.cfg says. */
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

/** For the types that hold no containers unless `content` says so. */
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

/** Whether the property cannot be changed later. */
export const isFixed = (type: string, name: string) =>
  typeFacts(type).required.includes(name) || ['path', 'base'].includes(name)

/** The first format is the default one. */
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

const FILE_FOLDERS: Record<string, string> = {
  iso: 'template/iso',
  vztmpl: 'template/cache',
  backup: 'dump',
  snippets: 'snippets',
  import: 'import',
}

/** Where a file storage is mounted. */
export const mountPoint = (entry: StorageEntry) => String(entry.options.path ?? `/mnt/pve/${entry.storage}`)

export const contentFolder = (entry: StorageEntry, content: string): string =>
  `${mountPoint(entry)}/${FILE_FOLDERS[content] ?? 'images'}`

/** The path of a volume, as in `pvesm path`. */
export function volumePath(entry: StorageEntry, name: string): string {
  const layout = getLayout(entry)
  const image = stripBaseImage(name)

  if (layout === 'file') {
    const [, folder = '', rest = ''] = /^([a-z]+)\/(.+)$/.exec(name) ?? []
    const directory = FILE_FOLDERS[folder]
    return directory === undefined
      ? `${mountPoint(entry)}/images/${image}`
      : `${mountPoint(entry)}/${directory}/${rest}`
  }

  if (layout === 'zfs') return `/dev/zvol/${entry.options.pool}/${image}`
  if (layout === 'rbd') return `rbd:${entry.options.pool ?? 'rbd'}/${image}`
  if (layout === 'iscsi') return `/dev/disk/by-id/${name.replace(/^\d+\.\d+\.\d+\./, '')}`
  return `/dev/${entry.options.vgname}/${image}`
}

/** The name of a linked clone without its base: `102/base-102-disk-0.qcow2/112/vm-112-disk-0.qcow2`. */
export function stripBaseImage(name: string): string {
  const parts = name.split('/')
  if (parts.length === 4) return parts.slice(2).join('/')
  return parts.length === 2 && parts[0]?.startsWith('base-') ? (parts[1] ?? name) : name
}

/** The last part of a volume's name: `vm-100-disk-0.qcow2`. */
export const baseName = (name: string) => name.slice(name.lastIndexOf('/') + 1)

export interface VolumeName {
  content: Volume['content']
  format: string
  vmid?: number
}

const LAYOUT_NAMES_IN_ERRORS: Partial<Record<Layout, string>> = { file: 'directory', lvmthin: 'lvm', esxi: 'esxi' }

/** Throws `unable to parse directory volume name 'abc'`. */
export function parseVolumeName(entry: StorageEntry, name: string): VolumeName {
  const layout = getLayout(entry)
  const parsed = layout === 'file' ? parseFileName(name) : parseBlockName(layout, name)
  if (!parsed) throw fail(`unable to parse ${LAYOUT_NAMES_IN_ERRORS[layout] ?? layout} volume name '${name}'`)
  return parsed
}

function parseFileName(name: string): VolumeName | undefined {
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

  const [, vmid, archiveFormat] =
    /^vzdump-(?:qemu|lxc)-(\d+)-.+?\.((?:vma|tar)(?:\.(?:gz|lzo|zst))?|tgz)$/.exec(file) ?? []
  return archiveFormat === undefined ? undefined : { content: 'backup', format: archiveFormat, vmid: Number(vmid) }
}

function parseBlockName(layout: Layout, name: string): VolumeName | undefined {
  if (layout === 'iscsi') {
    return /^\d+\.\d+\.\d+\.\S+$/.test(name) ? { content: 'images', format: 'raw' } : undefined
  }

  if (layout === 'pbs') {
    const [, vmid] = /^backup\/(?:vm|ct|host)\/(\d+)\/.+$/.exec(name) ?? []
    return vmid === undefined ? undefined : { content: 'backup', format: 'pbs-vm', vmid: Number(vmid) }
  }

  const [, kind, vmid] = /^(?:base-\d+-[^\s/]+\/)?(vm|base|subvol|basevol)-(\d+)-[^\s/]+$/.exec(name) ?? []
  if (kind === undefined) return undefined

  if (kind === 'subvol' || kind === 'basevol') return { content: 'rootdir', format: 'subvol', vmid: Number(vmid) }
  return { content: 'images', format: name.endsWith('.qcow2') ? 'qcow2' : 'raw', vmid: Number(vmid) }
}

export type Feature = 'snapshot' | 'clone' | 'copy' | 'template' | 'resize' | 'rename'

/** Whether the storage supports the feature for this volume. */
export function hasFeature(
  entry: StorageEntry,
  volume: { name: string; format: string },
  feature: Feature,
  snapname?: string,
): boolean {
  const layout = getLayout(entry)
  const isBase = /(?:^|\/)base(?:vol)?-[^/]+$/.test(volume.name)
  if (layout === 'iscsi') return feature === 'copy' && !isBase

  const needsQcow2ForSnapshots = layout === 'file' || layout === 'lvm'
  const canSnapshot = !needsQcow2ForSnapshots || volume.format === 'qcow2'

  if (snapname !== undefined) {
    if (feature === 'clone') return layout === 'lvmthin' || layout === 'rbd'
    return canSnapshot && (feature !== 'copy' || layout !== 'zfs')
  }

  if (feature === 'copy') return true
  if (feature === 'clone') return isBase && layout !== 'lvm'
  if (isBase) return false
  if (feature === 'template') return layout !== 'lvm'
  return feature === 'snapshot' ? canSnapshot : true
}
