/**
 * Keeps an order on the guests and the snapshot that people meant when they saw it.
 *
 * Proxmox reuses VMIDs and allows renames. So `vm delete web1` may wait for an approval while VM 100 is deleted and
 * another guest gets its number or name. The order therefore records its VMIDs and a time (`seen`), which are checked
 * before it goes on. They are found here from the kinds of the arguments or from the job's payload, so commands need no
 * code for it.
 */
import { z } from 'zod'
import { findVmidsByName, readResources } from '../core/guests/find.ts'
import { findReplacedGuests, requireSameGuests } from '../core/guests/guest-identity.ts'
import type { Order, OrderedJob, SeenGuests } from '../core/order.ts'
import { describeArg } from '../core/values/args.ts'
import type { JobRequest, Worker } from '../core/worker.ts'
import type { DispatchServices } from './events.ts'
import { limitToPools, requesterRights } from './rights.ts'

export const GuestPayload = z.object({ vmid: z.int(), name: z.string() })
const BulkPayload = z.object({ worker: z.string(), guests: z.array(GuestPayload) })

/** The names of the arguments of this kind that the order has a value for. */
function listArgumentsOfKind({ path, values }: Order, kind: string, { catalogue }: DispatchServices): string[] {
  const { shape } = catalogue.commandAt(path).args
  return Object.keys(values).filter((name) => name in shape && describeArg(shape[name] as z.ZodType).kind === kind)
}

const SnapshotPayload = z.object({ snapshot: z.string() })

/** The snapshot that the order names, or else the one that its plan has chosen. */
function findSnapshotName(order: Order, services: DispatchServices, job?: JobRequest): string | undefined {
  // `vm snapshot` names one that does not exist yet.
  if (order.path.endsWith(' snapshot')) return undefined

  const [name] = listArgumentsOfKind(order, 'snapshot', services)
  return name ? order.values[name] : SnapshotPayload.safeParse(job?.payload).data?.snapshot
}

/** The existing guests that the arguments name. */
export async function readNamedVmids(order: Order, services: DispatchServices): Promise<number[]> {
  const names = [...listArgumentsOfKind(order, 'guest', services), 'guests', 'vmids']
  const references = names.flatMap((name) => order.values[name]?.trim().split(/[,; ]+/) ?? [])
  if (references.length === 0 || order.cluster === '') return []

  const { pools } = await requesterRights(order, services)
  const { guests } = await readResources(limitToPools(services.clusters.get(order.cluster), pools))
  return references.flatMap((reference) => {
    const numbered = guests.find(({ vmid }) => String(vmid) === reference.replace(/^(?:vm|ct):/i, ''))
    return numbered?.vmid ?? findVmidsByName(guests, reference)
  })
}

function listPayloadVmids({ worker, payload }: JobRequest): number[] {
  // The VMID in the payload of a worker that creates a guest is that of the new one.
  if (worker.hasActed) return []

  const single = GuestPayload.safeParse(payload).data
  if (single) return [single.vmid]
  return BulkPayload.safeParse(payload).data?.guests.map(({ vmid }) => vmid) ?? []
}

/** The guests of a job that has just been planned. */
export async function readPlannedGuests(
  order: Order,
  job: JobRequest,
  services: DispatchServices,
): Promise<Omit<SeenGuests, 'atSeconds'>> {
  const inPayload = listPayloadVmids(job)
  const vmids = inPayload.length > 0 ? inPayload : await readNamedVmids(order, services)
  return { vmids, snapshot: findSnapshotName(order, services, job) }
}

/** The guests of a stored job. One that an earlier release has queued has no `seen`. */
export const guestsOfJob = ({ seen, payload, since }: OrderedJob, worker: Worker): SeenGuests =>
  seen ?? { vmids: listPayloadVmids({ worker, payload }), atSeconds: Math.ceil(since) }

/** The order with its guest named by VMID, for planning it again: the name may be another guest's by now. */
export function pinGuest(order: Order, { vmids }: SeenGuests, services: DispatchServices): Order {
  const [name] = listArgumentsOfKind(order, 'guest', services)
  if (name === undefined || vmids.length !== 1) return order
  return { ...order, values: { ...order.values, [name]: String(vmids[0]) } }
}

/** Prepares an order that has waited for people for being planned again. @throws UserError as `requireSameGuests` */
export async function checkWaitingOrder(order: Order, services: DispatchServices): Promise<Order> {
  if (!order.seen) return order

  await requireSameGuests(services.clusters.get(order.cluster), order.seen)
  return pinGuest(order, order.seen, services)
}

/**
 * Binds the order of a button to the guests that its card was about. A button for several guests acts on those that are left.
 * @throws UserError as `requireSameGuests`
 */
export async function bindToSeenGuests(order: Order, atSeconds: number, services: DispatchServices): Promise<Order> {
  const vmids = await readNamedVmids(order, services)
  if (vmids.length === 0) return order

  const proxmox = services.clusters.get(order.cluster)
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
