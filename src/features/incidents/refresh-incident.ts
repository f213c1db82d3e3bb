/**
 * Applies to an open incident what changes with time instead of with an event. It is pure, and is called about every
 * second.
 *
 * For example, five minutes after a node has failed, Proxmox's high availability (HA) should have restarted its guests;
 * if it has not, the incident becomes `overdue`. While the cluster cannot be read, the incident is marked as stale and
 * is never resolved, because missing data proves no recovery.
 */
import { guestsStillDown, isSettled } from './affected.ts'
import { expireAcknowledgement, redateFutureAlert } from './alerts.ts'
import { resolveIfOver } from './apply-events.ts'
import { isGuestProblem } from './effects.ts'
import { followGuests, forgetGuestStates } from './follow-guests.ts'
import { type AffectedGuest, type Incident, isActive, type Problem } from './incidents.ts'
import { labelMaintenance } from './maintenance.ts'
import type { OncallMaintenanceWindow } from './oncall/oncall.ts'
import { followsGuests, hasProblem, isOutage, updateNodeList, updateOutage } from './outage.ts'
import { isPowerCut } from './power-cut.ts'
import type { ClusterReading } from './read-cluster.ts'
import { later, msBetween, raiseVersion } from './timeline.ts'

/** What is known of the cluster besides its events. */
export interface Observation extends Partial<ClusterReading>, Pick<Incident, 'cephOutage' | 'haGap' | 'deadLrmNodes'> {
  /** Milliseconds, the clock of incidents. */
  now: number
  /** ISO 8601: since when no node with quorum answers. Not set while one does, or while it is too early to say. */
  staleSince?: string | undefined
  /** ISO 8601, Proxmox's clock: the time of this observation. Set only while the cluster is being watched. */
  seenAt?: string | undefined
  /** No node has answered for some seconds. */
  isUnseen?: boolean
  windows?: readonly OncallMaintenanceWindow[] | undefined
}

/**
 * Applies what changes without an event: an acknowledgement expires, the data gets old, HA is late, guests run again, a
 * maintenance window begins or ends. Returns the same object if nothing changed.
 */
export function refreshIncident(incident: Incident, observation: Observation): Incident {
  if (incident.state === 'resolved') return incident

  const { now, staleSince, seenAt, isUnseen, cephOutage, haGap, deadLrmNodes, windows = [] } = observation
  let next = markStale(expireAcknowledgement(incident, now), staleSince)
  const haveObstaclesChanged =
    next.cephOutage?.key !== cephOutage?.key ||
    next.haGap !== haGap ||
    next.deadLrmNodes?.join() !== deadLrmNodes?.join()
  if (followsGuests(next) && haveObstaclesChanged) next = { ...next, cephOutage, haGap, deadLrmNodes }

  if (seenAt !== undefined) {
    const at = later(seenAt, next.lastAt)
    next = isUnseen ? forgetGuestStates(next, at) : followGuests(next, observation, at)
    next = updateNodeList(next, 'cutOffNodes', isUnseen ? [] : observation.cutOffNodes)
    next = updateNodeList(next, 'awaitedBoots', observation.awaitedBoots)
    next = updateOutage(next, observation, at)

    // Missing data never resolves an incident.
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

/** Whether the incident depends on the state of guests, so that reading it is worth the requests. */
export function needsGuests(incident: Incident): boolean {
  if (incident.state === 'resolved') return false
  const hasGuestProblem = incident.problems.filter(isActive).some(isGuestProblem)
  return followsGuests(incident) || hasGuestProblem || guestsStillDown(incident).length > 0
}

function markStale(incident: Incident, since: string | undefined): Incident {
  // An incident about lost quorum or lost connections says so itself.
  const explainsStaleness = isOutage(incident) && (hasProblem(incident, 'quorum') || hasProblem(incident, 'unseen'))
  // What is known of a power cut does not come from Proxmox.
  const staleSince = explainsStaleness || isPowerCut(incident) ? undefined : since
  const isUnchanged = (incident.staleSince === undefined) === (staleSince === undefined)
  return isUnchanged ? incident : { ...incident, staleSince }
}

/** HA restarts the guests of a failed node within 2 to 4 minutes; see `recoveryTime` in src/cluster/ha/prediction/forecast.ts. */
const recoveryWindowMs = 5 * 60_000

const isAwaitingRecovery = ({ haState }: AffectedGuest): boolean => haState === 'started' || haState === 'fence'

/** Marks the incident if HA should have restarted the guests of the failed node by now. */
function markOverdue(incident: Incident, at: string): Incident {
  const nodeFailure = incident.problems.find((problem) => problem.key === `node ${incident.node}` && isActive(problem))
  const isLate = nodeFailure !== undefined && msBetween(nodeFailure.at, at) > recoveryWindowMs
  const overdue = isLate && guestsStillDown(incident).some(isAwaitingRecovery) ? true : undefined
  return overdue === incident.overdue ? incident : { ...incident, overdue }
}

/** HA's state in the list of guests counts only after this time without an event, because it lags behind them. */
const listLagMs = 30_000

/** Ends the problems of guests that run again. */
function endGuestProblems(incident: Incident, { guests }: Observation, at: string): Incident {
  if (!guests || msBetween(incident.lastAt, at) < listLagMs) return incident

  const endedKeys = new Set(guests.filter(isSettled).map(({ guest }) => `guest ${guest}`))
  const hasEnded = (problem: Problem): boolean => isActive(problem) && endedKeys.has(problem.key)
  if (!incident.problems.some(hasEnded)) return incident

  const problems = incident.problems.map((problem) => (hasEnded(problem) ? { ...problem, over: at } : problem))
  return { ...incident, problems }
}
