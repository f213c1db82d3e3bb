/**
 * The figures that pvestatd collects: load, memory, uptime. They are invented, but the same for the same node and time.
 *
 * pvestatd is the status daemon of each node. It sends its figures to the cluster every ten seconds, and they expire
 * after five minutes. So `/cluster/resources` still shows a VM as stopped just after its start, and the guests of a
 * dead node as running. `guestFigures` imitates that lag, and `localGuestFigures` gives the node's own current view.
 *
 * No timer runs for this. A change stores the old figures with its time, and a read works out whether an update has
 * passed since.
 */

import type { Clock } from '../base/clock.ts'
import { MIB } from '../base/sizes.ts'
import { bootDiskSize } from './drives.ts'
import { reportedDiskBytes } from './file-systems.ts'
import { type GuestConfig, type GuestProcess, guestsOn, type LastSeen } from './guests.ts'
import { countTraffic, findLoad, type HostedGuest, NodeLoad } from './load.ts'
import type { ClusterConfig, NodeContext, SimCluster, SimNode } from './model.ts'
import { getVisibleConfig, isPve9, nodeByName, seesOnline } from './model.ts'

/** Seconds between two updates of pvestatd. */
export const STATS_INTERVAL_SECONDS = 10

/** A number from 0 to 1 for a name, which changes with each update of pvestatd. */
export function noise(name: string, now: number): number {
  let hash = Math.floor(now / STATS_INTERVAL_SECONDS) >>> 0
  for (const char of name) hash = Math.imul(hash ^ (char.codePointAt(0) ?? 0), 2654435761) >>> 0
  hash ^= hash >>> 15
  return (Math.imul(hash, 2246822519) >>> 0) / 2 ** 32
}

interface NodeFigures {
  cpu: number
  maxcpu: number
  mem: number
  maxmem: number
  disk: number
  maxdisk: number
  uptime: number
}

/** It visits every guest of the node, so a request calls it once. */
export function measureNode(node: SimNode): NodeLoad {
  const residents: HostedGuest[] = []
  for (const { vmid, keys, startedAt } of node.processes.values()) {
    const guest = node.config.guests.get(vmid)
    if (guest) residents.push({ guest, startedAt, cores: countCores(keys), memoryBytes: getMemoryBytes(keys) })
  }
  return new NodeLoad(node, residents)
}

export function nodeFigures(
  sim: SimCluster,
  node: SimNode,
  now = sim.clock.now(),
  load = measureNode(node),
): NodeFigures {
  const { hardware } = node
  const { cores, memoryBytes } = load.demand(now)
  const ownBytes = 1.6 * 1024 * MIB + noise(`${node.name}m`, now) * 64 * MIB
  return {
    cpu: Math.min(1, 0.01 + noise(node.name, now) * 0.03 + cores / hardware.cpus),
    maxcpu: hardware.cpus,
    mem: Math.round(Math.min(hardware.memory, ownBytes + memoryBytes)),
    maxmem: hardware.memory,
    disk: rootUsed(node),
    maxdisk: hardware.rootTotal,
    uptime: Math.max(0, Math.floor(now - node.bootedAt)),
  }
}

/** The volumes of `local` are on the root file system. */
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
 * A guest as `viewer` shows it: with current data if it sees the guest's node, else with the last data. So guests of a dead
 * node appear to run, as in Proxmox (recorded in trace-seed-validation).
 */
export function guestFigures(sim: SimCluster, viewer: SimNode, guest: GuestConfig): GuestFigures {
  const { node: _, type: __, ...current } = reportedFigures(sim, viewer, guest)
  const figures = Object.assign(staticFigures(guest, nodeByName(sim, guest.node) ?? viewer), current)
  return Object.assign(figures, { memhost: hostMemory(sim, guest, figures) })
}

function reportedFigures(sim: SimCluster, viewer: SimNode, guest: GuestConfig): LastSeen {
  const config = getVisibleConfig(viewer)
  const node = nodeByName(sim, guest.node)
  const process = node?.processes.get(guest.vmid)
  const visible = node !== undefined && seesOnline(viewer, node) && (node.power !== 'stopping' || node === viewer)
  if (visible && guest.reported && !hasUpdatedSince(guest.reported.at, sim.clock)) return guest.reported.figures

  const last = config.lastSeen.get(guest.vmid)
  // A guest that HA has moved shows its last data until it is started on the new node.
  const isStale = visible ? !process && last?.node !== guest.node : true
  return isStale && last ? last : liveFigures(sim, guest, visible ? node : undefined)
}

/** Call it before a guest starts or stops: the cluster's list keeps the present figures until pvestatd's next update. */
export function saveReportedFigures({ sim, node }: NodeContext, guest: GuestConfig): void {
  guest.reported = { figures: reportedFigures(sim, node, guest), at: sim.clock.now() }
}

/** Call it when these nodes get a storage that they did not have. */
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

/** A node that was off for long has no statistics when it is back. After a short time its old ones are still there. */
export function delayStatisticsAfterBoot(sim: SimCluster): void {
  sim.listeners.add(({ kind, node }) => {
    if (kind !== 'power' || node.power !== 'on') return
    const now = sim.clock.now()
    if (now - (node.lastReportAt ?? now) >= STATISTICS_EXPIRE_SECONDS) node.unreportedSince = now
  })
}

/** A guest as its own node shows it. Unlike the cluster's list, that looks at the process and is never out of date. */
export function localGuestFigures(sim: SimCluster, node: SimNode, guest: GuestConfig): GuestFigures {
  const { node: _, type: __, ...current } = liveFigures(sim, guest, node)
  // Only pvestatd puts QEMU's own state, such as `paused`, in this place.
  if (current.status !== 'stopped') current.status = 'running'
  const figures = Object.assign(staticFigures(guest, node), current)
  return Object.assign(figures, { memhost: hostMemory(sim, guest, figures) })
}

/** Proxmox VE 9 measures what QEMU's process takes, which is a little more than the VM uses. For containers it lists 0. */
export function hostMemory(sim: SimCluster, { type, keys }: GuestConfig, { mem }: { mem: number }): number | undefined {
  if (!isPve9(sim)) return undefined
  if (type === 'lxc') return 0

  // Without a balloon driver the VM has no figure of its own, and Proxmox lists that of the process twice.
  return Number(keys.balloon) === 0 ? mem : Math.round(mem * 1.02)
}

function staticFigures(guest: GuestConfig, node: SimNode) {
  const { keys } = guest
  return {
    name: currentName(guest),
    // A container without a limit uses all cores of its node.
    maxcpu: guest.type === 'lxc' && keys.cores === undefined ? node.hardware.cpus : countCores(keys),
    maxmem: getMemoryBytes(keys),
    // Proxmox shows 4 GiB for a container without a limit.
    maxdisk: bootDiskSize(keys) || (guest.type === 'lxc' ? 4096 * MIB : 0),
    disk: node.processes.has(guest.vmid) ? reportedDiskBytes(guest) : 0,
  }
}

function liveFigures(sim: SimCluster, guest: GuestConfig, node: SimNode | undefined): LastSeen {
  const process = node?.processes.get(guest.vmid)
  const now = sim.clock.now()
  const idle = { status: 'stopped', uptime: 0, mem: 0, cpu: 0, netin: 0, netout: 0, diskread: 0, diskwrite: 0 }
  const place = { node: guest.node, type: guest.type }
  if (!node || !process) return Object.assign(place, idle)

  const uptime = Math.max(0, Math.floor(now - process.startedAt))
  if (process.isOpeningDisk) return Object.assign(place, idle, { status: 'running', uptime })

  const { cpu, mem } = guestUse(guest, process, now, () => measureNode(node))
  const counters = countTraffic(guest, process.startedAt, process.startedAt + uptime)
  const status = process.qmpstatus
  return Object.assign(place, counters, { status, uptime, mem, cpu: status === 'running' ? cpu : 0 })
}

/**
 * The share of its cores and the bytes that a running guest uses.
 * @param getNodeLoad is called only for a busy guest, since a list has thousands of idle ones
 */
export function guestUse(
  guest: GuestConfig,
  { keys, startedAt }: GuestProcess,
  time: number,
  getNodeLoad: () => NodeLoad,
): { cpu: number; mem: number } {
  const load = findLoad(guest, time)
  const memoryShare = load.memory ?? Math.min(0.62, 0.2 + Math.max(0, Math.floor(time - startedAt)) / 300)
  const mem = Math.round(getMemoryBytes(keys) * memoryShare)

  if (load.cpu === undefined) return { cpu: 0.01 + noise(`vm${guest.vmid}`, time) * 0.08, mem }
  return { cpu: load.cpu * getNodeLoad().grantedCpuShare(time), mem }
}

/** Stores the last data of a node in `config`, for when the node is offline. */
export function rememberNode(sim: SimCluster, node: SimNode, config: ClusterConfig = node.config) {
  rememberGuests(sim, node, config)
  rememberTasks(node, config)
}

export function rememberGuests(sim: SimCluster, node: SimNode, config: ClusterConfig = node.config) {
  if (config === node.config) node.lastReportAt = sim.clock.now()
  for (const guest of guestsOn(config, node)) config.lastSeen.set(guest.vmid, liveFigures(sim, guest, node))
}

export function rememberTasks(node: SimNode, config: ClusterConfig = node.config) {
  config.lastTasks.set(
    node.name,
    node.tasks.slice(-25).map((task) => ({ ...task })),
  )
}

/** Whether pvestatd has run since the guest was created. */
export const hasFigures = ({ createdAt }: GuestConfig, clock: Clock) =>
  createdAt === undefined || hasUpdatedSince(createdAt, clock)

/** pvestatd counts its intervals from its own start, so a simulation behaves the same at any time of day. */
const nextUpdateAfter = (time: number, { startedAt }: Clock): number =>
  startedAt + (Math.floor((time - startedAt) / STATS_INTERVAL_SECONDS) + 1) * STATS_INTERVAL_SECONDS

const hasUpdatedSince = (time: number, clock: Clock): boolean => clock.now() >= nextUpdateAfter(time, clock)

export const secondsUntilUpdate = (clock: Clock): number => nextUpdateAfter(clock.now(), clock) - clock.now()

export const currentName = ({ keys, type, vmid }: GuestConfig): string =>
  String(keys.name ?? keys.hostname ?? (type === 'qemu' ? `VM ${vmid}` : `CT${vmid}`))

/** The name that the guest had at pvestatd's last update. */
export const reportedName = (guest: GuestConfig, clock: Clock): string =>
  guest.renamed && !hasUpdatedSince(guest.renamed.at, clock) ? guest.renamed.oldName : currentName(guest)

/** pmxcfs drops statistics of this age, and the names of guests are part of them. */
const STATISTICS_EXPIRE_SECONDS = 300

/** The last figures of a storage that the node has lost, until they expire. */
export function findStaleStorageFigures(
  node: SimNode,
  storage: string,
  now: number,
): { used: number; total: number } | undefined {
  const report = node.cutStorages?.get(storage)
  return report && now - report.at < STATISTICS_EXPIRE_SECONDS ? report : undefined
}

/** Whether `viewer` has statistics of `node`, its guests and its storages. */
export function hasStatistics(viewer: SimNode, node: SimNode, clock: Clock): boolean {
  if (!node.reporting) return false
  if (node.unreportedSince !== undefined && !hasUpdatedSince(node.unreportedSince, clock)) return false
  if (seesOnline(viewer, node)) return true
  const disconnected = node.member ? viewer : node
  const now = clock.now()
  return now - (disconnected.lastReportAt ?? now) < STATISTICS_EXPIRE_SECONDS
}

export const countCores = (keys: GuestConfig['keys']) => Number(keys.cores ?? 1) * Number(keys.sockets ?? 1)

/** Bytes. Proxmox's default is 512 MiB; `memory` may be a property string (`current=2048`). */
export function getMemoryBytes(keys: GuestConfig['keys']): number {
  const text = String(keys.memory ?? 512)
  return Number(/(?:^|current=)(\d+)/.exec(text)?.[1] ?? 512) * MIB
}

export interface StatisticsStall {
  until: number
  node: ReturnType<typeof nodeFigures>
  guests: Map<number, ReturnType<typeof guestFigures>>
}

export const findStall = ({ stall }: SimNode, now: number): StatisticsStall | undefined =>
  stall !== undefined && now < stall.until ? stall : undefined
