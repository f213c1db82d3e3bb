/**
 * Reports when a node can't use a storage, even if that was already so when we began watching, and when it can again.
 *
 * Proxmox lists each storage once per node, so an NFS share can be lost on pve1 and available on pve2. We only report a
 * loss after several lists in a row have shown it. We also don't report it while something else explains it: the node
 * is offline or has just booted, its status daemon (pvestatd) hangs, or the storage is on a Ceph that is unavailable.
 *
 * The list takes five minutes to show a loss, so `storage-poller.ts`, which asks the nodes directly, usually finds it
 * first. After such a verdict we ignore the list until it has shown the loss too, or the node has the storage back.
 */

import { getStorageKey, judgeStorage } from '../../cluster/storage/lost-storages.ts'
import { isCephType } from '../../cluster/storage/storage-types.ts'
import { measureSinceBoot } from './boots.ts'
import { isCephUnavailable } from './ceph/compare.ts'
import { CopyOnWriteRecord } from './copy-on-write.ts'
import type { EventCollector } from './event-collector.ts'
import type { ClusterSnapshot, ListedStorage, StorageVerdict } from './snapshot.ts'
import type { WatchedStorage, WatchState } from './state.ts'

/** How many lists must show a loss. Nodes report their storages about every ten seconds, and one report may be late. */
const lostAfterSnapshots = 3
/**
 * The same for Ceph and for new storages. We read Ceph less often, and it takes 5 s to say that its monitors aren't
 * responding. A new storage has to be mounted first.
 */
const slowLostAfterSnapshots = 6
/** How long a node gets to connect to its storages after it has come back and booted. */
const reconnectMs = 60_000

/** Reports the storages that an online node has lost or regained, and returns the new state of all storages. */
export function compareStorages(
  before: WatchState,
  snapshot: ClusterSnapshot,
  collector: EventCollector,
): Readonly<Record<string, WatchedStorage>> {
  const storages = new CopyOnWriteRecord(before.storages)
  // First apply the results of asking the nodes directly. Then compare the cluster-wide list, if this poll has one.
  for (const verdict of snapshot.storageVerdicts ?? []) {
    const name = getStorageKey(verdict)
    const old = storages.get(name)
    if (old && hasNodeSettled(before, verdict.node, snapshot)) storages.set(name, applyVerdict(old, verdict, collector))
  }

  const rows = snapshot.resources?.storages
  if (!rows) return storages.value

  // Forget storages that are no longer listed, but keep lost ones, since a list without them may be incomplete.
  const listedNames = new Set(rows.map(getStorageKey))
  storages.keepOnly((name) => listedNames.has(name) || storages.get(name)?.isLossReported === true)

  for (const row of rows) {
    const verdict = judgeStorage(row, rows)
    if (verdict === 'unknown') continue

    const name = getStorageKey(row)
    const isAvailable = verdict === 'usable'
    const old = storages.get(name)
    const isNodeReady = hasNodeSettled(before, row.node, snapshot)
    // If Ceph is unavailable, its own event already gives the cause and the remedy.
    const isExplainedByCeph = isOnCeph(row) && isCephUnavailable(before)

    if (!old) storages.set(name, { isAvailable })
    else if (old.isListStale) storages.set(name, isAvailable ? old : trustList(old))
    else if (isAvailable) storages.set(name, markAvailable(old, row, collector))
    else if (isNodeReady && !isExplainedByCeph) storages.set(name, markUnavailable(old, row, collector))
  }
  return storages.value
}

const isOnCeph = ({ type = '' }: ListedStorage): boolean => isCephType({ type })

/** Returns whether the node has been online for long enough to have connected to its storages. */
export function hasNodeSettled({ nodes }: WatchState, name: string, { watchedMs }: ClusterSnapshot): boolean {
  const node = nodes[name]
  return node?.isOnline === true && measureSinceBoot(node.since, node, watchedMs) >= reconnectMs
}

/** Returns the keys of the lost storages that Proxmox may still list as available. */
export const listStaleStorages = ({ storages }: WatchState): string[] =>
  Object.keys(storages).filter((key) => storages[key]!.isListStale)

function applyVerdict(old: WatchedStorage, verdict: StorageVerdict, collector: EventCollector): WatchedStorage {
  // Leave it to the list to report the return. Otherwise a list that still says `unknown` could report the loss again.
  if (verdict.isActive) return trustList(old)
  if (old.isLossReported) return old

  const { storage, node, suspectSince } = verdict
  const beganAt = suspectSince === undefined ? undefined : collector.fromWatchedTime(suspectSince)
  collector.report('storage.lost', getStorageKey(verdict), { storage, node, beganAt })
  return { isAvailable: false, isLossReported: true, isListStale: true }
}

/** Clears `isListStale`, so that the cluster-wide list decides again when the storage is back. */
const trustList = (old: WatchedStorage): WatchedStorage =>
  old.isListStale ? { isAvailable: false, isLossReported: true } : old

function markAvailable(old: WatchedStorage, row: ListedStorage, collector: EventCollector): WatchedStorage {
  if (old.isLossReported) collector.report('storage.back', getStorageKey(row), { storage: row.storage, node: row.node })
  return { isAvailable: true }
}

function markUnavailable(old: WatchedStorage, row: ListedStorage, collector: EventCollector): WatchedStorage {
  if (old.isLossReported) return old

  // Count the lists in a row that have shown the loss. `isAvailable` is only false here if we have never seen the
  // storage work.
  const contradictions = (old.contradictions ?? 0) + 1
  const beganAt = old.beganAt ?? collector.seenAt
  const requiredSnapshots = isOnCeph(row) || !old.isAvailable ? slowLostAfterSnapshots : lostAfterSnapshots
  if (contradictions < requiredSnapshots) return { ...old, contradictions, beganAt }

  const cause = isOnCeph(row) ? 'on-ceph' : undefined
  collector.report('storage.lost', getStorageKey(row), { storage: row.storage, node: row.node, cause, beganAt })
  return { isAvailable: false, isLossReported: true }
}
