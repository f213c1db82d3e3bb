/**
 * Defines the storage types that Quorum can add, and converts the arguments of `storage add` to Proxmox API parameters.
 *
 * Each type uses different parameters to locate its data: `server` and `export` for NFS, or `vgname` and `thinpool` for
 * thin LVM. They are listed in `argsByType`, which drives the command's form, the API request and the comparison of
 * storages. A storage's `content` is the kinds of volume that it may hold, such as `iso`, or `images` for VM disks.
 */
import { UserError } from '../../core/errors.ts'
import { findAnyNode } from '../../core/guests/find.ts'
import { quoteForShell, shellOptions } from '../../core/shell.ts'
import { sharingSupport } from './storage-features.ts'
import { isCephType } from './storage-types.ts'

export const storageTypes = [
  'nfs',
  'cifs',
  'iscsi',
  'lvm',
  'lvmthin',
  'zfspool',
  'dir',
  'rbd',
  'cephfs',
  'pbs',
] as const
export type StorageType = (typeof storageTypes)[number]

/** The kinds of volume, as Proxmox names them. */
export const volumeTypes = ['iso', 'vztmpl', 'import', 'backup', 'snippets', 'images', 'rootdir'] as const
/**
 * The values of `content`. `none` is for a storage that isn't used directly, such as an iSCSI target whose LUNs hold
 * volume groups.
 */
export const contentTypes = [...volumeTypes, 'none'] as const

/** Maps each type-specific argument to its Proxmox API parameter. */
const apiNames = {
  server: 'server',
  export: 'export',
  share: 'share',
  portal: 'portal',
  target: 'target',
  base: 'base',
  vg: 'vgname',
  thinpool: 'thinpool',
  pool: 'pool',
  path: 'path',
  datastore: 'datastore',
  namespace: 'namespace',
  fingerprint: 'fingerprint',
  username: 'username',
  domain: 'domain',
  monhost: 'monhost',
  fsname: 'fs-name',
} as const
export type StorageArg = keyof typeof apiNames
type StorageArgs = Readonly<Partial<Record<StorageArg, string | undefined>>>

/** Builds an object with one entry, such as a schema, for each type-specific argument. */
export const forEachStorageArg = <T>(make: () => T): Record<StorageArg, T> =>
  Object.fromEntries(Object.keys(apiNames).map((name) => [name, make()])) as Record<StorageArg, T>

interface TypeArgs {
  required: readonly StorageArg[]
  optional: readonly StorageArg[]
  /** The default content types, separated by commas. */
  content: string
}

const argsByType: Readonly<Record<StorageType, TypeArgs>> = {
  nfs: { required: ['server', 'export'], optional: [], content: 'iso,vztmpl,backup' },
  cifs: { required: ['server', 'share'], optional: ['username', 'domain'], content: 'iso,vztmpl,backup' },
  iscsi: { required: ['portal', 'target'], optional: [], content: 'none' },
  lvm: { required: ['vg'], optional: ['base'], content: 'images,rootdir' },
  lvmthin: { required: ['vg', 'thinpool'], optional: [], content: 'images,rootdir' },
  zfspool: { required: ['pool'], optional: [], content: 'images,rootdir' },
  dir: { required: ['path'], optional: [], content: 'iso,vztmpl,backup' },
  rbd: { required: ['pool'], optional: ['monhost', 'username', 'namespace'], content: 'images,rootdir' },
  cephfs: { required: [], optional: ['monhost', 'username', 'fsname'], content: 'iso,vztmpl,backup' },
  pbs: { required: ['server', 'datastore', 'username'], optional: ['namespace', 'fingerprint'], content: 'backup' },
}

const isType = (type: string | undefined): type is StorageType => type !== undefined && Object.hasOwn(argsByType, type)
const listArgs = (type: StorageType): StorageArg[] => [...argsByType[type].required, ...argsByType[type].optional]

/** Returns the arguments that a storage type requires, and those that it doesn't support (`hidden`). */
export function dependentStorageArgs(type: string | undefined): {
  required: StorageArg[]
  hidden: (StorageArg | 'wipe')[]
} {
  const typeName = type?.trim().toLowerCase()
  if (!isType(typeName)) return { required: [], hidden: [] }
  const hidden = (Object.keys(apiNames) as StorageArg[]).filter((name) => !listArgs(typeName).includes(name))
  // `wipe` allows erasing a LUN for a new volume group, so it only applies to `lvm`.
  return { required: [...argsByType[typeName].required], hidden: typeName === 'lvm' ? hidden : [...hidden, 'wipe'] }
}

/** The parameters of `POST /storage`, excluding any password or keyring. */
export type StorageParams = Readonly<Record<string, string | boolean>>

/** The settings that can be changed after a storage is created. `nodes: null` means all nodes. */
export interface StorageSettings {
  content?: string[] | undefined
  nodes?: string[] | null | undefined
  shared?: boolean | undefined
  disabled?: boolean | undefined
}

/**
 * Parses the list arguments that a user typed, such as `content:iso,vztmpl`, `nodes:pve1,pve2` or `nodes:all`.
 * @throws UserError `unknown-content`, `unknown-node`
 */
export function parseSettings(
  typed: { content?: string | undefined; nodes?: string | undefined },
  nodes: readonly { name: string }[],
  cluster: string,
): { content: string[] | undefined; nodes: string[] | null | undefined } {
  const splitList = (text: string) => [...new Set(text.split(/[,;\s]+/).filter(Boolean))]
  const content = typed.content === undefined ? undefined : splitList(typed.content.toLowerCase())
  const knownTypes: readonly string[] = contentTypes
  if (
    typed.content !== undefined &&
    content &&
    (content.length === 0 || content.some((type) => !knownTypes.includes(type)))
  ) {
    throw new UserError('unknown-content', { given: typed.content, contents: knownTypes.join(', ') })
  }

  if (typed.nodes === undefined) return { content, nodes: undefined }
  if (typed.nodes.trim().toLowerCase() === 'all') return { content, nodes: null }
  return { content, nodes: splitList(typed.nodes).map((name) => findAnyNode(nodes, name, cluster).name) }
}

/** Converts the arguments of `storage add` to API parameters, filling in the defaults. */
export function storageParams(
  type: StorageType,
  { content, nodes, shared, ...args }: StorageArgs & StorageSettings,
): StorageParams {
  const params: Record<string, string | boolean> = dataParams(type, args)
  params.content = content?.join(',') ?? argsByType[type].content
  if (nodes) params.nodes = nodes.join(',')

  // A volume group on a LUN (`base`) is shared by default, because all nodes see the same LUN.
  if (sharingSupport(type) === 'possible') params.shared = shared ?? args.base !== undefined
  return params
}

/** Returns the type-specific arguments, which locate the storage's data, under their API names. */
export const dataParams = (type: StorageType, args: StorageArgs): Record<string, string> =>
  Object.fromEntries(listArgs(type).flatMap((name) => (args[name] === undefined ? [] : [[apiNames[name], args[name]]])))

/** Returns the API names of a type's specific parameters, or `undefined` for an unknown type. */
export const dataKeys = (type: string): string[] | undefined =>
  isType(type) ? listArgs(type).map((name) => apiNames[name]) : undefined

/** Returns the shell command that adds the same storage. */
export const addLine = (type: string, id: string, params: StorageParams): string =>
  `pvesm add ${type} ${quoteForShell(id)} ${shellOptions(params)}`

/**
 * Converts an existing storage's options back to `storage add` arguments. Returns `undefined` if the type is unknown or
 * a required option is missing.
 */
export function storageArgs(
  type: string,
  options: Readonly<Record<string, string>>,
): ({ type: StorageType } & StorageArgs) | undefined {
  if (!isType(type) || argsByType[type].required.some((name) => options[apiNames[name]] === undefined)) return undefined
  const presentArgs = listArgs(type).filter((name) => options[apiNames[name]] !== undefined)
  return { type, ...(Object.fromEntries(presentArgs.map((name) => [name, options[apiNames[name]]])) as StorageArgs) }
}

export type StorageSecret = 'password' | 'keyring'

/** Returns the kind of secret that the storage needs, if any. The user enters it outside the chat. */
export function findSecretKind(type: StorageType, args: StorageArgs): StorageSecret | undefined {
  if (type === 'pbs' || (type === 'cifs' && args.username !== undefined)) return 'password'
  // Only an external Ceph cluster (`monhost`) needs a keyring. Proxmox already has the one for its own Ceph.
  return isCephType({ type }) && args.monhost !== undefined ? 'keyring' : undefined
}

/** Returns whether Proxmox accepts this as a storage name. */
export const isStorageId = (id: string): boolean => /^[a-z][a-z0-9\-_.]*[a-z0-9]$/i.test(id)
