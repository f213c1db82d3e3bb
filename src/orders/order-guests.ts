/**
 * Makes sure that an order still acts on the guests and the snapshot that users saw when they agreed to it.
 *
 * Proxmox reuses VMIDs and allows renames. While `vm delete web1` waits for approval, VM 100 could be deleted and
 * another guest could get its VMID or name. The order therefore records its VMIDs and a timestamp in `seen`, and we
 * check them before it continues. The VMIDs are derived from the argument kinds or the job's payload, so commands need
 * no code for this.
 */
import { z } from 'zod'
import type { AuditedGuest } from '../core/audit.ts'
import type { ChangePlan } from '../core/command.ts'
import { findVmidsByName, type Guest, readResources } from '../core/guests/find.ts'
import { findReplacedGuests, listGuestsWithoutSnapshot, requireSameGuests } from '../core/guests/guest-identity.ts'
import type { Order, OrderedJob, SeenGuests } from '../core/order.ts'
import { describeArg } from '../core/values/args.ts'
import type { JobRequest, Worker } from '../core/worker.ts'
import type { DispatchServices } from './events.ts'
import { openCluster } from './rights.ts'

/** Matches the payload of a job that acts on a single guest. */
export const GuestPayload = z.object({ vmid: z.int(), name: z.string() })
/** Matches the payload of a job that acts on several guests. */
const BulkPayload = z.object({ worker: z.string(), guests: z.array(GuestPayload) })

/** Returns the names of the order's arguments that are of this kind and have a value. */
function listArgumentsOfKind({ path, values }: Order, kind: string, { catalogue }: DispatchServices): string[] {
  const { shape } = catalogue.commandAt(path).args
  return Object.keys(values).filter((name) => name in shape && describeArg(shape[name] as z.ZodType).kind === kind)
}

const SnapshotPayload = z.object({ snapshot: z.string() })

/**
 * Returns the snapshot specified in the order's arguments, or else the one that its plan put into the job's payload.
 */
function findSnapshotName(order: Order, services: DispatchServices, job?: JobRequest): string | undefined {
  // The argument of `vm snapshot` is the name of a new snapshot, which doesn't exist yet.
  if (order.path.endsWith(' snapshot')) return undefined

  const [name] = listArgumentsOfKind(order, 'snapshot', services)
  return name ? order.values[name] : SnapshotPayload.safeParse(job?.payload).data?.snapshot
}

const splitGuestList = (list = ''): string[] => list.split(/[,;\s]+/).filter(Boolean)

/** Returns the existing guests that the order's arguments refer to by name or VMID. */
async function readNamedGuests(order: Order, services: DispatchServices): Promise<Guest[]> {
  const argumentNames = [...listArgumentsOfKind(order, 'guest', services), 'guests', 'vmids']
  const references = argumentNames.flatMap((name) => splitGuestList(order.values[name]))
  if (references.length === 0 || order.cluster === '') return []

  const { proxmox } = await openCluster(order, services, services.clusters)
  const { guests } = await readResources(proxmox)
  return references.flatMap((reference) => {
    const guestWithId = guests.find(({ vmid }) => String(vmid) === reference.replace(/^(?:vm|ct):/i, ''))
    if (guestWithId) return [guestWithId]

    const vmids = findVmidsByName(guests, reference)
    return guests.filter(({ vmid }) => vmids.includes(vmid))
  })
}

export async function readNamedVmids(order: Order, services: DispatchServices): Promise<number[]> {
  const guests = await readNamedGuests(order, services)
  return guests.map(({ vmid }) => vmid)
}

/**
 * Returns the guests to record in the audit trail for a job, which is where `recap` looks them up. A bulk job has none,
 * because it may skip some of its guests or stop early. Its tasks show which guests it reached.
 */
export async function readAuditedGuests(
  order: Order,
  { payload }: JobRequest,
  services: DispatchServices,
): Promise<AuditedGuest[]> {
  if (BulkPayload.safeParse(payload).success) return []

  // The payload of a clone describes the copy, but `recap` reports which guest was cloned.
  const payloadGuest = GuestPayload.safeParse(payload).data
  if (payloadGuest && !order.path.endsWith(' clone')) return [payloadGuest]

  const namedGuests = await readNamedGuests(order, services)
  return namedGuests.map(({ vmid, name }) => ({ vmid, name }))
}

function listPayloadVmids({ worker, payload }: JobRequest): number[] {
  // Skip workers that create a guest, which all define `findsOwnChange`. The VMID in their payload is that of the new
  // guest.
  if (worker.findsOwnChange) return []

  const single = GuestPayload.safeParse(payload).data
  if (single) return [single.vmid]
  return BulkPayload.safeParse(payload).data?.guests.map(({ vmid }) => vmid) ?? []
}

/** Returns the VMIDs and the snapshot that a newly planned job acts on. */
export async function readPlannedGuests(
  order: Order,
  job: JobRequest,
  services: DispatchServices,
): Promise<Omit<SeenGuests, 'atSeconds'>> {
  const inPayload = listPayloadVmids(job)
  const vmids = inPayload.length > 0 ? inPayload : await readNamedVmids(order, services)
  return { vmids, snapshot: findSnapshotName(order, services, job) }
}

/**
 * Returns the order with a record of the guests that its job affects and when we saw them. Proxmox may reassign their
 * VMIDs to other guests before the user clicks.
 */
export async function rememberGuests(order: Order, plan: ChangePlan, services: DispatchServices): Promise<Order> {
  if (plan.kind === 'action') return order

  const plannedGuests = await readPlannedGuests(order, plan.job, services)
  if (plannedGuests.vmids.length === 0) return order

  const atSeconds = await services.clusters.withoutNames(order.cluster).nodeTime(plan.node)
  const seen = { ...plannedGuests, atSeconds }
  if (seen.snapshot === undefined) return { ...order, seen }

  const { proxmox } = await openCluster(order, services, services.clusters, 'nameless')
  return { ...order, seen: { ...seen, withoutSnapshot: await listGuestsWithoutSnapshot(proxmox, seen) } }
}

/**
 * Returns the guests that a stored job acts on. Falls back to the payload for jobs queued by an earlier release, which
 * have no `seen`.
 */
export const guestsOfJob = ({ seen, payload, since }: OrderedJob, worker: Worker): SeenGuests =>
  seen ?? { vmids: listPayloadVmids({ worker, payload }), atSeconds: Math.ceil(since) }

/**
 * Replaces the names in the order's guest argument and in its `guests` list with the recorded VMIDs before replanning,
 * because a guest may have been renamed, and its name may belong to another guest by now. Leaves the order unchanged
 * unless it has exactly one name for each VMID, so a selection such as `tag:lab` is evaluated again.
 */
export function pinGuest(order: Order, { vmids }: SeenGuests, services: DispatchServices): Order {
  const [argument] = listArgumentsOfKind(order, 'guest', services)
  const listed = splitGuestList(order.values.guests)
  const nameCount = listed.length + (argument === undefined ? 0 : 1)
  // In `backup schedule all`, the word means every guest, even if one of them is called `all`.
  const isKeyword = /^(?:all|todos)$/i.test(listed.join())
  if (vmids.length !== nameCount || isKeyword) return order

  // `readNamedGuests` lists the guest argument first.
  const values = { ...order.values }
  if (argument !== undefined) values[argument] = String(vmids[0])
  if (listed.length > 0) values.guests = vmids.slice(-listed.length).join()
  return { ...order, values }
}

/**
 * Throws if a guest or snapshot has been replaced since users saw it, even by a guest outside the requester's pools.
 * @throws UserError `another-guest`, `another-snapshot`
 */
export async function refuseReplacedGuests(order: Order, services: DispatchServices, seen = order.seen): Promise<void> {
  if (seen === undefined || seen.vmids.length === 0) return

  const { proxmox } = await openCluster(order, services, services.clusters, 'nameless')
  await requireSameGuests(proxmox, seen)
}

/**
 * Prepares an order for replanning after it has waited for users, by checking its guests and pinning their VMIDs.
 * @throws UserError if a guest or snapshot has been replaced (see `requireSameGuests`)
 */
export async function checkWaitingOrder(order: Order, services: DispatchServices): Promise<Order> {
  if (!order.seen) return order

  await refuseReplacedGuests(order, services)
  return pinGuest(order, order.seen, services)
}

/**
 * Ties the order created by a button to the guests that existed at `atSeconds`, when the button's card was shown. A
 * button for several guests skips those that have been replaced, as long as any remain.
 * @throws UserError if a guest or snapshot has been replaced (see `requireSameGuests`)
 */
export async function bindToSeenGuests(order: Order, atSeconds: number, services: DispatchServices): Promise<Order> {
  const vmids = await readNamedVmids(order, services)
  if (vmids.length === 0) return order

  const { proxmox } = await openCluster(order, services, services.clusters)
  const seen = { vmids, atSeconds, snapshot: findSnapshotName(order, services) }

  if (order.values.vmids !== undefined) {
    const replaced = await findReplacedGuests(proxmox, seen)
    const remaining = vmids.filter((vmid) => !replaced.includes(vmid))
    if (remaining.length > 0)
      return { ...order, values: { ...order.values, vmids: remaining.join() }, seen: { ...seen, vmids: remaining } }
  }

  await requireSameGuests(proxmox, seen)
  return { ...order, seen }
}
