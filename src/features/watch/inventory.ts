import { cachedSidOf } from './cached-sid.ts'
import { emptyTable, type Table, TableDraft } from './copy-on-write.ts'
import type { ClusterSnapshot } from './snapshot.ts'
import type { KnownGuest, WatchState } from './state.ts'

/** A guest can be listed as stopped before the loss of its node is noticed, so a stop counts only after this time. */
const stoppedAfterMs = 30_000

/**
 * Remembers the name of each guest and whether it runs. Incidents need both from before a failure: afterwards Proxmox shows
 * the guests of a node that was reset as stopped, and after five minutes those of an offline node without their names.
 */
export function updateInventory(
  { inventory = emptyTable, nodes }: WatchState,
  { resources, watchedMs }: ClusterSnapshot,
): Table<KnownGuest> {
  if (!resources) return inventory
  const guests = new TableDraft<KnownGuest>(inventory)
  let listedCount = 0
  for (const row of resources.guests) {
    const sid = cachedSidOf(row)
    const known = guests.get(sid)
    if (!known && row.status === 'unknown') continue
    listedCount += 1
    const isOutdated = row.status === 'unknown' || nodes[row.node]?.isOnline === false
    if (known && isOutdated) continue
    const { name = sid, node, haState } = row
    const guest: KnownGuest = { name, node, haState, isRunning: row.status !== 'stopped' }
    if (known && isUnchanged(known, guest)) continue
    const stoppedSince = known?.stoppedSince ?? watchedMs
    const hasJustStopped = known?.isRunning && !guest.isRunning && watchedMs - stoppedSince < stoppedAfterMs
    guests.set(sid, hasJustStopped ? { ...guest, isRunning: true, stoppedSince } : guest)
  }
  // With equal numbers none was deleted, which saves a pass over all of them.
  if (guests.size > listedCount) {
    const listed = new Set(resources.guests.map(cachedSidOf))
    guests.keepOnly((sid) => listed.has(sid))
  }
  return guests.value
}

/** True for nearly all guests, and much faster than the general comparison of the table. */
const isUnchanged = (known: KnownGuest, guest: KnownGuest): boolean =>
  known.name === guest.name &&
  known.node === guest.node &&
  known.haState === guest.haState &&
  known.isRunning === guest.isRunning &&
  known.stoppedSince === undefined

/** All guests that the watcher has seen, by `vm:100`. */
export const knownGuestsOf = ({ inventory = emptyTable }: Partial<WatchState>): Map<string, KnownGuest> =>
  new Map(inventory.pages.flatMap((page) => Object.entries(page)))
