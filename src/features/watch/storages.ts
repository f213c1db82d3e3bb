/**
 * Reports storages that a node cannot use, also at first sight, and their return.
 *
 * Proxmox lists each storage once for each node, so an NFS share can be lost on pve1 and available on pve2. A loss is
 * reported only after several lists in a row. It is not reported while something else explains it: the node is offline
 * or has just started, its status daemon (pvestatd) hangs, or the storage is on a Ceph that is unavailable.
 *
 * The list needs five minutes to show a loss, so the verdicts of storage-poller.ts usually come first. After such a verdict
 * the list counts again only once it has shown the loss too, or the node has the storage back.
 */

import { getStorageKey, judgeStorage } from '../../cluster/storage/lost-storages.ts'
import { isCephType } from '../../cluster/storage/storage-types.ts'
import { measureSinceBoot } from './boots.ts'
import { isCephUnavailable } from './ceph/compare.ts'
import { Draft } from './copy-on-write.ts'
import type { EventCollector } from './event-collector.ts'
import type { ClusterSnapshot, ListedStorage, StorageVerdict } from './snapshot.ts'
import type { WatchedStorage, WatchState } from './state.ts'

/** Nodes report their storages about every ten seconds, and one report may be late. */
const lostAfterSnapshots = 3
/** Ceph is read less often, and needs 5 s to say that its monitors are silent. A new storage must first be mounted. */
const slowLostAfterSnapshots = 6
/** A node that is back, and has booted, gets this long to connect to its storages. */
const reconnectMs = 60_000

/** Reports storages that an online node can no longer use, and those that it can use again. */
export function compareStorages(
  before: WatchState,
  snapshot: ClusterSnapshot,
  collector: EventCollector,
): Readonly<Record<string, WatchedStorage>> {
  const storages = new Draft(before.storages)
  for (const verdict of snapshot.storageVerdicts ?? []) {
    const name = getStorageKey(verdict)
    const old = storages.get(name)
    if (old && hasNodeSettled(before, verdict.node, snapshot)) storages.set(name, applyVerdict(old, verdict, collector))
  }

  const rows = snapshot.resources?.storages
  if (!rows) return storages.value

  // A storage that was lost is kept, because a list without it may be incomplete.
  const listedNames = new Set(rows.map(getStorageKey))
  storages.keepOnly((name) => listedNames.has(name) || storages.get(name)?.isLossReported === true)

  for (const row of rows) {
    const verdict = judgeStorage(row, rows)
    if (verdict === 'unknown') continue

    const name = getStorageKey(row)
    const isAvailable = verdict === 'usable'
    const old = storages.get(name)
    const isNodeReady = hasNodeSettled(before, row.node, snapshot)
    // Ceph's own event names the cause and the remedy.
    const isExplainedByCeph = isOnCeph(row) && isCephUnavailable(before)

    if (!old) storages.set(name, { isAvailable })
    else if (old.isListStale) storages.set(name, isAvailable ? old : trustList(old))
    else if (isAvailable) storages.set(name, markAvailable(old, row, collector))
    else if (isNodeReady && !isExplainedByCeph) storages.set(name, markUnavailable(old, row, collector))
  }
  return storages.value
}

const isOnCeph = ({ type = '' }: ListedStorage): boolean => isCephType({ type })

/** Whether the node has been online for long enough to have connected its storages. */
export function hasNodeSettled({ nodes }: WatchState, name: string, { watchedMs }: ClusterSnapshot): boolean {
  const node = nodes[name]
  return node?.isOnline === true && measureSinceBoot(node.since, node, watchedMs) >= reconnectMs
}

/** The keys of the lost storages that Proxmox may still list as available. */
export const listStaleStorages = ({ storages }: WatchState): string[] =>
  Object.keys(storages).filter((key) => storages[key]!.isListStale)

function applyVerdict(old: WatchedStorage, verdict: StorageVerdict, collector: EventCollector): WatchedStorage {
  // The next list reports the return, so that one which still says `unknown` cannot report the loss again.
  if (verdict.isActive) return trustList(old)
  if (old.isLossReported) return old

  const { storage, node, suspectSince } = verdict
  const beganAt = suspectSince === undefined ? undefined : collector.fromWatchedTime(suspectSince)
  collector.report('storage.lost', getStorageKey(verdict), { storage, node, beganAt })
  return { isAvailable: false, isLossReported: true, isListStale: true }
}

const trustList = (old: WatchedStorage): WatchedStorage =>
  old.isListStale ? { isAvailable: false, isLossReported: true } : old

function markAvailable(old: WatchedStorage, row: ListedStorage, collector: EventCollector): WatchedStorage {
  if (old.isLossReported) collector.report('storage.back', getStorageKey(row), { storage: row.storage, node: row.node })
  return { isAvailable: true }
}

function markUnavailable(old: WatchedStorage, row: ListedStorage, collector: EventCollector): WatchedStorage {
  if (old.isLossReported) return old

  const contradictions = (old.contradictions ?? 0) + 1
  const beganAt = old.beganAt ?? collector.seenAt
  const requiredSnapshots = isOnCeph(row) || !old.isAvailable ? slowLostAfterSnapshots : lostAfterSnapshots
  if (contradictions < requiredSnapshots) return { ...old, contradictions, beganAt }

  const cause = isOnCeph(row) ? 'on-ceph' : undefined
  collector.report('storage.lost', getStorageKey(row), { storage: row.storage, node: row.node, cause, beganAt })
  return { isAvailable: false, isLossReported: true }
}
