/**
 * Remembers each guest's name, node and power state as they were while its node was online.
 *
 * An incident must say which guests a failure has hit, and by then Proxmox cannot tell: it shows the guests of a node
 * that was reset as stopped, and after five minutes those of an offline node without their names.
 */

import { isSwitchedOff } from '../../core/evidence/guest-condition.ts'
import { getCachedSid } from './cached-sid.ts'
import { emptyTable, type PagedTable, TableDraft } from './copy-on-write.ts'
import { judgeListedGuest } from './open-starts.ts'
import type { ClusterSnapshot, ListedGuest } from './snapshot.ts'
import type { KnownGuest, WatchState } from './state.ts'

/** A guest can be listed as stopped before the loss of its node is noticed, so a stop counts only after this time. */
const stoppedAfterMs = 30_000

/** Returns the same table if the snapshot has no list of guests or nothing has changed. */
export function updateInventory(
  state: WatchState,
  { resources, watchedMs, at }: ClusterSnapshot,
): PagedTable<KnownGuest> {
  const { inventory = emptyTable, nodes, clockSkewMs } = state
  if (!resources) return inventory

  const guests = TableDraft.indexed<KnownGuest>(inventory)
  let listedCount = 0
  // `for…of` would allocate an object for each guest, except while V8 has optimized this function.
  for (let i = 0; i < resources.guests.length; i++) {
    const row = resources.guests[i]!
    const sid = getCachedSid(row)
    const previous = guests.get(sid)
    if (!previous && row.status === 'unknown') continue

    listedCount += 1
    if (previous && isUnchanged(previous, row, sid)) continue

    const isOutdated = row.status === 'unknown' || nodes[row.node]?.isOnline === false
    if (previous && isOutdated) continue

    // A guest that its backup has stopped is meant to run, so a failure of its node hits it too.
    const isStopDelayed = previous?.stoppedSince !== undefined
    if (isStopDelayed && judgeListedGuest(row, state, at + clockSkewMs) === 'in-backup') continue

    const { name = sid, node, haState } = row
    const guest: KnownGuest = { name, node, haState, isRunning: !isSwitchedOff(row) }
    const wasListedStopped = previous?.isRunning === false || previous?.stoppedSince !== undefined
    const hasStarted = guest.isRunning && wasListedStopped
    guest.startedAtMs = hasStarted ? at + clockSkewMs - row.uptime * 1000 : previous?.startedAtMs
    guests.set(sid, delayStop(guest, previous, watchedMs))
  }

  // If the counts are equal, no guest was deleted, and the pass over all guests can be skipped.
  if (guests.size > listedCount) {
    const listedSids = new Set(resources.guests.map(getCachedSid))
    guests.keepOnly((sid) => listedSids.has(sid))
  }
  return guests.value
}

/** True for nearly all guests, so it allocates nothing. It is much faster than the general comparison of the table. */
function isUnchanged(previous: KnownGuest, row: ListedGuest, sid: string): boolean {
  const isSameGuest = previous.name === (row.name ?? sid) && previous.node === row.node
  const isSameState = previous.haState === row.haState && previous.isRunning === !isSwitchedOff(row)
  return isSameGuest && isSameState && previous.stoppedSince === undefined
}

/** A guest that was running still counts as running until it has been listed as stopped for `stoppedAfterMs`. */
function delayStop(guest: KnownGuest, previous: KnownGuest | undefined, watchedMs: number): KnownGuest {
  if (guest.isRunning || !previous?.isRunning) return guest

  const stoppedSince = previous.stoppedSince ?? watchedMs
  if (watchedMs - stoppedSince >= stoppedAfterMs) return guest
  return { ...guest, isRunning: true, stoppedSince }
}

/** All guests that the watcher has seen, by `vm:100`. */
export const listKnownGuests = ({ inventory = emptyTable }: Partial<WatchState>): Map<string, KnownGuest> =>
  new Map(inventory.pages.flatMap((page) => Object.entries(page)))

/** Five minutes after a node has failed, Proxmox lists its templates like any guest in an unknown state. */
export function listTemplateVmids({ resources }: ClusterSnapshot, earlier: readonly number[]): readonly number[] {
  if (!resources) return earlier
  return resources.guests
    .filter(({ template, status, vmid }) => template || (status === 'unknown' && earlier.includes(vmid)))
    .map(({ vmid }) => vmid)
}
