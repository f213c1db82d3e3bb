/**
 * Checks that a VMID or snapshot name still refers to what the user saw, before a button, order or job acts on it.
 *
 * Proxmox reuses free VMIDs, so a Delete button from last week could hit a VM that was created yesterday. To prevent
 * that, anything that acts later stores a timestamp from the cluster's clock, and this file searches the tasks since
 * then for a deletion or creation. See docs/guide/backups.md, "Reused VMIDs".
 */
import { UserError } from '../errors.ts'
import { hasLeftCluster } from '../evidence/node-liveness.ts'
import type { Message } from '../message.ts'
import type { SeenGuests } from '../order.ts'
import { requestEach } from '../parallel.ts'
import type { ProxmoxPort } from '../ports.ts'
import { type Guest, type Resources, readResources } from './find.ts'
import { isSameGuestSince, readVmidEvents, type Task } from './guest-history.ts'

/**
 * The cluster's task list keeps about 25 finished tasks per node. If we find fewer recent tasks than this for a node,
 * none of them can have been dropped.
 */
const truncationThreshold = 20

/**
 * Returns `false` if the cluster's recent tasks prove that nothing was replaced. This is the usual case and costs a
 * single request. `true` means that the full task history must be checked.
 */
function mayBeReplaced(recentTasks: readonly Task[], { vmids, atSeconds, snapshot }: SeenGuests): boolean {
  const replacingTypes =
    snapshot === undefined ? /^(?:qm|vz)(?:destroy|create)$/ : /^(?:qm|vz)(?:destroy|create|snapshot)$/
  const recentCountByNode = new Map<string, number>()
  for (const { node, type, id, starttime, endtime = starttime } of recentTasks) {
    if (starttime >= atSeconds && replacingTypes.test(type) && vmids.includes(Number(id))) return true
    if (endtime >= atSeconds) recentCountByNode.set(node, (recentCountByNode.get(node) ?? 0) + 1)
  }

  // We found no replacement, but a busy node may already have dropped that task from the list.
  return [...recentCountByNode.values()].some((count) => count >= truncationThreshold)
}

/** Returns the creation time in seconds from the `meta` entry of a VM's configuration, or 0 if there is none. */
const readCreationTime = ({ meta = '' }: Record<string, string>): number => Number(/\bctime=(\d+)/.exec(meta)?.[1] ?? 0)

const isOnOfflineNode = ({ node }: Guest, { nodes }: Resources): boolean =>
  nodes.some((row) => row.name === node && hasLeftCluster(row))

/**
 * Returns the VMIDs of the guests that don't have the snapshot. Leaves out guests on an offline node.
 *
 * Throws if any other guest's snapshots can't be read. Skipping that guest would let the confirmation delete a snapshot
 * that was taken just after the question.
 */
export async function listGuestsWithoutSnapshot(
  proxmox: ProxmoxPort,
  { vmids, snapshot }: SeenGuests,
): Promise<number[]> {
  const resources = await readResources(proxmox)
  const guests = resources.guests.filter((guest) => vmids.includes(guest.vmid) && !isOnOfflineNode(guest, resources))
  const snapshotLists = await requestEach(guests, (guest) => proxmox.snapshots(guest))
  return guests.filter((_, i) => !snapshotLists[i]!.some(({ name }) => name === snapshot)).map(({ vmid }) => vmid)
}

/** Returns an error for each VMID whose guest or snapshot has been replaced since the user saw it. */
async function findReplacements(proxmox: ProxmoxPort, seen: SeenGuests): Promise<UserError[]> {
  const { vmids, atSeconds, snapshot, withoutSnapshot = [] } = seen
  if (vmids.length === 0) return []

  const recentTasks = await proxmox.clusterTasks()
  if (!mayBeReplaced(recentTasks, seen)) return []

  const resources = await readResources(proxmox)
  const eventsByVmid = await readVmidEvents(proxmox, resources, vmids)
  const guests = resources.guests.filter(({ vmid }) => vmids.includes(vmid))

  const errors = await requestEach(guests, async (guest) => {
    const { vmid, name } = guest
    const events = eventsByVmid.get(vmid)!
    const isOffline = isOnOfflineNode(guest, resources)

    // A busy node drops old tasks, so fall back to the creation time that a VM records in its configuration.
    const needsConfig = events.length === 0 && guests.length === 1 && !isOffline
    const createdAtSeconds = needsConfig ? readCreationTime(await proxmox.guestConfig(guest)) : 0
    if (!isSameGuestSince(events, atSeconds) || createdAtSeconds > atSeconds) {
      return [new UserError('another-guest', { vmid, now: name || vmid })]
    }

    if (snapshot === undefined || isOffline) return []
    const current = (await proxmox.snapshots(guest)).find((candidate) => candidate.name === snapshot)
    if (current === undefined) return []

    const isNewer = withoutSnapshot.includes(vmid) || current.takenAt > atSeconds
    return isNewer ? [new UserError('another-snapshot', { vmid, snapshot })] : []
  })
  return errors.flat()
}

/** Returns the VMIDs whose guest or snapshot has been replaced. VMIDs that are currently free aren't included. */
export async function findReplacedGuests(proxmox: ProxmoxPort, seen: SeenGuests): Promise<number[]> {
  return (await findReplacements(proxmox, seen)).map(({ values }) => Number(values.vmid))
}

/**
 * Throws if any of the guests, or the snapshot, has been replaced since the user saw it.
 * @throws UserError `another-guest`, `another-snapshot`
 */
export async function requireSameGuests(proxmox: ProxmoxPort, seen: SeenGuests): Promise<void> {
  const [error] = await findReplacements(proxmox, seen)
  if (error) throw error
}

/**
 * Matches the button commands on the `impact` and `status` cards, such as `node list`. They don't refer to a guest, so
 * those cards don't have to wait for the cluster's time.
 */
const guestlessCommandPattern =
  /^(?:drill plan \S+ kind:\w+|capacity|node list|node (?:wake|recover) \S+|incident (?:ack|show) \S+)$/

/**
 * Fetches the cluster's current time, to be stored as a card's `seenAtSeconds`. Returns `undefined` if no button can
 * refer to a guest or if the cluster doesn't respond. The card is then shown without a timestamp.
 */
export async function readButtonTimestamp(
  message: Message,
  proxmox: () => Pick<ProxmoxPort, 'nodeTime'>,
): Promise<number | undefined> {
  const mayNameGuest = message.actions?.some(({ line }) => line !== undefined && !guestlessCommandPattern.test(line))
  if (!mayNameGuest) return undefined
  try {
    return await proxmox().nodeTime('localhost', { wait: 'urgent' })
  } catch {
    return undefined
  }
}
