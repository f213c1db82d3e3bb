/**
 * Prevents the events that Quorum's own jobs cause from opening incidents.
 *
 * A job that reboots a node or moves a guest first stores an expectation: which events it will cause, and until when.
 * For example, during `node reboot pve2` the event `node.lost` for pve2 is expected and alerts nobody. Its problem
 * is kept until `node.back` arrives. If the node isn't back by the predicted time, we return the same
 * event as unexpected, and it opens an incident after all.
 *
 * The watcher, which produces the events, reports many problems only once they have lasted a while. So we attribute a
 * problem to the job that was running when it began, not when it was reported.
 *
 * The caller stores the expected problems together with its position in the event log, so none are lost in a crash.
 */
import { followsFromOutage } from '../../cluster/ceph/outage-checks.ts'
import type { Impact } from '../../cluster/ha/prediction/impact.ts'
import type { ClusterEvent, EventKind } from '../../core/cluster-events.ts'
import {
  clusterKinds,
  type Expectation,
  type ExpectedChange,
  findWholeClusterChange,
  nodeKinds,
} from '../../core/expected.ts'
import { matchEndedProblems, toProblem } from './effects.ts'
import type { Problem } from './incidents.ts'

/** An expected problem that isn't over yet. */
export interface ExpectedProblem {
  job: string
  event: ClusterEvent
  /**
   * Set if the problem belongs to the latest shutdown or start of the whole cluster, whichever job that currently is.
   */
  isOfWholeCluster?: true
}

interface SeparationState {
  /** The expected problems that the previous call returned. */
  expectedProblems: readonly ExpectedProblem[]
  /**
   * The open problems of incidents. An event that ends one is always passed on to the incident, even if it is expected.
   */
  problems: readonly Problem[]
  /** The current time on our clock, in milliseconds. */
  now: number
}

interface SeparatedEvents {
  expected: { of: Expectation; event: ClusterEvent }[]
  unexpected: ClusterEvent[]
  expectedProblems: ExpectedProblem[]
}

/**
 * Separates the events that jobs expected from the others, which go into incidents. An expected problem stays listed
 * until it ends. If it lasts longer than its job predicted, it is returned as unexpected.
 */
export function separateExpected(
  events: readonly ClusterEvent[],
  expectations: readonly Expectation[],
  { expectedProblems: problemsBefore, problems, now }: SeparationState,
): SeparatedEvents {
  const byJob = new Map(expectations.map((expectation) => [expectation.job, expectation]))
  // Try the newest job first. A job that just ended still expects its problems to end, but a running job has priority.
  const newestFirst = expectations.toSorted((a, b) => b.from - a.from)

  const expected: SeparatedEvents['expected'] = []
  const unexpected: ClusterEvent[] = []
  let expectedProblems = reassignToClusterJob(problemsBefore, expectations.find(findWholeClusterChange))

  for (const event of events) {
    const isEnded = matchEndedProblems(event)
    const ended = expectedProblems.filter((problem) => isEnded(toProblem(problem.event)!))
    const hasNoProblem = problems.length === 0 && !unexpected.some(isProblem)

    // The end of an expected problem belongs to the job that caused it, even if that job no longer expects anything.
    const expectation =
      newestFirst.find((candidate) => isExpected(event, candidate, { expectedProblems, hasNoProblem })) ??
      byJob.get(ended[0]?.job ?? '')

    expectedProblems = expectedProblems.filter((problem) => !ended.includes(problem))
    if (expectation) {
      expected.push({ of: expectation, event })
      expectedProblems.push(...listExpectedProblems(event, expectation))
    }
    // An expected event goes no further, unless it also ends a problem that an incident is tracking.
    if (expectation && !problems.some(isEnded)) continue

    // Don't attribute an event to a job if it continues an open problem, such as the fencing of a lost node.
    const continuesProblem = problems.some(({ key }) => key === toProblem(event)?.key)
    unexpected.push(expectation || continuesProblem ? event : markDuringJob(event, newestFirst))
  }

  // Finally, turn the expected problems that have lasted too long into unexpected events.
  const late = expectedProblems.filter(({ job, event }) => isLate(event, byJob.get(job), now))
  return {
    expected,
    unexpected: [...late.map(markLate), ...unexpected],
    expectedProblems: expectedProblems.filter((problem) => !late.includes(problem)),
  }
}

/** Hands the problems of an earlier shutdown or start of the whole cluster over to the current such job. */
function reassignToClusterJob(
  expectedProblems: readonly ExpectedProblem[],
  wholeCluster: Expectation | undefined,
): ExpectedProblem[] {
  if (!wholeCluster) return [...expectedProblems]
  return expectedProblems.map((problem) => (problem.isOfWholeCluster ? { ...problem, job: wholeCluster.job } : problem))
}

/** Returns the problem that an expected event begins, if we need to wait for it to end. */
function listExpectedProblems(event: ClusterEvent, expectation: Expectation): ExpectedProblem[] {
  const { job } = expectation
  if (!isProblem(event)) return []
  if (!findWholeClusterChange(expectation)) return [{ job, event }]

  // Don't wait for a guest's problems during a cluster shutdown or start, because no event would end them. We check
  // after the start whether the guest is running again.
  const isAboutGuest = /^(guest|task)\./.test(event.kind)
  return isAboutGuest ? [] : [{ job, event, isOfWholeCluster: true }]
}

/**
 * Extra time for a failed replication to succeed. Proxmox retries it within 30 minutes, and the watcher sees the result
 * a few minutes later.
 */
const replicationRetryMs = 35 * 60_000

/** Returns whether an expected problem has lasted longer than its job allows. */
function isLate(problem: ClusterEvent, expectation: Expectation | undefined, now: number): boolean {
  if (!expectation) return true
  if (expectation.succeeded && isMeantToRemain(problem, expectation)) return false

  const graceMs = problem.kind === 'replication.failed' ? replicationRetryMs : 0
  return now >= expectation.overBy + graceMs
}

/** Marks a problem as having outlasted its job. We drop `planned`, which would lower the severity. */
function markLate({ job, event }: ExpectedProblem): ClusterEvent {
  const { planned: _, ...unplanned } = event
  return { ...unplanned, beyond: { job, why: 'late' } }
}

interface Situation {
  expectedProblems: readonly ExpectedProblem[]
  /** True if there is no open problem, either in an incident or among the unexpected events so far. */
  hasNoProblem: boolean
}

/**
 * Returns whether a job expects the event. It must match one of the job's changes and not have begun before the job.
 * The rest depends on when we saw it:
 *
 * - Before `until`, while the job is running, it is always expected.
 * - Before `overBy`, shortly after the job, only some events are, such as a recovery while nothing else is wrong.
 * - At any time, it is expected if it follows from a problem that the job meant to leave behind.
 */
function isExpected(
  event: ClusterEvent,
  expectation: Expectation,
  { expectedProblems, hasNoProblem }: Situation,
): boolean {
  const seenAt = event.seenAt ?? 0
  const changes = expectation.changes.filter((change) => matchesChange(event, change))
  const beganAt = getBeginning(event)
  if (changes.length === 0 || beganAt < expectation.from) return false
  if (seenAt < expectation.until) return true

  // `remains` marks a problem that is the job's purpose, such as a node that is shut down and stays off.
  const isLasting = changes.some((change) => change.remains)
  if (seenAt < expectation.overBy) {
    // A migration that the job requested belongs to it, whatever else is wrong.
    const isOrderedMove = changes.some(({ kinds }) => kinds.every((kind) => kind === 'guest.moved'))
    const isRecovery = hasNoProblem && !isProblem(event)
    // We only learn late about a replication that failed while the nodes were booting.
    const isReplicationFailure = event.kind === 'replication.failed'
    const beganDuringJob = beganAt < expectation.until
    if (beganDuringJob || isLasting || isOrderedMove || isRecovery || isReplicationFailure) return true
  }

  // For example, the job shut a node down for good, and HA fences that node later.
  const ownProblems = expectedProblems.filter(({ job }) => job === expectation.job)
  return isLasting && ownProblems.some((problem) => isMeantToRemain(problem.event, expectation))
}

function matchesChange(event: ClusterEvent, { kinds, nodes, guests, storages }: ExpectedChange): boolean {
  if (!kinds.includes(event.kind) || isUnrelatedCephFault(event)) return false
  return (
    matchesFilter(nodes, event.from ?? event.node) &&
    matchesFilter(guests, event.guest) &&
    matchesFilter(storages, event.storage)
  )
}

/**
 * Returns whether the event is a Ceph health check that no job means to cause, such as a monitor's full disk. Jobs only
 * stop Ceph daemons and set Ceph's flags.
 */
function isUnrelatedCephFault({ kind, values }: ClusterEvent): boolean {
  if (kind !== 'ceph.unhealthy' || values?.item === undefined) return false
  return values.item !== 'OSDMAP_FLAGS' && !followsFromOutage(String(values.item))
}

const matchesFilter = (names: readonly string[] | undefined, name: string | undefined) =>
  names === undefined || name === undefined || names.includes(name)

const isMeantToRemain = (event: ClusterEvent, { changes }: Expectation) =>
  changes.some((change) => change.remains && matchesChange(event, change))

const isProblem = (event: ClusterEvent) => toProblem(event) !== undefined

const getBeginning = ({ beganAt, seenAt }: ClusterEvent): number => beganAt ?? seenAt ?? 0

/** Marks a problem that began while a job was running, but that the job didn't predict or that has outlasted it. */
function markDuringJob(event: ClusterEvent, expectations: readonly Expectation[]): ClusterEvent {
  if (!isProblem(event)) return event

  const beganAt = getBeginning(event)
  const running = expectations.find(({ from, until, jobEndsAt = until }) => beganAt >= from && beganAt < jobEndsAt)
  if (!running) return event

  const wasPredicted = running.changes.some((change) => matchesChange(event, change))
  return wasPredicted ? markLate({ job: running.job, event }) : { ...event, beyond: { job: running.job, why: 'other' } }
}

/**
 * The events from HA recovering a failed node's guests. If the recovery ultimately fails, the problem outlasts the job
 * and is reported.
 */
const guestKinds: readonly EventKind[] = [
  'guest.running',
  'guest.moved',
  'guest.move-failed',
  'guest.restarted',
  'task.failed',
  'task.done',
]

/** The events to expect for guests that we predicted would stay down. */
const strandedKinds: readonly EventKind[] = ['guest.error', 'guest.no-target', 'guest.stuck']

interface LossOptions {
  /** The names of the storages, if the node only loses storage. */
  storages?: readonly string[] | undefined
  /** Whether the node won't be started again. */
  staysOff?: boolean
  /** Whether the node is our only configured API endpoint, so that we can't read the cluster while it is off. */
  isOnlyWayIn?: boolean
}

/** Returns the events to expect when a job takes a node down or disconnects its storage, given the predicted impact. */
export function expectNodeLoss({ node, kind, predictions }: Impact, options: LossOptions = {}): ExpectedChange[] {
  const { storages = [], staysOff = false, isOnlyWayIn = false } = options
  if (kind === 'storage') return [{ kinds: ['storage.lost', 'storage.back'], nodes: [node], storages, interrupts: [] }]

  const nodeChange: ExpectedChange = { kinds: isOnlyWayIn ? [...nodeKinds, ...clusterKinds] : nodeKinds, nodes: [node] }
  // `interrupts` lists the guests that stop with the node. It only lets replies about those guests mention the job.
  nodeChange.interrupts = predictions.filter(({ outcome }) => outcome !== 'off').map(({ sid }) => sid)
  if (staysOff) nodeChange.remains = true

  const guests = predictions.map(({ sid }) => sid)
  const stranded = predictions.filter(({ outcome }) => outcome === 'down' || outcome === 'waits').map(({ sid }) => sid)
  return [
    nodeChange,
    { kinds: ['guest.recovered', 'guest.frozen'], nodes: [node], guests },
    { kinds: guestKinds, guests },
    { kinds: strandedKinds, guests: stranded },
  ]
}

/** Returns the events to expect when guests are migrated. A failed migration isn't among them. */
export const expectMoves = (guests: readonly string[]): ExpectedChange[] => [{ kinds: ['guest.moved'], guests }]
