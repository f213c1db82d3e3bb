/**
 * Follows Proxmox's high-availability (HA) manager from one poll to the next.
 *
 * The manager is active on one node, the master, and writes its status with a timestamp every 10 seconds. If the master
 * fails, another node takes over after about two minutes, so a dead master is reported only when that has not happened
 * in time. An admin can also disarm HA, which suspends fencing and recovery until it is armed again.
 */
import { isManagerReporting, judgeManager } from '../../core/evidence/ha-protection.ts'
import { measureSinceBoot } from './boots.ts'
import type { EventCollector } from './event-collector.ts'
import type { ClusterSnapshot } from './snapshot.ts'
import type { ManagerState, WatchState } from './state.ts'

/** Answers that are older than a previous one are ignored for this long. After that, a clock must have been set back. */
const ignoreOutdatedMs = 15_000
/** Another node takes over about two minutes after the last sign of a master. */
const masterTakeoverMs = 150_000

/** `outdated`: its status is missing, empty, or older than before. `dead`: the status is the newest, but no master works. */
export type ManagerCondition = 'working' | 'dead' | 'outdated'

/** Reports a new master, a dead one, and HA that was disarmed or armed. */
export function compareManager(
  before: WatchState,
  snapshot: ClusterSnapshot,
  collector: EventCollector,
): { ha: ManagerState; manager: ManagerCondition } {
  const ha = { ...before.ha }

  const isCurrent = acceptTimestamp(ha, snapshot)
  if (isCurrent) {
    compareMaster(ha, snapshot, collector)
    compareArming(ha, snapshot, collector)
  }
  checkMasterAlive(ha, before, snapshot, collector)

  // The problem also ends without a successor: the same node becomes master again, or HA has no guests left.
  const hasSuccessor = before.ha.master !== undefined && ha.master !== before.ha.master
  const isRevived = before.ha.isDeadReported && !ha.isDeadReported && !hasSuccessor
  if (isRevived) {
    const details = isManagerReporting(snapshot.ha) ? { node: ha.master } : { cause: 'no-guests' }
    collector.report('master.back', '', details, collector.managerTime)
  }

  const isUnchanged = JSON.stringify(ha) === JSON.stringify(before.ha)
  const liveness = ha.deadSince === undefined ? 'working' : 'dead'
  return { ha: isUnchanged ? before.ha : ha, manager: isCurrent ? liveness : 'outdated' }
}

/**
 * Stores the timestamp of the manager's status in `ha` and returns true, unless the status is missing or outdated.
 * A node that has just rejoined may answer with the status from before it failed.
 */
function acceptTimestamp(ha: ManagerState, snapshot: ClusterSnapshot): boolean {
  const { manager } = snapshot
  // Once there was a master, its status always has a timestamp. Without one the node could not read it.
  if (!manager || (ha.master !== undefined && manager.timestamp === undefined)) return false

  const master = snapshot.ha?.find(({ type }) => type === 'master')
  // The timestamps of a master whose clock was ahead cannot be compared with those of its successor.
  const timestamp = master?.status.includes('time drift') ? 0 : (manager.timestamp ?? 0)
  if (timestamp > 0 && timestamp < ha.timestamp) {
    ha.outdatedSince ??= snapshot.watchedMs
    if (snapshot.watchedMs - ha.outdatedSince < ignoreOutdatedMs) return false
  }

  ha.timestamp = timestamp
  delete ha.outdatedSince
  return true
}

function compareMaster(ha: ManagerState, snapshot: ClusterSnapshot, collector: EventCollector): void {
  const { master } = snapshot.manager!
  if (master === undefined) return

  if (ha.master !== undefined && master !== ha.master) {
    collector.report('master.changed', '', { node: master, from: ha.master, to: master }, collector.managerTime)
  }
  // A master that is already dead in the first snapshot is not remembered, so its successor is no change.
  if (ha.master !== undefined || isManagerReporting(snapshot.ha)) ha.master = master
}

function compareArming(ha: ManagerState, snapshot: ClusterSnapshot, collector: EventCollector): void {
  const disarm = snapshot.manager?.disarm
  const wasDisarmed = ha.isDisarmed
  ha.isDisarmed = disarm !== undefined
  if (wasDisarmed === undefined || ha.isDisarmed === wasDisarmed) return

  if (disarm) collector.report('ha.disarmed', '', { values: { mode: disarm.mode } }, collector.managerTime)
  else collector.report('ha.armed', '', {}, collector.managerTime)
}

/** Without a working master HA recovers nothing, however many nodes are online. */
function checkMasterAlive(
  ha: ManagerState,
  { nodes }: WatchState,
  snapshot: ClusterSnapshot,
  collector: EventCollector,
): void {
  if (!snapshot.ha) return

  const master = snapshot.ha.find(({ type }) => type === 'master')
  const manager = judgeManager(snapshot.ha)
  // If Proxmox says that the master's clock is wrong, that neither begins nor ends the problem.
  const hasWrongClock = manager.verdict === 'unknown' && manager.reason.kind === 'error'
  if (hasWrongClock && ha.isDeadReported) return
  if (hasWrongClock || manager.verdict === 'active' || manager.verdict === 'idle') {
    delete ha.deadSince
    delete ha.isDeadReported
    return
  }

  ha.deadSince ??= snapshot.watchedMs
  // When the master's node returns before another has taken over, the wait for the manager's lock begins again.
  const deadForMs = measureSinceBoot(ha.deadSince, master && nodes[master.node], snapshot.watchedMs)
  if (ha.isDeadReported || deadForMs < masterTakeoverMs) return

  ha.isDeadReported = true
  const cause = manager.verdict === 'unknown' ? 'unfamiliar' : undefined
  const beganAt = collector.fromWatchedTime(ha.deadSince)
  collector.report('master.dead', '', { node: master?.node, cause, raw: master?.status, beganAt })
}
