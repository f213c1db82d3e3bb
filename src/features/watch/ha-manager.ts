/**
 * Tracks Proxmox's HA manager from one poll to the next, and reports when it moves, dies or is disarmed.
 *
 * The manager is active on one node, the master, and writes a timestamped status every 10 seconds. If the master fails,
 * another node takes over after about two minutes, so we only report a dead master if that hasn't happened in time. An
 * admin can also disarm HA, which suspends fencing and recovery until it is armed again.
 */
import { isManagerReporting, judgeManager } from '../../core/evidence/ha-protection.ts'
import { measureSinceBoot } from './boots.ts'
import type { EventCollector } from './event-collector.ts'
import type { ClusterSnapshot } from './snapshot.ts'
import type { ManagerState, WatchState } from './state.ts'

/**
 * How long we ignore statuses that are older than one we have seen. After that, we assume that a clock was set back.
 */
const ignoreOutdatedMs = 15_000
/** How long we wait before reporting a dead master. Another node normally takes over after about two minutes. */
const masterTakeoverMs = 150_000

/**
 * `outdated`: the status is missing, empty or older than one we have seen. `dead`: it is current, but no master works.
 */
export type ManagerCondition = 'working' | 'dead' | 'outdated'

/** Reports a new, dead or revived master, and when HA is disarmed or armed. Returns the new state as `ha`. */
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

  // A dead master can also be resolved without a successor: the same node resumes, or HA has no guests left.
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
 * Stores the status's timestamp in `ha` and returns `true`, unless the status is missing or outdated. A node that has
 * just rejoined may respond with the status from before it failed.
 */
function acceptTimestamp(ha: ManagerState, snapshot: ClusterSnapshot): boolean {
  const { manager } = snapshot
  // Once there has been a master, the status always has a timestamp. If not, the node couldn't read it.
  if (!manager || (ha.master !== undefined && manager.timestamp === undefined)) return false

  const master = snapshot.ha?.find(({ type }) => type === 'master')
  // Store 0 for a master with a wrong clock, since its timestamps can't be compared with those of another master.
  const hasWrongClock = master?.clockOffset !== undefined || master?.status.includes('time drift')
  const timestamp = hasWrongClock ? 0 : (manager.timestamp ?? 0)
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
  // Don't remember a master that is already dead when we first see it, so its successor isn't reported as a change.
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

/**
 * Reports `master.dead` if no master has worked for too long. Without one, HA can't recover any guests. Updates
 * `ha.deadSince` and `ha.isDeadReported` in place.
 */
function checkMasterAlive(
  ha: ManagerState,
  { nodes }: WatchState,
  snapshot: ClusterSnapshot,
  collector: EventCollector,
): void {
  if (!snapshot.ha) return

  const master = snapshot.ha.find(({ type }) => type === 'master')
  const manager = judgeManager(snapshot.ha)
  // If Proxmox says that the master's clock is wrong, that neither starts nor ends the problem.
  const hasWrongClock = manager.verdict === 'unknown' && manager.reason.kind === 'error'
  if (hasWrongClock && ha.isDeadReported) return
  if (hasWrongClock || manager.verdict === 'active' || manager.verdict === 'idle') {
    delete ha.deadSince
    delete ha.isDeadReported
    return
  }

  ha.deadSince ??= snapshot.watchedMs
  // If the master's node reboots before another takes over, the wait for the manager's lock starts again.
  const deadForMs = measureSinceBoot(ha.deadSince, master && nodes[master.node], snapshot.watchedMs)
  if (ha.isDeadReported || deadForMs < masterTakeoverMs) return

  ha.isDeadReported = true
  const cause = manager.verdict === 'unknown' ? 'unfamiliar' : undefined
  const beganAt = collector.fromWatchedTime(ha.deadSince)
  collector.report('master.dead', '', { node: master?.node, cause, raw: master?.status, beganAt })
}
