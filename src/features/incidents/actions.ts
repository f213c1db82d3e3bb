/**
 * Implements what users can do to an incident: acknowledge it, hand it over, take it over, add a note or resolve it.
 * These are pure functions that return the incident's next version.
 *
 * An acknowledgement means "I'm working on it". It stops the escalation until it expires, after an hour by default, or
 * until the incident alerts again (see alerts.ts).
 *
 * A button click can be redelivered after a crash, so each action carries an ID, `once`, which we store in the
 * timeline. An action whose ID is already there changes nothing.
 */
import type { Identity } from '../../core/roles.ts'
import { noteAnnouncedOutcomes } from './alerts.ts'
import { findPendingHandover } from './handover.ts'
import type { Act, ActionResult, Incident, IncidentHandover, Notification, PersonAction } from './incidents.ts'
import { appendToTimeline, raiseVersion } from './timeline.ts'

/** How long an acknowledgement lasts unless the user specifies a duration. */
const defaultAckDurationMs = 60 * 60_000

/**
 * Applies a user's action, or returns `done: false` with the reason if it isn't allowed. The actions are:
 *
 * - `note` adds a note. It is the only action that a resolved incident accepts.
 * - `resolve` resolves the incident.
 * - `offer` offers the incident to a colleague, unless another user has acknowledged it.
 * - `revoke` ends that offer, if it is still pending.
 * - `accept` acknowledges it, but only if that offer is still pending for this user.
 * - `ack` acknowledges it, or renews the user's own acknowledgement. It is rejected if another user has acknowledged
 *   the incident, unless the incident has been offered to this user.
 * - `take` acknowledges it even if another user has.
 */
export function applyAction(
  incident: Incident,
  action: PersonAction,
  { now, samePerson }: { now: number; samePerson(a: Identity, b: Identity): boolean },
): ActionResult {
  if (isApplied(incident, action)) return { done: true, incident }

  const at = new Date(now).toISOString()
  const { by, once } = action
  const record = (act: Act): Incident => raiseVersion(appendToTimeline(incident, { at, act: { ...act, by, once } }))

  if (action.kind === 'note') return { done: true, incident: record({ kind: 'note', text: action.text }) }
  if (incident.state === 'resolved') return { done: false, why: 'resolved', incident }
  if (action.kind === 'resolve') {
    const recorded = record({ kind: 'resolve', text: action.text })
    return { done: true, incident: { ...recorded, state: 'resolved', resolved: { at, by } } }
  }

  const pendingHandover = findPendingHandover(incident)
  if (action.kind === 'revoke') {
    if (pendingHandover?.page !== action.page) return { done: false, why: 'not-offered', incident }
    const handover: IncidentHandover = { ...pendingHandover, outcome: 'revoked' }
    return { done: true, incident: { ...record({ kind: 'revoke', to: handover.to }), handover } }
  }

  const { ack, firstAckAt = at } = incident
  const hasValidAck = incident.state === 'acknowledged' && ack !== undefined && Date.parse(ack.until) > now
  // The other user who currently holds the acknowledgement, if any.
  const colleague = hasValidAck && !samePerson(ack.by, by) ? ack.by : undefined
  // How a pending handover would end if this action acknowledges the incident.
  const outcome = pendingHandover && getHandoverOutcome(pendingHandover, action, samePerson)

  if (action.kind === 'offer') {
    if (colleague !== undefined) return { done: false, why: 'acknowledged', incident }
    const { page, to, accounts } = action
    const handover: IncidentHandover = { page, from: by, to, accounts, at }
    return { done: true, incident: { ...record({ kind: 'offer', to }), handover } }
  }
  if (action.kind === 'accept' && (outcome !== 'accepted' || pendingHandover?.page !== action.page)) {
    return { done: false, why: 'not-offered', incident }
  }
  if (action.kind === 'ack' && colleague !== undefined && outcome !== 'accepted') {
    return { done: false, why: 'acknowledged', incident }
  }

  // Only `ack`, `take` and `accept` get here, and all three acknowledge the incident.
  const forMs = action.kind === 'accept' ? undefined : action.forMs
  const until = new Date(now + (forMs ?? defaultAckDurationMs)).toISOString()
  // Record in the timeline from whom this user takes over the incident, if anyone.
  const from = outcome === 'accepted' ? pendingHandover?.from : colleague
  const recorded = noteAnnouncedOutcomes(record({ kind: 'ack', until, from, handover: outcome }))
  const acknowledged: Incident = { ...recorded, state: 'acknowledged', ack: { by, at, until }, firstAckAt }
  if (pendingHandover && outcome) acknowledged.handover = { ...pendingHandover, outcome }
  return { done: true, incident: acknowledged }
}

/**
 * Returns how an acknowledgement ends a pending handover: the recipient has `accepted` it, a third user has `taken` the
 * incident, or the sender has `withdrawn` the offer. Returns `undefined` if the sender only renews their
 * acknowledgement.
 */
function getHandoverOutcome(
  { from, accounts }: IncidentHandover,
  { kind, by }: PersonAction,
  samePerson: (a: Identity, b: Identity) => boolean,
): IncidentHandover['outcome'] {
  if (accounts.some((account) => samePerson(account, by))) return 'accepted'
  if (!samePerson(from, by)) return 'taken'
  return kind === 'take' ? 'withdrawn' : undefined
}

/** Returns whether this click or command has already been applied, by a process that crashed afterwards. */
const isApplied = ({ timeline }: Incident, { once }: PersonAction): boolean =>
  once !== undefined && timeline.some(({ act }) => act?.once === once)

/** Records in the timeline that a user was notified, or couldn't be. Does nothing if it is already recorded. */
export function recordNotification(incident: Incident, notification: Notification, now: number): Incident {
  if (incident.timeline.some(({ told }) => told?.once === notification.once)) return incident
  return raiseVersion(appendToTimeline(incident, { at: new Date(now).toISOString(), told: notification }))
}
