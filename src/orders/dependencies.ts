/**
 * Finds the work that an order must wait for, because its plan would otherwise see a cluster that is about to change.
 *
 * That is anybody's unfinished job on the same subjects (core/work/subjects.ts), the requester's own earlier orders that
 * still wait, and the lines before it in a pasted block. A question that somebody else has left open holds nobody back.
 */

import type { Command } from '../core/command.ts'
import { UserError } from '../core/errors.ts'
import { findAnyNode, readResources } from '../core/guests/find.ts'
import { bestEffort } from '../core/observed.ts'
import type { Order, PendingOrder } from '../core/order.ts'
import type { Values } from '../core/placeholders.ts'
import { listExistingSubjects, listUnknownNodes, resolveSubjects } from '../core/work/resolve-subjects.ts'
import {
  changesSelection,
  everything,
  listGuestReferences,
  listLineSubjects,
  listNames,
  matchDependencies,
  members,
  nextVmid,
  type Subjects,
  withoutWildcards,
} from '../core/work/subjects.ts'
import type { DispatchServices } from './events.ts'
import { type OrderOutcome, readOutcome } from './order-outcome.ts'
import { planOrder } from './planning.ts'
import { getPlanReader } from './read-once.ts'
import { limitToPools, locateOrder, requesterRights } from './rights.ts'

type Resources = Awaited<ReturnType<typeof readResources>>

/** A job, or an order that is not yet one. */
interface EarlierWork extends Pick<Order, 'card' | 'path' | 'requester'> {
  subjects: Subjects
  stage: PendingOrder['kind'] | 'job'
}

/** An order looks again when these have ended, so it needs only the newest. */
const maxDependencies = 10

/**
 * Lists what the order waits for, oldest first. A line of its block is also listed if it has not ended well.
 * @throws UserError for a name that neither exists nor is about to
 */
export async function findDependencies(order: Order, services: DispatchServices): Promise<OrderOutcome[]> {
  const readOutcomes = (cards: readonly string[] = []): Promise<OrderOutcome[]> =>
    Promise.all(cards.map((card) => readOutcome(card, services)))

  const inBlock = (await readOutcomes(order.follows)).filter(({ state }) => state !== 'done')
  if (inBlock.some(({ state }) => state !== 'open')) return inBlock

  const earlier = await listEarlierWork(order, services)
  const related = (await selectRelated(order, earlier, services)).filter(({ card }) => !order.follows?.includes(card))
  const outcomes = await readOutcomes(related.slice(-maxDependencies).map(({ card }) => card))
  const open = [...outcomes.filter(({ state }) => state === 'open'), ...inBlock]

  if (open.length > 0 && earlier.length > 0) await refuseMistypedName(order, earlier, services)
  // A job that has ended since the cluster was read has outdated that reading.
  else if (related.length > 0) getPlanReader(services, order.cluster).memo?.forget()
  return open
}

const listOrderSubjects = ({ path, values }: Order, { catalogue }: DispatchServices): Subjects =>
  listLineSubjects(catalogue.commandAt(path), values)

async function listEarlierWork(order: Order, services: DispatchServices): Promise<EarlierWork[]> {
  const { changes, uses } = listOrderSubjects(order, services)
  if (order.explain || changes.length + uses.length === 0) return []

  // An order is queued as a job before it stops being pending, so reading in this sequence misses none.
  const [pendingOrders, jobs] = await Promise.all([
    services.pendingOrders.listOf(order.requester),
    services.work.listOrders(order.cluster),
  ])
  const ownOrders = pendingOrders
    .filter((pending) => holdsBack(pending, order, services))
    .sort((a, b) => a.order.askedAt - b.order.askedAt)
    .map(({ order: own, kind }): EarlierWork => ({ ...own, subjects: listOrderSubjects(own, services), stage: kind }))

  const oldestFirst = jobs
    .toReversed()
    .map(({ card, path, requester, subjects }): EarlierWork => ({ card, path, requester, subjects, stage: 'job' }))
  return [...oldestFirst, ...ownOrders].filter(({ card }) => card !== order.card)
}

function holdsBack({ kind, order: own }: PendingOrder, order: Order, { catalogue, hash }: DispatchServices): boolean {
  const isEarlier = own.cluster === order.cluster && own.askedAt < order.askedAt
  const changesNow = !own.explain && own.dueAtMs === undefined && catalogue.get(own.path) !== undefined
  // Somebody who types the same line again wants to see its question again.
  const isRepeated = kind !== 'wait' && own.path === order.path && hash(own.values) === hash(order.values)
  return isEarlier && changesNow && !isRepeated
}

/** What still waits itself cannot be overruled yet. */
const mayWaitFor = ({ waitsOnlyFor, overtakes = [] }: Command, { path, stage }: EarlierWork): boolean =>
  waitsOnlyFor?.includes(path) ?? (stage === 'wait' || !overtakes.includes(path))

async function selectRelated(order: Order, earlier: EarlierWork[], services: DispatchServices): Promise<EarlierWork[]> {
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

  const related = awaitable.filter((work) => {
    if (!isOwn(work)) return dependsOnOthers(withoutWildcards(work.subjects))
    return dependsOnOwn(work.stage === 'job' ? work.subjects : resolve(work.subjects))
  })

  // A shutdown that a forced stop overrules ends as cancelled, which must not drop the line after both.
  const overtakenBy = ({ path }: EarlierWork): readonly string[] =>
    services.catalogue.get(path)?.command.overtakes ?? []
  return related.filter(({ path }, i) => !related.slice(i + 1).some((later) => overtakenBy(later).includes(path)))
}

/** The subjects on which other people's jobs count. The card names such a job, so it must be one that the requester may see. */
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
async function readPoolLimit(order: Order, services: DispatchServices): Promise<readonly string[] | undefined> {
  return services.access.knowsPools ? (await requesterRights(order, services)).pools : undefined
}

async function readVisibleResources(order: Order, services: DispatchServices): Promise<Resources | undefined> {
  const pools = await readPoolLimit(order, services)
  const proxmox = limitToPools(getPlanReader(services, order.cluster), pools)
  const reading = proxmox.pace.within('plan', (signal) => readResources(proxmox, signal))
  return bestEffort(reading, 'the names are then compared as they were typed')
}

/** The VMIDs in the line that an unfinished job may be giving to a new guest. */
async function listComingGuests(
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

/** Only the command knows what its names may stand for, so a doubtful one is refused only if a trial plan objects to it. */
async function refuseMistypedName(order: Order, earlier: EarlierWork[], services: DispatchServices): Promise<void> {
  const command = services.catalogue.commandAt(order.path)
  const subjects = listOrderSubjects(order, services)
  const coming = earlier.flatMap((work) => work.subjects.changes)
  const isDecidable = !coming.includes(everything) && command.waitsOnlyFor === undefined
  const resources = isDecidable ? await readVisibleResources(order, services) : undefined
  if (!resources) return

  const [unknownNode] = coming.includes(members) ? [] : listUnknownNodes(subjects, resources)
  if (unknownNode !== undefined && unknownNode === order.values.node?.toLowerCase()) {
    findAnyNode(resources.nodes, order.values.node!, order.cluster)
  }

  const comingVmids = await listComingGuests(order, earlier, resources, services)
  const known = new Set([...listExistingSubjects(resources), ...coming, ...comingVmids.map((vmid) => `guest:${vmid}`)])
  const needed = [...listGuestReferences(command, order.values).map((name) => `guest:${name}`), ...subjects.uses]
  const unknown = needed.filter((subject) => !known.has(subject))
  const doubtful = listNames(unknown, 'guest', 'storage', 'group')
  if (unknownNode !== undefined) doubtful.push(unknownNode)
  if (doubtful.length === 0) return

  try {
    await planOrder(await locateOrder(order, services), services)
  } catch (error) {
    // Any other objection may be gone when the earlier work has ended.
    const { given, group, rule } = error instanceof UserError ? error.values : ({} as Values)
    if (doubtful.includes(String(given ?? group ?? rule).toLowerCase())) throw error
  }
}

/** Names the unfinished job that creates what a refusal calls unknown, for a line that does not wait, such as `vm show`. */
export async function findCreatingJob(
  order: Order,
  { code, values }: UserError,
  services: DispatchServices,
): Promise<string | undefined> {
  if (!/^unknown-(?:guest|storage|node)/.test(code)) return undefined

  const name = String(values.given).toLowerCase()
  const pools = await readPoolLimit(order, services)
  const jobs = await services.work.listUnfinished(order.cluster, ({ subjects, requester }) => {
    const maySee = pools === undefined || requester === order.requester
    return maySee && listNames(subjects.changes, 'guest', 'storage', 'member').includes(name)
  })
  return jobs.at(-1)?.title
}
