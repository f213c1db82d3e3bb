/**
 * What people do to an incident (acknowledge, hand over, take over, add a note, resolve), as pure functions that
 * return its next version.
 *
 * An acknowledgement means "I am working on it": it stops the escalation until it expires, after an hour by default, or
 * until the incident alerts again (alerts.ts). A click can be delivered again after a crash, so each action carries an
 * id, `once`, which is stored in the timeline. An action whose id is already there changes nothing.
 */
import type { Identity } from '../../core/roles.ts'
import { findPendingHandover } from './handover.ts'
import type { Act, ActionResult, Incident, IncidentHandover, Notification, PersonAction } from './incidents.ts'
import { appendToTimeline, raiseVersion } from './timeline.ts'

/** How long an acknowledgement is valid unless the person says otherwise. */
const defaultAckDurationMs = 60 * 60_000

/**
 * Applies what a person does. Notes are always accepted. The first acknowledgement and the first resolution win; others
 * learn whose it was. A person can renew their own acknowledgement, or take over a colleague's. A click that is
 * delivered twice counts once.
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

  const { ack, firstAckAt = at } = incident
  const hasValidAck = incident.state === 'acknowledged' && ack !== undefined && Date.parse(ack.until) > now
  const colleague = hasValidAck && !samePerson(ack.by, by) ? ack.by : undefined
  const pending = findPendingHandover(incident)
  const outcome = pending && judgeAnswer(pending, action, samePerson)

  if (action.kind === 'offer') {
    if (colleague !== undefined) return { done: false, why: 'acknowledged', incident }
    const { page, to, accounts } = action
    const handover: IncidentHandover = { page, from: by, to, accounts, at }
    return { done: true, incident: { ...record({ kind: 'offer', to }), handover } }
  }
  if (action.kind === 'accept' && (outcome !== 'accepted' || pending?.page !== action.page)) {
    return { done: false, why: 'not-offered', incident }
  }
  if (action.kind === 'ack' && colleague !== undefined && outcome !== 'accepted') {
    return { done: false, why: 'acknowledged', incident }
  }

  const forMs = action.kind === 'accept' ? undefined : action.forMs
  const until = new Date(now + (forMs ?? defaultAckDurationMs)).toISOString()
  const from = outcome === 'accepted' ? pending?.from : colleague
  const recorded = record({ kind: 'ack', until, from, handover: outcome })
  const acknowledged: Incident = { ...recorded, state: 'acknowledged', ack: { by, at, until }, firstAckAt }
  if (pending && outcome) acknowledged.handover = { ...pending, outcome }
  return { done: true, incident: acknowledged }
}

/** Returns how an acknowledgement ends a pending handover. The sender can renew their own without ending it. */
function judgeAnswer(
  { from, accounts }: IncidentHandover,
  { kind, by }: PersonAction,
  samePerson: (a: Identity, b: Identity) => boolean,
): IncidentHandover['outcome'] {
  if (accounts.some((account) => samePerson(account, by))) return 'accepted'
  if (!samePerson(from, by)) return 'taken'
  return kind === 'take' ? 'withdrawn' : undefined
}

/** Whether the same click or command was applied before, by a process that crashed afterwards. */
const isApplied = ({ timeline }: Incident, { once }: PersonAction): boolean =>
  once !== undefined && timeline.some(({ act }) => act?.once === once)

/** Adds to the timeline that somebody was notified, or could not be; once per notification. */
export function recordNotification(incident: Incident, notification: Notification, now: number): Incident {
  if (incident.timeline.some(({ told }) => told?.once === notification.once)) return incident
  return raiseVersion(appendToTimeline(incident, { at: new Date(now).toISOString(), told: notification }))
}
