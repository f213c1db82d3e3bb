/**
 * Decides when an existing incident alerts people again, without waking them for every repetition.
 *
 * Nothing is sent from here. An incident counts its `alerts`, and the on-call notifier starts its escalation afresh
 * whenever that number rises. For example, a warning that turns critical alerts again even if it was acknowledged. A
 * node that drops out again a minute after its return does not alert the person who has acknowledged its loss.
 */
import type { ClusterEvent } from '../../core/cluster-events.ts'
import { bootLimitMs } from '../../core/evidence/node-boot.ts'
import { clockSlackMs } from '../../core/time.ts'
import { milderKinds } from '../watch/ceph/findings.ts'
import { isWorse } from '../watch/severity.ts'
import { isHarmless } from './effects.ts'
import { activeFaultsOf, beginsFault, isAmongFaults, isDeath } from './faults/guest-fault.ts'
import { dependsOnGuest } from './faults/urgency.ts'
import { type Incident, isActive, type Problem } from './incidents.ts'
import { isOutage } from './outage.ts'
import { isPowerCut, isUrgentPowerEvent } from './power-cut.ts'
import { appendToTimeline, msBetween } from './timeline.ts'

/** The person who acknowledged an incident is not alerted again about a problem that returns this soon. */
const returnsSoonMs = 2 * 60_000
/** Of a problem that comes and goes within this time, only the first return alerts people. */
const flappingMs = 5 * 60_000
/** If a problem stays for this long after it returned, an acknowledgement from before no longer counts. */
const lastingReturnMs = flappingMs

const hasValidAcknowledgement = ({ ack }: Incident, now: number): boolean =>
  ack !== undefined && Date.parse(ack.until) > now

/**
 * Whether an event alerts people again about an incident that exists already.
 * @param incident as it was before the event. If it is resolved, the event opens it again.
 * @param problem the new problem that the event brings, if any
 */
export function mustAlert(incident: Incident, event: ClusterEvent, problem: Problem | undefined, now: number): boolean {
  if (isHarmless(event)) return false

  // The person who acknowledged a power cut did not know of a deadline yet.
  if (isUrgentPowerEvent(event)) return true
  if (isPowerCut(incident)) return event.kind === 'ups.still-on-battery' && incident.state === 'open'

  if (isWorse(event.severity, incident.severity)) return true

  const { state, problems, reopenedAt, node } = incident
  // A person who knows of a failed node expects that its copies of the data are missing.
  if (event.kind === 'ceph.degraded' && node !== undefined) return false

  // What remains when Ceph serves data again, or has room again, is no news.
  if (problems.some((known) => isActive(known) && milderKinds[known.kind] === event.kind)) return false

  // The person who knows that a guest is silent or frozen does not know that it has stopped.
  const hasDiedOfFault = isDeath(event) && activeFaultsOf(incident).some(({ fault }) => fault.guest === event.guest)
  if (hasDiedOfFault && problem && !isAmongFaults(incident, event)) return true

  // Whether a guest that died or is silent is worth an alert is known only with its diagnosis.
  if (dependsOnGuest(event) && event.severity !== 'critical' && state !== 'resolved') return false

  switch (state) {
    case 'open':
      return beginsFault(event) && !isAmongFaults(incident, event)
    case 'acknowledged': {
      if (problem === undefined) return false

      // After a power cut of the whole cluster, the first node that has booted answers without quorum.
      const knownKeys = problem.key === 'quorum' ? ['quorum', 'unseen'] : [problem.key]
      const hasReturnedSoon = problems.some(
        ({ key, over }) => knownKeys.includes(key) && over && msBetween(over, event.at) <= returnsSoonMs,
      )
      return !hasReturnedSoon
    }
    case 'resolved': {
      if (hasValidAcknowledgement(incident, now)) return false
      return !reopenedAt || Math.abs(now - Date.parse(reopenedAt)) >= flappingMs
    }
  }
}

/** Opens the incident again for everybody: on-call notifies people whenever `alerts` has risen. */
export function alertAgain(incident: Incident, now: number): Incident {
  const alertedAt = new Date(now).toISOString()
  // The acknowledgement ends here: it was about the earlier problems only.
  const ack = incident.ack && { ...incident.ack, until: alertedAt }
  return { ...incident, state: 'open', alerts: incident.alerts + 1, alertedAt, ack }
}

/**
 * After an outage, quorum returns before the last node does. That node gets an incident of its own, but the person who
 * has acknowledged the outage knows of it, so nobody is alerted unless it takes longer than a boot.
 */
export function inheritAcknowledgement(
  incident: Incident,
  { kind, since }: ClusterEvent,
  others: readonly Incident[],
  now: number,
): Incident {
  if (kind !== 'node.lost' || since === undefined || incident.state !== 'open') return incident

  const coversLoss = ({ lastAt }: Incident): boolean => msBetween(since, lastAt) >= 0
  const ack = others.find((other) => isOutage(other) && coversLoss(other) && hasValidAcknowledgement(other, now))?.ack
  if (!ack) return incident

  const until = new Date(Math.min(Date.parse(ack.until), now + bootLimitMs)).toISOString()
  return { ...incident, state: 'acknowledged', ack: { ...ack, until } }
}

/** After the clock was set back, escalation counts from now, instead of waiting for the time of the alert to come again. */
export function redateFutureAlert(incident: Incident, now: number): Incident {
  const isInFuture = Date.parse(incident.alertedAt) > now + clockSlackMs
  return isInFuture ? { ...incident, alertedAt: new Date(now).toISOString() } : incident
}

/** Opens an incident again that was resolved automatically. An acknowledgement goes on for a while. */
export const reopen = (incident: Incident, now: number): Incident => ({
  ...incident,
  state: hasValidAcknowledgement(incident, now) ? 'acknowledged' : 'open',
  resolved: undefined,
  reopenedAt: new Date(now).toISOString(),
})

/** Alerts people again if the acknowledgement has ended. */
export function expireAcknowledgement(incident: Incident, now: number): Incident {
  const { state, ack, reopenedAt } = incident
  if (state !== 'acknowledged' || !ack) return incident

  const isLastingReturn =
    reopenedAt !== undefined && reopenedAt > ack.at && now - Date.parse(reopenedAt) >= lastingReturnMs
  if (hasValidAcknowledgement(incident, now) && !isLastingReturn) return incident

  const act = { kind: 'expired', by: ack.by } as const
  return alertAgain(appendToTimeline(incident, { at: new Date(now).toISOString(), act }), now)
}
