import { Draft } from './copy-on-write.ts'
import type { EventCollector } from './event-collector.ts'
import type { ClusterSnapshot } from './snapshot.ts'
import type { StorageState, WatchState } from './state.ts'

/** Nodes report their storages about every ten seconds, and one report may be late. */
const lostAfterSnapshots = 3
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
  const names = new Set(rows.map(({ storage, node }) => `${storage}/${node}`))
  // A storage that was lost is kept, because a list without it may be incomplete.
  storages.keepOnly((name) => names.has(name) || before.storages[name]?.isLossReported === true)
  // `local` is a folder on the node's own disk. If even that is unknown, pvestatd hangs, which says nothing about any storage.
  const unreported = new Set(rows.filter((row) => row.storage === 'local').map(({ node }) => node))
  for (const { node, status } of rows) if (status === 'available') unreported.delete(node)
  for (const { storage, node, status } of rows) {
    if (unreported.has(node)) continue
    const name = `${storage}/${node}`
    const isAvailable = status === 'available'
    const old = storages.get(name)
    if (!old) {
      storages.set(name, { isAvailable })
      continue
    }
    const nodeState = before.nodes[node]
    const isNodeReady = nodeState?.isOnline && snapshot.watchedMs - nodeState.since >= nodeStartMs
    if (!isAvailable && !isNodeReady) continue
    storages.set(name, compareStorage(old, isAvailable, { storage, node }, collector))
  }
  return storages.value
}

function compareStorage(
  old: StorageState,
  isAvailable: boolean,
  where: { storage: string; node: string },
  collector: EventCollector,
): StorageState {
  if (old.isAvailable === isAvailable) return { isAvailable, ...(old.isLossReported ? { isLossReported: true } : {}) }
  const subject = `${where.storage}/${where.node}`
  if (isAvailable) {
    if (old.isLossReported) collector.report('storage.back', subject, where)
    return { isAvailable }
  }
  const contradictions = (old.contradictions ?? 0) + 1
  if (contradictions < lostAfterSnapshots) return { ...old, contradictions }
  collector.report('storage.lost', subject, where)
  return { isAvailable, isLossReported: true }
}
