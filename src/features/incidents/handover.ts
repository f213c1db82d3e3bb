/**
 * Determines the status of a handover, which is one user's offer to pass an incident to a colleague.
 *
 * The offer alone doesn't change who owns the incident or when its alerts resume. Only the colleague's acceptance does,
 * so an unanswered offer can't leave an incident unattended. The incident stores its newest offer, actions.ts updates
 * it, and a page (see oncall/pages/) delivers it to the colleague.
 */
import type { HandoverOutcome, Incident, IncidentHandover } from './incidents.ts'

/** Returns the offer that is waiting for an answer, if there is one. */
export function findPendingHandover(incident: Incident): IncidentHandover | undefined {
  const { handover } = incident
  return handover && judgeHandover(incident, handover.page) === 'pending' ? handover : undefined
}

/** Returns the outcome of the offer that was delivered by the page with the ID `page`. */
export function judgeHandover(incident: Incident, page: string): HandoverOutcome | 'pending' {
  const { handover, state, reopenedAt, timeline } = incident
  if (handover?.page !== page) {
    // This isn't the incident's current offer. If it is in the timeline, a newer offer has replaced it. Otherwise it is
    // about to be recorded, because the page is sent first.
    const wasReplaced = timeline.some(({ act }) => act?.once === page)
    if (wasReplaced) return 'withdrawn'
    return state === 'resolved' ? 'resolved' : 'pending'
  }
  if (handover.outcome) return handover.outcome

  // An offer ends when the incident is resolved, and doesn't come back if the incident reopens.
  const wasResolved = state === 'resolved' || (reopenedAt !== undefined && reopenedAt > handover.at)
  return wasResolved ? 'resolved' : 'pending'
}
