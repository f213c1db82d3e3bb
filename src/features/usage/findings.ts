/**
 * Decides what stands out in the usage figures of nodes and guests, for the `top` command. A finding says what was
 * measured, never what caused it.
 *
 * High use alone need not slow anything down, so signs of waiting count as well. Pressure, which Proxmox VE 9 records,
 * is the share of time in which processes waited for CPU, disk or memory. Older versions have only a node's I/O wait.
 * Full memory is judged with care, because ZFS on a node and the system inside a VM both fill free memory with cache.
 */
import { MiB } from '../../core/values/args.ts'
import type { Guest, NodeUsageSample, Task, UsageSample } from '../../proxmox/port.ts'
import { findLatest, type GuestUsage, type NodeUsage, type Resource } from './read-usage.ts'

/** A node's history counts for a guest only from this long after the guest has started there. */
const arrivalMarginSeconds = 120

export interface UsageFinding {
  of: 'guest' | 'node'
  resource: Resource
  /** `pressure` and `iowait`: time is lost waiting. `full`: nearly all of it is in use. `traffic`: much data is moved. */
  sign: 'pressure' | 'iowait' | 'full' | 'traffic'
  /** Percent, or bytes a second for `traffic`. */
  value: number
}

/** From these on, a figure stands out. A calm node in the recordings has a CPU pressure of 7 %. */
const limits = { pressurePercent: 15, iowaitPercent: 10, cpuPercent: 90, memoryPercent: 95, bytesPerSecond: 50 * MiB }

/** A guest that uses less than this is not named as a busy one. */
const minNotableAmount: Record<Resource, number> = { cpu: 0.5, memory: 256 * MiB, disk: 5 * MiB, network: 5 * MiB }

export const pressureKeys = [
  ['cpu', 'pressurecpusome'],
  ['disk', 'pressureiosome'],
  ['memory', 'pressurememorysome'],
] as const

/** The longest wait first. */
function findWaits(of: UsageFinding['of'], sample: UsageSample | NodeUsageSample | undefined): UsageFinding[] {
  return pressureKeys
    .map(([resource, key]): UsageFinding => ({ of, resource, sign: 'pressure', value: sample?.[key] ?? 0 }))
    .filter(({ value }) => value >= limits.pressurePercent)
    .sort((a, b) => b.value - a.value)
}

function findFull(of: UsageFinding['of'], resource: 'cpu' | 'memory', share: number | undefined): UsageFinding[] {
  const value = Math.min(100, (share ?? 0) * 100)
  const limit = resource === 'cpu' ? limits.cpuPercent : limits.memoryPercent
  return value >= limit ? [{ of, resource, sign: 'full', value }] : []
}

function findIowait(sample: NodeUsageSample | undefined): UsageFinding[] {
  const value = (sample?.iowait ?? 0) * 100
  return value >= limits.iowaitPercent ? [{ of: 'node', resource: 'disk', sign: 'iowait', value }] : []
}

const firstOfEachResource = (findings: readonly UsageFinding[]): UsageFinding[] =>
  findings.filter((finding) => findings.find(({ resource }) => resource === finding.resource) === finding)

export function judgeNode({ node, statistics, history }: NodeUsage): UsageFinding[] {
  if (statistics !== 'current') return []

  // ZFS gives its cache back when guests need the memory.
  const latest = findLatest(history)
  const memoryShare = (node.memory - (latest?.arcsize ?? 0)) / node.maxMemory

  return firstOfEachResource([
    ...findFull('node', 'cpu', node.cpu),
    ...findWaits('node', latest),
    ...findIowait(latest),
    ...findFull('node', 'memory', memoryShare),
  ])
}

/** Without a balloon driver, Proxmox reports what the VM's process takes on the host. That says nothing about the inside. */
export const isHostFigure = ({ kind, memory = 0, hostMemory, maxMemory }: Guest): boolean =>
  kind === 'qemu' && (memory === hostMemory || memory > maxMemory)

export const findCpuLimit = ({ guest }: GuestUsage): UsageFinding[] => findFull('guest', 'cpu', guest.cpu)

export function findTraffic({ amounts }: GuestUsage): UsageFinding[] {
  return (['disk', 'network'] as const)
    .map((resource): UsageFinding => ({ of: 'guest', resource, sign: 'traffic', value: amounts[resource] ?? 0 }))
    .filter(({ value }) => value >= limits.bytesPerSecond)
}

/**
 * What may slow a guest down, the surest sign first.
 * @param node absent if the reader may not see it
 */
export function findGuestBottlenecks(
  usage: GuestUsage,
  history: readonly UsageSample[],
  node: NodeUsage | undefined,
): UsageFinding[] {
  const { guest } = usage
  const memoryShare = isHostFigure(guest) ? undefined : (guest.memory ?? 0) / guest.maxMemory
  const nodeFindings = node ? judgeNode(node) : []

  // More cores do not help a guest whose node has none to spare, so the node comes before the guest's own limit.
  return firstOfEachResource([
    ...findWaits('guest', findLatest(history)),
    ...nodeFindings,
    ...findCpuLimit(usage),
    ...findFull('guest', 'memory', memoryShare),
    ...findTraffic(usage),
  ])
}

/** Much traffic is no shortage, and the memory of a VM is often full of cache. */
export function isShortage({ of, resource, sign }: UsageFinding, kind?: Guest['kind']): boolean {
  const mayBeCache = of === 'guest' && resource === 'memory' && sign === 'full' && kind === 'qemu'
  return sign !== 'traffic' && !mayBeCache
}

export interface PastFinding extends UsageFinding {
  /** The end of the minute, in seconds. */
  time: number
}

/** The minute with the strongest sign of the surest kind. The node counts only for the time that the guest has run on it. */
export function findWorstMinute(
  { uptime }: Guest,
  history: readonly UsageSample[],
  nodeHistory: readonly NodeUsageSample[],
): PastFinding | undefined {
  const startedAt = (nodeHistory.at(-1)?.time ?? 0) - uptime
  const nodeSamplesSinceStart = nodeHistory.filter(({ time }) => time > startedAt + arrivalMarginSeconds)

  const findWorst = <Sample extends { time: number }>(
    samples: readonly Sample[],
    find: (sample: Sample) => UsageFinding[],
  ): PastFinding | undefined =>
    samples
      .flatMap((sample) => find(sample).map((finding) => ({ ...finding, time: sample.time })))
      .sort((a, b) => b.value - a.value || b.time - a.time)[0]

  return (
    findWorst(history, (sample) => findWaits('guest', sample)) ??
    findWorst(nodeSamplesSinceStart, findIowait) ??
    findWorst(nodeSamplesSinceStart, ({ cpu }) => findFull('node', 'cpu', cpu)) ??
    findWorst(history, ({ cpu }) => findFull('guest', 'cpu', cpu))
  )
}

/**
 * The `count` busiest of the guests whose use of the resource is known, the busiest first. A card asks for several rankings,
 * and sorting 10,000 guests for each would delay it.
 */
export function rankGuests(guests: readonly GuestUsage[], resource: Resource, count: number): GuestUsage[] {
  const ranked: GuestUsage[] = []
  for (const usage of guests) {
    const amount = usage.amounts[resource]
    if (amount === undefined) continue

    const position = ranked.findLastIndex(({ amounts }) => amounts[resource]! >= amount) + 1
    if (position >= count) continue

    ranked.splice(position, 0, usage)
    if (ranked.length > count) ranked.pop()
  }
  return ranked
}

export function findBusiest(guests: readonly GuestUsage[], resource: Resource): GuestUsage | 'all-quiet' | 'unknown' {
  const [busiest] = rankGuests(guests, resource, 1)
  if (busiest && busiest.amounts[resource]! >= minNotableAmount[resource]) return busiest
  return guests.some(({ amounts }) => amounts[resource] === undefined) ? 'unknown' : 'all-quiet'
}

/** Backups, migrations and whatever else copies disks or memory. */
const copyingTaskPattern =
  /^(?:vzdump|qmigrate|vzmigrate|(?:qm|vz)(?:clone|restore)|qmmove|move_volume|imgcopy|download)$/

/**
 * The tasks that moved data on a node in a period, oldest first. A migration is listed under the node that the guest left.
 * @param vmids the guests that are on the node now
 */
export function findCopyingTasks(
  tasks: readonly Task[],
  { node, vmids }: { node: string; vmids: ReadonlySet<number> },
  { from, to }: { from: number; to: number },
): Task[] {
  const copyingTasks = tasks.filter(({ type, id, starttime, endtime = Number.POSITIVE_INFINITY, ...task }) => {
    const isHere = task.node === node || (type.endsWith('migrate') && vmids.has(Number(id)))
    return isHere && copyingTaskPattern.test(type) && starttime <= to && endtime >= from
  })
  return [...new Map(copyingTasks.map((task) => [task.upid, task])).values()].sort((a, b) => a.starttime - b.starttime)
}
