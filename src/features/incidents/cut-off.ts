/**
 * Tracks the guests of a cut-off node: one that the cluster considers offline, but that still responds to Quorum.
 *
 * Its guests keep running until the node's watchdog resets it, or indefinitely if it has no HA guests. The incident
 * lists them as `down` and waits for them, but their downtime only begins once we no longer see their process.
 */
import type { ClusterEvent } from '../../core/cluster-events.ts'
import { markDown, markRunning, type ObservedGuest } from './affected.ts'
import type { AffectedGuest, Incident } from './incidents.ts'
import { msBetween } from './timeline.ts'

/** Lists the cut-off nodes that incidents have recorded, so that a command needn't wait for a node that may be off. */
export const listCutOffNodes = (incidents: readonly Incident[]): string[] =>
  incidents.flatMap(({ cutOffNodes = [] }) => cutOffNodes)

/**
 * Marks a guest as down because its node has left the cluster, and records whether its process is still running there.
 *
 * @param at When we saw this, in ISO 8601.
 */
export function markLost(guest: AffectedGuest, { cutOff }: ObservedGuest, at: string): AffectedGuest {
  const down = markDown(guest, at)
  if (!cutOff) return down
  if (cutOff.state === 'stopped') return { ...down, isSeenStopped: true }
  // `cutOff` is what the node itself reports. It shows the guest running, so keep the record if it already says so.
  if (guest.state === 'down' && guest.cutOff === 'runs') return guest

  // If the process started after the guest went down, there was a real downtime before it, which we must keep.
  const hasRunThroughout = cutOff.uptime * 1000 >= msBetween(down.downSince ?? at, at)
  if (!hasRunThroughout) return down

  // If the node only missed one of our requests, keep the original time, so that its predicted reset isn't postponed.
  const cutOffSince = down.cutOff === 'ended' ? down.cutOffSince : down.downSince
  return { ...down, cutOff: 'runs', cutOffSince }
}

/** How late we may notice that a process has ended. */
const detectionDelaySeconds = 10

/**
 * Shortens the downtime in an event for a guest that kept running on a cut-off node. The watcher, which reports the
 * event, counts the downtime from the loss of the node.
 */
export function correctDowntime(event: ClusterEvent, incident: Incident): ClusterEvent {
  const guest = incident.affected.find((affected) => affected.guest === event.guest)
  if (!guest || event.downSeconds === undefined) return event

  // Apply the start first, because it may be the first sign that the old process has ended.
  const { cutOff, downSince } = markRunning(guest, Date.parse(event.at), incident)
  if (cutOff !== 'ended' || downSince === undefined) return event

  const seconds = Math.max(0, Math.round(msBetween(downSince, event.at) / 1000))
  if (seconds >= event.downSeconds) return event
  return { ...event, downSeconds: seconds, uncertaintySeconds: (event.uncertaintySeconds ?? 0) + detectionDelaySeconds }
}
