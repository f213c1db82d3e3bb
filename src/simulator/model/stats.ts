/**
 * Simulates the statistics ("figures") that pvestatd, each node's status daemon, collects: load, memory, uptime and so
 * on. The values are made up, but are always the same for the same node and time.
 *
 * pvestatd reports to the cluster every ten seconds, and its reports expire after five minutes. So `/cluster/resources`
 * still shows a VM as stopped just after it has started, and shows the guests of a dead node as running. `guestFigures`
 * imitates that lag, while `localGuestFigures` returns the node's own, current view.
 *
 * No timer is involved. A change stores the old values together with the time, and a read works out whether an update
 * has been due since then.
 */

import type { Clock } from '../base/clock.ts'
import { MIB } from '../base/sizes.ts'
import { bootDiskSize } from './drives.ts'
import { reportedDiskBytes } from './file-systems.ts'
import { type GuestConfig, type GuestProcess, guestsOn, type LastSeen } from './guests.ts'
import { countTraffic, findLoad, type HostedGuest, NodeLoad } from './load.ts'
import type { ClusterConfig, NodeContext, SimCluster, SimNode } from './model.ts'
import { getVisibleConfig, isPve9, nodeByName, seesOnline } from './model.ts'

/** The time between two updates by pvestatd. */
export const STATS_INTERVAL_SECONDS = 10

/** Returns a pseudo-random number from 0 to 1 that depends only on `name` and the current ten-second interval. */
export function noise(name: string, now: number): number {
  let hash = Math.floor(now / STATS_INTERVAL_SECONDS) >>> 0
  for (const char of name) hash = Math.imul(hash ^ (char.codePointAt(0) ?? 0), 2654435761) >>> 0
  hash ^= hash >>> 15
  return (Math.imul(hash, 2246822519) >>> 0) / 2 ** 32
}

/**
 * Named as in the API: `cpu` is the used fraction of `maxcpu` cores, sizes are in bytes, and `uptime` is in seconds.
 */
interface NodeFigures {
  cpu: number
  maxcpu: number
  mem: number
  maxmem: number
  disk: number
  maxdisk: number
  uptime: number
}

/** Collects the load of the node's running guests. This visits every guest, so call it only once per request. */
export function measureNode(node: SimNode): NodeLoad {
  const hostedGuests: HostedGuest[] = []
  for (const { vmid, keys, startedAt } of node.processes.values()) {
    const guest = node.config.guests.get(vmid)
    if (guest) hostedGuests.push({ guest, startedAt, cores: countCores(keys), memoryBytes: getMemoryBytes(keys) })
  }
  return new NodeLoad(node, hostedGuests)
}

export function nodeFigures(
  sim: SimCluster,
  node: SimNode,
  now = sim.clock.now(),
  load = measureNode(node),
): NodeFigures {
  const { hardware } = node
  const { cores, memoryBytes } = load.demand(now)
  // The node itself uses about 1.6 GiB of memory and 1 to 4% of the CPU, on top of what its guests demand.
  const hostSystemBytes = 1.6 * 1024 * MIB + noise(`${node.name}m`, now) * 64 * MIB
  return {
    cpu: Math.min(1, 0.01 + noise(node.name, now) * 0.03 + cores / hardware.cpus),
    maxcpu: hardware.cpus,
    mem: Math.round(Math.min(hardware.memory, hostSystemBytes + memoryBytes)),
    maxmem: hardware.memory,
    disk: rootUsed(node),
    maxdisk: hardware.rootTotal,
    uptime: Math.max(0, Math.floor(now - node.bootedAt)),
  }
}

/** Returns the usage of the root file system, which includes the volumes of the `local` storage. */
const rootUsed = (node: SimNode) =>
  (node.local.get('local')?.volumes ?? []).reduce((sum, volume) => sum + volume.size, node.hardware.rootUsed)

type GuestFigures = {
  status: string
  name: string
  uptime: number
  cpu: number
  maxcpu: number
  mem: number
  maxmem: number
  memhost: number | undefined
  disk: number
  maxdisk: number
  netin: number
  netout: number
  diskread: number
  diskwrite: number
}

/**
 * Returns a guest's statistics as the node `viewer` shows them in the cluster's list. They are current if it can see
 * the guest's node, and otherwise the last ones reported. So the guests of a dead node appear to be running, as in
 * Proxmox (see the recording `trace-seed-validation`).
 */
export function guestFigures(sim: SimCluster, viewer: SimNode, guest: GuestConfig): GuestFigures {
  const { node: _, type: __, ...current } = reportedFigures(sim, viewer, guest)
  const figures = Object.assign(staticFigures(guest, nodeByName(sim, guest.node) ?? viewer), current)
  return Object.assign(figures, { memhost: hostMemory(sim, guest, figures) })
}

/**
 * Chooses between the values from before a recent start or stop, the last values of a lost node, and the live values.
 */
function reportedFigures(sim: SimCluster, viewer: SimNode, guest: GuestConfig): LastSeen {
  const config = getVisibleConfig(viewer)
  const node = nodeByName(sim, guest.node)
  const process = node?.processes.get(guest.vmid)
  const isNodeVisible = node !== undefined && seesOnline(viewer, node) && (node.power !== 'stopping' || node === viewer)
  if (isNodeVisible && guest.reported && !hasUpdatedSince(guest.reported.at, sim.clock)) return guest.reported.figures

  const last = config.lastSeen.get(guest.vmid)
  // A guest that HA has moved keeps showing its last values until it has started on the new node.
  const isStale = isNodeVisible ? !process && last?.node !== guest.node : true
  return isStale && last ? last : liveFigures(sim, guest, isNodeVisible ? node : undefined)
}

/**
 * Call this before a guest starts or stops. The cluster's list then keeps the old values until pvestatd's next update.
 */
export function saveReportedFigures({ sim, node }: NodeContext, guest: GuestConfig): void {
  guest.reported = { figures: reportedFigures(sim, node, guest), at: sim.clock.now() }
}

/** Records that these nodes have just gained a storage, which has no statistics until pvestatd's next update. */
export function markStorageUnreported(sim: SimCluster, nodes: readonly SimNode[], storage: string): void {
  for (const node of nodes) {
    node.storagesEnabledAt ??= new Map()
    node.storagesEnabledAt.set(storage, sim.clock.now())
  }
}

export function hasStorageFigures(node: SimNode, storage: string, clock: Clock): boolean {
  const enabledAt = node.storagesEnabledAt?.get(storage)
  return enabledAt === undefined || hasUpdatedSince(enabledAt, clock)
}

/**
 * Adds a listener that hides a booted node's statistics until pvestatd's next update, if the node was off for so long
 * that its old ones have expired.
 */
export function delayStatisticsAfterBoot(sim: SimCluster): void {
  sim.listeners.add(({ kind, node }) => {
    if (kind !== 'power' || node.power !== 'on') return
    const now = sim.clock.now()
    if (now - (node.lastReportAt ?? now) >= STATISTICS_EXPIRE_SECONDS) node.unreportedSince = now
  })
}

/** Returns a guest's statistics as its own node shows them. Unlike the cluster's list, these are never out of date. */
export function localGuestFigures(sim: SimCluster, node: SimNode, guest: GuestConfig): GuestFigures {
  const { node: _, type: __, ...current } = liveFigures(sim, guest, node)
  // Only pvestatd reports QEMU's own state, such as `paused`, in this field.
  if (current.status !== 'stopped') current.status = 'running'
  const figures = Object.assign(staticFigures(guest, node), current)
  return Object.assign(figures, { memhost: hostMemory(sim, guest, figures) })
}

/**
 * Returns `memhost`, the memory used by the VM's QEMU process, which is a little more than the VM itself uses. It is 0
 * for containers, and `undefined` before Proxmox VE 9.
 */
export function hostMemory(sim: SimCluster, { type, keys }: GuestConfig, { mem }: { mem: number }): number | undefined {
  if (!isPve9(sim)) return undefined
  if (type === 'lxc') return 0

  // Without a balloon driver the VM reports no usage of its own, so Proxmox uses the process's size for both values.
  return Number(keys.balloon) === 0 ? mem : Math.round(mem * 1.02)
}

function staticFigures(guest: GuestConfig, node: SimNode) {
  const { keys } = guest
  return {
    name: currentName(guest),
    // A container without a limit uses all cores of its node.
    maxcpu: guest.type === 'lxc' && keys.cores === undefined ? node.hardware.cpus : countCores(keys),
    maxmem: getMemoryBytes(keys),
    // Proxmox shows 4 GiB for a container without a disk limit.
    maxdisk: bootDiskSize(keys) || (guest.type === 'lxc' ? 4096 * MIB : 0),
    disk: node.processes.has(guest.vmid) ? reportedDiskBytes(guest) : 0,
  }
}

/** Returns the guest's actual statistics at this moment. Without a `node`, the guest is reported as stopped. */
function liveFigures(sim: SimCluster, guest: GuestConfig, node: SimNode | undefined): LastSeen {
  const process = node?.processes.get(guest.vmid)
  const now = sim.clock.now()
  const idle = { status: 'stopped', uptime: 0, mem: 0, cpu: 0, netin: 0, netout: 0, diskread: 0, diskwrite: 0 }
  const identity = { node: guest.node, type: guest.type }
  if (!node || !process) return Object.assign(identity, idle)

  const uptime = Math.max(0, Math.floor(now - process.startedAt))
  if (process.isOpeningDisk) return Object.assign(identity, idle, { status: 'running', uptime })

  const { cpu, mem } = guestUse(guest, process, now, () => measureNode(node))
  const counters = countTraffic(guest, process.startedAt, process.startedAt + uptime)
  const status = process.qmpstatus
  return Object.assign(identity, counters, { status, uptime, mem, cpu: status === 'running' ? cpu : 0 })
}

/**
 * Returns the fraction of its cores and the bytes of memory that a running guest uses.
 *
 * @param getNodeLoad Only called for a busy guest, because a list can contain thousands of idle ones.
 */
export function guestUse(
  guest: GuestConfig,
  { keys, startedAt }: GuestProcess,
  time: number,
  getNodeLoad: () => NodeLoad,
): { cpu: number; mem: number } {
  const load = findLoad(guest, time)
  // Without a load, memory usage rises from 20% to 62% in about the first two minutes.
  const memoryShare = load.memory ?? Math.min(0.62, 0.2 + Math.max(0, Math.floor(time - startedAt)) / 300)
  const mem = Math.round(getMemoryBytes(keys) * memoryShare)

  if (load.cpu === undefined) return { cpu: 0.01 + noise(`vm${guest.vmid}`, time) * 0.08, mem }
  return { cpu: load.cpu * getNodeLoad().grantedCpuShare(time), mem }
}

/** Saves the node's guest statistics and recent tasks in `config`, to be shown while the node is offline. */
export function rememberNode(sim: SimCluster, node: SimNode, config: ClusterConfig = node.config) {
  rememberGuests(sim, node, config)
  rememberTasks(node, config)
}

export function rememberGuests(sim: SimCluster, node: SimNode, config: ClusterConfig = node.config) {
  // A different `config` is the frozen copy of an isolated node. In that case `node` itself hasn't stopped reporting.
  if (config === node.config) node.lastReportAt = sim.clock.now()
  for (const guest of guestsOn(config, node)) config.lastSeen.set(guest.vmid, liveFigures(sim, guest, node))
}

export function rememberTasks(node: SimNode, config: ClusterConfig = node.config) {
  config.lastTasks.set(
    node.name,
    node.tasks.slice(-25).map((task) => ({ ...task })),
  )
}

/** Returns whether pvestatd has run since the guest was created. */
export const hasFigures = ({ createdAt }: GuestConfig, clock: Clock) =>
  createdAt === undefined || hasUpdatedSince(createdAt, clock)

/**
 * Returns the time of pvestatd's first update after `time`. Intervals are counted from the clock's start, so that a
 * simulation behaves the same at any time of day.
 */
const nextUpdateAfter = (time: number, { startedAt }: Clock): number =>
  startedAt + (Math.floor((time - startedAt) / STATS_INTERVAL_SECONDS) + 1) * STATS_INTERVAL_SECONDS

const hasUpdatedSince = (time: number, clock: Clock): boolean => clock.now() >= nextUpdateAfter(time, clock)

export const secondsUntilUpdate = (clock: Clock): number => nextUpdateAfter(clock.now(), clock) - clock.now()

export const currentName = ({ keys, type, vmid }: GuestConfig): string =>
  String(keys.name ?? keys.hostname ?? (type === 'qemu' ? `VM ${vmid}` : `CT${vmid}`))

/** Returns the name that the guest had at pvestatd's last update. */
export const reportedName = (guest: GuestConfig, clock: Clock): string =>
  guest.renamed && !hasUpdatedSince(guest.renamed.at, clock) ? guest.renamed.oldName : currentName(guest)

/** The age at which the cluster (pmxcfs) drops statistics, which include the names of guests. */
const STATISTICS_EXPIRE_SECONDS = 300

/** Returns the last reported usage of a storage that the node has lost, or `undefined` once that has expired. */
export function findStaleStorageFigures(
  node: SimNode,
  storage: string,
  now: number,
): { used: number; total: number } | undefined {
  const report = node.cutStorages?.get(storage)
  return report && now - report.at < STATISTICS_EXPIRE_SECONDS ? report : undefined
}

/** Returns whether `viewer` has statistics for `node`, its guests and its storages. */
export function hasStatistics(viewer: SimNode, node: SimNode, clock: Clock): boolean {
  if (!node.reporting) return false
  if (node.unreportedSince !== undefined && !hasUpdatedSince(node.unreportedSince, clock)) return false
  if (seesOnline(viewer, node)) return true
  // If `node` is still a cluster member, it is the viewer that has been cut off.
  const disconnected = node.member ? viewer : node
  const now = clock.now()
  return now - (disconnected.lastReportAt ?? now) < STATISTICS_EXPIRE_SECONDS
}

export const countCores = (keys: GuestConfig['keys']) => Number(keys.cores ?? 1) * Number(keys.sockets ?? 1)

/** Returns the configured memory in bytes. `memory` is in MiB, as `2048` or `current=2048`, and defaults to 512. */
export function getMemoryBytes(keys: GuestConfig['keys']): number {
  const text = String(keys.memory ?? 512)
  return Number(/(?:^|current=)(\d+)/.exec(text)?.[1] ?? 512) * MIB
}

/** The statistics that keep being shown until the time `until`, while pvestatd hangs. */
export interface StatisticsStall {
  until: number
  node: ReturnType<typeof nodeFigures>
  guests: Map<number, ReturnType<typeof guestFigures>>
}

export const findStall = ({ stall }: SimNode, now: number): StatisticsStall | undefined =>
  stall !== undefined && now < stall.until ? stall : undefined
