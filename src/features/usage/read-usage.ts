/**
 * Reads what nodes and guests use now, for the `top` command.
 *
 * Proxmox's list of resources has the current CPU and memory of everything, as collected by each node's status daemon,
 * pvestatd. How long processes wait is only in a node's history, which has a row for each minute and costs a request.
 * So only the busiest nodes are asked, and a guest's history is read only for an answer about that guest.
 */
import { keepPeriod } from '../../cluster/guests/usage-chart.ts'
import { hasLeftCluster, hasStatistics } from '../../core/evidence/node-liveness.ts'
import { bestEffort } from '../../core/observed.ts'
import { requestEach } from '../../core/parallel.ts'
import { MiB } from '../../core/values/args.ts'
import type { Guest, GuestRef, Node, NodeUsageSample, Proxmox, Task, UsageSample } from '../../proxmox/port.ts'
import { type CounterReading, computeRates, type Rates } from './counters.ts'

/** A node that has just booted has no recent rows in its history yet. */
const justBootedSeconds = 180

export const resources = ['cpu', 'memory', 'disk', 'network'] as const
export type Resource = (typeof resources)[number]

export interface GuestUsage {
  guest: Guest
  /** Cores, bytes of the node's memory, and bytes a second. Undefined where it is unknown. */
  amounts: Record<Resource, number | undefined>
  /** The time over which disk and network were measured. */
  periodSeconds: number | undefined
}

export interface NodeUsage {
  node: Node
  statistics: 'current' | 'missing' | 'offline'
  /** The last hour. Empty if it was not asked for or could not be read. */
  history: NodeUsageSample[]
  /** Other nodes are busier, so its history was not asked for. */
  isSkipped?: true
}

/** Of a cluster, or of one node. */
export interface Usage {
  nodes: NodeUsage[]
  /** The running guests that have statistics. */
  guests: GuestUsage[]
  /** Guests that run, or may run, and have none. */
  unmeasuredCount: number
  /** Absent if they could not be read. */
  tasks: Task[] | undefined
}

/** Proxmox needs two samples of a process to compute its CPU use, and reports 0 after the first. */
const firstStatisticsSeconds = 10

/** Only a history tells how long a node waits. Those of more nodes would delay the answer on a large cluster. */
export const maxHistories = 8

/** For choosing the busiest nodes, this much disk traffic counts like a full CPU. */
const busyDiskBytesPerSecond = 100 * MiB

/** The last row of a history, unless Proxmox has stopped writing it. The newest row alone may still be empty. */
export const findLatest = <Sample extends { cpu?: number | undefined }>(
  history: readonly Sample[],
): Sample | undefined => history.slice(-2).findLast(({ cpu }) => cpu !== undefined)

export async function readUsage(
  proxmox: Pick<Proxmox, 'nodeUsage' | 'pace'>,
  listed: { nodes: readonly Node[]; guests: readonly Guest[] } & Pick<Usage, 'tasks'>,
  earlier: CounterReading | undefined,
): Promise<Usage> {
  const ratesByVmid = computeRates(earlier, listed.guests)
  const busiestNodes = rankNodes(listed, ratesByVmid).slice(0, maxHistories)

  const signal = proxmox.pace.signal('probe')
  const readNode = async (node: Node): Promise<NodeUsage> => {
    if (hasLeftCluster(node)) return { node, statistics: 'offline', history: [] }
    if (!busiestNodes.includes(node)) {
      return { node, statistics: hasStatistics(node) ? 'current' : 'missing', history: [], isSkipped: true }
    }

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

/** The nodes that are not offline, the busiest first by CPU, memory and the disk traffic of their guests. */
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

/** When pvestatd hangs, Proxmox goes on listing its last figures for five minutes. Only the history shows that they are old. */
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
    const cpu = guest.cpu === undefined ? undefined : guest.cpu * guest.cpus
    // No running guest does without memory, so 0 means that it was not measured.
    const memory = guest.hostMemory ?? (guest.memory || undefined)
    const amounts = { cpu, memory, disk: rates?.disk, network: rates?.network }
    return { guest, amounts, periodSeconds: rates?.periodSeconds }
  })
  return { guests, unmeasuredCount: candidates.length - measured.length }
}

export interface GuestPast {
  /** The last hour. Empty if it could not be read. */
  history: UsageSample[]
  /** The cluster's list has only the last few tasks of each node, so these come from the guest's node. */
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
