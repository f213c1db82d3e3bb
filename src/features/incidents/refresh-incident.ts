/**
 * Updates an open incident with the things that change over time, without an event. `refreshIncident` is a pure
 * function that is called about once a second.
 *
 * For example, HA should have restarted a failed node's guests within five minutes. If it hasn't, the incident becomes
 * `overdue`. While the cluster can't be read, we mark the incident as stale and never resolve it, because missing data
 * doesn't prove a recovery.
 */
import type { UncertainPeriod } from '../watch/monitoring-gap.ts'
import { guestsStillDown, isSettled } from './affected.ts'
import { expireAcknowledgement, redateFutureAlert } from './alerts.ts'
import { isGuestProblem } from './effects.ts'
import { noteGap } from './faults/time-ranges.ts'
import { followGuests, forgetGuestStates } from './follow-guests.ts'
import { type AffectedGuest, type Incident, isActive, type Problem } from './incidents.ts'
import { labelMaintenance } from './maintenance.ts'
import type { OncallMaintenanceWindow } from './oncall/oncall.ts'
import { hasProblem, isClusterOutage, isNodeOrClusterFailure, updateNodeList, updateRespondingNodes } from './outage.ts'
import { isPowerCut } from './power-cut.ts'
import type { NodesAndGuests } from './read-cluster.ts'
import { resolveIfOver } from './resolve-if-over.ts'
import { later, msBetween, raiseVersion } from './timeline.ts'

/** What we know about the cluster apart from its events. */
export interface Observation extends Partial<NodesAndGuests>, Pick<Incident, 'cephOutage' | 'haGap' | 'deadLrmNodes'> {
  /** The current time on the clock that incidents use, in milliseconds. */
  now: number
  /** Since when no node with quorum has responded, in ISO 8601. Not set while one does, or if it's too early to say. */
  staleSince?: string | undefined
  /** The time of this observation, in ISO 8601 on Proxmox's clock. Only set while the cluster is being watched. */
  seenAt?: string | undefined
  /**
   * When the watcher's latest poll began, on the wall clock. Only set if the watcher has caught up after any gap, and
   * this observation has all the guests that can be read.
   */
  completeAsOf?: number | undefined
  /** The latest period in which no watcher was running, as during a restart. */
  gap?: UncertainPeriod | undefined
  /** Whether no node at all has responded for several seconds. */
  isUnseen?: boolean
  windows?: readonly OncallMaintenanceWindow[] | undefined
}

/**
 * Applies the changes that have no event: an acknowledgement expires, the data becomes stale, guests run again, HA is
 * late, or a maintenance window begins or ends. Returns the same object if nothing has changed.
 */
export function refreshIncident(incident: Incident, observation: Observation): Incident {
  if (incident.state === 'resolved') return incident

  const { now, staleSince, seenAt, isUnseen, cephOutage, haGap, deadLrmNodes, windows = [] } = observation
  let next = markStale(expireAcknowledgement(noteGap(incident, observation.gap), now), staleSince)
  // For a failed node or cluster, copy what the open incidents know about obstacles to recovering its guests.
  const haveObstaclesChanged =
    next.cephOutage?.key !== cephOutage?.key ||
    next.haGap !== haGap ||
    next.deadLrmNodes?.join() !== deadLrmNodes?.join()
  if (isNodeOrClusterFailure(next) && haveObstaclesChanged) next = { ...next, cephOutage, haGap, deadLrmNodes }

  if (seenAt !== undefined) {
    // Update the guests and nodes from the reading. Never date a change before the incident's newest event.
    const at = later(seenAt, next.lastAt)
    next = isUnseen ? forgetGuestStates(next, at) : followGuests(next, observation, at)
    next = updateNodeList(next, 'cutOffNodes', isUnseen ? [] : observation.cutOffNodes)
    next = updateNodeList(next, 'awaitedBoots', observation.awaitedBoots)
    next = updateRespondingNodes(next, observation, at)

    // Only draw conclusions from current data. Missing data must never resolve an incident.
    if (staleSince === undefined) {
      next = markOverdue(next, at)
      next = endGuestProblems(next, observation, at)
      next = resolveIfOver(next, observation, at)
    }
  }

  next = redateFutureAlert(next, now)
  next = labelMaintenance(next, windows, now)
  return next === incident ? incident : raiseVersion(next)
}

/** Returns whether the incident depends on the state of guests, so that it's worth the requests to read them. */
export function needsGuests(incident: Incident): boolean {
  if (incident.state === 'resolved') return false
  const hasGuestProblem = incident.problems.filter(isActive).some(isGuestProblem)
  return isNodeOrClusterFailure(incident) || hasGuestProblem || guestsStillDown(incident).length > 0
}

function markStale(incident: Incident, since: string | undefined): Incident {
  // Don't mark an incident about lost quorum or a lost connection, since it already says as much.
  const explainsStaleness =
    isClusterOutage(incident) && (hasProblem(incident, 'quorum') || hasProblem(incident, 'unseen'))
  // Don't mark a power cut either, because its data doesn't come from Proxmox.
  const staleSince = explainsStaleness || isPowerCut(incident) ? undefined : since
  const isUnchanged = (incident.staleSince === undefined) === (staleSince === undefined)
  return isUnchanged ? incident : { ...incident, staleSince }
}

/**
 * How long we give HA to restart a failed node's guests. It takes 2 to 4 minutes (see `recoveryTime` in
 * src/cluster/ha/prediction/forecast.ts).
 */
const recoveryWindowMs = 5 * 60_000

const isAwaitingRecovery = ({ haState }: AffectedGuest): boolean => haState === 'started' || haState === 'fence'

/** Marks the incident as overdue if HA should have restarted the failed node's guests by now, or clears the mark. */
function markOverdue(incident: Incident, at: string): Incident {
  const nodeFailure = incident.problems.find((problem) => problem.key === `node ${incident.node}` && isActive(problem))
  const isLate = nodeFailure !== undefined && msBetween(nodeFailure.at, at) > recoveryWindowMs
  const overdue = isLate && guestsStillDown(incident).some(isAwaitingRecovery) ? true : undefined
  return overdue === incident.overdue ? incident : { ...incident, overdue }
}

/** The HA states in the guest list lag behind the events, so we only trust them after this long without an event. */
const listLagMs = 30_000

/** Ends the problems of guests that are running again. */
function endGuestProblems(incident: Incident, { guests }: Observation, at: string): Incident {
  if (!guests || msBetween(incident.lastAt, at) < listLagMs) return incident

  const endedKeys = new Set(guests.filter(isSettled).map(({ guest }) => `guest ${guest}`))
  const hasEnded = (problem: Problem): boolean => isActive(problem) && endedKeys.has(problem.key)
  if (!incident.problems.some(hasEnded)) return incident

  const problems = incident.problems.map((problem) => (hasEnded(problem) ? { ...problem, over: at } : problem))
  return { ...incident, problems }
}
