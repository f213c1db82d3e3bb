import { Refused } from '../../core/errors.ts'
import { findAnyNode } from '../../core/guests/find.ts'
import { quoteForShell, shellOptions } from '../../core/shell.ts'
import { sharingOf } from './storage-features.ts'

/** The types of storage that Quorum can add, their arguments in `storage add`, and the names of these in the Proxmox API. */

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

/** Arguments for some types only → parameter of the Proxmox API. */
const names = {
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
export type StorageArg = keyof typeof names
type StorageArgs = Readonly<Partial<Record<StorageArg, string | undefined>>>

/** Makes the same schema for each of these arguments. */
export const forEachStorageArg = <T>(make: () => T): Record<StorageArg, T> =>
  Object.fromEntries(Object.keys(names).map((name) => [name, make()])) as Record<StorageArg, T>

interface TypeArgs {
  required: readonly StorageArg[]
  may: readonly StorageArg[]
  /** Default content types. */
  content: string
}

const types: Readonly<Record<StorageType, TypeArgs>> = {
  nfs: { required: ['server', 'export'], may: [], content: 'iso,vztmpl,backup' },
  cifs: { required: ['server', 'share'], may: ['username', 'domain'], content: 'iso,vztmpl,backup' },
  iscsi: { required: ['portal', 'target'], may: [], content: 'none' },
  lvm: { required: ['vg'], may: ['base'], content: 'images,rootdir' },
  lvmthin: { required: ['vg', 'thinpool'], may: [], content: 'images,rootdir' },
  zfspool: { required: ['pool'], may: [], content: 'images,rootdir' },
  dir: { required: ['path'], may: [], content: 'iso,vztmpl,backup' },
  rbd: { required: ['pool'], may: ['monhost', 'username', 'namespace'], content: 'images,rootdir' },
  cephfs: { required: [], may: ['monhost', 'username', 'fsname'], content: 'iso,vztmpl,backup' },
  pbs: { required: ['server', 'datastore', 'username'], may: ['namespace', 'fingerprint'], content: 'backup' },
}

const isType = (type: string | undefined): type is StorageType => type !== undefined && Object.hasOwn(types, type)
const argsOf = (type: StorageType): StorageArg[] => [...types[type].required, ...types[type].may]

/** The arguments that a type requires and those that it does not support. */
export function dependentStorageArgs(type: string | undefined): {
  required: StorageArg[]
  hidden: (StorageArg | 'wipe')[]
} {
  const found = type?.trim().toLowerCase()
  if (!isType(found)) return { required: [], hidden: [] }
  const hidden = (Object.keys(names) as StorageArg[]).filter((name) => !argsOf(found).includes(name))
  return { required: [...types[found].required], hidden: found === 'lvm' ? hidden : [...hidden, 'wipe'] }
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
 * @throws Refused `unknown-content`, `unknown-node`
 */
export function parseSettings(
  typed: { content?: string | undefined; nodes?: string | undefined },
  nodes: readonly { name: string }[],
  cluster: string,
): { content: string[] | undefined; nodes: string[] | null | undefined } {
  const listed = (text: string) => [...new Set(text.split(/[,;\s]+/).filter(Boolean))]
  const content = typed.content === undefined ? undefined : listed(typed.content.toLowerCase())
  const known: readonly string[] = contentTypes
  if (content && (content.length === 0 || content.some((one) => !known.includes(one)))) {
    throw new Refused('unknown-content', { given: typed.content, contents: known.join(', ') })
  }
  if (typed.nodes === undefined) return { content, nodes: undefined }
  if (typed.nodes.trim().toLowerCase() === 'all') return { content, nodes: null }
  return { content, nodes: listed(typed.nodes).map((name) => findAnyNode(nodes, name, cluster).name) }
}

/** The parameters for these arguments. */
export function storageParams(
  type: StorageType,
  { content, nodes, shared, ...args }: StorageArgs & StorageSettings,
): StorageParams {
  return {
    ...dataParams(type, args),
    content: content?.join(',') ?? types[type].content,
    ...(nodes ? { nodes: nodes.join(',') } : {}),
    // All nodes see the same LUN.
    ...(sharingOf(type) === 'possible' ? { shared: shared ?? args.base !== undefined } : {}),
  }
}

/** The parameters that say which data a storage has. */
export const dataParams = (type: StorageType, args: StorageArgs): Record<string, string> =>
  Object.fromEntries(argsOf(type).flatMap((name) => (args[name] === undefined ? [] : [[names[name], args[name]]])))

/** Their names in the Proxmox API; undefined for an unknown type. */
export const dataKeys = (type: string): string[] | undefined =>
  isType(type) ? argsOf(type).map((name) => names[name]) : undefined

/** The `pvesm` command that adds a storage. */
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
  if (!isType(type) || types[type].required.some((name) => options[names[name]] === undefined)) return undefined
  const given = argsOf(type).filter((name) => options[names[name]] !== undefined)
  return { type, ...(Object.fromEntries(given.map((name) => [name, options[names[name]]])) as StorageArgs) }
}

export type StorageSecret = 'password' | 'keyring'

/** The kind of secret that a storage needs. It is entered outside of the chat. */
export function secretOf(type: StorageType, args: StorageArgs): StorageSecret | undefined {
  if (type === 'pbs' || (type === 'cifs' && args.username !== undefined)) return 'password'
  // Proxmox has the key of the cluster's own Ceph; only an external one needs a key.
  return (type === 'rbd' || type === 'cephfs') && args.monhost !== undefined ? 'keyring' : undefined
}

/** Whether Proxmox accepts this storage name. */
export const isStorageId = (id: string): boolean => /^[a-z][a-z0-9\-_.]*[a-z0-9]$/i.test(id)
