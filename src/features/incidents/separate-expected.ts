import type { Impact } from '../../cluster/ha/prediction/impact.ts'
import type { ClusterEvent, EventKind } from '../../core/cluster-events.ts'
import type { Expectation, ExpectedChange } from '../../core/expected.ts'
import { clusterKinds, nodeKinds } from '../../core/expected.ts'
import { endedBy, problemOf } from './effects.ts'
import type { Problem } from './incidents.ts'

/** An expected problem that is not over yet. */
export interface PendingProblem {
  job: string
  event: ClusterEvent
}

interface Known {
  /** As the previous call returned them. */
  pending: readonly PendingProblem[]
  /** Open problems of incidents. Events that end them always go into the incident too. */
  problems: readonly Problem[]
  /** Milliseconds, our clock. */
  now: number
}

/**
 * Separates the events that running jobs expected from all others, which go into incidents. An expected problem stays
 * `pending` until it ends. If it lasts longer than its job predicted, it is returned as unexpected.
 */
export function separateExpected(
  events: readonly ClusterEvent[],
  expectations: readonly Expectation[],
  { pending: before, problems, now }: Known,
): { expected: { of: Expectation; event: ClusterEvent }[]; unexpected: ClusterEvent[]; pending: PendingProblem[] } {
  const byJob = new Map(expectations.map((one) => [one.job, one]))
  // A job that ended lately still expects the end of its problems, but an event belongs to the job that runs now.
  const newestFirst = expectations.toSorted((a, b) => b.from - a.from)
  const expected: { of: Expectation; event: ClusterEvent }[] = []
  const unexpected: ClusterEvent[] = []
  let pending = [...before]
  for (const event of events) {
    const isEnded = endedBy(event)
    const isOver = (problem: PendingProblem) => isEnded(problemOf(problem.event)!)
    const hasNoProblem = problems.length === 0 && !unexpected.some(isProblem)
    const of =
      newestFirst.find((one) => isExpected(event, one, { pending, hasNoProblem })) ??
      byJob.get(pending.find(isOver)?.job ?? '')
    pending = pending.filter((problem) => !isOver(problem))
    if (of) expected.push({ of, event })
    if (of && isProblem(event)) pending.push({ job: of.job, event })
    if (!of || problems.some(isEnded)) unexpected.push(markDuringJob(event, expectations))
  }
  const isLate = ({ job, event }: PendingProblem) => {
    const of = byJob.get(job)
    return now >= (of?.overBy ?? 0) && !(of?.succeeded && remains(event, of))
  }
  // `planned` would lower the severity, but a problem that lasts too long was not planned.
  const late = pending.filter(isLate).map(({ job, event: { planned: _, ...event } }) => {
    return { ...event, beyond: { job, why: 'late' as const } }
  })
  return { expected, unexpected: [...late, ...unexpected], pending: pending.filter((one) => !isLate(one)) }
}

interface Situation {
  pending: readonly PendingProblem[]
  /** Neither an incident nor an unexpected event has an open problem. */
  hasNoProblem: boolean
}

/** Problems are expected only while the job runs. Shortly after it, their end is expected too, unless something else is wrong. */
function isExpected(event: ClusterEvent, of: Expectation, { pending, hasNoProblem }: Situation): boolean {
  const seenAt = event.seenAt ?? 0
  return of.changes.some((change) => {
    if (!isOf(event, change) || seenAt < of.from) return false
    if (seenAt < of.until) return true
    // A migration that the job has ordered is its own, whatever else is wrong.
    const isOrderedMove = change.kinds.every((kind) => kind === 'guest.moved')
    if (seenAt < of.overBy && (change.remains || isOrderedMove || (hasNoProblem && !isProblem(event)))) return true
    // The job shut a node down for good, and HA fences it later: that belongs to the job as well.
    return change.remains === true && pending.some(({ job, event: cause }) => job === of.job && remains(cause, of))
  })
}

const isOf = (event: ClusterEvent, { kinds, nodes, guests, storages }: ExpectedChange): boolean =>
  kinds.includes(event.kind) &&
  isAmong(nodes, event.from ?? event.node) &&
  isAmong(guests, event.guest) &&
  isAmong(storages, event.storage)

const isAmong = (names: readonly string[] | undefined, name: string | undefined) =>
  names === undefined || name === undefined || names.includes(name)

const remains = (event: ClusterEvent, { changes }: Expectation) =>
  changes.some((change) => change.remains && isOf(event, change))

const isProblem = (event: ClusterEvent) => problemOf(event) !== undefined

/** Marks a problem that began while a job ran and that the job did not predict. */
function markDuringJob(event: ClusterEvent, expectations: readonly Expectation[]): ClusterEvent {
  const seenAt = event.seenAt ?? 0
  const of = isProblem(event) ? expectations.find(({ from, until }) => seenAt >= from && seenAt < until) : undefined
  return of ? { ...event, beyond: { job: of.job, why: 'other' } } : event
}

/** What HA does with the guests of that node. If it fails in the end, the problem outlasts the job and is reported. */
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

/** The events to expect from a predicted failure. */
export function changesOf({ node, kind, predictions }: Impact, options: LossOptions = {}): ExpectedChange[] {
  const { storages = [], staysOff = false, isOnlyWayIn = false } = options
  if (kind === 'storage') return [{ kinds: ['storage.lost', 'storage.back'], nodes: [node], storages }]
  const guests = predictions.map(({ sid }) => sid)
  const stranded = predictions.filter(({ outcome }) => outcome === 'down' || outcome === 'waits').map(({ sid }) => sid)
  return [
    {
      kinds: isOnlyWayIn ? [...nodeKinds, ...clusterKinds] : nodeKinds,
      nodes: [node],
      ...(staysOff ? { remains: true } : {}),
    },
    { kinds: ['guest.recovered', 'guest.frozen'], nodes: [node], guests },
    { kinds: guestKinds, guests },
    { kinds: strandedKinds, guests: stranded },
  ]
}

/** The events to expect when guests are migrated. A failed migration is not expected. */
export const movesOf = (guests: readonly string[]): ExpectedChange[] => [{ kinds: ['guest.moved'], guests }]
