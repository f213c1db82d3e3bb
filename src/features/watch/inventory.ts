/**
 * Remembers each guest's name, node and power state from when its node was last online.
 *
 * When a node fails, we need to say which guests were affected, but by then Proxmox can't tell us. It shows the guests
 * of a node that was reset as stopped, and after five minutes it lists an offline node's guests without their names.
 */

import { isSwitchedOff } from '../../core/evidence/guest-condition.ts'
import { getCachedSid } from './cached-sid.ts'
import { CopyOnWriteTable, emptyTable, type PagedTable } from './copy-on-write.ts'
import { judgeListedGuest } from './open-starts.ts'
import type { ClusterSnapshot, ListedGuest } from './snapshot.ts'
import type { KnownGuest, WatchState } from './state.ts'

/**
 * How long a guest must be listed as stopped before we believe it. It can be listed that way before we notice that its
 * node has failed.
 */
const stoppedAfterMs = 30_000

/**
 * Updates the inventory from a poll's guest list. Returns the same table if there is no list or nothing has changed.
 */
export function updateInventory(
  state: WatchState,
  { resources, watchedMs, at }: ClusterSnapshot,
): PagedTable<KnownGuest> {
  const { inventory = emptyTable, nodes, clockSkewMs } = state
  if (!resources) return inventory

  const guests = CopyOnWriteTable.indexed<KnownGuest>(inventory)
  let listedCount = 0
  // Avoid `for…of`, which allocates an object per guest unless V8 has optimized this function.
  for (let i = 0; i < resources.guests.length; i++) {
    const row = resources.guests[i]!
    const sid = getCachedSid(row)
    const previous = guests.get(sid)
    if (!previous && row.status === 'unknown') continue

    listedCount += 1
    if (previous && isUnchanged(previous, row, sid)) continue

    // Keep what we know if the guest's node is offline or no longer reports it.
    const isOutdated = row.status === 'unknown' || nodes[row.node]?.isOnline === false
    if (previous && isOutdated) continue

    // Keep treating a guest that its backup has stopped as running, since a node failure would affect it too.
    const isStopDelayed = previous?.stoppedSince !== undefined
    if (isStopDelayed && judgeListedGuest(row, state, at + clockSkewMs) === 'in-backup') continue

    const { name = sid, node, haState } = row
    const guest: KnownGuest = { name, node, haState, isRunning: !isSwitchedOff(row) }
    // If the guest has just started, work out when from its uptime. `at + clockSkewMs` is now on Proxmox's clock.
    const wasListedStopped = previous?.isRunning === false || previous?.stoppedSince !== undefined
    const hasStarted = guest.isRunning && wasListedStopped
    guest.startedAtMs = hasStarted ? at + clockSkewMs - row.uptime * 1000 : previous?.startedAtMs
    guests.set(sid, delayStop(guest, previous, watchedMs))
  }

  // Remove deleted guests. If the counts match there are none, and we can skip the pass over all guests.
  if (guests.size > listedCount) {
    const listedSids = new Set(resources.guests.map(getCachedSid))
    guests.keepOnly((sid) => listedSids.has(sid))
  }
  return guests.value
}

/** The fast path for nearly all guests. It doesn't allocate, and is much faster than the table's generic comparison. */
function isUnchanged(previous: KnownGuest, row: ListedGuest, sid: string): boolean {
  const isSameGuest = previous.name === (row.name ?? sid) && previous.node === row.node
  const isSameState = previous.haState === row.haState && previous.isRunning === !isSwitchedOff(row)
  return isSameGuest && isSameState && previous.stoppedSince === undefined
}

/** Keeps a guest marked as running until it has been listed as stopped for `stoppedAfterMs`. */
function delayStop(guest: KnownGuest, previous: KnownGuest | undefined, watchedMs: number): KnownGuest {
  if (guest.isRunning || !previous?.isRunning) return guest

  const stoppedSince = previous.stoppedSince ?? watchedMs
  if (watchedMs - stoppedSince >= stoppedAfterMs) return guest
  return { ...guest, isRunning: true, stoppedSince }
}

/** Returns all guests in the inventory, by service ID (`vm:100`). */
export const listKnownGuests = ({ inventory = emptyTable }: Partial<WatchState>): Map<string, KnownGuest> =>
  new Map(inventory.pages.flatMap((page) => Object.entries(page)))

/**
 * Returns the VMIDs of all templates. Five minutes after a node fails, Proxmox lists its templates like any other guest
 * with an unknown status, so we keep those from the `earlier` result.
 */
export function listTemplateVmids({ resources }: ClusterSnapshot, earlier: readonly number[]): readonly number[] {
  if (!resources) return earlier
  return resources.guests
    .filter(({ template, status, vmid }) => template || (status === 'unknown' && earlier.includes(vmid)))
    .map(({ vmid }) => vmid)
}
