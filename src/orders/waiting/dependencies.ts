/**
 * Finds the work that an order must wait for, because its plan would otherwise see a cluster that is about to change.
 *
 * That is anybody's unfinished job on the same subjects (core/work/subjects.ts), the requester's own waiting orders
 * that are ahead in the queue (core/work/queue-place.ts), and the lines before it in a pasted block. An order whose
 * question has been answered also waits for the waiting orders of colleagues, since one may be a precaution.
 */

import type { Command } from '../../core/command.ts'
import { readResources } from '../../core/guests/find.ts'
import { bestEffort } from '../../core/observed.ts'
import type { Order, PendingOrder } from '../../core/order.ts'
import { coversManyGuests, describeLaterWork, listHeldSubjects } from '../../core/work/held-guests.ts'
import { indexByCard, isAhead } from '../../core/work/queue-place.ts'
import { resolveSubjects } from '../../core/work/resolve-subjects.ts'
import {
  changesSelection,
  everything,
  listGuestReferences,
  listLineSubjects,
  matchDependencies,
  members,
  nextVmid,
  type Subjects,
  withoutWildcards,
} from '../../core/work/subjects.ts'
import type { DispatchServices } from '../events.ts'
import { getPlanReader } from '../read-once.ts'
import { limitToPools, requesterRights } from '../rights.ts'
import { type OrderOutcome, readOutcomes } from './order-outcome.ts'

type Resources = Awaited<ReturnType<typeof readResources>>

/** A job, or an order that is not yet one. */
export interface EarlierWork extends Pick<Order, 'card' | 'path' | 'requester'> {
  subjects: Subjects
  /** `overtakable`: an order that is not ahead in the queue, such as one whose question is unanswered. */
  stage: 'job' | 'ahead' | 'overtakable'
}

export interface Blocker extends OrderOutcome {
  /** For a job on many guests: the subjects of those that the order waits for, such as `guest:100`. */
  heldGuests?: string[]
}

export interface Dependencies {
  /** What the order waits for, oldest first. A line of its block is also listed if it has not ended well. */
  blockers: Blocker[]
  /** Related work that the order waits for only if it is refused without it. See needed-work.ts. */
  overtaken: EarlierWork[]
  /** All unfinished work, whether it is related or not. */
  earlier: EarlierWork[]
}

/** An order looks again when these have ended, so it needs only the newest. */
const maxDependencies = 10

export async function findDependencies(order: Order, services: DispatchServices): Promise<Dependencies> {
  const inBlock = (await readOutcomes(order.follows ?? [], services)).filter(({ state }) => state !== 'done')
  if (inBlock.some(({ state }) => state !== 'open')) return { blockers: inBlock, overtaken: [], earlier: [] }

  const earlier = await listEarlierWork(order, services)
  if (inBlock.length > 0) return { blockers: inBlock, overtaken: [], earlier }

  const related = await selectRelated(order, earlier, services)
  const overtaken = related.filter(({ stage }) => stage === 'overtakable')
  const aheadCards = related.filter(({ stage }) => stage !== 'overtakable').map(({ card }) => card)
  const outcomes = await readOutcomes(aheadCards.slice(-maxDependencies), services)
  const open = outcomes.filter(({ state }) => state === 'open')
  const blockers = (await Promise.all(open.map((outcome) => narrowToHeldGuests(outcome, order, services)))).flat()

  // A job that has ended since the cluster was read has outdated that reading.
  if (blockers.length === 0 && outcomes.length > 0) getPlanReader(services, order.cluster).memo?.forget()
  return { blockers, overtaken, earlier }
}

/** Leaves out a job on many guests if the order concerns only guests that the job does not hold at the moment. */
async function narrowToHeldGuests(outcome: OrderOutcome, order: Order, services: DispatchServices): Promise<Blocker[]> {
  const { job, pending } = outcome
  if (!job || pending || !coversManyGuests(job)) return [outcome]

  const held = listHeldSubjects(job, describeLaterWork(order, services.catalogue.get(order.path)!))
  // Each guest is also compared by itself, to learn which of them the order waits for.
  const whole: EarlierWork = { ...job, subjects: held, stage: 'job' }
  const guests = held.changes.map((guest): EarlierWork => ({ ...whole, subjects: { changes: [guest], uses: [] } }))
  const related = await selectRelated(order, [whole, ...guests], services)
  if (!related.includes(whole)) return []

  const heldGuests = related.filter((work) => work !== whole).flatMap(({ subjects }) => subjects.changes)
  return [{ ...outcome, heldGuests }]
}

export const listOrderSubjects = ({ path, values }: Order, { catalogue }: DispatchServices): Subjects =>
  listLineSubjects(catalogue.commandAt(path), values)

/** Whether the order can depend on other work at all. A read or an explanation cannot. */
export function hasSubjects(order: Order, services: DispatchServices): boolean {
  const { changes, uses } = listOrderSubjects(order, services)
  return !order.explain && changes.length + uses.length > 0
}

async function listEarlierWork(order: Order, services: DispatchServices): Promise<EarlierWork[]> {
  if (!hasSubjects(order, services)) return []

  const { pendingOrders, work } = services
  const waiting = order.answeredAt === undefined ? [] : await pendingOrders.listWaiting()
  const requesters = new Set([order.requester, ...waiting.map((pending) => pending.order.requester)])

  // An order is queued as a job before it stops being pending, so reading in this sequence misses none.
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

  const oldestFirst = jobs
    .toReversed()
    .map(({ card, path, requester, subjects }): EarlierWork => ({ card, path, requester, subjects, stage: 'job' }))
  return [...oldestFirst, ...orders].filter(({ card }) => card !== order.card)
}

/** An empty field of a form would count as a wildcard, so a form is only about the names that it has so far. */
function listPendingSubjects({ kind, order }: PendingOrder, services: DispatchServices): Subjects {
  const subjects = listOrderSubjects(order, services)
  if (kind !== 'form') return subjects

  const isNamed = (subject: string): boolean => subject.includes(':')
  return { changes: withoutWildcards(subjects).changes.filter(isNamed), uses: [] }
}

function mayHoldBack({ kind, order: other }: PendingOrder, order: Order, services: DispatchServices): boolean {
  const { catalogue, hash } = services
  if (other.cluster !== order.cluster || !catalogue.get(other.path)) return false
  if (other.explain || other.dueAtMs !== undefined) return false

  // A drill waits for all work. If it also held lines back, it would chain unrelated ones together.
  if (listOrderSubjects(other, services).uses.includes(everything)) return false

  // Somebody who types the same line again wants to see its question again.
  const isRepeated = kind !== 'wait' && other.path === order.path && hash(other.values) === hash(order.values)
  const isEarlier = order.answeredAt !== undefined || other.askedAt < order.askedAt
  return isEarlier && !isRepeated
}

/** Only a job can be overruled, so a forced stop still waits for a shutdown that is itself waiting. */
const mayWaitFor = ({ waitsOnlyFor, overtakes = [] }: Command, { path, stage }: EarlierWork): boolean =>
  waitsOnlyFor?.includes(path) ?? (stage === 'ahead' || !overtakes.includes(path))

/** Selects the work that is about the same guests, nodes, storages or other subjects as the order. */
export async function selectRelated(
  order: Order,
  earlier: readonly EarlierWork[],
  services: DispatchServices,
): Promise<EarlierWork[]> {
  const command = services.catalogue.commandAt(order.path)
  const isOwn = ({ requester }: EarlierWork): boolean => services.access.samePerson(requester, order.requester)
  const awaitable = earlier.filter((work) => mayWaitFor(command, work))
  if (awaitable.length === 0) return []

  const typed = listOrderSubjects(order, services)
  const namesGuests = listGuestReferences(command, order.values).length > 0 || changesSelection(typed)
  const isJoining = awaitable.some(({ subjects }) => subjects.changes.includes(members))
  const needsCluster = command.waitsOnlyFor === undefined && (namesGuests || isJoining || typed.changes.includes('ha'))
  const resources = needsCluster ? await readVisibleResources(order, services) : undefined
  const resolve = (subjects: Subjects): Subjects => (resources ? resolveSubjects(subjects, resources) : subjects)

  const { changes, uses } = resolve(typed)
  const comingGuests = resources ? await listComingGuests(order, awaitable, resources, services) : []
  const subjects = { changes: comingGuests.length > 0 ? [...changes, nextVmid] : changes, uses }
  const dependsOnOwn = matchDependencies(subjects)
  const dependsOnOthers = matchDependencies(await limitToSharedSubjects(subjects, order, resources, services))

  return awaitable.filter((work) => {
    // The subjects of a job are resolved already.
    const workSubjects = work.stage === 'job' ? work.subjects : resolve(work.subjects)
    return isOwn(work) ? dependsOnOwn(workSubjects) : dependsOnOthers(withoutWildcards(workSubjects))
  })
}

/**
 * The subjects on which other people's jobs count. The card names such a job, so it must be one that the requester may
 * see.
 */
async function limitToSharedSubjects(
  subjects: Subjects,
  order: Order,
  resources: Resources | undefined,
  services: DispatchServices,
): Promise<Subjects> {
  // A scheduled order is planned again at its time.
  if (order.dueAtMs !== undefined) return { changes: [], uses: [] }
  if ((await readPoolLimit(order, services)) === undefined) return withoutWildcards(subjects)

  const visible = resources?.guests.map(({ vmid }) => `guest:${vmid}`) ?? []
  return { changes: subjects.changes.filter((subject) => visible.includes(subject)), uses: [] }
}

/** The pools to which the requester's role is limited, if it is. */
export async function readPoolLimit(order: Order, services: DispatchServices): Promise<readonly string[] | undefined> {
  return services.access.knowsPools ? (await requesterRights(order, services)).pools : undefined
}

export async function readVisibleResources(order: Order, services: DispatchServices): Promise<Resources | undefined> {
  const pools = await readPoolLimit(order, services)
  const proxmox = limitToPools(getPlanReader(services, order.cluster), pools)
  const reading = proxmox.pace.within('plan', (signal) => readResources(proxmox, signal))
  return bestEffort(reading, 'the names are then compared as they were typed')
}

/** The VMIDs in the line that an unfinished job may be giving to a new guest. */
export async function listComingGuests(
  order: Order,
  earlier: readonly EarlierWork[],
  { guests }: Resources,
  services: DispatchServices,
): Promise<number[]> {
  const creationCount = earlier.filter(({ subjects }) => subjects.uses.includes(nextVmid)).length
  // Proxmox lists a guest without its name until it is made.
  const isMade = (vmid: number): boolean =>
    guests.some((one) => one.vmid === vmid && !/^(?:VM |CT ?)\d+$/.test(one.name))
  const references = listGuestReferences(services.catalogue.commandAt(order.path), order.values)
  const unknownVmids = references.map(Number).filter((vmid) => vmid > 0 && !isMade(vmid))
  if (creationCount === 0 || unknownVmids.length === 0) return []

  const next = await bestEffort(services.clusters.get(order.cluster).nextId(), 'the plan then reports the cause')
  if (!next) return []

  const countFreeBelow = (vmid: number): number =>
    vmid - next.vmid - guests.filter((one) => one.vmid >= next.vmid && one.vmid < vmid).length
  return unknownVmids.filter((vmid) => countFreeBelow(vmid) < creationCount)
}
