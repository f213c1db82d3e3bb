/**
 * Finds the events that describe an incident's present state, from which its card takes its title and advice.
 *
 * The first event won't do. For example, an incident opens because a start has failed, which HA retries. Once HA has
 * given up, the card must describe the state `error` instead, and promise no further attempt.
 */
import type { ClusterEvent } from '../../../core/cluster-events.ts'
import { toProblem } from '../effects.ts'
import { type AffectedGuest, type Incident, type IncidentEvent, isActive, mainEvent } from '../incidents.ts'

/**
 * Returns the newest event of each active problem, in the order in which the problems began. A guest that HA fails to
 * start or move has only one, however many of its tasks have failed.
 */
export function listCurrentEvents({ timeline, problems }: Incident): IncidentEvent[] {
  const activeKeys = new Set(problems.filter(isActive).map(({ key }) => key))
  const newestBySubject = new Map<string, IncidentEvent>()
  for (const { event } of timeline) {
    const key = event && toProblem(event as ClusterEvent)?.key
    if (!event || key === undefined || !activeKeys.has(key)) continue

    const subject = /^(guest|task) /.test(key) ? (event.guest ?? key) : key
    // Nodes list their tasks late, so a failed start can be reported after HA has given up.
    const isLateTask = event.kind === 'task.failed' && newestBySubject.get(subject)?.kind === 'guest.error'
    if (!isLateTask) newestBySubject.set(subject, event)
  }
  return [...newestBySubject.values()]
}

/** Returns the incident's guests without those that have no problem any more. */
export function listStillAffected({ affected, problems }: Incident): AffectedGuest[] {
  // Problem keys such as `task vm:100 qmstart` contain the guest's ID as a word.
  const words = new Set(problems.filter(isActive).flatMap(({ key }) => key.split(' ')))
  return affected.filter(({ guest, state }) => state === 'down' || words.has(guest))
}

/** Returns the event for the title of an open incident: the first critical one that is current, or else the first. */
export function findLeadingEvent(incident: Incident): IncidentEvent | undefined {
  const events = listCurrentEvents(incident)
  return events.find(({ severity }) => severity === 'critical') ?? events[0] ?? mainEvent(incident)
}
