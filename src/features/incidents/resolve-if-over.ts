/**
 * Decides when an incident resolves by itself. That takes more than the end of its problems: when a failed node is
 * back, its guests may still be down, or HA may be about to move them again.
 */
import { guestsStillDown } from './affected.ts'
import { type Incident, isActive } from './incidents.ts'
import { isNodeOrClusterFailure } from './outage.ts'
import type { NodesAndGuests } from './read-cluster.ts'
import { appendToTimeline, msBetween } from './timeline.ts'

/**
 * Resolves the incident if its problems are over and its guests are running again, and otherwise returns it unchanged.
 * The periodic refresh also calls this, because there may be no further event to trigger it.
 */
export function resolveIfOver(
  incident: Incident,
  cluster: Partial<NodesAndGuests> & { now: number },
  at: string,
): Incident {
  if (incident.state === 'resolved' || incident.problems.some(isActive)) return incident
  if (guestsStillDown(incident).length > 0 || mayFailBack(incident, at)) return incident
  // After the failure of a node or of the whole cluster, what we have just read must also confirm the recovery.
  if (isNodeOrClusterFailure(incident) && !showsRecovery(cluster, incident)) return incident

  const resolvedAt = new Date(cluster.now).toISOString()
  const next = appendToTimeline(incident, { at: resolvedAt, act: { kind: 'recovered' } })
  return { ...next, state: 'resolved', resolved: { at: resolvedAt } }
}

/**
 * Returns whether the nodes and guests confirm the recovery. All affected guests must be running at the same time,
 * because a guest that recovered earlier may have failed again since.
 */
function showsRecovery({ isQuorate, nodes = [], guests = [] }: Partial<NodesAndGuests>, incident: Incident): boolean {
  // During a Ceph outage, guests are listed as running even though their disks hang.
  if (incident.cephOutage || isQuorate === false) return false

  const isNodeBooting = nodes.some(({ name, answers }) => answers && incident.awaitedBoots?.includes(name))
  const isFailedNodeUnreachable = nodes.some(({ name, answers }) => name === incident.node && !answers)
  if (isNodeBooting || isFailedNodeUnreachable) return false

  // Don't wait for guests that are `off` (stopped on purpose or deleted), or the incident would stay open forever.
  const running = new Set(guests.filter((observed) => observed.running).map(({ guest }) => guest))
  return incident.affected.every(({ guest, state }) => state === 'off' || running.has(guest))
}

/** If HA moves guests back to their preferred node at all, it does so within this time after the node returns. */
const failbackWindowMs = 120_000

/** Returns whether HA may still move guests back to the failed node, in which case the incident must stay open. */
function mayFailBack({ node, problems, affected, lastAt }: Incident, at: string): boolean {
  const isNodeFailure = problems.some(({ key }) => key === `node ${node}`)
  const haGuestsOfNode = affected.filter(({ haState, from }) => haState && from === node)
  const isElsewhere = haGuestsOfNode.some((guest) => guest.node && guest.node !== node)
  return isNodeFailure && isElsewhere && msBetween(lastAt, at) < failbackWindowMs
}
