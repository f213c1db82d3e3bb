/**
 * Applies cluster events to incidents: opens new incidents, updates existing ones, and resolves an incident once all of
 * its problems are over.
 *
 * For example, `node.lost` opens an incident and marks the node's guests as down, `guest.running` marks one of them as
 * running again, and `node.back` ends the problem. The incident is resolved when all its guests are seen running at the
 * same time. An event that needs no action and belongs to no incident starts an informational one, which is shown in
 * the chat but doesn't alert anyone.
 *
 * `applyEvents` is pure: `IncidentUpdater` calls it and stores the result. It is safe to apply the same events again
 * after a crash, because an incident's ID is derived from its first event, and we skip any event that is already in a
 * timeline.
 */
import type { ClusterEvent } from '../../core/cluster-events.ts'
import { isWorse, type Severities, withSeverity } from '../watch/severity.ts'
import { alignReportedDowntime, guestsStillDown, updateGuest } from './affected.ts'
import { alertAgain, inheritAcknowledgement, mustAlert, reopen } from './alerts.ts'
import { correctDowntime } from './cut-off.ts'
import { addProblemAndItsGuests, copyDowntimeStarts } from './downtime-start.ts'
import { getIncidentSubject, isHarmless, matchEndedProblems, toProblem } from './effects.ts'
import { endsFault } from './faults/guest-fault.ts'
import { findIncidentFor, isAlreadyOver, newestFirst } from './grouping.ts'
import { type Incident, isActive, isInformational, isUnresolved, type Problem } from './incidents.ts'
import { labelMaintenance } from './maintenance.ts'
import type { OncallMaintenanceWindow } from './oncall/oncall.ts'
import {
  beginsClusterOutage,
  findHaObstacles,
  isNodeOrClusterFailure,
  updateNodeList,
  updateRespondingNodes,
} from './outage.ts'
import type { NodesAndGuests } from './read-cluster.ts'
import { resolveIfOver } from './resolve-if-over.ts'
import { type AppendOptions, appendToTimeline, later, maxOwnReplies } from './timeline.ts'

/** What `applyEvents` needs besides the events, including whatever we could read of the cluster after them. */
export interface EventContext extends Partial<NodesAndGuests> {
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
  const incidents = new IncidentSet(before, context)
  const eventsByKind = Map.groupBy(events, ({ kind }) => kind)

  for (const event of events) {
    // Let a burst of similar events share one reply in the chat thread, so 50 recovered guests don't get 50 replies.
    const similarEvents = eventsByKind.get(event.kind) ?? []
    const sharesReply = similarEvents.length > maxOwnReplies
    incidents.apply(withSeverity(event, context.severities), { sharesReply })
  }
  return incidents.listChanged()
}

/** Derives an incident's ID from its first event, so two processes applying that event can't open two incidents. */
export const deriveIncidentId = (
  { cluster, key }: Pick<ClusterEvent, 'cluster' | 'key'>,
  makeId: EventContext['makeId'],
): string => `i-${makeId(['incident', cluster, key]).toLowerCase().slice(0, 8)}`

/** Where an event belongs. */
type Destination =
  /** The event has already been applied, or it ends a fault that no incident is tracking. */
  | { kind: 'nowhere' }
  /** The event is added to the incident's timeline, but has no other effect. */
  | { kind: 'timeline-only'; incident: Incident }
  | IncidentToUpdate

/** The incident that an event is applied to, as it was before the event. */
type IncidentToUpdate = { kind: 'new' | 'existing' | 'to-reopen'; incident: Incident }

/** The incidents of one cluster while a batch of events is applied. Incidents are immutable, and get replaced. */
class IncidentSet {
  readonly #originals: ReadonlyMap<string, Incident>
  readonly #current: Map<string, Incident>
  readonly #context: EventContext

  constructor(incidents: readonly Incident[], context: EventContext) {
    this.#originals = new Map(incidents.map((incident) => [incident.id, incident]))
    this.#current = new Map(this.#originals)
    this.#context = context
  }

  apply(event: ClusterEvent, options: AppendOptions): void {
    const destination = this.#findDestination(event)
    if (destination.kind === 'nowhere') return
    if (destination.kind === 'timeline-only') {
      this.#replace(appendToTimeline(destination.incident, { at: event.at, event }, options))
      return
    }

    const withEvent = this.#recordEvent(destination, event, options)
    const withProblem = this.#beginProblem(withEvent, event, destination)
    const updated = this.#addFactsAboutFailure(withProblem, event)
    this.#replace(updated)

    // The event may end problems in any incident. Each incident that it has changed may now be over.
    const endsProblem = matchEndedProblems(event)
    for (const incident of this.#list()) {
      const afterEnd = endProblems(incident, endsProblem, event.at)
      const isChanged = incident === updated || afterEnd !== incident
      if (isChanged) this.#replace(resolveIfOver(afterEnd, this.#context, event.at))
    }
  }

  /** Returns the new and changed incidents. Their versions go up, so that commits based on the old versions fail. */
  listChanged(): Incident[] {
    const { windows = [], now } = this.#context
    const changed = this.#list().filter((incident) => incident !== this.#originals.get(incident.id))
    return changed.map((incident) => {
      const oldVersion = this.#originals.get(incident.id)?.version ?? 0
      return { ...labelMaintenance(incident, windows, now), version: oldVersion + 1 }
    })
  }

  #list(): Incident[] {
    return [...this.#current.values()]
  }

  #replace(incident: Incident): void {
    this.#current.set(incident.id, incident)
  }

  #findDestination(event: ClusterEvent): Destination {
    const incidents = this.#list()
    const isApplied = incidents.some(({ timeline }) => timeline.some((entry) => entry.event?.key === event.key))
    if (isApplied) return { kind: 'nowhere' }

    // If an incident is already waiting for this guest to come back, as after the failure of its node, a failed start
    // needs no second incident or alert.
    if (event.cause === 'failed-start') {
      const awaitsGuest = (open: Incident) => guestsStillDown(open).some(({ guest }) => guest === event.guest)
      const incident = incidents.filter(isUnresolved).find(awaitsGuest)
      if (incident) return { kind: 'timeline-only', incident }
    }

    const match = findIncidentFor(incidents, event)
    if (match) return { kind: match.rule.reopens ? 'to-reopen' : 'existing', incident: match.incident }

    // Ignore the news that a guest works again if its incident was resolved long ago, or if it never had one.
    if (endsFault(event)) return { kind: 'nowhere' }
    return { kind: 'new', incident: this.#createIncident(event) }
  }

  /** Creates an incident with an empty timeline. For an `info` event it is informational, and starts out resolved. */
  #createIncident(event: ClusterEvent): Incident {
    const { now, makeId } = this.#context
    const others = this.#list()
    const subject = getIncidentSubject(event)
    const previous = newestFirst(others).find((other) => other.subject === subject && !isInformational(other))
    const createdAt = new Date(now).toISOString()

    const common = {
      id: deriveIncidentId(event, makeId),
      cluster: event.cluster,
      subject,
      kind: event.kind,
      node: /^node (.*)/.exec(subject)?.[1],
      severity: event.severity,
      version: 0,
      alertedAt: createdAt,
      learntAt: createdAt,
      openedAt: event.at,
      lastAt: event.at,
      problems: [],
      affected: [],
      timeline: [],
    }
    // On-call users are notified whenever `alerts` goes up. An `info` event needs no action, so its incident is only
    // informational (`isNotice`) and starts out resolved.
    const incident: Incident =
      event.severity === 'info'
        ? { ...common, state: 'resolved', alerts: 0, isNotice: true }
        : { ...common, state: 'open', alerts: 1, previous: previous?.id }

    // Carry over an acknowledgement where it applies. A user who acknowledged that the whole cluster is down shouldn't
    // be alerted again for a node that is still booting afterwards.
    return inheritAcknowledgement(incident, event, others, now)
  }

  /** Adds the event to the incident's timeline, and updates the guest that it is about. */
  #recordEvent({ kind, incident }: IncidentToUpdate, event: ClusterEvent, options: AppendOptions): Incident {
    const { now, guests } = this.#context
    // Never move `lastAt` backwards. Events can arrive out of order, for example when Proxmox lists a task late.
    const lastAt = later(incident.lastAt, event.at)
    // Guests keep running for a while on a node that has only lost contact with the cluster. `correctDowntime`
    // subtracts that time from their downtime.
    const entry = { at: event.at, event: correctDowntime(event, incident) }
    const withEntry = appendToTimeline({ ...incident, lastAt }, entry, options)

    const reopened = kind === 'to-reopen' ? reopen(withEntry, now) : withEntry
    return alignReportedDowntime(updateGuest(reopened, event, guests))
  }

  /** Adds the problem that the event begins, raises the incident's severity, and decides whether to alert again. */
  #beginProblem(incident: Incident, event: ClusterEvent, destination: IncidentToUpdate): Incident {
    if (!isUnresolved(incident) || event.severity === 'info') return incident

    const { now, guests = [] } = this.#context
    const problem = findNewProblem(incident, event)
    const withProblem = problem ? addProblemAndItsGuests(incident, problem, event, guests) : incident
    const updated = raiseSeverity(withProblem, event)

    // A new incident already has its first alert. `mustAlert` gets the incident from before the event, so that it can
    // tell when a warning has become critical.
    const needsAlert = destination.kind !== 'new' && mustAlert(destination.incident, event, problem, now)
    return needsAlert ? alertAgain(updated, now) : updated
  }

  /** For the failure of a node or the whole cluster, adds what the other incidents and the cluster know about it. */
  #addFactsAboutFailure(incident: Incident, event: ClusterEvent): Incident {
    const takesGuestsDown = event.kind === 'node.lost' || beginsClusterOutage(event)
    const withDowntimes = takesGuestsDown ? copyDowntimeStarts(incident, event, this.#list()) : incident
    if (!isNodeOrClusterFailure(withDowntimes)) return withDowntimes

    // The card predicts the recovery from these facts. They have to be stored, because it is rendered from the incident
    // alone.
    const { manualPowerNodes, hiddenGuests, awaitedBoots, cutOffNodes } = this.#context
    const haObstacles = findHaObstacles(this.#list().filter(isUnresolved))
    const withObstacles: Incident = { ...withDowntimes, ...haObstacles, manualPowerNodes }
    // We only check after some events whether our API token sees all guests, so don't let others erase the warning.
    if (hiddenGuests) withObstacles.hiddenGuests = hiddenGuests

    const withBoots = updateNodeList(withObstacles, 'awaitedBoots', awaitedBoots)
    const withCutOffNodes = updateNodeList(withBoots, 'cutOffNodes', cutOffNodes)
    return updateRespondingNodes(withCutOffNodes, this.#context, event.at)
  }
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

/** Gives the incident the event's severity if that is worse, unless the event is harmless. */
function raiseSeverity(incident: Incident, event: ClusterEvent): Incident {
  if (isHarmless(event) || !isWorse(event.severity, incident.severity)) return incident
  return { ...incident, severity: event.severity }
}

/** Marks the incident's active problems that match as over. Returns the same object if there are none. */
function endProblems(incident: Incident, matches: (problem: Problem) => boolean, at: string): Incident {
  const isEnded = (problem: Problem) => isActive(problem) && matches(problem)
  if (!incident.problems.some(isEnded)) return incident

  const problems = incident.problems.map((problem) => (isEnded(problem) ? { ...problem, over: at } : problem))
  return { ...incident, problems, lastAt: later(incident.lastAt, at) }
}
