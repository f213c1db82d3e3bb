/**
 * Moves guests back to their original node if HA reassigned them while the cluster was off or booting.
 *
 * If HA stays armed during a shutdown, it treats a node that boots a minute later than the others as failed, and
 * assigns that node's stopped guests to other nodes. `cluster start` moves those guests back before starting them, when
 * there is no memory to copy.
 *
 * After a crash, we only request a move again if HA doesn't show the guest on its original node or on its way there.
 */
import { sidOf } from '../../../cluster/guests/ha-state.ts'
import { readHaPlace } from '../../../cluster/ha/place.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { HaEntry, Proxmox } from '../../../proxmox/port.ts'
import { isStillOwed } from '../shutdown/remember.ts'
import type { RecordedGuest, ShutdownRecord } from '../shutdown-record.ts'
import { requirePower, type StartContext, waitUntil } from './context.ts'
import { concernsOneGuest, findGuestIteration } from './guest-power.ts'

const movingStates = ['fence', 'recovery', 'migrate', 'relocate']

/** After a boot, the HA manager may wait two minutes for its own lock, and two more for that of a node it fences. */
const settleTimeoutMs = 5 * 60_000
/** How long we wait for a requested move. HA handles requests in rounds, and gives no sign if it drops one. */
const beginTimeoutMs = 60_000

/**
 * Returns the guests that, if they have moved, can only have been moved by HA: their node went down in the shutdown and
 * is back, and nobody has been using the cluster since.
 */
export function listGuestsOfReturnedNodes(record: ShutdownRecord, missingNodes: readonly string[]): RecordedGuest[] {
  if (record.haChange !== 'guests-stopped' || !isStillOwed(record)) return []

  const shutDown = record.nodes.filter(({ commandedAtMs }) => commandedAtMs !== undefined).map(({ name }) => name)
  const returned = shutDown.filter((name) => !missingNodes.includes(name))
  return record.guests.filter(({ isHaManaged, node }) => isHaManaged && returned.includes(node))
}

/** Moves the guests back. One that can't be moved will start where it is, and the final report mentions that. */
export async function returnDisplacedGuests(context: StartContext, guests: readonly RecordedGuest[]): Promise<void> {
  if (guests.length === 0) return
  const { proxmox } = context
  const hasHaSettled = async () => (await readServices(proxmox, guests)).every(({ entry }) => !isMoving(entry))

  await waitUntil(context, hasHaSettled, settleTimeoutMs)
  const displaced = await findDisplacedGuests(proxmox, guests)
  if (displaced.length === 0) return

  await requestEach(displaced, (guest) => requestMove(context, guest))
  await waitUntil(context, async () => (await findDisplacedGuests(proxmox, displaced)).length === 0, beginTimeoutMs)
  await waitUntil(context, hasHaSettled, settleTimeoutMs)
}

const isMoving = ({ crmState = '' }: HaEntry): boolean => movingStates.includes(crmState)

async function readServices(
  proxmox: Proxmox,
  guests: readonly RecordedGuest[],
): Promise<{ guest: RecordedGuest; entry: HaEntry }[]> {
  const entriesBySid = new Map((await proxmox.haStatus()).map((entry) => [entry.sid, entry]))
  return guests.flatMap((guest) => {
    const entry = entriesBySid.get(sidOf(guest))
    return entry ? [{ guest, entry }] : []
  })
}

async function findDisplacedGuests(proxmox: Proxmox, guests: readonly RecordedGuest[]): Promise<RecordedGuest[]> {
  const services = await readServices(proxmox, guests)
  const displaced = services.filter(({ guest, entry }) => entry.state === 'stopped' && entry.node !== guest.node)
  return displaced.map(({ guest }) => guest)
}

async function requestMove(context: StartContext, guest: RecordedGuest): Promise<void> {
  const { proxmox, step } = context
  const sid = sidOf(guest)
  await requirePower(context)

  const move = {
    call: `POST /cluster/ha/resources/${sid}/migrate`,
    id: sid,
    // `heading` is the node that HA has the guest on, or is moving it to.
    isDone: async () => (await readHaPlace(proxmox, sid))?.heading === guest.node,
    send: () => proxmox.moveHaResource(sid, 'migrate', guest.node),
    appearTimeoutMs: beginTimeoutMs,
  }
  await step.change('guests', move, findGuestIteration(guest.vmid, 'move')).catch((error: unknown) => {
    if (!concernsOneGuest(error)) throw error
  })
}
