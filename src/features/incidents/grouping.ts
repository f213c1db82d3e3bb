/**
 * Decides which incident an event belongs to, so that one failure makes one chat card and one alert.
 *
 * A failed node causes many events: its loss, its fencing, the recovery of each guest elsewhere, a lost storage,
 * missing copies in Ceph. The rules below attach them to the incident that the first one opened. Each rule has an
 * example that is run as a test, so a new rule needs one too.
 */
import type { ClusterEvent } from '../../core/cluster-events.ts'
import {
  getIncidentSubject,
  getLostStorage,
  isGuestProblem,
  isHarmless,
  matchEndedProblems,
  toProblem,
} from './effects.ts'
import { beginsFault, endsFault, isAmongFaults, isFaultEvent } from './faults/guest-fault.ts'
import { type Incident, isActive } from './incidents.ts'
import { isOutage, isOutageEvent } from './outage.ts'
import { coversOutage, isPowerCut, isUrgentPowerEvent } from './power-cut.ts'
import { msBetween } from './timeline.ts'

/** Guests that fail within this time are assumed to have one cause. */
const commonCauseWindowMs = 60_000
/** A problem that returns this soon after it ended reopens its incident, so that a flapping node has only one card. */
const reopenWindowMs = 60_000
/** Consequences, such as guests that fail back, are added to the thread of a resolved incident for this long. */
const consequenceWindowMs = 15 * 60_000
/** Ceph shows what it has lost with a node within this time, also if that ran its manager. */
const cephReactionMs = 5 * 60_000
/** Events that need no action share a card, until there is a pause of this length or the card is this old. */
const maxNoticePauseMs = 120_000
const maxNoticeAgeMs = 30 * 60_000

/** An event of an example. `after`: seconds since the previous one. */
type ExampleEvent = Pick<ClusterEvent, 'kind'> & Partial<ClusterEvent> & { after?: number }

const resolvedByPerson = 'a person resolves the incident'

export interface GroupingRule {
  name: string
  /** Run as a test: by this rule, the last event must join the incident of the first. */
  example: readonly [ExampleEvent, ...(ExampleEvent | typeof resolvedByPerson)[]]
  /** Which incidents the rule applies to. `notices`: cards that collect events which need no action. */
  among: 'open' | 'resolved' | 'notices'
  /** Guests that die or freeze on a working node stay out of other incidents, so only rules with this flag apply to them. */
  includesFaults?: true
  /** The resolved incident is opened again. */
  reopens?: true
  matches(incident: Incident, event: ClusterEvent): boolean
}

/**
 * Rules are tried from top to bottom, each on the newest incident first; the first match wins. An event that matches
 * none begins an incident of its own.
 */
export const groupingRules: readonly GroupingRule[] = [
  {
    // It comes first, because the subject of an incident of several guests names only one of them.
    name: 'the fault of a guest changes or ends',
    example: [
      { kind: 'guest.io-error', guest: 'vm:100', node: 'pve1' },
      { kind: 'guest.io-error', guest: 'vm:101', node: 'pve1' },
      { kind: 'guest.halted', guest: 'vm:101', node: 'pve1', after: 600 },
    ],
    among: 'open',
    includesFaults: true,
    matches: (incident, event) => isFaultEvent(event) && repeatsOrEndsProblem(incident, event),
  },
  {
    name: 'the same subject',
    example: [
      { kind: 'node.lost', node: 'pve1' },
      { kind: 'node.fencing', node: 'pve1' },
    ],
    among: 'open',
    includesFaults: true,
    matches: (incident, event) => incident.subject === getIncidentSubject(event),
  },
  {
    name: 'guests that die or freeze together',
    example: [
      { kind: 'guest.died', guest: 'vm:100', node: 'pve1' },
      { kind: 'guest.died', guest: 'vm:101', node: 'pve2', after: 30 },
    ],
    among: 'open',
    includesFaults: true,
    matches: (incident, event) => beginsFault(event) && isAmongFaults(incident, event),
  },
  {
    name: 'the same problem, or its end',
    example: [
      { kind: 'guest.error', guest: 'vm:100', node: 'pve1' },
      { kind: 'guest.error-cleared', guest: 'vm:100' },
    ],
    among: 'open',
    matches: repeatsOrEndsProblem,
  },
  {
    name: 'another storage of the same NAS or array',
    example: [
      { kind: 'storage.lost', storage: 'array', node: 'pve1' },
      {
        kind: 'storage.lost',
        storage: 'vg',
        node: 'pve2',
        dependents: { neighbours: ['vg', 'array'], assumedGroups: [], guests: [], hasUnreadGuests: false },
      },
    ],
    among: 'open',
    matches: ({ kind, problems }, { dependents }) =>
      kind === 'storage.lost' &&
      problems.some((problem) => dependents?.neighbours.some((name) => name === getLostStorage(problem))),
  },
  {
    name: 'the same outage: nodes without quorum reset themselves, and then none answers',
    example: [{ kind: 'quorum.lost' }, { kind: 'cluster.unseen', after: 60 }],
    among: 'open',
    matches: (incident, event) => isOutage(incident) && isOutageEvent(event),
  },
  {
    name: 'a guest that leaves the failed node',
    example: [
      { kind: 'node.lost', node: 'pve1' },
      { kind: 'guest.moved', guest: 'vm:100', from: 'pve1', to: 'pve2' },
    ],
    among: 'open',
    matches: (incident, event) => isAboutNode(incident, event, event.from),
  },
  {
    // Before the next rule, so that the incident in which the guest is down wins over a newer one.
    name: 'a guest that is still down',
    example: [
      { kind: 'node.lost', node: 'pve1' },
      { kind: 'guest.recovered', guest: 'vm:100', from: 'pve1', to: 'pve2' },
      { kind: 'guest.error', guest: 'vm:100', node: 'pve2' },
    ],
    among: 'open',
    matches: ({ affected }, { guest }) => affected.some((entry) => entry.guest === guest && entry.state === 'down'),
  },
  {
    name: 'a guest of the incident',
    example: [
      { kind: 'node.lost', node: 'pve1' },
      { kind: 'guest.recovered', guest: 'vm:100', from: 'pve1', to: 'pve2' },
      { kind: 'guest.running', guest: 'vm:100', node: 'pve2' },
      { kind: 'guest.moved', guest: 'vm:100', from: 'pve2', to: 'pve3' },
    ],
    among: 'open',
    matches: (incident, event) =>
      // An outage lists all guests of the cluster, and would hide every new problem of one that runs.
      (!isOutage(incident) || toProblem(event) === undefined) &&
      incident.affected.some(({ guest }) => guest === event.guest),
  },
  {
    name: 'something on the failed node, or on its way there',
    example: [
      { kind: 'node.lost', node: 'pve1' },
      { kind: 'storage.lost', storage: 'nas', node: 'pve1' },
    ],
    among: 'open',
    matches: (incident, event) => isAboutNode(incident, event, event.node) || isAboutNode(incident, event, event.to),
  },
  {
    name: 'the votes that are lost with a failed node',
    example: [
      { kind: 'node.lost', node: 'pve1' },
      { kind: 'quorum.margin', values: { margin: 0 } },
    ],
    among: 'open',
    matches: ({ problems }, { kind }) =>
      kind === 'quorum.margin' && problems.some((problem) => isActive(problem) && problem.key.startsWith('node ')),
  },
  {
    name: 'the votes that return with a node',
    example: [
      { kind: 'node.lost', node: 'pve1' },
      { kind: 'guest.recovered', guest: 'vm:100', from: 'pve1', to: 'pve2' },
      { kind: 'node.back', node: 'pve1', after: 60 },
      { kind: 'quorum.margin', values: { margin: 1 } },
    ],
    among: 'open',
    matches: isReturnOfVotes,
  },
  {
    name: 'what Ceph loses with a failed node',
    example: [
      { kind: 'node.lost', node: 'pve1' },
      { kind: 'ceph.degraded', after: 300 },
    ],
    among: 'open',
    matches: isCephLossOfNode,
  },
  {
    name: 'guests that fail together',
    example: [
      { kind: 'guest.error', guest: 'vm:100', node: 'pve1' },
      { kind: 'guest.error', guest: 'vm:101', node: 'pve2', after: 30 },
    ],
    among: 'open',
    matches({ problems, lastAt }, event) {
      const beginsGuestProblem = event.guest !== undefined && toProblem(event) !== undefined
      const hasGuestProblem = problems.some((problem) => isActive(problem) && isGuestProblem(problem))
      return beginsGuestProblem && hasGuestProblem && Math.abs(msBetween(lastAt, event.at)) <= commonCauseWindowMs
    },
  },
  {
    name: 'a failed task that is listed after its later success',
    example: [
      { kind: 'task.failed', guest: 'vm:100', values: { type: 'qmstart' } },
      { kind: 'task.done', guest: 'vm:100', values: { type: 'qmstart' }, after: 20 },
      { kind: 'task.failed', guest: 'vm:100', values: { type: 'qmstart' }, after: -10 },
    ],
    among: 'resolved',
    matches: isAlreadyOver,
  },
  {
    name: 'mains that fail again before they were stable, or a countdown after a person resolved the power cut',
    example: [
      { kind: 'ups.on-battery', values: { outage: 1 } },
      resolvedByPerson,
      { kind: 'ups.countdown', values: { outage: 1 }, after: 600 },
    ],
    among: 'resolved',
    reopens: true,
    matches: (incident, event) =>
      (isPowerCut(event) || isUrgentPowerEvent(event)) && coversOutage(incident, event.values?.outage),
  },
  {
    name: 'the same problem again within a minute',
    example: [{ kind: 'quorum.lost' }, { kind: 'quorum.back', after: 10 }, { kind: 'quorum.lost', after: 30 }],
    among: 'resolved',
    includesFaults: true,
    reopens: true,
    matches({ problems, resolved }, event) {
      const wasResolvedByPerson = resolved?.by !== undefined
      if (wasResolvedByPerson || event.severity === 'info') return false

      const key = toProblem(event)?.key
      const endedAt = problems.findLast((problem) => problem.key === key)?.over
      return endedAt !== undefined && msBetween(endedAt, event.at) <= reopenWindowMs
    },
  },
  {
    name: 'a guest that runs again after a person resolved its incident',
    example: [
      { kind: 'guest.died', guest: 'vm:100', node: 'pve1' },
      resolvedByPerson,
      { kind: 'guest.back', guest: 'vm:100', node: 'pve1', after: 60 },
    ],
    among: 'resolved',
    includesFaults: true,
    matches: endsIncidentFault,
  },
  {
    name: 'what was already wrong when a person resolved the incident',
    example: [{ kind: 'node.lost', node: 'pve1' }, resolvedByPerson, { kind: 'node.fencing', node: 'pve1', after: 60 }],
    among: 'resolved',
    matches: repeatsOrEndsProblem,
  },
  {
    name: 'a consequence soon after the end, such as a guest that fails back, or cannot',
    example: [
      { kind: 'node.lost', node: 'pve1' },
      { kind: 'node.back', node: 'pve1', after: 60 },
      { kind: 'guest.move-failed', guest: 'vm:100', from: 'pve2', to: 'pve1', after: 30 },
    ],
    among: 'resolved',
    matches({ node, affected, lastAt }, event) {
      const isOfNode = node !== undefined && [event.node, event.from, event.to].includes(node)
      const isOfGuest = affected.some(({ guest }) => guest === event.guest)
      return isHarmless(event) && (isOfNode || isOfGuest) && msBetween(lastAt, event.at) <= consequenceWindowMs
    },
  },
  {
    name: 'the votes that return with a node, after its incident has ended',
    example: [
      { kind: 'node.lost', node: 'pve1' },
      { kind: 'node.back', node: 'pve1', after: 60 },
      { kind: 'quorum.margin', values: { margin: 1 } },
    ],
    among: 'resolved',
    matches: isReturnOfVotes,
  },
  {
    name: 'events that need no action, close together',
    example: [
      { kind: 'maintenance.on', node: 'pve3' },
      { kind: 'guest.moved', guest: 'vm:100', from: 'pve3', to: 'pve2', after: 30 },
    ],
    among: 'notices',
    includesFaults: true,
    matches: ({ openedAt, lastAt }, event) =>
      event.severity === 'info' &&
      !endsFault(event) &&
      msBetween(lastAt, event.at) <= maxNoticePauseMs &&
      msBetween(openedAt, event.at) <= maxNoticeAgeMs,
  },
]

/** The incident that an event belongs to and the rule that says so. Without one, the event begins a new incident. */
export function findIncidentFor(
  incidents: readonly Incident[],
  event: ClusterEvent,
): { incident: Incident; rule: GroupingRule } | undefined {
  const newest = newestFirst(incidents)
  for (const rule of groupingRules) {
    if (isFaultEvent(event) && !rule.includesFaults) continue

    const incident = newest.find((candidate) => categorize(candidate) === rule.among && rule.matches(candidate, event))
    if (incident) return { incident, rule }
  }
  return undefined
}

export const newestFirst = (incidents: readonly Incident[]): Incident[] =>
  incidents.toSorted((a, b) => Date.parse(b.lastAt) - Date.parse(a.lastAt))

function categorize({ isNotice, state }: Incident): GroupingRule['among'] {
  if (isNotice) return 'notices'
  return state === 'resolved' ? 'resolved' : 'open'
}

/** Whether the event repeats a problem that the incident has, or shows that it is over. */
function repeatsOrEndsProblem({ problems }: Incident, event: ClusterEvent): boolean {
  const key = toProblem(event)?.key
  const isEnded = matchEndedProblems(event)
  return problems.some((problem) => isActive(problem) && (problem.key === key || isEnded(problem)))
}

function endsIncidentFault(incident: Incident, event: ClusterEvent): boolean {
  return endsFault(event) && repeatsOrEndsProblem(incident, event)
}

/** Whether the cluster can lose a node again, soon after a node or the quorum of this incident has returned. */
function isReturnOfVotes({ problems }: Incident, { kind, values, at }: ClusterEvent): boolean {
  if (kind !== 'quorum.margin' || !(Number(values?.margin) > 0)) return false
  return problems.some(
    ({ key, over }) => /^(node |quorum$|qdevice$)/.test(key) && over && msBetween(over, at) <= consequenceWindowMs,
  )
}

/** The health checks that the loss of a node raises. */
const nodeLossChecks = ['MGR_DOWN', 'SLOW_OPS', 'FS_WITH_FAILED_MDS']

/** Whether a problem of Ceph began together with the failure of the incident's node. It is reported minutes later. */
function isCephLossOfNode({ node, problems }: Incident, { kind, values, at, since = at }: ClusterEvent): boolean {
  const isNodeLossCheck = kind === 'ceph.unhealthy' && nodeLossChecks.includes(String(values?.item))
  if (kind !== 'ceph.degraded' && kind !== 'ceph.unavailable' && !isNodeLossCheck) return false
  return problems.some(({ key, at }) => key === `node ${node}` && Math.abs(msBetween(at, since)) <= cephReactionMs)
}

/** Nodes list their tasks with a delay, so a failure can be reported after the success that followed it. */
export function isAlreadyOver({ problems }: Incident, event: ClusterEvent): boolean {
  if (event.kind !== 'task.failed' && event.kind !== 'backup.failed') return false
  const key = toProblem(event)?.key
  return problems.some((problem) => problem.key === key && problem.over && msBetween(event.at, problem.over) > 0)
}

/** Whether the incident is about this node. Lost quorum, lost connections and Ceph concern the whole cluster. */
function isAboutNode(incident: Incident, { kind }: ClusterEvent, node: string | undefined): boolean {
  const concernsWholeCluster = isOutageEvent({ kind }) || kind.startsWith('ceph.')
  return !concernsWholeCluster && node !== undefined && incident.node === node
}
