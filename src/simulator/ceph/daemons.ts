/**
 * Simulates which Ceph daemons are running, and when the monitors notice a change. The durations are Ceph's defaults,
 * or were taken from a real cluster (`test/recordings/ceph.jsonl.gz`).
 *
 * The monitors need a majority, and record two things about each OSD: whether it is up, and whether it is "in", meaning
 * that it is assigned data. For example, when a node loses power, its OSDs are marked down after 20 seconds. After 10
 * minutes they are marked out and their data is rebuilt elsewhere, unless the `noout` flag is set or too few OSDs are
 * still in.
 *
 * No daemon really runs. We derive the state from the nodes' power and network, and from stored timestamps.
 */
import type { Ceph, CephDaemon, Osd } from '../model/ceph.ts'
import type { DiskDevice } from '../model/hardware.ts'
import { isRunning, nodeByName, type SimCluster, type SimNode } from '../model/model.ts'

export const ELECTION_SECONDS = 5
const MANAGER_GRACE_SECONDS = 30
const OSD_START_SECONDS = 4
const OSD_GRACE_SECONDS = 20
const DOWN_OUT_SECONDS = 600
/** How long peering takes after a full stop. This wasn't recorded, and a real Ceph takes from seconds to minutes. */
const PEERING_SECONDS = 25
/** If less than this fraction of the OSDs is in, the monitors don't mark any more of them out. */
const MIN_IN_RATIO = 0.75

export const getDaemonNode = (sim: SimCluster, daemon: CephDaemon): SimNode => nodeByName(sim, daemon.node)!

/** Returns an OSD's disk, or `undefined` if it has been pulled. */
export const diskOf = (sim: SimCluster, osd: Osd): DiskDevice | undefined =>
  getDaemonNode(sim, osd).hardware.disks.find(({ serial }) => serial === osd.diskSerial)

export const isIn = (osd: Osd): boolean => osd.placement === 'in'

export const isMajority = (ceph: Ceph, monitorCount: number): boolean =>
  monitorCount > ceph.monitors.filter(({ membership }) => membership === 'member').length / 2

/**
 * Returns whether the OSDs are still agreeing on the placement groups' state after a full stop. No group serves data
 * until then.
 */
export const isPeering = ({ restartedAt, updatedAt }: Ceph): boolean =>
  restartedAt !== undefined && updatedAt < restartedAt + PEERING_SECONDS

/** Returns whether a daemon is running and reachable. */
export function isAnswering(sim: SimCluster, daemon: CephDaemon): boolean {
  // `lostWith` is set if the daemon's node has been reinstalled.
  if (daemon.lostWith) return false

  const node = getDaemonNode(sim, daemon)
  // A stopped daemon starts again when its node boots.
  const isStarted = daemon.command === 'start' || daemon.commandAt < node.bootedAt
  return isStarted && isRunning(node) && node.network === 'up'
}

/** Recomputes the quorum. If it has changed, an election starts. */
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

  // A new monitor that is still `joining` becomes a member as soon as it can reach a majority.
  for (const monitor of reachable) monitor.membership = 'member'
  const quorum = reachable.map(({ name }) => name)
  if (quorum.join() !== ceph.quorum.join()) ceph.electionEndsAt = ceph.updatedAt + ELECTION_SECONDS
  // If quorum returns after all OSDs have been off, the whole cluster is starting up again.
  if (ceph.quorum.length === 0 && haveAllOsdsStopped(sim, ceph)) recordRestart(ceph)
  ceph.quorum = quorum
}

/** Returns whether every OSD's node is off, or has rebooted since the monitors last saw that OSD. */
function haveAllOsdsStopped(sim: SimCluster, { osds }: Ceph): boolean {
  const hasStopped = (osd: Osd): boolean =>
    !isRunning(getDaemonNode(sim, osd)) || getDaemonNode(sim, osd).bootedAt > osd.lastSeenAt
  return osds.length > 0 && osds.every(hasStopped)
}

/**
 * Records a restart after a full stop. Outdated copies become current, because peering replays the few writes they
 * missed.
 */
function recordRestart(ceph: Ceph): void {
  ceph.restartedAt = ceph.updatedAt
  // Clearing this cache key makes `placeGroups` run again.
  ceph.placementKey = ''

  for (const group of ceph.pools.flatMap(({ groups }) => groups)) {
    group.holders = [...new Set([...group.holders, ...group.outdated])]
    group.outdated = []
  }
}

/** Returns the managers that Ceph lists. A dead one stays in the list until its grace period ends. */
export const listedManagers = (ceph: Ceph): CephDaemon[] =>
  ceph.managers.filter(({ lastSeenAt }) => ceph.updatedAt - lastSeenAt < MANAGER_GRACE_SECONDS)

export function updateManagers(sim: SimCluster, ceph: Ceph): void {
  for (const manager of ceph.managers) if (isAnswering(sim, manager)) manager.lastSeenAt = ceph.updatedAt

  // Move dead managers to the end. The first one is active, so they will come back as standbys.
  ceph.managers = [...new Set([...listedManagers(ceph), ...ceph.managers])]
}

export function updateOsds(sim: SimCluster, ceph: Ceph): void {
  for (const osd of ceph.osds) {
    const hasStarted = ceph.updatedAt >= osd.commandAt + OSD_START_SECONDS
    if (hasStarted && isAnswering(sim, osd) && diskOf(sim, osd)) noticeRunning(ceph, osd)
    else noticeMissing(ceph, osd, getDaemonNode(sim, osd))
  }
}

/** Marks a running OSD as up. It is also marked in again if the monitors, rather than an admin, had marked it out. */
function noticeRunning(ceph: Ceph, osd: Osd): void {
  osd.lastSeenAt = ceph.updatedAt
  if (osd.isUp || ceph.flags.has('noup')) return

  osd.isUp = true
  if (osd.placement === 'auto-out' && !ceph.flags.has('noin')) osd.placement = 'in'
}

/** Marks a missing OSD as down, and after `DOWN_OUT_SECONDS` as out. */
function noticeMissing(ceph: Ceph, osd: Osd, node: SimNode): void {
  const missingSeconds = ceph.updatedAt - osd.lastSeenAt

  // A daemon that exits is noticed immediately. If its node loses power or network, that takes missed heartbeats.
  const isSilent = node.offBy === 'cut' || node.network === 'cut'
  if (isSilent && missingSeconds < OSD_GRACE_SECONDS) return
  if (!ceph.flags.has('nodown')) osd.isUp = false

  // Don't count the time before a restart, when the monitors themselves weren't running.
  const downSeconds = ceph.updatedAt - Math.max(osd.lastSeenAt, ceph.restartedAt ?? 0)
  const isDownTooLong = !osd.isUp && downSeconds >= DOWN_OUT_SECONDS
  if (!isDownTooLong || !isIn(osd) || ceph.flags.has('noout')) return

  const inRatio = ceph.osds.filter(isIn).length / ceph.osds.length
  if (inRatio >= MIN_IN_RATIO) osd.placement = 'auto-out'
}
