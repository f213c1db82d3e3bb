/**
 * Decides which incident an event belongs to, so that one failure results in one chat message (card) and one alert.
 *
 * A failed node causes many events: its loss, its fencing, the recovery of each guest on another node, a lost storage,
 * missing copies in Ceph. The rules below attach all of them to the incident that the first event opened. Each rule has
 * an example that is run as a test, so a new rule needs one too.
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
import { isClusterOutage, isClusterOutageEvent } from './outage.ts'
import { coversOutage, isPowerCut, isUrgentPowerEvent } from './power-cut.ts'
import { msBetween } from './timeline.ts'

/** We assume that guests that fail within this time of each other have a common cause. */
const commonCauseWindowMs = 60_000
/** A problem that returns this soon after it ended reopens its incident, so that a flapping node gets only one card. */
const reopenWindowMs = 60_000
/** For this long, a resolved incident still collects consequences, such as guests that move back to their node. */
const consequenceWindowMs = 15 * 60_000
/** Ceph reports what it has lost with a node within this time, even if that node ran the Ceph manager. */
const cephReactionMs = 5 * 60_000
/** Events that need no action share one card, called a notice, until there is a pause of this length. */
const maxNoticePauseMs = 120_000
/** Once a notice is this old, further events go on a new one. */
const maxNoticeAgeMs = 30 * 60_000

/** An event in a rule's example. `after` is the number of seconds since the previous event. */
type ExampleEvent = Pick<ClusterEvent, 'kind'> & Partial<ClusterEvent> & { after?: number }

const resolvedByPerson = 'a person resolves the incident'

export interface GroupingRule {
  name: string
  /** A test case. This rule must attach the last event to the incident of the first. */
  example: readonly [ExampleEvent, ...(ExampleEvent | typeof resolvedByPerson)[]]
  /** Which incidents the rule applies to. `notices` are the cards that collect events which need no action. */
  among: 'open' | 'resolved' | 'notices'
  /**
   * Set if the rule also applies to guest faults, such as a guest that dies or freezes on a working node. Other rules
   * skip those events, which keeps them out of unrelated incidents.
   */
  includesFaults?: true
  /** Set if a match reopens the resolved incident. */
  reopens?: true
  matches(incident: Incident, event: ClusterEvent): boolean
}

/**
 * The rules are tried from top to bottom, each on the newest incident first, and the first match wins. An event that
 * matches no rule opens a new incident.
 */
export const groupingRules: readonly GroupingRule[] = [
  {
    // This rule comes first, because the subject of an incident with several guests only mentions one of them.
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
    matches: (incident, event) => isClusterOutage(incident) && isClusterOutageEvent(event),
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
    // This comes before the next rule, so that the incident in which the guest is down wins over a newer one.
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
      // Don't add a new problem to a cluster outage. An outage lists all guests, so it would hide every new problem of
      // a running guest.
      (!isClusterOutage(incident) || toProblem(event) === undefined) &&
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

/**
 * Returns the incident that an event belongs to and the rule that matched, or `undefined` if it needs a new incident.
 */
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

/** Returns whether the event repeats or ends one of the incident's active problems. */
function repeatsOrEndsProblem({ problems }: Incident, event: ClusterEvent): boolean {
  const key = toProblem(event)?.key
  const isEnded = matchEndedProblems(event)
  return problems.some((problem) => isActive(problem) && (problem.key === key || isEnded(problem)))
}

function endsIncidentFault(incident: Incident, event: ClusterEvent): boolean {
  return endsFault(event) && repeatsOrEndsProblem(incident, event)
}

/**
 * Returns whether the event says that the cluster can afford to lose a node again, and this incident's node, quorum or
 * QDevice has recently come back.
 */
function isReturnOfVotes({ problems }: Incident, { kind, values, at }: ClusterEvent): boolean {
  if (kind !== 'quorum.margin' || !(Number(values?.margin) > 0)) return false
  return problems.some(
    ({ key, over }) => /^(node |quorum$|qdevice$)/.test(key) && over && msBetween(over, at) <= consequenceWindowMs,
  )
}

/** The Ceph health checks that the loss of a node triggers. */
const nodeLossChecks = ['MGR_DOWN', 'SLOW_OPS', 'FS_WITH_FAILED_MDS']

/**
 * Returns whether a Ceph problem began around the time that the incident's node failed. We compare its start time
 * (`since`), because the event is only reported minutes later.
 */
function isCephLossOfNode({ node, problems }: Incident, { kind, values, at, since = at }: ClusterEvent): boolean {
  const isNodeLossCheck = kind === 'ceph.unhealthy' && nodeLossChecks.includes(String(values?.item))
  if (kind !== 'ceph.degraded' && kind !== 'ceph.unavailable' && !isNodeLossCheck) return false
  return problems.some(({ key, at }) => key === `node ${node}` && Math.abs(msBetween(at, since)) <= cephReactionMs)
}

/**
 * Returns whether the event reports a failed task or backup that a later success has already resolved. Nodes list their
 * tasks with a delay, so a failure can be reported after the success that followed it.
 */
export function isAlreadyOver({ problems }: Incident, event: ClusterEvent): boolean {
  if (event.kind !== 'task.failed' && event.kind !== 'backup.failed') return false
  const key = toProblem(event)?.key
  return problems.some((problem) => problem.key === key && problem.over && msBetween(event.at, problem.over) > 0)
}

/**
 * Returns whether the incident is about `node`. Always `false` for events that concern the whole cluster: lost quorum,
 * a lost connection and Ceph.
 */
function isAboutNode(incident: Incident, { kind }: ClusterEvent, node: string | undefined): boolean {
  const concernsWholeCluster = isClusterOutageEvent({ kind }) || kind.startsWith('ceph.')
  return !concernsWholeCluster && node !== undefined && incident.node === node
}
