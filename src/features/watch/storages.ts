/**
 * Reports storages that a node can no longer use, and their return.
 *
 * Proxmox lists each storage once for each node, so an NFS share can be lost on pve1 and available on pve2. A loss is
 * reported only after several lists in a row. It is not reported while something else explains it: the node is offline
 * or has just started, its status daemon (pvestatd) hangs, or the storage is on a Ceph that is unavailable.
 */
import { isCephType } from '../../cluster/ceph/read.ts'
import { isCephUnavailable } from './ceph/compare.ts'
import { Draft } from './copy-on-write.ts'
import type { EventCollector } from './event-collector.ts'
import type { ClusterSnapshot, ListedStorage } from './snapshot.ts'
import type { StorageState, WatchState } from './state.ts'

/** Nodes report their storages about every ten seconds, and one report may be late. */
const lostAfterSnapshots = 3
/** Ceph is read less often, and needs 5 s to say that its monitors are silent. */
const cephLostAfterSnapshots = 6
/** A node that has just started has not checked its storages yet. */
const nodeStartMs = 60_000

/** Reports storages that an online node can no longer use, and those that it can use again. */
export function compareStorages(
  before: WatchState,
  snapshot: ClusterSnapshot,
  collector: EventCollector,
): Readonly<Record<string, StorageState>> {
  const storages = new Draft(before.storages)
  const rows = snapshot.resources?.storages
  if (!rows) return storages.value

  // A storage that was lost is kept, because a list without it may be incomplete.
  const listedNames = new Set(rows.map(getStorageKey))
  storages.keepOnly((name) => listedNames.has(name) || before.storages[name]?.isLossReported === true)

  const unreportedNodes = findUnreportedNodes(rows)
  for (const row of rows) {
    if (unreportedNodes.has(row.node)) continue

    const name = getStorageKey(row)
    const isAvailable = row.status === 'available'
    const old = storages.get(name)
    const node = before.nodes[row.node]
    const isNodeReady = node?.isOnline && snapshot.watchedMs - node.since >= nodeStartMs
    // Ceph's own event names the cause and the remedy.
    const isExplainedByCeph = isOnCeph(row) && isCephUnavailable(before)

    if (!old) storages.set(name, { isAvailable })
    else if (isAvailable) storages.set(name, markAvailable(old, row, collector))
    else if (isNodeReady && !isExplainedByCeph) storages.set(name, markUnavailable(old, row, collector))
  }
  return storages.value
}

const isOnCeph = ({ type = '' }: ListedStorage): boolean => isCephType({ type })

const getStorageKey = ({ storage, node }: ListedStorage): string => `${storage}/${node}`

/** `local` is a folder on the node's own disk. If even that is unknown, pvestatd hangs, which says nothing about any storage. */
function findUnreportedNodes(rows: readonly ListedStorage[]): Set<string> {
  const nodes = new Set(rows.filter(({ storage }) => storage === 'local').map(({ node }) => node))
  for (const { node, status } of rows) {
    if (status === 'available') nodes.delete(node)
  }
  return nodes
}

function markAvailable(old: StorageState, row: ListedStorage, collector: EventCollector): StorageState {
  if (old.isLossReported) collector.report('storage.back', getStorageKey(row), { storage: row.storage, node: row.node })
  return { isAvailable: true }
}

function markUnavailable(old: StorageState, row: ListedStorage, collector: EventCollector): StorageState {
  if (!old.isAvailable) return old

  const contradictions = (old.contradictions ?? 0) + 1
  const requiredSnapshots = isOnCeph(row) ? cephLostAfterSnapshots : lostAfterSnapshots
  if (contradictions < requiredSnapshots) return { ...old, contradictions }

  const cause = isOnCeph(row) ? 'on-ceph' : undefined
  collector.report('storage.lost', getStorageKey(row), { storage: row.storage, node: row.node, cause })
  return { isAvailable: false, isLossReported: true }
}
