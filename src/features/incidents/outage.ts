/**
 * Helpers for outages, which are incidents about a whole cluster: it has lost quorum, or none of its nodes responds
 * (`unseen`). The file also has general lookups in incidents, such as `hasProblem`.
 *
 * A node that loses quorum while its HA service is active stops updating its watchdog, which resets the node about a
 * minute later. This self-fencing stops all of the node's guests. No event reports it, so we predict when it will
 * happen and infer afterwards which nodes have reset themselves.
 */
import { type AffectedGuest, type Incident, type IncidentEvent, isActive } from './incidents.ts'
import type { NodesAndGuests } from './read-cluster.ts'
import { msBetween } from './timeline.ts'

export const isClusterOutage = ({ subject }: Pick<Incident, 'subject'>): boolean =>
  subject === 'quorum' || subject === 'unseen'

export const isClusterOutageEvent = ({ kind }: Pick<IncidentEvent, 'kind'>): boolean =>
  /^(quorum\.(lost|back)|cluster\.)/.test(kind)

/**
 * Returns whether the event may have stopped guests all over the cluster. That isn't so if the nodes reject our token
 * (`cause` is set), since they are evidently responding.
 */
export const beginsClusterOutage = ({ kind, cause }: IncidentEvent): boolean =>
  kind === 'quorum.lost' || (kind === 'cluster.unseen' && cause === undefined)

/** Returns whether the incident is about a failed node or cluster, and so tracks all guests that were running there. */
export const isNodeOrClusterFailure = (incident: Incident): boolean =>
  isClusterOutage(incident) || incident.problems.some(({ key }) => key === `node ${incident.node}`)

export const hasProblem = ({ problems }: Incident, key: string): boolean =>
  problems.some((problem) => problem.key === key && isActive(problem))

export const newestEvent = ({ timeline }: Incident, kind: string): IncidentEvent | undefined =>
  timeline.findLast(({ event }) => event?.kind === kind)?.event

/** Returns the event that describes the current state of the cluster in an outage. */
export function findClusterOutageEvent(incident: Incident): IncidentEvent | undefined {
  if (hasProblem(incident, 'unseen')) return newestEvent(incident, 'cluster.unseen')
  if (hasProblem(incident, 'quorum')) return newestEvent(incident, 'quorum.lost')
  return newestEvent(incident, 'quorum.back') ?? newestEvent(incident, 'cluster.seen')
}

/** Returns the event that reported that Ceph serves no data, if any of the incidents currently has that problem. */
export function findCephOutageEvent(incidents: readonly Incident[]): IncidentEvent | undefined {
  const incident = incidents.find((candidate) => hasProblem(candidate, 'ceph.unavailable'))
  return incident && newestEvent(incident, 'ceph.unavailable')
}

/**
 * Returns the Ceph outage that the incident's chat message must mention. The incident's own event applies immediately,
 * while another incident's is only copied to `cephOutage` at the next refresh.
 */
export const cephOutageOf = (incident: Incident): IncidentEvent | undefined =>
  findCephOutageEvent([incident]) ?? incident.cephOutage

/** Returns what prevents HA from recovering guests, according to the open incidents. */
export function findHaObstacles(incidents: readonly Incident[]): Pick<Incident, 'haGap' | 'deadLrmNodes'> {
  const problems = incidents.flatMap((incident) => incident.problems).filter(isActive)
  const nodes = problems.filter(({ kind }) => kind === 'lrm.dead').map(({ key }) => key.slice('lrm '.length))
  return { haGap: findHaGap(incidents), deadLrmNodes: nodes.length > 0 ? nodes.sort() : undefined }
}

function findHaGap(incidents: readonly Incident[]): Incident['haGap'] {
  if (incidents.some((incident) => hasProblem(incident, 'ha'))) return 'disarmed'
  return incidents.some((incident) => hasProblem(incident, 'master')) ? 'no-manager' : undefined
}

/** How long after losing quorum a node is reset by its watchdog (see Proxmox's `watchdog-mux.c`). */
const watchdogMs = 60_000
/** How much later the reset may be. The hardware watchdog adds 10 s, and HA only notices the loss in its next cycle. */
const watchdogToleranceMs = 20_000

/**
 * Returns when the node resets itself after the latest loss of quorum, in ISO 8601. Returns `undefined` if its watchdog
 * wasn't active, since it then doesn't reset.
 */
export function selfFencingTime(incident: Incident, node: string): string | undefined {
  const quorumLoss = newestEvent(incident, 'quorum.lost')
  if (!quorumLoss?.fencing?.includes(node)) return undefined
  return new Date(Date.parse(quorumLoss.since ?? quorumLoss.at) + watchdogMs).toISOString()
}

/**
 * Returns the nodes that appear to have reset themselves, because one of their guests went down at the predicted time
 * or has since been seen stopped.
 */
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

/** Stores in `list` those of `nodes` that belong to this incident. Returns the same object if nothing has changed. */
export function updateNodeList(
  incident: Incident,
  list: 'cutOffNodes' | 'awaitedBoots',
  nodes: readonly string[] | undefined,
): Incident {
  if (!nodes || !isNodeOrClusterFailure(incident) || incident.state === 'resolved') return incident

  const incidentNodes = nodes.filter((node) => isClusterOutage(incident) || node === incident.node)
  if (incidentNodes.join() === (incident[list] ?? []).join()) return incident
  return { ...incident, [list]: incidentNodes.length > 0 ? incidentNodes : undefined }
}

/**
 * Records which nodes respond, and which of them are about to reset themselves. Returns the same object if nothing has
 * changed.
 */
export function updateRespondingNodes(incident: Incident, reading: Partial<NodesAndGuests>, at: string): Incident {
  const { nodes, isSplit = false } = reading
  if (!isClusterOutage(incident) || incident.state === 'resolved' || !nodes) return incident

  // A reset is still expected until 20 s after its predicted time, unless stopped HA guests show that it has happened.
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
