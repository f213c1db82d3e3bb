/**
 * Keeps events that Quorum's own jobs cause from opening incidents.
 *
 * A job that reboots a node or moves a guest first stores an expectation: which events it will cause, and until when.
 * For example, during `node reboot pve2` the event `node.lost` for pve2 is expected and alerts nobody. Its problem
 * stays "pending" until `node.back`. If the node is not back by the predicted time, the same event is returned as
 * unexpected and opens an incident after all.
 *
 * The watcher reports many problems only after they have lasted for a while. A problem therefore belongs to the job
 * that ran when it began, and not to one that runs when it is reported.
 *
 * The caller stores the pending problems together with its position in the event log, so a crash forgets none.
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

/** An expected problem that is not over yet. */
export interface PendingProblem {
  job: string
  event: ClusterEvent
  /** It belongs to the newest shutdown or start of the whole cluster, whichever job that is by now. */
  isOfWholeCluster?: true
}

interface SeparationState {
  /** As the previous call returned them. */
  pending: readonly PendingProblem[]
  /** Open problems of incidents. Events that end them always go into the incident too. */
  problems: readonly Problem[]
  /** Milliseconds on our clock. */
  now: number
}

interface SeparatedEvents {
  expected: { of: Expectation; event: ClusterEvent }[]
  unexpected: ClusterEvent[]
  pending: PendingProblem[]
}

/**
 * Separates the events that running jobs expected from all others, which go into incidents. An expected problem stays
 * `pending` until it ends. If it lasts longer than its job predicted, it is returned as unexpected.
 */
export function separateExpected(
  events: readonly ClusterEvent[],
  expectations: readonly Expectation[],
  { pending: pendingBefore, problems, now }: SeparationState,
): SeparatedEvents {
  const byJob = new Map(expectations.map((expectation) => [expectation.job, expectation]))
  // A job that ended lately still expects the end of its problems, but an event belongs to the job that runs now.
  const newestFirst = expectations.toSorted((a, b) => b.from - a.from)

  const expected: SeparatedEvents['expected'] = []
  const unexpected: ClusterEvent[] = []
  let pending = reassignToClusterJob(pendingBefore, expectations.find(findWholeClusterChange))

  for (const event of events) {
    const isEnded = matchEndedProblems(event)
    const ended = pending.filter((problem) => isEnded(toProblem(problem.event)!))
    const hasNoProblem = problems.length === 0 && !unexpected.some(isProblem)

    // The end of an expected problem belongs to the job that caused it, even if that job expects nothing any more.
    const expectation =
      newestFirst.find((candidate) => isExpected(event, candidate, { pending, hasNoProblem })) ??
      byJob.get(ended[0]?.job ?? '')

    pending = pending.filter((problem) => !ended.includes(problem))
    if (expectation) {
      expected.push({ of: expectation, event })
      pending.push(...listPending(event, expectation))
    }
    if (expectation && !problems.some(isEnded)) continue

    // For example, the fencing of a node continues the problem that its loss has begun.
    const continuesProblem = problems.some(({ key }) => key === toProblem(event)?.key)
    unexpected.push(expectation || continuesProblem ? event : markDuringJob(event, newestFirst))
  }

  const late = pending.filter(({ job, event }) => isLate(event, byJob.get(job), now))
  return {
    expected,
    unexpected: [...late.map(markLate), ...unexpected],
    pending: pending.filter((problem) => !late.includes(problem)),
  }
}

function reassignToClusterJob(
  pending: readonly PendingProblem[],
  wholeCluster: Expectation | undefined,
): PendingProblem[] {
  if (!wholeCluster) return [...pending]
  return pending.map((problem) => (problem.isOfWholeCluster ? { ...problem, job: wholeCluster.job } : problem))
}

/** The problem that an expected event begins, if its end is to be awaited. */
function listPending(event: ClusterEvent, expectation: Expectation): PendingProblem[] {
  const { job } = expectation
  if (!isProblem(event)) return []
  if (!findWholeClusterChange(expectation)) return [{ job, event }]

  // No event ends the trouble that a guest had on the way. Whether it runs again is checked after the start.
  const isAboutGuest = /^(guest|task)\./.test(event.kind)
  return isAboutGuest ? [] : [{ job, event, isOfWholeCluster: true }]
}

/** Proxmox repeats a replication that has failed after at most 30 minutes, and the watcher reads its result minutes later. */
const replicationRetryMs = 35 * 60_000

function isLate(problem: ClusterEvent, expectation: Expectation | undefined, now: number): boolean {
  if (!expectation) return true
  if (expectation.succeeded && isMeantToRemain(problem, expectation)) return false

  const graceMs = problem.kind === 'replication.failed' ? replicationRetryMs : 0
  return now >= expectation.overBy + graceMs
}

/** `planned` would lower the severity, but a problem that lasts too long was not planned. */
function markLate({ job, event }: PendingProblem): ClusterEvent {
  const { planned: _, ...unplanned } = event
  return { ...unplanned, beyond: { job, why: 'late' } }
}

interface Situation {
  pending: readonly PendingProblem[]
  /** Neither an incident nor an unexpected event has an open problem. */
  hasNoProblem: boolean
}

/** Problems are expected only while the job runs. Shortly after it, their end is expected too, unless something else is wrong. */
function isExpected(event: ClusterEvent, expectation: Expectation, { pending, hasNoProblem }: Situation): boolean {
  const seenAt = event.seenAt ?? 0
  const changes = expectation.changes.filter((change) => matchesChange(event, change))
  const beganAt = getBeginning(event)
  if (changes.length === 0 || beganAt < expectation.from) return false
  if (seenAt < expectation.until) return true

  const isLasting = changes.some((change) => change.remains)
  if (seenAt < expectation.overBy) {
    // A migration that the job has ordered is its own, whatever else is wrong.
    const isOrderedMove = changes.some(({ kinds }) => kinds.every((kind) => kind === 'guest.moved'))
    const isRecovery = hasNoProblem && !isProblem(event)
    // A replication that failed while the nodes booted is read late.
    const isReplicationFailure = event.kind === 'replication.failed'
    const beganDuringJob = beganAt < expectation.until
    if (beganDuringJob || isLasting || isOrderedMove || isRecovery || isReplicationFailure) return true
  }

  // The job shut a node down for good, and HA fences it later: that belongs to the job as well.
  const ownProblems = pending.filter(({ job }) => job === expectation.job)
  return isLasting && ownProblems.some((problem) => isMeantToRemain(problem.event, expectation))
}

function matchesChange(event: ClusterEvent, { kinds, nodes, guests, storages }: ExpectedChange): boolean {
  if (!kinds.includes(event.kind) || isOwnFaultOfCeph(event)) return false
  return (
    matchesFilter(nodes, event.from ?? event.node) &&
    matchesFilter(guests, event.guest) &&
    matchesFilter(storages, event.storage)
  )
}

/**
 * Jobs stop daemons of Ceph and set its flags. No job means to cause any other check, such as a monitor's full disk.
 */
function isOwnFaultOfCeph({ kind, values }: ClusterEvent): boolean {
  if (kind !== 'ceph.unhealthy' || values?.item === undefined) return false
  return values.item !== 'OSDMAP_FLAGS' && !followsFromOutage(String(values.item))
}

const matchesFilter = (names: readonly string[] | undefined, name: string | undefined) =>
  names === undefined || name === undefined || names.includes(name)

const isMeantToRemain = (event: ClusterEvent, { changes }: Expectation) =>
  changes.some((change) => change.remains && matchesChange(event, change))

const isProblem = (event: ClusterEvent) => toProblem(event) !== undefined

const getBeginning = ({ beganAt, seenAt }: ClusterEvent): number => beganAt ?? seenAt ?? 0

/** Marks a problem that began while a job ran, and that the job did not predict or that has outlasted it. */
function markDuringJob(event: ClusterEvent, expectations: readonly Expectation[]): ClusterEvent {
  if (!isProblem(event)) return event

  const beganAt = getBeginning(event)
  const running = expectations.find(({ from, until, jobEndsAt = until }) => beganAt >= from && beganAt < jobEndsAt)
  if (!running) return event

  const wasPredicted = running.changes.some((change) => matchesChange(event, change))
  return wasPredicted ? markLate({ job: running.job, event }) : { ...event, beyond: { job: running.job, why: 'other' } }
}

/** What HA does with the guests of a failed node. If it fails in the end, the problem outlasts the job and is reported. */
const guestKinds: readonly EventKind[] = [
  'guest.running',
  'guest.moved',
  'guest.move-failed',
  'guest.restarted',
  'task.failed',
  'task.done',
]

/** For guests that were predicted to stay down. */
const strandedKinds: readonly EventKind[] = ['guest.error', 'guest.no-target', 'guest.stuck']

interface LossOptions {
  /** Names of the storages, where the node loses a storage. */
  storages?: readonly string[] | undefined
  /** The node is not started again. */
  staysOff?: boolean
  /** It is the only configured endpoint, so the cluster cannot be read while it is off. */
  isOnlyWayIn?: boolean
}

export function expectNodeLoss({ node, kind, predictions }: Impact, options: LossOptions = {}): ExpectedChange[] {
  const { storages = [], staysOff = false, isOnlyWayIn = false } = options
  if (kind === 'storage') return [{ kinds: ['storage.lost', 'storage.back'], nodes: [node], storages, interrupts: [] }]

  const nodeChange: ExpectedChange = { kinds: isOnlyWayIn ? [...nodeKinds, ...clusterKinds] : nodeKinds, nodes: [node] }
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

/** The events to expect when guests are migrated. A failed migration is not expected. */
export const expectMoves = (guests: readonly string[]): ExpectedChange[] => [{ kinds: ['guest.moved'], guests }]
