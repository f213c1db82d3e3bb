/**
 * Which daemons run, and when the monitors notice. Durations are Ceph's defaults or those of
 * test/recordings/ceph.jsonl.gz.
 *
 * The monitors decide by majority, and record two things about each OSD (the daemon of one disk): whether it is up, and
 * whether it is "in", so that it is assigned data. For example, after a node loses power its OSDs are marked down in 20
 * s. After 10 minutes they are marked out and their data is rebuilt elsewhere, unless the flag `noout` is set or too
 * few OSDs are still in.
 *
 * No daemon really runs. Each function derives the state from the nodes' power and network and from stored times.
 */
import type { Ceph, CephDaemon, Osd } from '../model/ceph.ts'
import type { DiskDevice } from '../model/hardware.ts'
import { isRunning, nodeByName, type SimCluster, type SimNode } from '../model/model.ts'

export const ELECTION_SECONDS = 5
const MANAGER_GRACE_SECONDS = 30
const OSD_START_SECONDS = 4
const OSD_GRACE_SECONDS = 20
const DOWN_OUT_SECONDS = 600
/** Not recorded. A real Ceph takes from seconds to minutes. */
const PEERING_SECONDS = 25
/** With a smaller share of OSDs in, the monitors mark no further one out. */
const MIN_IN_RATIO = 0.75

export const getDaemonNode = (sim: SimCluster, daemon: CephDaemon): SimNode => nodeByName(sim, daemon.node)!

/** Finds the disk of an OSD, unless it is pulled out. */
export const diskOf = (sim: SimCluster, osd: Osd): DiskDevice | undefined =>
  getDaemonNode(sim, osd).hardware.disks.find(({ serial }) => serial === osd.diskSerial)

export const isIn = (osd: Osd): boolean => osd.placement === 'in'

export const isMajority = (ceph: Ceph, monitorCount: number): boolean =>
  monitorCount > ceph.monitors.filter(({ membership }) => membership === 'member').length / 2

/** After a full stop no placement group serves data until its OSDs have agreed on its state. */
export const isPeering = ({ restartedAt, updatedAt }: Ceph): boolean =>
  restartedAt !== undefined && updatedAt < restartedAt + PEERING_SECONDS

export function isAnswering(sim: SimCluster, daemon: CephDaemon): boolean {
  if (daemon.lostWith) return false

  const node = getDaemonNode(sim, daemon)
  const isStarted = daemon.command === 'start' || daemon.commandAt < node.bootedAt
  return isStarted && isRunning(node) && node.network === 'up'
}

export function updateMonitors(sim: SimCluster, ceph: Ceph): void {
  const reachable = ceph.monitors.filter(
    (monitor) =>
      monitor.membership !== 'split' && isAnswering(sim, monitor) && !getDaemonNode(sim, monitor).blocksCephMonitor,
  )
  const reachableMembers = reachable.filter(({ membership }) => membership === 'member')
  if (!isMajority(ceph, reachableMembers.length)) {
    ceph.quorum = []
    return
  }

  for (const monitor of reachable) monitor.membership = 'member'
  const quorum = reachable.map(({ name }) => name)
  if (quorum.join() !== ceph.quorum.join()) ceph.electionEndsAt = ceph.updatedAt + ELECTION_SECONDS
  if (ceph.quorum.length === 0 && haveAllOsdsEnded(sim, ceph)) restart(ceph)
  ceph.quorum = quorum
}

/** Whether the node of each OSD is off, or has booted since the monitors last saw that OSD. */
function haveAllOsdsEnded(sim: SimCluster, { osds }: Ceph): boolean {
  const hasEnded = (osd: Osd): boolean =>
    !isRunning(getDaemonNode(sim, osd)) || getDaemonNode(sim, osd).bootedAt > osd.lastSeenAt
  return osds.length > 0 && osds.every(hasEnded)
}

/** After a full stop, outdated copies count as current: peering replays the few writes that they have missed. */
function restart(ceph: Ceph): void {
  ceph.restartedAt = ceph.updatedAt
  ceph.placementKey = ''

  for (const group of ceph.pools.flatMap(({ groups }) => groups)) {
    group.holders = [...new Set([...group.holders, ...group.outdated])]
    group.outdated = []
  }
}

/** A dead manager stays listed until its grace period ends. */
export const listedManagers = (ceph: Ceph): CephDaemon[] =>
  ceph.managers.filter(({ lastSeenAt }) => ceph.updatedAt - lastSeenAt < MANAGER_GRACE_SECONDS)

export function updateManagers(sim: SimCluster, ceph: Ceph): void {
  for (const manager of ceph.managers) if (isAnswering(sim, manager)) manager.lastSeenAt = ceph.updatedAt

  // Those that are gone move to the end, so they return as standbys.
  ceph.managers = [...new Set([...listedManagers(ceph), ...ceph.managers])]
}

export function updateOsds(sim: SimCluster, ceph: Ceph): void {
  for (const osd of ceph.osds) {
    const hasStarted = ceph.updatedAt >= osd.commandAt + OSD_START_SECONDS
    if (hasStarted && isAnswering(sim, osd) && diskOf(sim, osd)) noticeRunning(ceph, osd)
    else noticeMissing(ceph, osd, getDaemonNode(sim, osd))
  }
}

function noticeRunning(ceph: Ceph, osd: Osd): void {
  osd.lastSeenAt = ceph.updatedAt
  if (osd.isUp || ceph.flags.has('noup')) return

  osd.isUp = true
  if (osd.placement === 'auto-out' && !ceph.flags.has('noin')) osd.placement = 'in'
}

function noticeMissing(ceph: Ceph, osd: Osd, node: SimNode): void {
  const missingSeconds = ceph.updatedAt - osd.lastSeenAt

  // A daemon that ends is noticed at once; a silent node only by its missing heartbeats.
  const isSilent = node.offBy === 'cut' || node.network === 'cut'
  if (isSilent && missingSeconds < OSD_GRACE_SECONDS) return
  if (!ceph.flags.has('nodown')) osd.isUp = false

  // The monitors count only the time in which they ran themselves.
  const downSeconds = ceph.updatedAt - Math.max(osd.lastSeenAt, ceph.restartedAt ?? 0)
  const isDownTooLong = !osd.isUp && downSeconds >= DOWN_OUT_SECONDS
  if (!isDownTooLong || !isIn(osd) || ceph.flags.has('noout')) return

  const inRatio = ceph.osds.filter(isIn).length / ceph.osds.length
  if (inRatio >= MIN_IN_RATIO) osd.placement = 'auto-out'
}
