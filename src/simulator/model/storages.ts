/**
 * storage.cfg, and the disks and servers behind it.
 *
 * A `StorageEntry` is only configuration, and a `Backing` is the disk space with its volumes. They are separate as in
 * reality: a NAS keeps its files when its storage is removed, and a configured storage can be unreachable. `local-lvm`
 * is one entry with a backing on each node, while an NFS share has one backing for all.
 */

import { listUsedStorages } from './drives.ts'
import type { ConfigKeys, GuestProcess } from './guests.ts'
import { getVisibleConfig, type NodeContext, type SimCluster, type SimNode } from './model.ts'

/** A section of storage.cfg. */
export interface StorageEntry {
  storage: string
  type: string
  content: string[]
  shared: boolean
  /** The nodes that have the storage. Without this list, all have it. */
  nodes?: string[] | undefined
  disable: boolean
  /** Further keys as in storage.cfg: path, vgname, thinpool, server, export… */
  options: Record<string, string | number>
}

export interface Volume {
  /** Without the storage's name: `vm-100-disk-0`, `iso/debian-12.iso`, `100/vm-100-disk-0.qcow2`. */
  name: string
  content: 'images' | 'rootdir' | 'iso' | 'vztmpl' | 'backup' | 'snippets' | 'import'
  format: string
  size: number
  used?: number
  vmid?: number | undefined
  ctime: number
  /** The base image of a linked clone. */
  parent?: string
  notes?: string | undefined
  protected?: boolean
  /** Of a backup that its Proxmox Backup Server has verified. */
  verification?: 'ok' | 'failed'
  /** What is on a LUN that is not empty. */
  holds?: { vg?: string; filesystem?: string; partitionTable?: 'dos' }
  /** Of a logical volume: every node activates it when it logs in to the array, as with those from before Proxmox VE 9. */
  isAutoactivated?: boolean
  /** Of a LUN: Proxmox has overwritten its first sector. */
  isOverwritten?: boolean
  /** Of a backup: the guest's configuration as vzdump saved it. */
  archived?: ConfigKeys

  /** Makes the restore of this VM backup fail. No recording has that error. */
  isCorrupt?: boolean
  /** Makes resize2fs fail after this volume of a container has grown. */
  failsFilesystemResize?: boolean
}

/** A `stalled` pool has too few copies or is paused: Proxmox shows its storage as active, but all access hangs. */
export type PoolCondition = 'writable' | 'full' | 'stalled' | 'no-quorum'

/** The disk space behind a storage: one per node for a local storage, one for all nodes for a shared one. */
export interface Backing {
  total: number
  /** Bytes that are used by other things than the volumes. */
  baseUsed: number
  /** The part of `baseUsed` with which a fault has filled it. */
  fillerBytes?: number
  volumes: Volume[]
  /** How fast its usage has grown in the past, as its statistics show. Default: 0. */
  growthBytesPerDay?: number
  /** Only a pool of the cluster's own Ceph has one. */
  condition?: PoolCondition
  /** A storage server that no node can reach. */
  unreachable?: boolean
  /** How long each new or deleted volume holds the storage's lock, as on slow disks. Default: 0. */
  lockSeconds?: number
  /** Some task holds that lock until this time of the simulator's clock. */
  lockedUntil?: number
  /** Volumes can be allocated, but the variables of a new EFI disk cannot be written. */
  failsEfiDisks?: boolean
  /** An NFS export with `root_squash`, on which root cannot create directories. */
  squashesRoot?: boolean
  /** The only network that may mount this NFS export, such as `172.16.1.0/24`. A scan lists it to everybody. */
  allowedNetwork?: string
  /** Nodes that cannot reach it. */
  lostBy?: Set<string>
  /** The login that a CIFS or backup server requires, if any. */
  login?: { username: string; password: string }
}

/** A thin pool or a ZFS pool on a node's own disks. It exists whether or not a storage.cfg names it. */
export interface DiskPool {
  kind: 'lvmthin' | 'zfspool'
  /** `pve/data`, `tank`. */
  name: string
  total: number
  /** Of ZFS: groups of disks, as `zpool status` lists them. */
  vdevs?: { name: string; state: string; disks: string[] }[]
  /** Of ZFS: datasets below it. */
  datasets?: string[]
  /** Of ZFS: the paragraph `status` of `zpool status`. */
  status?: string
  /** Of ZFS: how many errors it could not repair. */
  dataErrorCount?: number
  checksumErrorsByDisk?: Record<string, number>
  cache?: ZfsDevice[]
  spares?: ZfsDevice[]
  /** Of a thin pool: from 0 to 1. */
  metadataUsedShare?: number
}

export interface ZfsDevice {
  name: string
  /** `ONLINE`, `FAULTED`, …; of a spare `AVAIL` or `INUSE`. */
  state: string
}

/** The key of a shared storage in `SimCluster.shared`. A local storage has none. */
export function backingKey(entry: StorageEntry): string | undefined {
  const { type, options } = entry
  if (type === 'nfs') return `nfs:${options.server}:${options.export}`
  if (type === 'cifs') return `cifs:${options.server}:${options.share}`
  if (type === 'lvm' && (entry.shared || options.base !== undefined)) return `lvm:${options.vgname}`
  if (type === 'iscsi' || type === 'iscsidirect') return `iscsi:${options.portal}:${options.target}`
  if (type === 'pbs') return `pbs:${options.server}:${options.datastore}`
  if (type === 'rbd' || type === 'cephfs') return `ceph:${options.pool ?? options['fs-name'] ?? 'default'}`
  if (entry.shared) return `dir:${options.path ?? entry.storage}`
  return undefined
}

/** The disk space behind a storage, if the node has that disk or can reach that storage server. */
export function findBacking(sim: SimCluster, node: SimNode, entry: StorageEntry): Backing | undefined {
  // A volume group on a LUN is lost together with the storage server.
  const array = entry.type === 'lvm' ? findArrayBelow(sim, node, entry) : undefined
  if (array && !findBacking(sim, node, array)) return undefined

  const key = backingKey(entry)
  const backing = key === undefined ? node.local.get(entry.storage) : sim.shared.get(key)
  if (!backing) return undefined

  const isUnreachable = backing.unreachable || backing.lostBy?.has(node.name)
  return isUnreachable || backing.condition === 'no-quorum' ? undefined : backing
}

/** The iSCSI storage with the LUN of a volume group, whether or not the group's storage names it as its base. */
export function findArrayBelow(sim: SimCluster, node: SimNode, { options }: StorageEntry): StorageEntry | undefined {
  const arrays = [...getVisibleConfig(node).storages.values()].filter(({ type }) => type === 'iscsi')
  return arrays.find((array) => {
    const luns = sim.shared.get(backingKey(array) ?? '')?.volumes ?? []
    return (
      String(options.base).startsWith(`${array.storage}:`) || luns.some(({ holds }) => holds?.vg === options.vgname)
    )
  })
}

/** Proxmox activates the storage in `base` first, and gives up if that fails. */
export function findLostBase({ sim, node }: NodeContext, entry: StorageEntry): StorageEntry | undefined {
  const base = entry.options.base === undefined ? undefined : findArrayBelow(sim, node, entry)
  return base && !findBacking(sim, node, base) ? base : undefined
}

/** Whether trying this storage starts `vgs` or `lvs`, which read all disks of the node. */
export const runsLvm = (place: NodeContext, entry: StorageEntry): boolean =>
  entry.type.startsWith('lvm') && isStorageOnNode(entry, place.node.name) && !findLostBase(place, entry)

export const getUsedBytes = (backing: Backing) =>
  backing.volumes.reduce((sum, volume) => sum + (volume.used ?? volume.size), backing.baseUsed)

export function hasDiskOnFullStorage({ sim, node }: NodeContext, { keys }: Pick<GuestProcess, 'keys'>): boolean {
  return listUsedStorages(keys).some((storage) => {
    const entry = getVisibleConfig(node).storages.get(storage)
    const backing = entry && findBacking(sim, node, entry)
    return backing !== undefined && getUsedBytes(backing) >= backing.total
  })
}

/** Whether storage.cfg enables the storage on the node. */
export const isStorageOnNode = (entry: StorageEntry, node: string) =>
  !entry.disable && (entry.nodes === undefined || entry.nodes.includes(node))

/**
 * Whether the node cannot reach a disk of a running guest. As with QEMU, the API still shows the guest as running and HA does
 * not react, but its system is blocked until the disk is back. A missing CD image does not block a guest.
 */
export function isBlockedByStorage({ sim, node }: NodeContext, { keys }: Pick<GuestProcess, 'keys'>): boolean {
  const { storages } = getVisibleConfig(node)
  return listUsedStorages(keys).some((storage) => {
    const entry = storages.get(storage)
    if (!entry) return false
    const backing = findBacking(sim, node, entry)
    return !backing || backing.condition === 'stalled' || backing.condition === 'full'
  })
}
