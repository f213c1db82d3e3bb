/**
 * The types of storage that Quorum can add, and how the arguments of `storage add` become parameters of the Proxmox
 * API.
 *
 * Each type locates its data with different parameters: NFS with `server` and `export`, and thin LVM with `vgname` and
 * `thinpool`. The table `argsByType` lists them, and the form, the API call and the comparison of two storages all
 * follow from it. A storage's "content" is the kinds of volume that it may hold, such as `iso`, or `images` for the
 * disks of VMs.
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

/** What volumes can be, as Proxmox names it. */
export const volumeTypes = ['iso', 'vztmpl', 'import', 'backup', 'snippets', 'images', 'rootdir'] as const
/** What a storage can be for. `none`: for nothing itself, such as an iSCSI target whose LUNs carry volume groups. */
export const contentTypes = [...volumeTypes, 'none'] as const

/** The parameter of the Proxmox API for each argument that only some types have. */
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

/** Makes the same schema for each of these arguments. */
export const forEachStorageArg = <T>(make: () => T): Record<StorageArg, T> =>
  Object.fromEntries(Object.keys(apiNames).map((name) => [name, make()])) as Record<StorageArg, T>

interface TypeArgs {
  required: readonly StorageArg[]
  optional: readonly StorageArg[]
  /** Default content types. */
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

/** The arguments that a type requires and those that it does not support. */
export function dependentStorageArgs(type: string | undefined): {
  required: StorageArg[]
  hidden: (StorageArg | 'wipe')[]
} {
  const typeName = type?.trim().toLowerCase()
  if (!isType(typeName)) return { required: [], hidden: [] }
  const hidden = (Object.keys(apiNames) as StorageArg[]).filter((name) => !listArgs(typeName).includes(name))
  return { required: [...argsByType[typeName].required], hidden: typeName === 'lvm' ? hidden : [...hidden, 'wipe'] }
}

/** Parameters of `POST /storage`, without the secret. */
export type StorageParams = Readonly<Record<string, string | boolean>>

/** Settings of a storage that can be changed later. `nodes: null` means all nodes. */
export interface StorageSettings {
  content?: string[] | undefined
  nodes?: string[] | null | undefined
  shared?: boolean | undefined
  disabled?: boolean | undefined
}

/**
 * The settings that a person typed as lists: `content:iso,vztmpl`, `nodes:pve1,pve2`, `nodes:all`.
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

export function storageParams(
  type: StorageType,
  { content, nodes, shared, ...args }: StorageArgs & StorageSettings,
): StorageParams {
  const params: Record<string, string | boolean> = dataParams(type, args)
  params.content = content?.join(',') ?? argsByType[type].content
  if (nodes) params.nodes = nodes.join(',')

  // A volume group on a LUN is shared by default, since all nodes see the same LUN.
  if (sharingSupport(type) === 'possible') params.shared = shared ?? args.base !== undefined
  return params
}

export const dataParams = (type: StorageType, args: StorageArgs): Record<string, string> =>
  Object.fromEntries(listArgs(type).flatMap((name) => (args[name] === undefined ? [] : [[apiNames[name], args[name]]])))

/** Their names in the Proxmox API; undefined for an unknown type. */
export const dataKeys = (type: string): string[] | undefined =>
  isType(type) ? listArgs(type).map((name) => apiNames[name]) : undefined

export const addLine = (type: string, id: string, params: StorageParams): string =>
  `pvesm add ${type} ${quoteForShell(id)} ${shellOptions(params)}`

/**
 * The arguments that would create an existing storage. Undefined for an unknown type, or if a required option is
 * missing.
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

/** The kind of secret that a storage needs. It is entered outside of the chat. */
export function findSecretKind(type: StorageType, args: StorageArgs): StorageSecret | undefined {
  if (type === 'pbs' || (type === 'cifs' && args.username !== undefined)) return 'password'
  // Proxmox has the key of the cluster's own Ceph; only an external one needs a key.
  return isCephType({ type }) && args.monhost !== undefined ? 'keyring' : undefined
}

/** Whether Proxmox accepts this storage name. */
export const isStorageId = (id: string): boolean => /^[a-z][a-z0-9\-_.]*[a-z0-9]$/i.test(id)
