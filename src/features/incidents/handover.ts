/**
 * Tells how a handover stands: one person's offer of an incident to a colleague.
 *
 * The offer changes nothing about who has the incident or when its alerts resume. Only the colleague's acceptance does,
 * so an offer that nobody answers cannot leave an incident unattended. The incident holds the newest offer; actions.ts
 * changes it, and a page (oncall/pages/) delivers it.
 */
import type { HandoverOutcome, Incident, IncidentHandover } from './incidents.ts'

/** Returns the offer that waits for an answer, if there is one. */
export function findPendingHandover(incident: Incident): IncidentHandover | undefined {
  const { handover } = incident
  return handover && judgeHandover(incident, handover.page) === 'pending' ? handover : undefined
}

/** Returns what has become of the offer that the page with this id delivered. */
export function judgeHandover(incident: Incident, page: string): HandoverOutcome | 'pending' {
  const { handover, state, reopenedAt, timeline } = incident
  if (handover?.page !== page) {
    // The page is sent just before its offer is recorded, so an offer that the timeline lacks is still to come.
    const wasReplaced = timeline.some(({ act }) => act?.once === page)
    if (wasReplaced) return 'withdrawn'
    return state === 'resolved' ? 'resolved' : 'pending'
  }
  if (handover.outcome) return handover.outcome

  const wasResolved = state === 'resolved' || (reopenedAt !== undefined && reopenedAt > handover.at)
  return wasResolved ? 'resolved' : 'pending'
}
