/**
 * Decides when an existing incident should alert users again, without waking them for every repetition.
 *
 * For example, a warning that turns critical alerts again even if it was acknowledged. But a node that drops out again
 * a minute after it came back doesn't alert the user who acknowledged its loss.
 *
 * Nothing is sent from here. Each incident has an `alerts` counter, and the on-call notifier restarts its escalation
 * whenever that number goes up.
 */
import type { ClusterEvent } from '../../core/cluster-events.ts'
import { bootLimitMs } from '../../core/evidence/node-boot.ts'
import { clockSlackMs } from '../../core/time.ts'
import { milderKinds } from '../watch/ceph/findings.ts'
import { isWorse } from '../watch/severity.ts'
import { isHarmless } from './effects.ts'
import { findStoredRecovery } from './failovers.ts'
import { activeFaultsOf, beginsFault, isAmongFaults, isDeath } from './faults/guest-fault.ts'
import { dependsOnGuest } from './faults/urgency.ts'
import { type AffectedGuest, type Incident, isActive, type Problem } from './incidents.ts'
import { isClusterOutage } from './outage.ts'
import { isPowerCut, isUrgentPowerEvent } from './power-cut.ts'
import { appendToTimeline, msBetween } from './timeline.ts'

/** An acknowledged incident doesn't alert again for a problem that returns within this time. */
const returnsSoonMs = 2 * 60_000
/** If a problem keeps coming and going within this time, only its first return causes an alert. */
const flappingMs = 5 * 60_000
/** If a problem returns and then lasts this long, an acknowledgement from before its return expires. */
const lastingReturnMs = flappingMs

const hasValidAcknowledgement = ({ ack }: Incident, now: number): boolean =>
  ack !== undefined && Date.parse(ack.until) > now

/**
 * Returns whether an event should make an existing incident alert again. Special cases come first: power cuts, an
 * announced outcome, a rise in severity, expected Ceph events and guest faults.
 * Otherwise it depends on the incident's state.
 *
 * @param incident The incident before the event. If it is resolved, the event reopens it.
 * @param problem The new problem that the event brings, if any.
 */
export function mustAlert(incident: Incident, event: ClusterEvent, problem: Problem | undefined, now: number): boolean {
  if (isHarmless(event)) return false

  // Always alert for a UPS that is counting down or has gone silent. Whoever acknowledged the power cut didn't know of
  // a deadline yet.
  if (isUrgentPowerEvent(event)) return true
  // Otherwise a power cut only alerts again as a reminder, while nobody has acknowledged it.
  if (isPowerCut(incident)) return event.kind === 'ups.still-on-battery' && incident.state === 'open'

  if (incident.state === 'acknowledged' && isAnnouncedOutcome(incident, event)) return false
  if (isWorse(event.severity, incident.severity)) return true

  const { state, problems, reopenedAt, node } = incident
  // A user who knows that a node has failed expects its copies of Ceph's data to be missing.
  if (event.kind === 'ceph.degraded' && node !== undefined) return false

  // Don't alert for the milder problem that remains of a known one, such as "degraded" after "unavailable".
  if (problems.some((known) => isActive(known) && milderKinds[known.kind] === event.kind)) return false

  // Alert if a guest that was unresponsive or frozen has now died, since users don't know that yet.
  const hasDiedOfFault = isDeath(event) && activeFaultsOf(incident).some(({ fault }) => fault.guest === event.guest)
  if (hasDiedOfFault && problem && !isAmongFaults(incident, event)) return true

  // Whether a dead or unresponsive guest is worth an alert is decided later, once it has been diagnosed.
  if (dependsOnGuest(event) && event.severity !== 'critical' && state !== 'resolved') return false

  switch (state) {
    case 'open':
      // Only alert for a new guest fault, and not if it closely follows another of the same kind.
      return beginsFault(event) && !isAmongFaults(incident, event)
    case 'acknowledged': {
      // Alert for a new problem, unless it is one that ended only a moment ago.
      if (problem === undefined) return false

      // Treat lost quorum as the return of an unreachable (`unseen`) cluster. After the whole cluster loses power, the
      // first node to boot responds without quorum.
      const knownKeys = problem.key === 'quorum' ? ['quorum', 'unseen'] : [problem.key]
      const hasReturnedSoon = problems.some(
        ({ key, over }) => knownKeys.includes(key) && over && msBetween(over, event.at) <= returnsSoonMs,
      )
      return !hasReturnedSoon
    }
    case 'resolved': {
      if (hasValidAcknowledgement(incident, now)) return false
      // Don't alert if the incident is flapping, that is, if it was already reopened recently.
      return !reopenedAt || Math.abs(now - Date.parse(reopenedAt)) >= flappingMs
    }
  }
}

/** Marks the guests that the card predicts to stay down. Call this when a user acknowledges the incident. */
export function noteAnnouncedOutcomes(incident: Incident): Incident {
  const note = (guest: AffectedGuest): AffectedGuest => {
    const outcome = findStoredRecovery(guest)?.outcome
    const staysDown = guest.state === 'down' && (outcome === 'down' || outcome === 'waits')
    return staysDown ? { ...guest, isAnnouncedDown: true } : guest
  }
  return { ...incident, affected: incident.affected.map(note) }
}

/**
 * Returns whether the event only shows how a guest stays down, as the card had announced. For example, HA finds no node
 * for it, or tries one on which it can't start and then gives up.
 */
const isAnnouncedOutcome = ({ affected }: Incident, event: ClusterEvent): boolean =>
  affected.some(({ guest, isAnnouncedDown }) => guest === event.guest && isAnnouncedDown)

/**
 * Sets the incident back to `open` and increments `alerts`, which makes the on-call notifier alert users again. The
 * ended acknowledgement stays in the incident, so that its owner is alerted first.
 */
export function alertAgain(incident: Incident, now: number): Incident {
  const alertedAt = new Date(now).toISOString()
  // End the acknowledgement now, since it only covered the earlier problems.
  const ack = incident.ack && { ...incident.ack, until: alertedAt }
  return { ...incident, state: 'open', alerts: incident.alerts + 1, alertedAt, ack }
}

/**
 * Copies the acknowledgement of a cluster outage to the incident of a node that was lost in that outage.
 *
 * The cluster regains quorum before its last node is back, so that node gets its own incident. The user who
 * acknowledged the outage already knows about it, so we only alert if the node takes longer than a normal boot.
 */
export function inheritAcknowledgement(
  incident: Incident,
  { kind, since }: ClusterEvent,
  others: readonly Incident[],
  now: number,
): Incident {
  if (kind !== 'node.lost' || since === undefined || incident.state !== 'open') return incident

  const coversLoss = ({ lastAt }: Incident): boolean => msBetween(since, lastAt) >= 0
  const ack = others.find(
    (other) => isClusterOutage(other) && coversLoss(other) && hasValidAcknowledgement(other, now),
  )?.ack
  if (!ack) return incident

  const until = new Date(Math.min(Date.parse(ack.until), now + bootLimitMs)).toISOString()
  return { ...incident, state: 'acknowledged', ack: { ...ack, until } }
}

/**
 * Resets `alertedAt` to now if it is in the future because the clock was set back. Escalation would otherwise stall.
 */
export function redateFutureAlert(incident: Incident, now: number): Incident {
  const isInFuture = Date.parse(incident.alertedAt) > now + clockSlackMs
  return isInFuture ? { ...incident, alertedAt: new Date(now).toISOString() } : incident
}

/** Reopens an incident that was resolved automatically. An acknowledgement that hasn't expired still applies. */
export const reopen = (incident: Incident, now: number): Incident => ({
  ...incident,
  state: hasValidAcknowledgement(incident, now) ? 'acknowledged' : 'open',
  resolved: undefined,
  reopenedAt: new Date(now).toISOString(),
})

/** Alerts again if the acknowledgement has expired, or if the problem has since returned and lasted. */
export function expireAcknowledgement(incident: Incident, now: number): Incident {
  const { state, ack, reopenedAt } = incident
  if (state !== 'acknowledged' || !ack) return incident

  const isLastingReturn =
    reopenedAt !== undefined && reopenedAt > ack.at && now - Date.parse(reopenedAt) >= lastingReturnMs
  if (hasValidAcknowledgement(incident, now) && !isLastingReturn) return incident

  const act = { kind: 'expired', by: ack.by } as const
  return alertAgain(appendToTimeline(incident, { at: new Date(now).toISOString(), act }), now)
}
