/**
 * Helpers for incidents about a whole cluster ("outages"): it has lost quorum, or none of its nodes answers.
 *
 * Quorum is the majority of the nodes' votes. A node that loses it while its high-availability (HA) service is active
 * stops feeding its watchdog, which resets the node about a minute later. This self-fencing stops all its guests. No
 * event reports it, so this file predicts the time and infers afterwards which nodes have reset themselves.
 */
import { type AffectedGuest, type Incident, type IncidentEvent, isActive } from './incidents.ts'
import type { ClusterReading } from './read-cluster.ts'
import { msBetween } from './timeline.ts'

export const isOutage = ({ subject }: Pick<Incident, 'subject'>): boolean =>
  subject === 'quorum' || subject === 'unseen'

export const isOutageEvent = ({ kind }: Pick<IncidentEvent, 'kind'>): boolean =>
  /^(quorum\.(lost|back)|cluster\.)/.test(kind)

/** Nodes that refuse Quorum's token do answer, so nothing suggests that a guest has stopped. */
export const beginsOutage = ({ kind, cause }: IncidentEvent): boolean =>
  kind === 'quorum.lost' || (kind === 'cluster.unseen' && cause === undefined)

/** Whether the incident is about the failure of a node or of the cluster, so that it follows all guests that ran there. */
export const followsGuests = (incident: Incident): boolean =>
  isOutage(incident) || incident.problems.some(({ key }) => key === `node ${incident.node}`)

export const hasProblem = ({ problems }: Incident, key: string): boolean =>
  problems.some((problem) => problem.key === key && isActive(problem))

export const newestEvent = ({ timeline }: Incident, kind: string): IncidentEvent | undefined =>
  timeline.findLast(({ event }) => event?.kind === kind)?.event

/** The event that says what state the cluster of an outage is in now. */
export function findCurrentOutageEvent(incident: Incident): IncidentEvent | undefined {
  if (hasProblem(incident, 'unseen')) return newestEvent(incident, 'cluster.unseen')
  if (hasProblem(incident, 'quorum')) return newestEvent(incident, 'quorum.lost')
  return newestEvent(incident, 'quorum.back') ?? newestEvent(incident, 'cluster.seen')
}

/** The event that says that Ceph serves no data, if one of the incidents has that problem now. */
export function findCephOutageEvent(incidents: readonly Incident[]): IncidentEvent | undefined {
  const incident = incidents.find((candidate) => hasProblem(candidate, 'ceph.unavailable'))
  return incident && newestEvent(incident, 'ceph.unavailable')
}

/** The outage of Ceph that the card must name. Its own event counts at once, that of another incident after a refresh. */
export const cephOutageOf = (incident: Incident): IncidentEvent | undefined =>
  findCephOutageEvent([incident]) ?? incident.cephOutage

/** What prevents HA from recovering guests, according to the open incidents. */
export function findHaObstacles(incidents: readonly Incident[]): Pick<Incident, 'haGap' | 'deadLrmNodes'> {
  const problems = incidents.flatMap((incident) => incident.problems).filter(isActive)
  const nodes = problems.filter(({ kind }) => kind === 'lrm.dead').map(({ key }) => key.slice('lrm '.length))
  return { haGap: findHaGap(incidents), deadLrmNodes: nodes.length > 0 ? nodes.sort() : undefined }
}

function findHaGap(incidents: readonly Incident[]): Incident['haGap'] {
  if (incidents.some((incident) => hasProblem(incident, 'ha'))) return 'disarmed'
  return incidents.some((incident) => hasProblem(incident, 'master')) ? 'no-manager' : undefined
}

/** Without quorum the HA services stop updating the watchdog, which resets the node after this time (`watchdog-mux.c`). */
const watchdogMs = 60_000
/** The hardware watchdog adds 10 s, and the HA services notice the loss in their next round. */
const watchdogToleranceMs = 20_000

/** ISO 8601: when the node resets itself after the last loss of quorum. It does so only if its watchdog was active. */
export function selfFencingTime(incident: Incident, node: string): string | undefined {
  const quorumLoss = newestEvent(incident, 'quorum.lost')
  if (!quorumLoss?.fencing?.includes(node)) return undefined
  return new Date(Date.parse(quorumLoss.since ?? quorumLoss.at) + watchdogMs).toISOString()
}

/** The nodes whose guests went down at the time of their predicted reset, or have since been seen stopped. */
export function findResetNodes(incident: Incident): string[] {
  const showsReset = ({ node = '', state, downSince, isSeenStopped, stopped }: AffectedGuest): boolean => {
    const resetAt = selfFencingTime(incident, node)
    if (resetAt === undefined || incident.outage?.resetting.includes(node)) return false
    if (isSeenStopped ?? stopped) return true
    if (state !== 'down' || downSince === undefined) return false
    return Math.abs(msBetween(resetAt, downSince)) <= watchdogToleranceMs
  }
  return [...new Set(incident.affected.filter(showsReset).map(({ node }) => node!))]
}

/** Notes which nodes of this failure are cut off, or still booting. Returns the same object if nothing changed. */
export function updateNodeList(
  incident: Incident,
  list: 'cutOffNodes' | 'awaitedBoots',
  nodes: readonly string[] | undefined,
): Incident {
  if (!nodes || !followsGuests(incident) || incident.state === 'resolved') return incident

  const own = nodes.filter((node) => isOutage(incident) || node === incident.node)
  if (own.join() === (incident[list] ?? []).join()) return incident
  return { ...incident, [list]: own.length > 0 ? own : undefined }
}

/** Notes which nodes answer, and which of them are about to reset themselves. Returns the same object if nothing changed. */
export function updateOutage(incident: Incident, reading: Partial<ClusterReading>, at: string): Incident {
  const { nodes, isSplit = false } = reading
  if (!isOutage(incident) || incident.state === 'resolved' || !nodes) return incident

  const isResetAhead = (node: string): boolean => {
    const resetAt = selfFencingTime(incident, node)
    const hasStoppedGuests = incident.affected.some(
      (guest) => guest.node === node && guest.haState && guest.isSeenStopped,
    )
    return resetAt !== undefined && msBetween(resetAt, at) < watchdogToleranceMs && !hasStoppedGuests
  }
  const resetting = nodes.filter(({ name, answers }) => answers && isResetAhead(name)).map(({ name }) => name)
  const outage = { nodes, isSplit, resetting }
  return JSON.stringify(outage) === JSON.stringify(incident.outage) ? incident : { ...incident, outage }
}
