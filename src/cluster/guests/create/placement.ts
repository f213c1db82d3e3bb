/**
 * Chooses among the nodes that could take a guest, by what they will hold once Quorum's current jobs have ended.
 *
 * Proxmox's statistics are up to 10 s old, and a guest takes its memory only while it boots. By them alone, three VMs
 * that are ordered at once all go to the same node. So a guest that is being created, moved or started, or was within the
 * last minute, counts with all of its memory. A node that a job drains, reboots or shuts down is the last choice.
 *
 * Lines of the same moment cannot see each other, but their jobs are planned again. Each then works out what the
 * earlier ones choose, by the rule that they follow themselves, so the jobs spread without waiting for each other.
 */
import type { CommonPlanContext } from '../../../core/command.ts'
import type { GuestPlacement } from '../../../core/order.ts'
import { MiB } from '../../../core/values/args.ts'
import type { OwnJob } from '../../../core/work/own-work.ts'
import type { Guest, Node, Resources, StorageOnNode } from '../../../proxmox/port.ts'
import { freeMemoryOf } from '../free-memory.ts'

/** Smaller differences change from one reading to the next, and must not make two plans disagree. */
const noiseBytes = 256 * MiB
const bootSeconds = 60

export interface CurrentWork extends Pick<CommonPlanContext, 'plannedNodes'> {
  /** Oldest first. */
  jobs: readonly OwnJob[]
}

export async function readCurrentWork({
  services,
  cluster,
  plannedNodes,
}: Pick<CommonPlanContext, 'services' | 'cluster' | 'plannedNodes'>): Promise<CurrentWork> {
  const jobs = await services.work.listCurrent(cluster)
  return { jobs: jobs.filter(({ state }) => state !== 'failed' && state !== 'cancelled'), plannedNodes }
}

/** Each node has its own lock for a storage that is not shared. */
export const toStorageLock = ({ node, storage, shared }: StorageOnNode): string =>
  shared ? storage : `${node}/${storage}`

type Choice = Omit<GuestPlacement, 'name'>
type Cluster = Pick<Resources, 'nodes' | 'guests'>

/** Returns the choice with the chosen node first, and without the nodes that are ruled out. It needs at least one node. */
export function placeGuest<T extends Choice>(choice: T, cluster: Cluster, { jobs, plannedNodes = [] }: CurrentWork): T {
  if (choice.nodes.length === 1) return choice

  const room = predictRoom(cluster, jobs)
  const hasRoomNow = (node: string): boolean => room.hasNow(node, choice.memoryBytes)

  const planned = plannedNodes.filter((node) => choice.nodes.includes(node))
  const isOutgrown = !planned.some(hasRoomNow) && choice.nodes.some(hasRoomNow)
  const allowed = planned.length === 0 || isOutgrown ? choice.nodes : planned

  const isChanged = (subject: string): boolean =>
    jobs.some(({ endedAt, subjects }) => endedAt === undefined && subjects.changes.includes(subject))
  const undisturbed = allowed.filter((node) => !isChanged(`guests-on:${node.toLowerCase()}`))
  const nodes = undisturbed.length > 0 ? undisturbed : allowed

  return { ...choice, nodes: [...new Set([room.choose({ ...choice, nodes }), ...nodes])] }
}

/** The free memory of the nodes: as Proxmox shows it, and as it will be. */
class Room {
  readonly #bytesNow: Map<string, number>
  readonly #bytesLater: Map<string, number>

  constructor(nodes: readonly Node[]) {
    this.#bytesNow = new Map(nodes.map((node) => [node.name, freeMemoryOf(node)]))
    this.#bytesLater = new Map(this.#bytesNow)
  }

  hasNow(node: string, bytes: number): boolean {
    return (this.#bytesNow.get(node) ?? 0) >= bytes
  }

  /** What a listed guest already uses on that node is not counted twice. */
  reserve(node: string, bytes: number, guest: Guest | undefined): void {
    const shownBytes = guest?.node === node ? (guest.hostMemory ?? guest.memory ?? 0) : 0
    this.#bytesLater.set(node, this.#getBytesLater(node) - Math.max(0, bytes - shownBytes))
  }

  choose({ nodes, memoryBytes, prefers }: Choice): string {
    const first = nodes[0]!
    // Proxmox allows overcommitting memory, and where people do that, the usual node is still the one that they expect.
    if (prefers === 'usual' && !this.hasNow(first, memoryBytes)) return first

    const enoughBytes = prefers === 'usual' ? memoryBytes : Math.max(...nodes.map(this.#getBytesLater)) - noiseBytes
    return nodes.find((node) => this.#getBytesLater(node) >= enoughBytes) ?? first
  }

  #getBytesLater = (node: string): number => this.#bytesLater.get(node) ?? 0
}

function predictRoom({ nodes, guests }: Cluster, jobs: readonly OwnJob[]): Room {
  const room = new Room(nodes)
  const placedNames = new Set<string>()
  const targetsBySid = new Map<string, string>()
  const started = new Set<number>()
  for (const job of jobs) {
    if (job.placement) placedNames.add(job.placement.name)
    for (const { sid, target } of listMoves(job)) targetsBySid.set(sid, target)
    for (const { vmid } of listStarts(job)) started.add(vmid)
  }

  const placedGuests = new Map<string, Guest>()
  for (const guest of guests) {
    const { vmid, name, kind, status, uptime } = guest
    const isRunning = status === 'running'
    const target = isRunning ? targetsBySid.get(`${kind === 'qemu' ? 'vm' : 'ct'}:${vmid}`) : undefined
    const isBooting = isRunning ? uptime < bootSeconds : started.has(vmid)

    if (placedNames.has(name)) placedGuests.set(name, guest)
    else if (target !== undefined || isBooting) room.reserve(target ?? guest.node, guest.maxMemory, guest)
  }

  for (const { placement, endedAt } of jobs) {
    if (!placement) continue

    const guest = placedGuests.get(placement.name)
    const node = room.choose(placement)
    // The list of guests may be from just before the job's end, so only a listed guest proves that it has moved on.
    const hasMovedOn = endedAt !== undefined && guest !== undefined && guest.node !== node
    if (!hasMovedOn) room.reserve(node, placement.memoryBytes, guest)
  }
  return room
}

function listStarts({ path, payload }: OwnJob): readonly { vmid: number }[] {
  if (path !== 'vm start' && path !== 'ct start') return []

  const order = payload as { vmid: number; guests?: { vmid: number }[] }
  return order.guests ?? [order]
}

interface Move {
  sid: string
  target: string
}

/** These jobs move guests to nodes that HA or a person has chosen. */
function listMoves({ worker, payload }: OwnJob): Move[] {
  if (worker === 'ha-move') return [payload as Move]
  return worker === 'node-drain' ? ((payload as { moves?: Move[] }).moves ?? []) : []
}
