/**
 * Fetches the current resource usage of nodes and guests for the `top` command.
 *
 * Proxmox's resource list has the current CPU and memory usage of everything, as collected by each node's status daemon
 * (pvestatd). But waiting times are only in a node's history, which has one sample per minute and costs a request. So
 * we only fetch the history of the busiest nodes, and only fetch a guest's history when the user asks about that guest.
 */
import { keepPeriod } from '../../cluster/guests/usage-chart.ts'
import { hasLeftCluster, hasStatistics } from '../../core/evidence/node-liveness.ts'
import { bestEffort } from '../../core/observed.ts'
import { requestEach } from '../../core/parallel.ts'
import { MiB } from '../../core/values/args.ts'
import type { Guest, GuestRef, Node, NodeUsageSample, Proxmox, Task, UsageSample } from '../../proxmox/port.ts'
import { type CounterReading, computeRates, type Rates } from './counters.ts'

/** Below this uptime, we don't expect a node's history to have recent samples yet. */
const justBootedSeconds = 180

export const resources = ['cpu', 'memory', 'disk', 'network'] as const
export type Resource = (typeof resources)[number]

export interface GuestUsage {
  guest: Guest
  /** Cores for CPU, bytes of node memory, and bytes per second for disk and network. Undefined if unknown. */
  amounts: Record<Resource, number | undefined>
  /** The period over which the disk and network rates were measured. Undefined if there are no rates. */
  periodSeconds: number | undefined
}

export interface NodeUsage {
  node: Node
  statistics: 'current' | 'missing' | 'offline'
  /** The last hour's samples. Empty if they weren't requested or couldn't be fetched. */
  history: NodeUsageSample[]
  /** Set if we didn't request the history because other nodes are busier. */
  isSkipped?: true
}

/** The usage of a whole cluster or of one node. */
export interface Usage {
  nodes: NodeUsage[]
  /** The running guests that have statistics. */
  guests: GuestUsage[]
  /** The number of guests that are or may be running but have no statistics. */
  unmeasuredCount: number
  /** Undefined if the tasks couldn't be fetched. */
  tasks: Task[] | undefined
}

/**
 * The uptime that a guest needs before we trust its statistics. Proxmox needs two samples of a process to compute its
 * CPU usage, and reports 0 after the first.
 */
const firstStatisticsSeconds = 10

/** How many node histories we fetch at most. More would slow down the reply on a large cluster. */
export const maxHistories = 8

/** When ranking nodes, this much disk traffic weighs as much as a fully used CPU. */
const busyDiskBytesPerSecond = 100 * MiB

/**
 * Returns the latest sample, or `undefined` if Proxmox has stopped recording. The very last sample may not have been
 * filled in yet, so we also accept the one before it.
 */
export const findLatest = <Sample extends { cpu?: number | undefined }>(
  history: readonly Sample[],
): Sample | undefined => history.slice(-2).findLast(({ cpu }) => cpu !== undefined)

/**
 * Returns the usage of the listed nodes and their guests. `earlier` holds the previous disk and network totals, from
 * which we compute the rates.
 */
export async function readUsage(
  proxmox: Pick<Proxmox, 'nodeUsage' | 'pace'>,
  listed: { nodes: readonly Node[]; guests: readonly Guest[] } & Pick<Usage, 'tasks'>,
  earlier: CounterReading | undefined,
): Promise<Usage> {
  const ratesByVmid = computeRates(earlier, listed.guests)
  const busiestNodes = rankNodes(listed, ratesByVmid).slice(0, maxHistories)

  // All history requests share one short timeout (3 s, or more on a slow cluster).
  const signal = proxmox.pace.signal('probe')
  const readNode = async (node: Node): Promise<NodeUsage> => {
    if (hasLeftCluster(node)) return { node, statistics: 'offline', history: [] }
    if (!busiestNodes.includes(node)) {
      return { node, statistics: hasStatistics(node) ? 'current' : 'missing', history: [], isSkipped: true }
    }

    // If the request fails, use an empty history. The string only documents why that is acceptable.
    const history = await bestEffort(
      proxmox.nodeUsage(node.name, 'hour', { signal }),
      'the card names a missing history',
      [],
    )
    return {
      node,
      history: keepPeriod(history, 'hour'),
      statistics: isReporting(node, history) ? 'current' : 'missing',
    }
  }

  const nodes = await requestEach(listed.nodes, readNode)
  return { nodes, tasks: listed.tasks, ...measureGuests(listed.guests, nodes, ratesByVmid) }
}

/** Sorts the nodes that aren't offline by their combined CPU, memory and guest disk load, busiest first. */
function rankNodes(
  { nodes, guests }: { nodes: readonly Node[]; guests: readonly Guest[] },
  ratesByVmid: ReadonlyMap<number, Rates>,
): Node[] {
  const diskRateByNode = new Map<string, number>()
  for (const { vmid, node } of guests) {
    diskRateByNode.set(node, (diskRateByNode.get(node) ?? 0) + (ratesByVmid.get(vmid)?.disk ?? 0))
  }

  const measureLoad = ({ name, cpu, memory, maxMemory }: Node): number => {
    const memoryShare = maxMemory > 0 ? memory / maxMemory : 0
    const diskShare = (diskRateByNode.get(name) ?? 0) / busyDiskBytesPerSecond
    return cpu + memoryShare + diskShare
  }
  return nodes.filter((node) => !hasLeftCluster(node)).sort((a, b) => measureLoad(b) - measureLoad(a))
}

/**
 * Returns whether the node's statistics are current. If pvestatd hangs, Proxmox keeps listing its last figures for five
 * minutes, and only the history reveals that they are stale.
 */
function isReporting(node: Node, history: readonly NodeUsageSample[]): boolean {
  const hasJustBooted = node.uptime < justBootedSeconds
  const hasStopped = history.length > 0 && !findLatest(history) && !hasJustBooted
  return hasStatistics(node) && !hasStopped
}

function measureGuests(
  listed: readonly Guest[],
  nodes: readonly NodeUsage[],
  ratesByVmid: ReadonlyMap<number, Rates>,
): Pick<Usage, 'guests' | 'unmeasuredCount'> {
  const statisticsByNode = new Map(nodes.map(({ node, statistics }) => [node.name, statistics]))
  const candidates = listed.filter(
    ({ node, status, template }) => statisticsByNode.has(node) && !template && ['running', 'unknown'].includes(status),
  )
  const measured = candidates.filter(
    ({ node, counters, uptime }) =>
      statisticsByNode.get(node) === 'current' && counters !== undefined && uptime >= firstStatisticsSeconds,
  )

  const guests = measured.map((guest): GuestUsage => {
    const rates = ratesByVmid.get(guest.vmid)
    // Proxmox reports a share of the guest's own cores, so 0.5 of 4 cores is 2 cores.
    const cpu = guest.cpu === undefined ? undefined : guest.cpu * guest.cpus
    // Every running guest uses some memory, so 0 means that it wasn't measured.
    const memory = guest.hostMemory ?? (guest.memory || undefined)
    const amounts = { cpu, memory, disk: rates?.disk, network: rates?.network }
    return { guest, amounts, periodSeconds: rates?.periodSeconds }
  })
  return { guests, unmeasuredCount: candidates.length - measured.length }
}

export interface GuestPast {
  /** The last hour's samples. Empty if they couldn't be fetched. */
  history: UsageSample[]
  /** Recent tasks from the guest's node. The cluster-wide list only has the last few of each node. */
  tasks: Task[]
}

export async function readGuestPast(
  proxmox: Pick<Proxmox, 'guestUsage' | 'tasks' | 'pace'>,
  guest: GuestRef,
): Promise<GuestPast> {
  const signal = proxmox.pace.signal('probe')
  const [history, tasks] = await Promise.all([
    bestEffort(proxmox.guestUsage(guest, 'hour', { signal }), 'the card names a missing history', []),
    bestEffort(
      proxmox.tasks(guest.node, { source: 'all', limit: 200 }, { signal }),
      'the tasks of the cluster are used too',
      [],
    ),
  ])
  return { history: keepPeriod(history, 'hour'), tasks }
}
