/**
 * Checks that a VMID or a snapshot name still means what people saw, before a button, an order or a job acts on it.
 *
 * Proxmox gives a free VMID to the next guest. So a Delete button from last week could hit a VM that was created
 * yesterday. Whatever waits therefore stores a time on the cluster's clock, and this file searches the tasks since then
 * for a deletion or creation. See docs/guide/backups.md, "Reused VMIDs".
 */
import { UserError } from '../errors.ts'
import { hasLeftCluster } from '../evidence/node-liveness.ts'
import type { Message } from '../message.ts'
import type { SeenGuests } from '../order.ts'
import { requestEach } from '../parallel.ts'
import type { ProxmoxPort } from '../ports.ts'
import { readResources } from './find.ts'
import { isSameGuestSince, readVmidEvents } from './guest-history.ts'

/** The cluster lists about 25 ended tasks of each node, so a shorter list is complete. */
const completeListLength = 20

/** Usually the cluster's recent tasks prove that nothing was replaced, which costs one request. */
async function mayBeReplaced(proxmox: ProxmoxPort, { vmids, atSeconds, snapshot }: SeenGuests): Promise<boolean> {
  if (vmids.length === 0) return false

  const replacingTypes =
    snapshot === undefined ? /^(?:qm|vz)(?:destroy|create)$/ : /^(?:qm|vz)(?:destroy|create|snapshot)$/
  const recentCountByNode = new Map<string, number>()
  for (const { node, type, id, starttime, endtime = starttime } of await proxmox.clusterTasks()) {
    if (starttime >= atSeconds && replacingTypes.test(type) && vmids.includes(Number(id))) return true
    if (endtime >= atSeconds) recentCountByNode.set(node, (recentCountByNode.get(node) ?? 0) + 1)
  }

  return [...recentCountByNode.values()].some((count) => count >= completeListLength)
}

const readCreationTime = ({ meta = '' }: Record<string, string>): number => Number(/\bctime=(\d+)/.exec(meta)?.[1] ?? 0)

/** A refusal for each VMID whose guest or snapshot is another one now. */
async function findReplacements(proxmox: ProxmoxPort, seen: SeenGuests): Promise<UserError[]> {
  if (!(await mayBeReplaced(proxmox, seen))) return []

  const { vmids, atSeconds, snapshot } = seen
  const resources = await readResources(proxmox)
  const eventsByVmid = await readVmidEvents(proxmox, resources, vmids)
  const guests = resources.guests.filter(({ vmid }) => vmids.includes(vmid))

  const refusals = await requestEach(guests, async (guest) => {
    const { vmid, name, node } = guest
    const events = eventsByVmid.get(vmid)!
    const isOffline = resources.nodes.some((row) => row.name === node && hasLeftCluster(row))

    // A busy node drops old tasks from its list, but a VM also records its creation itself.
    const needsConfig = events.length === 0 && guests.length === 1 && !isOffline
    const createdAtSeconds = needsConfig ? readCreationTime(await proxmox.guestConfig(guest)) : 0
    if (!isSameGuestSince(events, atSeconds) || createdAtSeconds > atSeconds) {
      return [new UserError('another-guest', { vmid, now: name })]
    }

    if (snapshot === undefined || isOffline) return []
    const isNewer = (await proxmox.snapshots(guest)).some(
      (candidate) => candidate.name === snapshot && candidate.takenAt > atSeconds,
    )
    return isNewer ? [new UserError('another-snapshot', { vmid, snapshot })] : []
  })
  return refusals.flat()
}

/** The VMIDs whose guest or snapshot is another one now. A VMID that is free is not among them. */
export async function findReplacedGuests(proxmox: ProxmoxPort, seen: SeenGuests): Promise<number[]> {
  return (await findReplacements(proxmox, seen)).map(({ values }) => Number(values.vmid))
}

/** @throws UserError `another-guest`, `another-snapshot` */
export async function requireSameGuests(proxmox: ProxmoxPort, seen: SeenGuests): Promise<void> {
  const [refusal] = await findReplacements(proxmox, seen)
  if (refusal) throw refusal
}

/** The buttons of `impact` and `status`. They name no guest, so those cards need not wait for the cluster's clock. */
const guestlessLinePattern = /^(?:drill plan \S+ kind:\w+|capacity|node list|incident (?:ack|show) \S+)$/

/** The `seenAtSeconds` of a card. It is shown without one if it needs none, or if the cluster does not answer. */
export async function readButtonTimestamp(message: Message, proxmox: () => ProxmoxPort): Promise<number | undefined> {
  const mayNameGuest = message.actions?.some(({ line }) => line !== undefined && !guestlessLinePattern.test(line))
  if (!mayNameGuest) return undefined
  try {
    return await proxmox().nodeTime('localhost', { wait: 'urgent' })
  } catch {
    return undefined
  }
}
