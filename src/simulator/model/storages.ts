/**
 * The simulator's model of `storage.cfg`, and of the disks and servers behind it.
 *
 * A `StorageEntry` is only configuration, while a `Backing` is the actual disk space with its volumes. We keep them
 * separate because they are in reality: a NAS keeps its files when its storage is removed, and a configured storage can
 * be unreachable. For example, `local-lvm` is one entry with a separate backing on each node, while an NFS share has
 * one backing for all nodes.
 */

import { listUsedStorages } from './drives.ts'
import type { ConfigKeys, GuestProcess } from './guests.ts'
import { getVisibleConfig, type NodeContext, type SimCluster, type SimNode } from './model.ts'

/** A section of `storage.cfg`. */
export interface StorageEntry {
  storage: string
  type: string
  content: string[]
  shared: boolean
  /** The nodes on which the storage is enabled. If omitted, it is enabled on all nodes. */
  nodes?: string[] | undefined
  disable: boolean
  /** The remaining keys from `storage.cfg`, such as `path`, `vgname`, `thinpool`, `server` and `export`. */
  options: Record<string, string | number>
}

export interface Volume {
  /** The name without the storage prefix, such as `vm-100-disk-0`, `iso/debian-12.iso` or `100/vm-100-disk-0.qcow2`. */
  name: string
  content: 'images' | 'rootdir' | 'iso' | 'vztmpl' | 'backup' | 'snippets' | 'import'
  format: string
  size: number
  /** The bytes that a thin volume actually takes up. If omitted, it takes up its whole `size`. */
  used?: number
  vmid?: number | undefined
  ctime: number
  /** The base image of a linked clone. */
  parent?: string
  notes?: string | undefined
  protected?: boolean
  /** For a backup that its Proxmox Backup Server has verified: the result. */
  verification?: 'ok' | 'failed'
  /** For a LUN (a disk of an iSCSI array) that isn't empty: what it contains. */
  holds?: { vg?: string; filesystem?: string; partitionTable?: 'dos' }
  /**
   * For a logical volume: whether every node activates it when logging in to the array, as happens with volumes created
   * before Proxmox VE 9.
   */
  isAutoactivated?: boolean
  /** For a LUN: whether Proxmox has overwritten its first sector. */
  isOverwritten?: boolean
  /** For a backup: the guest's configuration, as vzdump saved it. */
  archived?: ConfigKeys

  /** Makes restoring this VM backup fail. That error doesn't appear in any of our recordings of real clusters. */
  isCorrupt?: boolean
  /** Makes `resize2fs` fail after this container volume has been enlarged. */
  failsFilesystemResize?: boolean
}

/**
 * The state of a Ceph pool. A `stalled` pool has too few copies or is paused, so all access hangs even though Proxmox
 * shows its storage as active.
 */
export type PoolCondition = 'writable' | 'full' | 'stalled' | 'no-quorum'

/** The disk space behind a storage. A local storage has one backing per node, and a shared storage has one in total. */
export interface Backing {
  total: number
  /** The bytes used by anything other than the volumes. */
  baseUsed: number
  /** The part of `baseUsed` that an injected fault added to fill the storage. */
  fillerBytes?: number
  volumes: Volume[]
  /** The past growth in usage that the storage's statistics show. Defaults to 0. */
  growthBytesPerDay?: number
  /** Only set for a pool of the cluster's own Ceph. */
  condition?: PoolCondition
  /** Set if no node can reach the storage server. */
  unreachable?: boolean
  /** How long creating or deleting a volume holds the storage's lock, to simulate slow disks. Defaults to 0. */
  lockSeconds?: number
  /** The simulated time until which a task holds that lock. */
  lockedUntil?: number
  /** Makes writing the variables of a new EFI disk fail, although volumes can still be allocated. */
  failsEfiDisks?: boolean
  /** Set for an NFS export with `root_squash`, on which root can't create directories. */
  squashesRoot?: boolean
  /** The only network that may mount this NFS export, such as `172.16.1.0/24`. A scan still lists it for everyone. */
  allowedNetwork?: string
  /** The names of the nodes that can't reach the storage. */
  lostBy?: Set<string>
  /** The credentials that a CIFS or backup server requires, if any. */
  login?: { username: string; password: string }
}

/** A thin pool or ZFS pool on a node's own disks. It exists whether or not `storage.cfg` refers to it. */
export interface DiskPool {
  kind: 'lvmthin' | 'zfspool'
  /** For example, `pve/data` or `tank`. */
  name: string
  total: number
  /** ZFS only: the groups of disks, as `zpool status` lists them. */
  vdevs?: { name: string; state: string; disks: string[] }[]
  /** ZFS only: the datasets in the pool. */
  datasets?: string[]
  /** ZFS only: the `status` paragraph in the output of `zpool status`. */
  status?: string
  /** ZFS only: the number of errors that couldn't be repaired. */
  dataErrorCount?: number
  checksumErrorsByDisk?: Record<string, number>
  cache?: ZfsDevice[]
  spares?: ZfsDevice[]
  /** Thin pools only: the fraction of the metadata space in use, from 0 to 1. */
  metadataUsedShare?: number
}

export interface ZfsDevice {
  name: string
  /** A state such as `ONLINE` or `FAULTED`. For a spare, `AVAIL` or `INUSE`. */
  state: string
}

/** Returns the key of a shared storage's backing in `SimCluster.shared`, or `undefined` for a local storage. */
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

/**
 * Returns the disk space behind a storage, or `undefined` if the node doesn't have that disk or can't reach the server.
 */
export function findBacking(sim: SimCluster, node: SimNode, entry: StorageEntry): Backing | undefined {
  // A volume group on a LUN is unreachable whenever its iSCSI array is.
  const array = entry.type === 'lvm' ? findArrayBelow(sim, node, entry) : undefined
  if (array && !findBacking(sim, node, array)) return undefined

  const key = backingKey(entry)
  const backing = key === undefined ? node.local.get(entry.storage) : sim.shared.get(key)
  if (!backing) return undefined

  const isUnreachable = backing.unreachable || backing.lostBy?.has(node.name)
  return isUnreachable || backing.condition === 'no-quorum' ? undefined : backing
}

/** Returns the iSCSI storage whose LUN holds an LVM storage's volume group, even if no `base` option refers to it. */
export function findArrayBelow(sim: SimCluster, node: SimNode, { options }: StorageEntry): StorageEntry | undefined {
  const arrays = [...getVisibleConfig(node).storages.values()].filter(({ type }) => type === 'iscsi')
  return arrays.find((array) => {
    const luns = sim.shared.get(backingKey(array) ?? '')?.volumes ?? []
    return (
      String(options.base).startsWith(`${array.storage}:`) || luns.some(({ holds }) => holds?.vg === options.vgname)
    )
  })
}

/**
 * Returns the storage that the `base` option refers to, if the node can't reach it. Proxmox activates that storage
 * first, and gives up if it fails.
 */
export function findLostBase({ sim, node }: NodeContext, entry: StorageEntry): StorageEntry | undefined {
  const base = entry.options.base === undefined ? undefined : findArrayBelow(sim, node, entry)
  return base && !findBacking(sim, node, base) ? base : undefined
}

/** Returns whether activating this storage runs `vgs` or `lvs`, which read all of the node's disks. */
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

/** Returns whether `storage.cfg` enables the storage on the node. */
export const isStorageOnNode = (entry: StorageEntry, node: string) =>
  !entry.disable && (entry.nodes === undefined || entry.nodes.includes(node))

/**
 * Returns whether a running guest is blocked because one of its disks is unreachable, or on a stalled or full Ceph
 * pool. As with real QEMU, the API still shows the guest as running and HA doesn't react, but its operating system
 * hangs until the disk is back. A missing CD image doesn't block a guest.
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
