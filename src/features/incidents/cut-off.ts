/**
 * Follows a node that the cluster calls offline, and that still answers Quorum.
 *
 * Its guests run on until its watchdog resets it, or for good if it has no HA guests. They stay `down` in the incident,
 * which waits for them, but their downtime begins only when their process is no longer seen.
 */
import type { ClusterEvent } from '../../core/cluster-events.ts'
import { markDown, markRunning, type ObservedGuest } from './affected.ts'
import type { AffectedGuest, Incident } from './incidents.ts'
import { msBetween } from './timeline.ts'

/** For a command that must not wait for a node which may be off. */
export const listCutOffNodes = (incidents: readonly Incident[]): string[] =>
  incidents.flatMap(({ cutOffNodes = [] }) => cutOffNodes)

/** For a guest whose node has left the cluster. @param at ISO 8601: when that was seen */
export function markLost(guest: AffectedGuest, { cutOff }: ObservedGuest, at: string): AffectedGuest {
  const down = markDown(guest, at)
  if (!cutOff) return down
  if (cutOff.state === 'stopped') return { ...down, isSeenStopped: true }
  if (guest.state === 'down' && guest.cutOff === 'runs') return guest

  // A process that is younger has had a downtime before it, which must not be forgotten.
  const hasRunThroughout = cutOff.uptime * 1000 >= msBetween(down.downSince ?? at, at)
  if (!hasRunThroughout) return down

  // A reading that the node has only missed must not postpone the time of its reset.
  const cutOffSince = down.cutOff === 'ended' ? down.cutOffSince : down.downSince
  return { ...down, cutOff: 'runs', cutOffSince }
}

/** The end of a process is dated up to this much too late. */
const noticeSeconds = 10

/** The watcher counts a downtime from the loss of the node. */
export function correctDowntime(event: ClusterEvent, incident: Incident): ClusterEvent {
  const guest = incident.affected.find((affected) => affected.guest === event.guest)
  if (!guest || event.downSeconds === undefined) return event

  // This start may be the first sign that the old process has ended.
  const { cutOff, downSince } = markRunning(guest, Date.parse(event.at), incident)
  if (cutOff !== 'ended' || downSince === undefined) return event

  const seconds = Math.max(0, Math.round(msBetween(downSince, event.at) / 1000))
  if (seconds >= event.downSeconds) return event
  return { ...event, downSeconds: seconds, uncertaintySeconds: (event.uncertaintySeconds ?? 0) + noticeSeconds }
}
