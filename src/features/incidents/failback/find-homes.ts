/**
 * Finds the guests that failures have moved to other nodes, and the node where each ran before (its `home`). Used by
 * the `ha failback` command.
 *
 * An incident records that VM 100 went from pve1 to pve2, but that may have been days ago. Since then, an admin may
 * have migrated it on purpose, or deleted it and reused its VMID. So we check each record against the current guests
 * and the nodes' migration tasks, and classify it as `unchanged`, `moved`, `deleted` or `replaced`.
 */
import { sidOf, vmidOfSid } from '../../../cluster/guests/ha-state.ts'
import { findUnreplacedGuests } from '../../../cluster/ha/drain/drain-return.ts'
import type { AwayGuest } from '../../../cluster/ha/failback-plan.ts'
import { hasLeftCluster } from '../../../core/evidence/node-liveness.ts'
import { hasFailed } from '../../../core/evidence/task-exit.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { Guest, Node, Proxmox } from '../../../proxmox/port.ts'
import type { Incident } from '../incidents.ts'
import { type DisplacedGuest, listDisplacedGuests } from './displaced-guests.ts'

interface Displacement {
  incident: Incident
  guest: DisplacedGuest
}

/** The current state of the cluster. Times are in seconds on its clock. */
interface CurrentCluster {
  guestByVmid: ReadonlyMap<number, Guest>
  lastMigrationByVmid: ReadonlyMap<number, number>
  /**
   * The nodes on which incidents last saw each guest. We need these because an HA recovery leaves no migration task.
   */
  recoveryNodesBySid: ReadonlyMap<string, readonly string[]>
}

/** Incidents that began up to this long before the latest one count as the same failure, such as a staged power cut. */
const sameEventSeconds = 24 * 3600

/**
 * Limits the failback to one incident or one home node. By default, we use the latest incident whose guests are still
 * displaced, together with the incidents of the 24 hours before it.
 */
export interface FailbackFilter {
  incident?: string | undefined
  node?: string | undefined
}

const getOpenedAtSeconds = ({ openedAt }: Incident): number => Math.floor(Date.parse(openedAt) / 1000)

/**
 * Returns the guests of the chosen incidents that aren't on the node where they ran before.
 *
 * @param incidents The incidents of one cluster, newest first.
 */
export async function findAwayGuests(
  proxmox: Proxmox,
  incidents: readonly Incident[],
  choice: FailbackFilter,
  signal: AbortSignal,
): Promise<AwayGuest[]> {
  const allDisplacements = incidents.flatMap((incident) =>
    listDisplacedGuests(incident).map((guest) => ({ incident, guest })),
  )
  const chosen = allDisplacements.filter(
    ({ incident, guest }) =>
      incident.id === (choice.incident ?? incident.id) && guest.from === (choice.node ?? guest.from),
  )
  if (chosen.length === 0) return []

  const { guests, nodes } = await proxmox.resources({ signal })
  const cluster: CurrentCluster = {
    guestByVmid: new Map(guests.map((guest) => [guest.vmid, guest])),
    lastMigrationByVmid: await readLastMigrations(proxmox, nodes, getOpenedAtSeconds(chosen.at(-1)!.incident), signal),
    recoveryNodesBySid: groupRecoveryNodes(allDisplacements),
  }

  // Keep one record per guest, drop the guests that are back home, and check that the others are still the same guests.
  const displacements = selectLatest(chosen, cluster).filter((displacement) => !isOnOriginalNode(displacement, cluster))
  const unreplacedSids = await findSameGuests(proxmox, displacements)
  return displacements.map((displacement) => toAwayGuest(displacement, cluster, unreplacedSids))
}

/**
 * Returns the start time of each guest's latest migration, by VMID. A migration is a task on the node that the guest
 * leaves. We can't see an offline node's tasks, but the guest's current location reveals such a move.
 */
async function readLastMigrations(
  proxmox: Proxmox,
  nodes: readonly Node[],
  since: number,
  signal: AbortSignal,
): Promise<Map<number, number>> {
  const searches = nodes
    .filter((node) => !hasLeftCluster(node))
    .flatMap(({ name }) => ['qmigrate', 'vzmigrate'].map((typefilter) => ({ node: name, typefilter })))
  const lists = await requestEach(searches, ({ node, typefilter }) =>
    proxmox.tasks(node, { source: 'all', since, typefilter }, { signal }),
  )

  const lastByVmid = new Map<number, number>()
  for (const { id, starttime, exit } of lists.flat()) {
    if (!hasFailed({ exit })) lastByVmid.set(Number(id), Math.max(starttime, lastByVmid.get(Number(id)) ?? 0))
  }
  return lastByVmid
}

function groupRecoveryNodes(displacements: readonly Displacement[]): Map<string, string[]> {
  const nodesBySid = new Map<string, string[]>()
  for (const { guest } of displacements) {
    nodesBySid.set(guest.guest, [...(nodesBySid.get(guest.guest) ?? []), guest.node])
  }
  return nodesBySid
}

function isOnOriginalNode({ guest }: Displacement, { guestByVmid }: CurrentCluster): boolean {
  return guestByVmid.get(vmidOfSid(guest.guest))?.node === guest.from
}

/** Returns what has happened to the guest since the incident displaced it. */
function judgeChange({ incident, guest }: Displacement, cluster: CurrentCluster): AwayGuest['since'] {
  const vmid = vmidOfSid(guest.guest)
  const current = cluster.guestByVmid.get(vmid)
  if (!current || guest.isDeleted) return 'deleted'

  const wasMigrated = (cluster.lastMigrationByVmid.get(vmid) ?? 0) >= getOpenedAtSeconds(incident)
  const isOnRecoveryNode = cluster.recoveryNodesBySid.get(guest.guest)?.includes(current.node)
  return wasMigrated || !isOnRecoveryNode ? 'moved' : 'unchanged'
}

/**
 * Picks one displacement per guest, from the latest failure that still has displaced guests. If several failures in a
 * row have moved a guest, its home is where it ran before the first.
 *
 * @param displacements Sorted newest first.
 */
function selectLatest(displacements: readonly Displacement[], cluster: CurrentCluster): Displacement[] {
  const isUnchanged = (displacement: Displacement): boolean => judgeChange(displacement, cluster) === 'unchanged'
  const latest =
    displacements.find((candidate) => isUnchanged(candidate) && !isOnOriginalNode(candidate, cluster)) ??
    displacements[0]!
  const endSeconds = getOpenedAtSeconds(latest.incident)

  const bySid = new Map<string, Displacement>()
  for (const displacement of displacements) {
    const ageSeconds = endSeconds - getOpenedAtSeconds(displacement.incident)
    if (ageSeconds > sameEventSeconds) break

    const sid = displacement.guest.guest
    // We go back in time, so an older record replaces a newer one, unless the guest was migrated or deleted since.
    if (!bySid.has(sid) || isUnchanged(displacement)) bySid.set(sid, displacement)
  }
  return [...bySid.values()].sort((a, b) => vmidOfSid(a.guest.guest) - vmidOfSid(b.guest.guest))
}

/** Returns the IDs of the guests whose VMID hasn't been reused since their incident. */
async function findSameGuests(proxmox: Proxmox, displacements: readonly Displacement[]): Promise<Set<string>> {
  const guests = displacements.map(({ incident, guest }) => ({
    sid: guest.guest,
    // A guest that was created just before the failure can appear to be newer than the incident, so use the later time.
    seenAtSeconds: Math.max(getOpenedAtSeconds(incident), Math.ceil((guest.createdAtMs ?? 0) / 1000)),
  }))
  return new Set(await findUnreplacedGuests(proxmox, guests))
}

function toAwayGuest(
  displacement: Displacement,
  cluster: CurrentCluster,
  unreplacedSids: ReadonlySet<string>,
): AwayGuest {
  const { guest: sid, name = sid, from: home, isDeleted } = displacement.guest
  const guest = { sid, name, home, awaySinceMs: Date.parse(displacement.incident.openedAt) }

  const current = cluster.guestByVmid.get(vmidOfSid(sid))
  if (!current) return { ...guest, since: 'deleted' }
  if (isDeleted || !unreplacedSids.has(sid) || sidOf(current) !== sid) return { ...guest, since: 'replaced' }
  return { ...guest, name: current.name, since: judgeChange(displacement, cluster) }
}
