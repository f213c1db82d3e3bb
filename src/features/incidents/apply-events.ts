/**
 * Folds the watcher's events into incidents. An incident is resolved when all of its problems are over.
 *
 * For example, `node.lost` opens an incident and marks the node's guests as down, `guest.running` marks one as up
 * again, and `node.back` ends the problem. The incident resolves when all its guests are seen running at once. An event
 * that needs no action and joins no incident becomes a "notice", which is shown but alerts nobody.
 *
 * This is pure: `IncidentUpdater` calls it and stores the result. An incident's id is derived from its first event, and an
 * event whose key is already in a timeline is skipped, so the same events can be applied again after a crash.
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
import { beginsOutage, findHaObstacles, followsGuests, updateNodeList, updateOutage } from './outage.ts'
import type { ClusterReading } from './read-cluster.ts'
import { type AppendOptions, appendToTimeline, later, maxOwnLines, msBetween } from './timeline.ts'

/** What applying events needs, with whatever could be read of the cluster after them. */
export interface EventContext extends Partial<ClusterReading> {
  /** Milliseconds, the clock of incidents. */
  now: number
  severities: Severities
  /** Maintenance windows, in which an incident alerts nobody. */
  windows?: readonly OncallMaintenanceWindow[] | undefined
  /** The nodes that only a person can power on. */
  manualPowerNodes?: readonly string[] | undefined
  /** Makes a short id from a value, always the same for the same value. */
  makeId(value: unknown): string
}

/** Returns the new and the changed incidents. `before` has the open incidents and those that ended lately. */
export function applyEvents(
  before: readonly Incident[],
  events: readonly ClusterEvent[],
  context: EventContext,
): Incident[] {
  const incidents = new Map(before.map((incident) => [incident.id, incident]))
  const counts = new Map<string, number>()
  for (const { kind } of events) counts.set(kind, (counts.get(kind) ?? 0) + 1)

  for (const event of events) {
    // The recovery of 50 guests at once gets one reply in the thread, not 50.
    const sharesLine = counts.get(event.kind)! > maxOwnLines
    applyEvent(incidents, withSeverity(event, context.severities), { sharesLine }, context)
  }

  // Incidents are never changed in place, so a new object is a changed one. Its higher version makes stale commits fail.
  const versions = new Map(before.map(({ id, version }) => [id, version]))
  return [...incidents.values()]
    .filter((incident) => !before.includes(incident))
    .map((incident) => ({
      ...labelMaintenance(incident, context.windows ?? [], context.now),
      version: (versions.get(incident.id) ?? 0) + 1,
    }))
}

type Placement =
  | { kind: 'duplicate' | 'nothing-to-end' | 'new-incident' }
  | { kind: 'timeline-only' | 'joins' | 'reopens'; incident: Incident }

function placeEvent(event: ClusterEvent, all: readonly Incident[]): Placement {
  const isApplied = all.some(({ timeline }) => timeline.some((entry) => entry.event?.key === event.key))
  if (isApplied) return { kind: 'duplicate' }

  // A guest that does not start after the failure of its node needs no second incident, and no second alert.
  if (event.cause === 'failed-start') {
    const awaitsGuest = (open: Incident) => guestsStillDown(open).some(({ guest }) => guest === event.guest)
    const incident = all.filter(isUnresolved).find(awaitsGuest)
    if (incident) return { kind: 'timeline-only', incident }
  }

  const match = findIncidentFor(all, event)
  if (match) return { kind: match.rule.reopens ? 'reopens' : 'joins', incident: match.incident }
  // That a guest works again is no news if its incident was resolved long ago, or if there never was one.
  return { kind: endsFault(event) ? 'nothing-to-end' : 'new-incident' }
}

/** Replaces the entries of `incidents` that the event changes. */
function applyEvent(incidents: Map<string, Incident>, event: ClusterEvent, line: AppendOptions, context: EventContext) {
  const { now, guests } = context
  const { at } = event
  const all = [...incidents.values()]
  const placement = placeEvent(event, all)
  if (placement.kind === 'duplicate' || placement.kind === 'nothing-to-end') return
  if (placement.kind === 'timeline-only') {
    incidents.set(placement.incident.id, appendToTimeline(placement.incident, { at, event }, line))
    return
  }

  const isExisting = placement.kind === 'joins' || placement.kind === 'reopens'
  const before = isExisting ? placement.incident : createIncident(event, all, context)
  // Events can arrive out of order, such as that of a task which is listed late, so `lastAt` must not go back.
  let incident = { ...before, lastAt: later(before.lastAt, at) }
  // Guests run on for a while on a node that is only cut off. `correctDowntime` takes that time out of their downtime.
  incident = appendToTimeline(incident, { at, event: correctDowntime(event, before) }, line)
  if (placement.kind === 'reopens') incident = reopen(incident, now)
  incident = alignReportedDowntime(updateGuest(incident, event, guests))

  if (isUnresolved(incident) && event.severity !== 'info') {
    const problem = findNewProblem(incident, event)
    if (problem) incident = addProblem(incident, problem, event, guests ?? [])
    const isMoreSevere = !isHarmless(event) && isWorse(event.severity, incident.severity)
    if (isMoreSevere) incident = { ...incident, severity: event.severity }
    // A new incident has its first alert already. `mustAlert` gets `before`, to notice a warning that turns critical.
    if (isExisting && mustAlert(before, event, problem, now)) incident = alertAgain(incident, now)
  }

  if (event.kind === 'node.lost' || beginsOutage(event)) incident = continueDowntimes(incident, all)
  if (followsGuests(incident)) incident = addRecoveryFacts(incident, all, context, at)
  incidents.set(incident.id, incident)

  // The event can also end problems of other incidents than its own, so each of those may be over now.
  for (const id of [incident.id, ...endProblems(incidents, event)]) {
    incidents.set(id, resolveIfOver(incidents.get(id)!, context, at))
  }
}

/** A card is rendered from its incident alone, so a failure of a node or cluster stores all that its forecast needs. */
function addRecoveryFacts(before: Incident, all: readonly Incident[], context: EventContext, at: string): Incident {
  const { manualPowerNodes, hiddenGuests } = context
  let incident: Incident = { ...before, manualPowerNodes, ...findHaObstacles(all.filter(isUnresolved)) }
  // Only some readings check whether the token sees all guests. The others must not erase the warning.
  if (hiddenGuests) incident.hiddenGuests = hiddenGuests
  incident = updateNodeList(incident, 'awaitedBoots', context.awaitedBoots)
  incident = updateNodeList(incident, 'cutOffNodes', context.cutOffNodes)
  return updateOutage(incident, context, at)
}

/** Two processes that apply the same event derive the same id, so they cannot open two incidents. */
export const deriveIncidentId = (
  { cluster, key }: Pick<ClusterEvent, 'cluster' | 'key'>,
  makeId: EventContext['makeId'],
): string => `i-${makeId(['incident', cluster, key]).toLowerCase().slice(0, 8)}`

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
    // On-call notifies people whenever this count rises.
    alerts: isNotice ? 0 : 1,
    alertedAt: now,
    openedAt: at,
    learntAt: now,
    lastAt: at,
    problems: [],
    affected: [],
    timeline: [],
  }
  // A person who acknowledged a cluster outage is not alerted again for a node that is still booting after it.
  return inheritAcknowledgement(incident, event, others, context.now)
}

/** The problem that the event begins, unless the incident has it already. */
function findNewProblem(incident: Incident, event: ClusterEvent): Problem | undefined {
  const problem = toProblem(event)
  const isKnown = incident.problems.some((known) => known.key === problem?.key && isActive(known))
  // A failed node also takes its votes along. That is not a problem of its own.
  const isPartOfFailure = event.kind === 'quorum.margin' && incident.subject !== 'margin'
  // A failed task can be listed after the success that followed it, and is then already over.
  return isKnown || isPartOfFailure || isAlreadyOver(incident, event) ? undefined : problem
}

/** After the failure of a node or of the whole cluster, everything that ran there counts as down until it is seen running. */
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
  // Guests that this incident has seen running during the outage have not been down since its beginning.
  const downSince = before.problems.some(isActive) ? event.at : since
  return addGuests(incident, guests, (guest, { running }) => (running ? guest : markDown(guest, downSince)))
}

/** If pve1 fails at 10:00 and quorum is lost at 10:02, pve1's guests have been down since 10:00 in both incidents. */
function continueDowntimes(incident: Incident, all: readonly Incident[]): Incident {
  const others = all.filter(({ id, state }) => id !== incident.id && state !== 'resolved')
  const downElsewhere = new Map(others.flatMap(guestsStillDown).map((down) => [down.guest, down]))
  const affected = incident.affected.map((entry) => {
    const other = downElsewhere.get(entry.guest)
    if (entry.state !== 'down' || other?.downSince === undefined) return entry

    const continued = { ...entry, downSince: other.downSince }
    if (other.cutOff !== 'ended' || other.cutOffSince === undefined) return continued

    // It has run on a node that was cut off, so a downtime from before that is a separate one.
    return { ...continued, downSeconds: markRunning(entry, Date.parse(other.cutOffSince), incident).downSeconds }
  })
  return { ...incident, affected }
}

/** Ends the problems that the event shows to be over, in all incidents; returns the ids of those that had one. */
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

/** Resolves an incident if its problems are over and its guests run again. Refreshes call it too, as no event may follow. */
export function resolveIfOver(
  incident: Incident,
  reading: Partial<ClusterReading> & { now: number },
  at: string,
): Incident {
  if (incident.state === 'resolved' || incident.problems.some(isActive)) return incident
  if (guestsStillDown(incident).length > 0 || mayFailBack(incident, at)) return incident
  // Only the failure of a node or of the cluster "follows guests", and needs a reading to confirm its end.
  if (followsGuests(incident) && !showsRecovery(reading, incident)) return incident

  const resolvedAt = new Date(reading.now).toISOString()
  const next = appendToTimeline(incident, { at: resolvedAt, act: { kind: 'recovered' } })
  return { ...next, state: 'resolved', resolved: { at: resolvedAt } }
}

/** A guest that was recovered earlier may have failed again, so all of them must be seen running at the same moment. */
function showsRecovery({ isQuorate, nodes = [], guests = [] }: Partial<ClusterReading>, incident: Incident): boolean {
  // While Ceph serves no data, guests are listed as running although their disks hang.
  if (incident.cephOutage || isQuorate === false) return false

  const isNodeBooting = nodes.some(({ name, answers }) => answers && incident.awaitedBoots?.includes(name))
  const isOwnNodeSilent = nodes.some(({ name, answers }) => name === incident.node && !answers)
  if (isNodeBooting || isOwnNodeSilent) return false

  // A guest that is `off` was stopped on request or deleted. Waiting for it would keep the incident open for ever.
  const running = new Set(guests.filter((observed) => observed.running).map(({ guest }) => guest))
  return incident.affected.every(({ guest, state }) => state === 'off' || running.has(guest))
}

/** HA moves guests back to their preferred node within this time after it returned, or not at all. */
const failbackWindowMs = 120_000

/** The incident stays open for those moves, so that it is not called over while its guests are about to migrate. */
function mayFailBack({ node, problems, affected, lastAt }: Incident, at: string): boolean {
  const isNodeFailure = problems.some(({ key }) => key === `node ${node}`)
  const haGuestsOfNode = affected.filter(({ haState, from }) => haState && from === node)
  const isElsewhere = haGuestsOfNode.some((guest) => guest.node && guest.node !== node)
  return isNodeFailure && isElsewhere && msBetween(lastAt, at) < failbackWindowMs
}
