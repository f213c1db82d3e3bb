/**
 * Reads the snapshots of many guests, for when `vm snapshots` is run without a guest.
 *
 * Proxmox can't list all snapshots at once, so each guest costs one request, and we limit the number of guests. The
 * result also reports the guests that we didn't read, so that a partial list isn't mistaken for a complete one.
 */
import { listUpNodes } from '../../../core/evidence/node-liveness.ts'
import { observe, type Reason, unobserved } from '../../../core/observed.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { Guest, GuestSnapshot, Proxmox, Resources } from '../../../proxmox/port.ts'

/** The most guests to query, so that the command responds quickly. The `health` command has the same limit. */
const maxGuests = 100

export interface AllSnapshots {
  /** Oldest first. */
  snapshots: { guest: Guest; snapshot: GuestSnapshot }[]
  /** The guests whose node is offline or whose request failed. */
  unread: { guest: Guest; reason: Reason }[]
  /** How many guests were skipped because of `maxGuests`. */
  skippedCount: number
}

export async function readAllSnapshots(
  proxmox: Proxmox,
  { guests, nodes }: Pick<Resources, 'guests' | 'nodes'>,
  signal: AbortSignal,
): Promise<AllSnapshots> {
  const upNodes = listUpNodes(nodes)
  const reachable = guests.filter(({ node }) => upNodes.includes(node))
  const unreachable = guests.filter(({ node }) => !upNodes.includes(node))

  const readings = await requestEach(reachable.slice(0, maxGuests), async (guest) => ({
    guest,
    reading: await observe(proxmox.snapshots(guest, { signal })),
  }))

  const snapshots: AllSnapshots['snapshots'] = []
  const unread: AllSnapshots['unread'] = unreachable.map((guest) => ({ guest, reason: unobserved('offline').reason }))
  for (const { guest, reading } of readings) {
    if (reading.isKnown) snapshots.push(...reading.value.map((snapshot) => ({ guest, snapshot })))
    else unread.push({ guest, reason: reading.reason })
  }

  snapshots.sort((a, b) => a.snapshot.takenAt - b.snapshot.takenAt)
  return { snapshots, unread, skippedCount: reachable.length - readings.length }
}
