/**
 * Chooses a node for a guest, based on how much memory each node will have free once Quorum's current jobs are done.
 *
 * Proxmox's statistics are up to 10 s old, and a guest only allocates its memory as it boots. Going by the statistics
 * alone, three VMs that are requested at the same time would all land on the same node. So we count the full memory of
 * every guest that is being created, moved or started, or was within the last minute. A node that a job is draining,
 * rebooting or shutting down is the last choice.
 *
 * Commands that arrive at the same moment can't see each other, but their jobs are planned again. Each job then repeats
 * the choices of the earlier jobs, using the same rule as they do, so the guests spread out without any job having to
 * wait.
 */
import type { CommonPlanContext } from '../../../core/command.ts'
import type { GuestPlacement } from '../../../core/order.ts'
import { MiB } from '../../../core/values/args.ts'
import type { OwnJob } from '../../../core/work/own-work.ts'
import type { Guest, Node, Resources, StorageOnNode } from '../../../proxmox/port.ts'
import { freeMemoryOf } from '../free-memory.ts'

/**
 * Smaller differences in free memory are ignored. They fluctuate between requests and would make two plans disagree.
 */
const noiseBytes = 256 * MiB
/** How long after its start we assume that a guest is still allocating its memory. */
const bootSeconds = 60

export interface CurrentWork extends Pick<CommonPlanContext, 'plannedNodes'> {
  /** The unfinished and recently finished jobs, oldest first, without those that failed or were cancelled. */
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

/** Returns the name of the storage's lock: `nas` if it is shared, or a per-node name such as `pve1/local-lvm`. */
export const toStorageLock = ({ node, storage, shared }: StorageOnNode): string =>
  shared ? storage : `${node}/${storage}`

type Choice = Omit<GuestPlacement, 'name'>
type Cluster = Pick<Resources, 'nodes' | 'guests'>

/**
 * Picks one of `choice.nodes`, which must not be empty. Returns `choice` with that node first and without the nodes
 * that were ruled out.
 */
export function placeGuest<T extends Choice>(choice: T, cluster: Cluster, { jobs, plannedNodes = [] }: CurrentWork): T {
  if (choice.nodes.length === 1) return choice

  const forecast = forecastMemory(cluster, jobs)
  const hasRoomNow = (node: string): boolean => forecast.hasNow(node, choice.memoryBytes)

  // Stick to the nodes from this request's earlier plan, unless none of them has room any more and another node does.
  const planned = plannedNodes.filter((node) => choice.nodes.includes(node))
  const arePlannedNodesFull = !planned.some(hasRoomNow) && choice.nodes.some(hasRoomNow)
  const allowed = planned.length === 0 || arePlannedNodesFull ? choice.nodes : planned

  // Avoid nodes that an unfinished job is draining, rebooting or shutting down, unless there are no others.
  const isBeingChanged = (subject: string): boolean =>
    jobs.some(({ endedAt, subjects }) => endedAt === undefined && subjects.changes.includes(subject))
  // Such a job declares that it changes the subject `guests-on:pve1`.
  const undisturbed = allowed.filter((node) => !isBeingChanged(`guests-on:${node.toLowerCase()}`))
  const nodes = undisturbed.length > 0 ? undisturbed : allowed

  return { ...choice, nodes: [...new Set([forecast.choose({ ...choice, nodes }), ...nodes])] }
}

/** Tracks each node's free memory, both as Proxmox reports it now and as we expect it to be after the current jobs. */
class MemoryForecast {
  readonly #bytesNow: Map<string, number>
  readonly #bytesLater: Map<string, number>

  constructor(nodes: readonly Node[]) {
    this.#bytesNow = new Map(nodes.map((node) => [node.name, freeMemoryOf(node)]))
    this.#bytesLater = new Map(this.#bytesNow)
  }

  hasNow(node: string, bytes: number): boolean {
    return (this.#bytesNow.get(node) ?? 0) >= bytes
  }

  /** Subtracts `bytes` from the node's future free memory, less whatever `guest` already uses on that node. */
  reserve(node: string, bytes: number, guest: Guest | undefined): void {
    const alreadyUsedBytes = guest?.node === node ? (guest.hostMemory ?? guest.memory ?? 0) : 0
    this.#bytesLater.set(node, this.#getBytesLater(node) - Math.max(0, bytes - alreadyUsedBytes))
  }

  /**
   * Returns the first node that will have enough free memory. If `prefers` is `usual`, that means enough for the guest.
   * If it is `emptiest`, it means within `noiseBytes` of the node with the most.
   */
  choose({ nodes, memoryBytes, prefers }: Choice): string {
    const first = nodes[0]!
    // If the usual node is already too full, the admin presumably overcommits memory and still expects that node.
    if (prefers === 'usual' && !this.hasNow(first, memoryBytes)) return first

    const enoughBytes = prefers === 'usual' ? memoryBytes : Math.max(...nodes.map(this.#getBytesLater)) - noiseBytes
    return nodes.find((node) => this.#getBytesLater(node) >= enoughBytes) ?? first
  }

  #getBytesLater = (node: string): number => this.#bytesLater.get(node) ?? 0
}

function forecastMemory({ nodes, guests }: Cluster, jobs: readonly OwnJob[]): MemoryForecast {
  const forecast = new MemoryForecast(nodes)
  // Collect the guests that the jobs place on a node (by name), move (by HA ID, such as `vm:100`) or start (by VMID).
  const placedNames = new Set<string>()
  const targetsBySid = new Map<string, string>()
  const startedVmids = new Set<number>()
  for (const job of jobs) {
    if (job.placement) placedNames.add(job.placement.name)
    for (const { sid, target } of listMoves(job)) targetsBySid.set(sid, target)
    for (const { vmid } of listStarts(job)) startedVmids.add(vmid)
  }

  // Reserve memory for the guests that are moving or booting. Those that a job places are handled in the next loop.
  const placedGuests = new Map<string, Guest>()
  for (const guest of guests) {
    const { vmid, name, kind, status, uptime } = guest
    const isRunning = status === 'running'
    const target = isRunning ? targetsBySid.get(`${kind === 'qemu' ? 'vm' : 'ct'}:${vmid}`) : undefined
    const isBooting = isRunning ? uptime < bootSeconds : startedVmids.has(vmid)

    if (placedNames.has(name)) placedGuests.set(name, guest)
    else if (target !== undefined || isBooting) forecast.reserve(target ?? guest.node, guest.maxMemory, guest)
  }

  // Repeat each job's choice of node, oldest job first, and reserve memory there.
  for (const { placement, endedAt } of jobs) {
    if (!placement) continue

    const guest = placedGuests.get(placement.name)
    const node = forecast.choose(placement)
    // The guest list may predate the end of the job, so a missing guest proves nothing. Only skip one listed elsewhere.
    const isOnOtherNode = endedAt !== undefined && guest !== undefined && guest.node !== node
    if (!isOnOtherNode) forecast.reserve(node, placement.memoryBytes, guest)
  }
  return forecast
}

/** Returns the guests that the job starts. A bulk job lists them in `guests`, and any other has a single `vmid`. */
function listStarts({ path, payload }: OwnJob): readonly { vmid: number }[] {
  if (path !== 'vm start' && path !== 'ct start') return []

  const order = payload as { vmid: number; guests?: { vmid: number }[] }
  return order.guests ?? [order]
}

interface Move {
  sid: string
  target: string
}

/** Returns the guests that the job moves to nodes that HA or the user has already chosen. */
function listMoves({ worker, payload }: OwnJob): Move[] {
  if (worker === 'ha-move') return [payload as Move]
  return worker === 'node-drain' ? ((payload as { moves?: Move[] }).moves ?? []) : []
}
