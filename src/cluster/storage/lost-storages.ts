/**
 * The one answer to "can this node use this storage now?". It is read from the cluster's list and sends no request.
 *
 * A node reports nothing about a storage that it cannot reach, and `/cluster/resources` calls that storage available
 * until its last report has expired. So the list is first corrected by what the nodes say when they are asked
 * (storage-probes.ts). The watcher does that all the time, and every command gets the corrected list.
 */
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import type { Node, Resources, StorageOnNode } from '../../proxmox/port.ts'
import { isArray, isVolumeGroup } from './storage-types.ts'

/** For this long Proxmox keeps the last report of a storage. */
export const staleStorageMs = 300_000

export const getStorageKey = ({ storage, node }: Pick<StorageOnNode, 'storage' | 'node'>): string =>
  `${storage}/${node}`

/** `unknown`: the node says nothing about it, which proves no loss. */
export type StorageFault = 'lost' | 'unknown'

/** By `getStorageKey`. It has no entry for a usable storage, nor for a node that is offline or not configured for it. */
export type StorageFaults = ReadonlyMap<string, StorageFault>

interface Listing {
  nodes: readonly Pick<Node, 'name' | 'status'>[]
  storages: readonly StorageOnNode[]
}

type Row = Pick<StorageOnNode, 'storage' | 'node' | 'status' | 'probe'>

export const isUsable = ({ status }: Row): boolean => status === 'available'

/** @param rows the list, or at least all rows of the same node */
export function judgeStorage(row: Row, rows: readonly Row[]): 'usable' | StorageFault {
  if (isUsable(row)) return 'usable'
  if (row.probe) return row.probe === 'inactive' ? 'lost' : 'unknown'

  // `local` is a folder on the node's own disk. If even that is unknown, the node's status daemon, pvestatd, hangs.
  const nodeRows = rows.filter(({ node }) => node === row.node)
  const isNodeSilent = nodeRows.some(({ storage }) => storage === 'local') && !nodeRows.some(isUsable)
  return isNodeSilent ? 'unknown' : 'lost'
}

export function findStorageFaults({ nodes, storages }: Listing): StorageFaults {
  const upNodes = new Set(listUpNodes(nodes))
  const faults = new Map<string, StorageFault>()
  for (const row of storages.filter(({ node }) => upNodes.has(node))) {
    const verdict = judgeStorage(row, storages)
    if (verdict !== 'usable') faults.set(getStorageKey(row), verdict)
  }
  return faults
}

export const hasLostStorage = (faults: StorageFaults | undefined, node: string, storage: string): boolean =>
  faults?.get(getStorageKey({ node, storage })) === 'lost'

/**
 * The storages whose loss is so recent that LVM's tools may still wait for them. Those read all disks, so each call that
 * starts one, even for a local thin pool, would hold one of that node's three API workers.
 */
export const listLvmBlockers = (rows: readonly StorageOnNode[]): StorageOnNode[] =>
  rows.filter((row) => row.probe !== undefined && (isArray(row) || isVolumeGroup(row)))

export function markStorage(row: StorageOnNode, probe: NonNullable<StorageOnNode['probe']>): StorageOnNode {
  const { used: _used, total: _total, ...withoutFigures } = row
  return { ...withoutFigures, status: 'unknown', probe }
}

/** @param lostKeys as `getStorageKey` makes them */
export function markLostStorages<R extends Pick<Resources, 'storages'>>(resources: R, lostKeys: readonly string[]): R {
  if (lostKeys.length === 0) return resources

  const storages = resources.storages.map((row) =>
    lostKeys.includes(getStorageKey(row)) ? markStorage(row, 'inactive') : row,
  )
  return { ...resources, storages }
}
