/**
 * Applies cluster events to incidents: opens new incidents, updates existing ones, and resolves an incident once all of
 * its problems are over.
 *
 * For example, `node.lost` opens an incident and marks the node's guests as down, `guest.running` marks one of them as
 * running again, and `node.back` ends the problem. The incident is resolved when all its guests are seen running at the
 * same time. An event that needs no action and belongs to no incident becomes a "notice", which is shown in the chat
 * but doesn't alert anyone.
 *
 * `applyEvents` is pure: `IncidentUpdater` calls it and stores the result. It is safe to apply the same events again
 * after a crash, because an incident's ID is derived from its first event, and we skip any event that is already in a
 * timeline.
 */
import type { ClusterEvent } from '../../core/cluster-events.ts'
import { isWorse, type Severities, withSeverity } from '../watch/severity.ts'
import {
  addGuests,
  alignReportedDowntime,
  guestsStillDown,
  markDown,
  markRunning,
  type ObservedGuest,
  updateGuest,
} from './affected.ts'
import { alertAgain, inheritAcknowledgement, mustAlert, reopen } from './alerts.ts'
import { correctDowntime, markLost } from './cut-off.ts'
import { getIncidentSubject, isHarmless, matchEndedProblems, toProblem } from './effects.ts'
import { endsFault } from './faults/guest-fault.ts'
import { findIncidentFor, isAlreadyOver, newestFirst } from './grouping.ts'
import { type Incident, isActive, isUnresolved, type Problem } from './incidents.ts'
import { labelMaintenance } from './maintenance.ts'
import type { OncallMaintenanceWindow } from './oncall/oncall.ts'
import { beginsOutage, findHaObstacles, followsGuests, isOutage, updateNodeList, updateOutage } from './outage.ts'
import type { ClusterReading } from './read-cluster.ts'
import { type AppendOptions, appendToTimeline, later, maxOwnLines, msBetween } from './timeline.ts'

/** What `applyEvents` needs besides the events, including whatever we could read of the cluster after them. */
export interface EventContext extends Partial<ClusterReading> {
  /** The current time in milliseconds, on the incident clock (which can run fast or be paused in the lab). */
  now: number
  severities: Severities
  /** The maintenance windows. An incident that a window covers doesn't alert anyone. */
  windows?: readonly OncallMaintenanceWindow[] | undefined
  /** The nodes that have to be powered on by hand. */
  manualPowerNodes?: readonly string[] | undefined
  /** Derives a short ID from a value. The same value always gives the same ID. */
  makeId(value: unknown): string
}

/** Applies the events and returns the new and changed incidents. `before` has the unresolved and recent ones. */
export function applyEvents(
  before: readonly Incident[],
  events: readonly ClusterEvent[],
  context: EventContext,
): Incident[] {
  const incidents = new Map(before.map((incident) => [incident.id, incident]))
  const countsByKind = new Map<string, number>()
  for (const { kind } of events) countsByKind.set(kind, (countsByKind.get(kind) ?? 0) + 1)

  for (const event of events) {
    // Let a burst of similar events share one reply in the chat thread, so 50 recovered guests don't get 50 replies.
    const sharesLine = countsByKind.get(event.kind)! > maxOwnLines
    applyEvent(incidents, withSeverity(event, context.severities), { sharesLine }, context)
  }

  // Incidents are immutable, so any object that isn't in `before` is new or changed. Increment its version, so that
  // commits based on the old version fail.
  const versions = new Map(before.map(({ id, version }) => [id, version]))
  return [...incidents.values()]
    .filter((incident) => !before.includes(incident))
    .map((incident) => ({
      ...labelMaintenance(incident, context.windows ?? [], context.now),
      version: (versions.get(incident.id) ?? 0) + 1,
    }))
}

/**
 * Where an event belongs:
 *
 * - `duplicate`: it has already been applied.
 * - `nothing-to-end`: it reports the end of a fault that no incident is tracking.
 * - `new-incident`: it starts a new incident.
 * - `timeline-only`: it is added to the timeline of `incident`, but has no other effect.
 * - `joins`, `reopens`: it is applied to `incident`, which `reopens` also opens again.
 */
type Placement =
  | { kind: 'duplicate' | 'nothing-to-end' | 'new-incident' }
  | { kind: 'timeline-only' | 'joins' | 'reopens'; incident: Incident }

function placeEvent(event: ClusterEvent, incidents: readonly Incident[]): Placement {
  const isApplied = incidents.some(({ timeline }) => timeline.some((entry) => entry.event?.key === event.key))
  if (isApplied) return { kind: 'duplicate' }

  // If an incident is already waiting for this guest to come back, as after the failure of its node, a failed start
  // needs no second incident or alert.
  if (event.cause === 'failed-start') {
    const awaitsGuest = (open: Incident) => guestsStillDown(open).some(({ guest }) => guest === event.guest)
    const incident = incidents.filter(isUnresolved).find(awaitsGuest)
    if (incident) return { kind: 'timeline-only', incident }
  }

  const match = findIncidentFor(incidents, event)
  if (match) return { kind: match.rule.reopens ? 'reopens' : 'joins', incident: match.incident }
  // Ignore the news that a guest works again if its incident was resolved long ago, or if it never had one.
  return { kind: endsFault(event) ? 'nothing-to-end' : 'new-incident' }
}

/** Applies one event, and updates the `incidents` map with every incident that the event creates or changes. */
function applyEvent(
  incidents: Map<string, Incident>,
  event: ClusterEvent,
  appendOptions: AppendOptions,
  context: EventContext,
) {
  const { now, guests } = context
  const { at } = event
  const allIncidents = [...incidents.values()]
  const placement = placeEvent(event, allIncidents)
  if (placement.kind === 'duplicate' || placement.kind === 'nothing-to-end') return
  if (placement.kind === 'timeline-only') {
    incidents.set(placement.incident.id, appendToTimeline(placement.incident, { at, event }, appendOptions))
    return
  }

  // Record the event in a new or existing incident, and update the guest that it is about.
  const isExisting = placement.kind === 'joins' || placement.kind === 'reopens'
  const before = isExisting ? placement.incident : createIncident(event, allIncidents, context)
  let incident = addToTimeline(before, event, appendOptions)
  if (placement.kind === 'reopens') incident = reopen(incident, now)
  incident = alignReportedDowntime(updateGuest(incident, event, guests))

  // Add the problem that the event begins, and decide whether to alert.
  if (isUnresolved(incident) && event.severity !== 'info') {
    const problem = findNewProblem(incident, event)
    if (problem) incident = addProblem(incident, problem, event, guests ?? [])
    incident = raiseSeverity(incident, event)
    // A new incident already has its first alert. Pass `before` to `mustAlert`, so that it can tell when a warning has
    // become critical.
    if (isExisting && mustAlert(before, event, problem, now)) incident = alertAgain(incident, now)
  }

  // For the failure of a node or the whole cluster, add what other incidents and the cluster know about its guests.
  if (event.kind === 'node.lost' || beginsOutage(event)) incident = continueDowntimes(incident, event, allIncidents)
  if (followsGuests(incident)) incident = addRecoveryFacts(incident, allIncidents, context, at)
  incidents.set(incident.id, incident)

  // The event may also end problems in other incidents, so check whether each of those can be resolved as well.
  for (const id of [incident.id, ...endProblems(incidents, event)]) {
    incidents.set(id, resolveIfOver(incidents.get(id)!, context, at))
  }
}

/** Returns the incident with the event on its timeline, and with `lastAt` advanced to the event's time. */
function addToTimeline(incident: Incident, event: ClusterEvent, options: AppendOptions): Incident {
  // Never move `lastAt` backwards. Events can arrive out of order, for example when Proxmox lists a task late.
  const lastAt = later(incident.lastAt, event.at)
  // Guests keep running for a while on a node that is only cut off from the cluster. `correctDowntime` subtracts that
  // time from their downtime.
  const entry = { at: event.at, event: correctDowntime(event, incident) }
  return appendToTimeline({ ...incident, lastAt }, entry, options)
}

/** Gives the incident the event's severity if that is worse, unless the event is harmless. */
function raiseSeverity(incident: Incident, event: ClusterEvent): Incident {
  if (isHarmless(event) || !isWorse(event.severity, incident.severity)) return incident
  return { ...incident, severity: event.severity }
}

/**
 * Adds the facts needed to predict the recovery from a node or cluster failure. They have to be stored in the incident,
 * because its card is rendered from the incident alone.
 */
function addRecoveryFacts(
  before: Incident,
  allIncidents: readonly Incident[],
  context: EventContext,
  at: string,
): Incident {
  const { manualPowerNodes, hiddenGuests } = context
  let incident: Incident = { ...before, manualPowerNodes, ...findHaObstacles(allIncidents.filter(isUnresolved)) }
  // Only some readings check whether our API token sees all guests, so don't let the others erase the warning.
  if (hiddenGuests) incident.hiddenGuests = hiddenGuests
  incident = updateNodeList(incident, 'awaitedBoots', context.awaitedBoots)
  incident = updateNodeList(incident, 'cutOffNodes', context.cutOffNodes)
  return updateOutage(incident, context, at)
}

/** Derives an incident's ID from its first event, so two processes applying that event can't open two incidents. */
export const deriveIncidentId = (
  { cluster, key }: Pick<ClusterEvent, 'cluster' | 'key'>,
  makeId: EventContext['makeId'],
): string => `i-${makeId(['incident', cluster, key]).toLowerCase().slice(0, 8)}`

/** Creates an incident with an empty timeline. An `info` event creates a notice, which starts out resolved. */
function createIncident(event: ClusterEvent, others: readonly Incident[], context: EventContext): Incident {
  const { kind, cluster, at, severity } = event
  const subject = getIncidentSubject(event)
  const isNotice = severity === 'info'
  const now = new Date(context.now).toISOString()
  const previous = newestFirst(others).find((other) => other.subject === subject && !other.isNotice)
  const incident: Incident = {
    id: deriveIncidentId(event, context.makeId),
    cluster,
    subject,
    kind,
    node: /^node (.*)/.exec(subject)?.[1],
    severity,
    state: isNotice ? 'resolved' : 'open',
    isNotice: isNotice ? true : undefined,
    previous: isNotice ? undefined : previous?.id,
    version: 0,
    // On-call users are notified whenever this count goes up.
    alerts: isNotice ? 0 : 1,
    alertedAt: now,
    openedAt: at,
    learntAt: now,
    lastAt: at,
    problems: [],
    affected: [],
    timeline: [],
  }
  // Carry over an acknowledgement where it applies. A user who acknowledged a cluster outage shouldn't be alerted again
  // for a node that is still booting after it.
  return inheritAcknowledgement(incident, event, others, context.now)
}

/**
 * Returns the problem that the event starts, or `undefined` if it starts none or the incident doesn't need to track it.
 */
function findNewProblem(incident: Incident, event: ClusterEvent): Problem | undefined {
  const problem = toProblem(event)
  const isKnown = incident.problems.some((known) => known.key === problem?.key && isActive(known))
  // A failed node also takes its quorum votes with it, which we don't count as a separate problem.
  const isPartOfFailure = event.kind === 'quorum.margin' && incident.subject !== 'margin'
  // Proxmox may list a failed task after the successful one that followed it. The problem is then already over.
  return isKnown || isPartOfFailure || isAlreadyOver(incident, event) ? undefined : problem
}

/**
 * Adds a problem to the incident. If a node or the whole cluster has failed, also adds the guests that ran there, which
 * count as down until we see them running.
 */
function addProblem(
  before: Incident,
  problem: Problem,
  event: ClusterEvent,
  guests: readonly ObservedGuest[],
): Incident {
  const incident = { ...before, problems: [...before.problems, problem] }
  const since = event.since ?? event.at
  if (problem.key === `node ${incident.node}`) {
    const guestsOnNode = guests.filter(({ node }) => node === incident.node)
    return addGuests(incident, guestsOnNode, (guest, observed) => markLost(guest, observed, since))
  }

  if (!beginsOutage(event)) return incident
  // If the outage was already under way, this incident may have seen guests running during it. Count their downtime
  // from this event instead of from the start of the outage.
  const downSince = before.problems.some(isActive) ? event.at : since
  return addGuests(incident, guests, (guest, { running }) => (running ? guest : markDown(guest, downSince)))
}

/**
 * Copies the start of each guest's downtime from other unresolved incidents in which the guest is still down. For
 * example, if pve1 fails at 10:00 and quorum is lost at 10:02, both incidents show pve1's guests as down since 10:00.
 */
function continueDowntimes(incident: Incident, event: ClusterEvent, allIncidents: readonly Incident[]): Incident {
  const others = allIncidents.filter(({ id, state }) => id !== incident.id && state !== 'resolved')
  const downElsewhere = new Map(others.flatMap(guestsStillDown).map((down) => [down.guest, down]))
  const outageGuests = others.filter(isOutage).flatMap(({ affected }) => affected)
  const runningInOutage = new Set(outageGuests.filter(({ state }) => state === 'running').map(({ guest }) => guest))
  const affected = incident.affected.map((entry) => {
    const other = downElsewhere.get(entry.guest)
    // A node's loss can date back to the start of an outage, but not the downtime of a guest that has run since.
    const hasRunSince = entry.state === 'down' && !other && runningInOutage.has(entry.guest)
    if (hasRunSince && entry.downSince === event.since) return { ...entry, downSince: event.at }
    if (entry.state !== 'down' || other?.downSince === undefined) return entry

    const continued = { ...entry, downSince: other.downSince }
    if (other.cutOff !== 'ended' || other.cutOffSince === undefined) return continued

    // The guest kept running for a while on a node that was cut off, so count any downtime before that separately.
    return { ...continued, downSeconds: markRunning(entry, Date.parse(other.cutOffSince), incident).downSeconds }
  })

  // These times are as uncertain here as they are in the other incidents, so copy the gaps in monitoring too.
  const gaps = new Map([...others, incident].flatMap(({ gaps = [] }) => gaps).map((gap) => [gap.fromMs, gap]))
  return gaps.size === 0 ? { ...incident, affected } : { ...incident, affected, gaps: [...gaps.values()] }
}

/** Marks the problems that the event ends as over, in all incidents. Returns the IDs of the incidents that changed. */
function endProblems(incidents: Map<string, Incident>, event: ClusterEvent): string[] {
  const isEnded = matchEndedProblems(event)
  const isOver = (problem: Problem) => isActive(problem) && isEnded(problem)
  const changed = [...incidents.values()].filter(({ problems }) => problems.some(isOver))
  for (const incident of changed) {
    const problems = incident.problems.map((problem) => (isOver(problem) ? { ...problem, over: event.at } : problem))
    incidents.set(incident.id, { ...incident, problems, lastAt: later(incident.lastAt, event.at) })
  }
  return changed.map(({ id }) => id)
}

/**
 * Resolves the incident if its problems are over and its guests are running again, and otherwise returns it unchanged.
 * The periodic refresh also calls this, because there may be no further event to trigger it.
 */
export function resolveIfOver(
  incident: Incident,
  reading: Partial<ClusterReading> & { now: number },
  at: string,
): Incident {
  if (incident.state === 'resolved' || incident.problems.some(isActive)) return incident
  if (guestsStillDown(incident).length > 0 || mayFailBack(incident, at)) return incident
  // For the failure of a node or of the whole cluster (`followsGuests`), a reading of the cluster must also confirm the
  // recovery.
  if (followsGuests(incident) && !showsRecovery(reading, incident)) return incident

  const resolvedAt = new Date(reading.now).toISOString()
  const next = appendToTimeline(incident, { at: resolvedAt, act: { kind: 'recovered' } })
  return { ...next, state: 'resolved', resolved: { at: resolvedAt } }
}

/**
 * Returns whether the reading confirms the recovery. All affected guests must be running in this one reading, because a
 * guest that recovered earlier may have failed again since.
 */
function showsRecovery({ isQuorate, nodes = [], guests = [] }: Partial<ClusterReading>, incident: Incident): boolean {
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
