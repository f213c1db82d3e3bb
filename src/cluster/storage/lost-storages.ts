/**
 * Decides whether a node can currently use a storage. This works from the cluster's resource list, which has one row
 * per storage and node, and sends no requests.
 *
 * When a node can't reach a storage it simply stops reporting on it, and `/cluster/resources` keeps listing the storage
 * as available until the last report expires. So the list is first corrected by querying the nodes directly (see
 * storage-probes.ts), which sets `probe` on the affected rows. Quorum's background watcher does this continuously, and
 * commands receive the corrected list.
 */
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import type { Node, Resources, StorageOnNode } from '../../proxmox/port.ts'
import { isArray, isVolumeGroup } from './storage-types.ts'

/** How long Proxmox keeps showing a storage's last report. */
export const staleStorageMs = 300_000

export const getStorageKey = ({ storage, node }: Pick<StorageOnNode, 'storage' | 'node'>): string =>
  `${storage}/${node}`

/** Why a storage isn't usable. `unknown` means that the node reports nothing about it, which doesn't prove a loss. */
export type StorageFault = 'lost' | 'unknown'

/** Faults keyed by `getStorageKey`. Usable storages, offline nodes and nodes without the storage have no entry. */
export type StorageFaults = ReadonlyMap<string, StorageFault>

interface Listing {
  nodes: readonly Pick<Node, 'name' | 'status'>[]
  storages: readonly StorageOnNode[]
}

type Row = Pick<StorageOnNode, 'storage' | 'node' | 'status' | 'probe'>

export const isUsable = ({ status }: Row): boolean => status === 'available'

/**
 * Classifies one storage on one node.
 * @param rows The whole list, or at least all rows for that node.
 */
export function judgeStorage(row: Row, rows: readonly Row[]): 'usable' | StorageFault {
  if (isUsable(row)) return 'usable'
  // A direct query has either found the storage `inactive`, or has gone unanswered.
  if (row.probe) return row.probe === 'inactive' ? 'lost' : 'unknown'

  // `local` is a directory on the node's own disk. If not even that is available, then the node's status daemon
  // (pvestatd) is stuck, and we know nothing about its storages.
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
 * Returns the iSCSI and LVM storages that were lost so recently that LVM commands may still hang on them. LVM scans all
 * disks, so any request that runs it, even for a local thin pool, would tie up one of that node's three API workers.
 */
export const listLvmBlockers = (rows: readonly StorageOnNode[]): StorageOnNode[] =>
  rows.filter((row) => row.probe !== undefined && (isArray(row) || isVolumeGroup(row)))

/** Returns a copy of the row that is marked as unusable, without its outdated usage figures. */
export function markStorage(row: StorageOnNode, probe: NonNullable<StorageOnNode['probe']>): StorageOnNode {
  const { used: _used, total: _total, ...withoutFigures } = row
  return { ...withoutFigures, status: 'unknown', probe }
}

/**
 * Returns the resources with the given storages marked as lost.
 * @param lostKeys Keys from `getStorageKey`.
 */
export function markLostStorages<R extends Pick<Resources, 'storages'>>(resources: R, lostKeys: readonly string[]): R {
  if (lostKeys.length === 0) return resources

  const storages = resources.storages.map((row) =>
    lostKeys.includes(getStorageKey(row)) ? markStorage(row, 'inactive') : row,
  )
  return { ...resources, storages }
}
