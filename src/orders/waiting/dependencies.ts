/**
 * Finds the unfinished work that an order (a user's request) must wait for, so that it isn't planned against a cluster
 * that is about to change. For example, `vm start web1` waits for `vm create web1`.
 *
 * Work is related to an order if their subjects conflict. Subjects are the things that a command changes or uses, such
 * as `guest:100` or `storage:nas` (see core/work/subjects.ts). An order waits for:
 * - related unfinished jobs, whoever started them
 * - the requester's related orders that are ahead of it in the queue (see core/work/queue-place.ts)
 * - the commands before it, if the user pasted several as a block
 * - related waiting orders of other users, but only once its own form or confirmation has been answered, because they
 *   may be precautions such as a snapshot
 */

import type { PendingOrder } from '../../core/cards/pending-order.ts'
import { readResources } from '../../core/guests/find.ts'
import { bestEffort } from '../../core/observed.ts'
import type { Order } from '../../core/order.ts'
import { describeLaterWork, type LaterWork, listHeldSubjects } from '../../core/work/held-guests.ts'
import { mayWaitForCommand, mustWait } from '../../core/work/must-wait.ts'
import { indexByCard, isAhead } from '../../core/work/queue-place.ts'
import { resolveSubjects } from '../../core/work/resolve-subjects.ts'
import {
  changesSelection,
  everything,
  listGuestReferences,
  listLineSubjects,
  listNames,
  listReservedSubjects,
  members,
  nextVmid,
  type Subjects,
  withoutWildcards,
} from '../../core/work/subjects.ts'
import type { DispatchServices } from '../events.ts'
import { getPlanClusters } from '../read-once.ts'
import { openCluster, readPoolLimit } from '../rights.ts'
import { type OrderOutcome, readOutcomes } from './order-outcome.ts'

type Resources = Awaited<ReturnType<typeof readResources>>

/** An unfinished job, or a pending order that hasn't become a job yet. */
export interface EarlierWork extends Pick<Order, 'card' | 'path' | 'requester'> {
  subjects: Subjects
  /**
   * Where the work is in the queue, relative to the order being checked:
   * - `job`: it is already a job.
   * - `ahead`: it is a pending order that goes first.
   * - `overtakable`: it is a pending order that isn't ahead, for example because it still needs to be confirmed.
   */
  stage: 'job' | 'ahead' | 'overtakable'
}

type WorkMatcher = (work: EarlierWork) => boolean

/** The current state of a job or order that another order has to wait for. */
export interface Blocker extends OrderOutcome {
  /** Set for a job: what the order is waiting for, such as `guest:100`. A job on many guests releases these early. */
  heldGuests?: string[]
}

export interface Dependencies {
  /**
   * The work that the order waits for, oldest first. Also includes earlier commands of its pasted block that failed,
   * were refused or were cancelled.
   */
  blockers: Blocker[]
  /**
   * Related orders that this order may run ahead of. It only waits for them if it would otherwise be refused (see
   * needed-work.ts).
   */
  overtaken: EarlierWork[]
  /** All unfinished work that was considered, whether or not it is related to the order. */
  earlier: EarlierWork[]
}

/**
 * The most jobs and orders that we track for one order. The newest are enough, because the order checks for
 * dependencies again once they have finished.
 */
const maxDependencies = 10

/**
 * How many free VMIDs we allow for new guests to skip because of backups, which only their jobs read. An order that
 * names a VMID beyond that is rejected as unknown, without waiting.
 */
const skippedVmidAllowance = 300

/** Returns the work that the order depends on. The order can be planned right away if `blockers` is empty. */
export async function findDependencies(order: Order, services: DispatchServices): Promise<Dependencies> {
  // Earlier commands of the same pasted block come first. Until all of them have succeeded, they are the only blockers.
  const predecessors = (await readOutcomes(order.follows ?? [], services)).filter(({ state }) => state !== 'done')
  // If one of them has ended without success, there is no need to look at other work.
  if (predecessors.some(({ state }) => state !== 'open')) return { blockers: predecessors, overtaken: [], earlier: [] }

  const earlier = await listEarlierWork(order, services)
  if (predecessors.length > 0) return { blockers: predecessors, overtaken: [], earlier }

  const isRelated = await matchRelatedWork(order, earlier, services)
  const related = earlier.filter(isRelated)
  const overtaken = related.filter(({ stage }) => stage === 'overtakable')
  const aheadCards = related.filter(({ stage }) => stage !== 'overtakable').map(({ card }) => card)
  const outcomes = await readOutcomes(aheadCards.slice(-maxDependencies), services)
  const open = outcomes.filter(({ state }) => state === 'open')
  const later = describeLaterWork(order, services.catalogue.get(order.path)!)
  const blockers = open.flatMap((outcome) => narrowToHeldGuests(outcome, later, isRelated))

  // The related work has just finished, so discard the cached cluster state, which may be from before its changes.
  if (blockers.length === 0 && outcomes.length > 0) getPlanClusters(services).withoutNames(order.cluster).memo?.forget()
  return { blockers, overtaken, earlier }
}

/**
 * Adds the guests for which the order waits for a job. Returns an empty list if the order doesn't conflict with what
 * the job currently holds (see core/work/held-guests.ts). A pending order is returned unchanged.
 */
function narrowToHeldGuests(outcome: OrderOutcome, later: LaterWork, isRelated: WorkMatcher): Blocker[] {
  // Don't skip a job that has no `guestProgress`. It may be a job on many guests that hasn't started yet, and the order
  // would then wait for all of them.
  const { job, pending } = outcome
  if (!job || pending) return [outcome]

  const conflictsWith = (subjects: Subjects): boolean => isRelated({ ...job, subjects, stage: 'job' })
  const held = listHeldSubjects(job, later)
  if (!conflictsWith(held)) return []

  const heldGuests = held.changes.filter((subject) => conflictsWith({ changes: [subject], uses: [] }))
  return [{ ...outcome, heldGuests }]
}

export const listOrderSubjects = ({ path, values }: Order, { catalogue }: DispatchServices): Subjects =>
  listLineSubjects(catalogue.commandAt(path), values)

/** Returns whether the order can depend on other work at all. Read-only commands and `--explain` requests can't. */
export function hasSubjects(order: Order, services: DispatchServices): boolean {
  const { changes, uses } = listOrderSubjects(order, services)
  return !order.explain && changes.length + uses.length > 0
}

/**
 * Lists the unfinished jobs and then the pending orders that could hold this order back, each oldest first. It doesn't
 * check yet whether they are related to the order.
 */
async function listEarlierWork(order: Order, services: DispatchServices): Promise<EarlierWork[]> {
  if (!hasSubjects(order, services)) return []

  const { pendingOrders, work } = services
  // Other users' waiting orders only count once this order's form or confirmation has been answered.
  const waiting = order.answeredAt === undefined ? [] : await pendingOrders.listWaiting()
  const requesters = new Set([order.requester, ...waiting.map((pending) => pending.order.requester)])

  // Request the pending orders before the jobs. An order is queued as a job before it stops being pending, so this
  // sequence can't miss one that moves in between.
  const [pendingLists, jobs] = await Promise.all([
    Promise.all([...requesters].map((requester) => pendingOrders.listOf(requester))),
    work.listOrders(order.cluster),
  ])
  const pendingByCard = indexByCard(pendingLists.flat())
  const orders = [...pendingByCard.values()]
    .filter((pending) => mayHoldBack(pending, order, services))
    .sort((a, b) => a.order.askedAt - b.order.askedAt)
    .map((pending): EarlierWork => {
      const stage = isAhead(pending, order, pendingByCard) ? 'ahead' : 'overtakable'
      return { ...pending.order, subjects: listPendingSubjects(pending, services), stage }
    })

  const jobsOldestFirst = jobs
    .toReversed()
    .map(({ card, path, requester, subjects }): EarlierWork => ({ card, path, requester, subjects, stage: 'job' }))
  return [...jobsOldestFirst, ...orders].filter(({ card }) => card !== order.card)
}

/** Returns the subjects with which a pending order holds later ones back. */
function listPendingSubjects({ kind, order }: PendingOrder, services: DispatchServices): Subjects {
  const subjects = listOrderSubjects(order, services)
  if (subjects.uses.includes(everything)) {
    // A drill waits for all other work, but only holds back what its job will. If it names no node, any may be drilled.
    const nodes = listNames(subjects.changes, 'node')
    return listReservedSubjects({ nodes: nodes.length > 0 ? nodes : ['*'], vmids: [] })
  }
  if (kind !== 'form') return subjects

  // The empty fields of an open form would act as wildcards, so keep only the named things that it changes so far.
  const isNamed = (subject: string): boolean => subject.includes(':')
  return { changes: withoutWildcards(subjects).changes.filter(isNamed), uses: [] }
}

/** Returns whether the pending order `other` could make `order` wait, without comparing their subjects. */
function mayHoldBack({ kind, order: other }: PendingOrder, order: Order, services: DispatchServices): boolean {
  const { catalogue, hash } = services
  if (other.cluster !== order.cluster || !catalogue.get(other.path)) return false
  if (other.explain || other.dueAtMs !== undefined) return false

  // An order that waits for all other work, such as a drill, may wait for hours. So it only keeps its place among the
  // orders that users have answered, where a later `node shutdown` could otherwise make it unsafe.
  const areBothAnswered = other.answeredAt !== undefined && order.answeredAt !== undefined
  if (!areBothAnswered && listOrderSubjects(other, services).uses.includes(everything)) return false

  // A user who repeats a command wants to see its form or confirmation again, so don't wait for the earlier copy.
  const isRepeated = kind !== 'wait' && other.path === order.path && hash(other.values) === hash(order.values)
  const isEarlier = order.answeredAt !== undefined || other.askedAt < order.askedAt
  return isEarlier && !isRepeated
}

/**
 * Returns a predicate that checks whether an item of `earlier`, or a part of one, conflicts with the order over a
 * guest, node, storage or other subject. Reads the cluster only if the comparison needs it.
 */
export async function matchRelatedWork(
  order: Order,
  earlier: readonly EarlierWork[],
  services: DispatchServices,
): Promise<WorkMatcher> {
  const command = services.catalogue.commandAt(order.path)
  const awaitable = earlier.filter(({ path, stage }) =>
    mayWaitForCommand(command, { path, isAheadInQueue: stage === 'ahead' }),
  )
  if (awaitable.length === 0) return () => false

  // Resolve the order's subjects against the cluster where needed, for example so that a guest's name matches its VMID.
  const typedSubjects = listOrderSubjects(order, services)
  const namesGuests = listGuestReferences(command, order.values).length > 0 || changesSelection(typedSubjects)
  const isMembershipChanging = awaitable.some(({ subjects }) => subjects.changes.includes(members))
  const needsCluster =
    command.waitsForCommands?.only === undefined &&
    (namesGuests || isMembershipChanging || typedSubjects.changes.includes('ha'))
  const resources = needsCluster ? await readVisibleResources(order, services) : undefined
  const resolve = (subjects: Subjects): Subjects => (resources ? resolveSubjects(subjects, resources) : subjects)

  const { changes, uses } = resolve(typedSubjects)
  // If the order names a VMID that a new guest may get, add `nextVmid` so that it conflicts with guest creations.
  const upcomingVmids = resources ? await listComingGuests(order, awaitable, resources, services) : []
  const subjects = { changes: upcomingVmids.length > 0 ? [...changes, nextVmid] : changes, uses }
  const mustWaitForOwnWork = mustWait(subjects, command)
  const mustWaitForColleague = mustWait(await limitToSharedSubjects(subjects, order, resources, services), command)

  return ({ path, requester, stage, subjects: workSubjects }) => {
    const isSamePerson = services.access.samePerson(requester, order.requester)
    const mustWaitFor = isSamePerson ? mustWaitForOwnWork : mustWaitForColleague
    // A job's subjects have already been resolved.
    const resolved = stage === 'job' ? workSubjects : resolve(workSubjects)
    return mustWaitFor({ path, subjects: resolved, isSamePerson, isAheadInQueue: stage === 'ahead' })
  }
}

/**
 * Returns the subjects for which the order also waits for other users' work. The order's card shows what it is waiting
 * for, so a requester who is limited to pools only waits on guests that they may see.
 */
async function limitToSharedSubjects(
  subjects: Subjects,
  order: Order,
  resources: Resources | undefined,
  services: DispatchServices,
): Promise<Subjects> {
  // A scheduled order doesn't wait for other users, because it is planned again when it is due.
  if (order.dueAtMs !== undefined) return { changes: [], uses: [] }
  if ((await readPoolLimit(order, services)) === undefined) return subjects

  const visible = resources?.guests.map(({ vmid }) => `guest:${vmid}`) ?? []
  return { changes: subjects.changes.filter((subject) => visible.includes(subject)), uses: [] }
}

/** Returns the cluster resources that the requester may see, or `undefined` if they couldn't be read. */
export async function readVisibleResources(order: Order, services: DispatchServices): Promise<Resources | undefined> {
  const { proxmox } = await openCluster(order, services, getPlanClusters(services))
  const reading = proxmox.pace.within('plan', (signal) => readResources(proxmox, signal))
  return bestEffort(reading, 'the names are then compared as they were typed')
}

/**
 * Returns the VMIDs in the order that don't belong to a guest yet, but that earlier work may be about to assign.
 */
export async function listComingGuests(
  order: Order,
  earlier: readonly EarlierWork[],
  { guests }: Resources,
  services: DispatchServices,
): Promise<number[]> {
  const creationCount = earlier.filter(({ subjects }) => subjects.uses.includes(nextVmid)).length
  // While a guest is still being created, Proxmox lists it under a placeholder name such as `VM 105` or `CT105`.
  const isCreated = (vmid: number): boolean =>
    guests.some((guest) => guest.vmid === vmid && !/^(?:VM |CT ?)\d+$/.test(guest.name))
  const references = listGuestReferences(services.catalogue.commandAt(order.path), order.values)
  const unknownVmids = references.map(Number).filter((vmid) => vmid > 0 && !isCreated(vmid))
  if (creationCount === 0 || unknownVmids.length === 0) return []

  const next = await bestEffort(
    services.clusters.withoutNames(order.cluster).nextId(),
    'the plan then reports the cause',
  )
  if (!next) return []

  // New guests take low free VMIDs. So a VMID may be assigned unless more are free below it than they take or skip.
  const countFreeBelow = (vmid: number): number =>
    vmid - next.vmid - guests.filter((guest) => guest.vmid >= next.vmid && guest.vmid < vmid).length
  return unknownVmids.filter((vmid) => countFreeBelow(vmid) < creationCount + skippedVmidAllowance)
}
