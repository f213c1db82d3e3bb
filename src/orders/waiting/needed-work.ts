/**
 * Decides whether an order that would be refused now might succeed once earlier work has finished.
 *
 * For example, `vm start a1` can't be planned while `vm create a1` is awaiting confirmation, so it waits for that
 * command. If the user mistypes the name as `vm start a2`, waiting won't help, so the order is refused immediately even
 * if it would otherwise have to wait for other work.
 */
import { UserError } from '../../core/errors.ts'
import { findAnyNode } from '../../core/guests/find.ts'
import type { Order } from '../../core/order.ts'
import { isPrecaution, mayDestroyData } from '../../core/work/precautions.ts'
import { listExistingSubjects, listUnknownNodes } from '../../core/work/resolve-subjects.ts'
import { everything, listGuestReferences, listNames, matchAny, members, nextVmid } from '../../core/work/subjects.ts'
import type { DispatchServices } from '../events.ts'
import { planOrder } from '../planning.ts'
import { locateOrder, readPoolLimit } from '../rights.ts'
import {
  type Dependencies,
  type EarlierWork,
  listComingGuests,
  listOrderSubjects,
  readVisibleResources,
} from './dependencies.ts'

/** Returns the name that the error complains about, such as that of an unknown guest, in lower case. */
const readRefusedName = ({ values }: UserError): string =>
  String(values.given ?? values.group ?? values.rule).toLowerCase()

/**
 * Returns the requester's pending orders that this order would have run ahead of, and that may fix the cause of
 * `refusal`. An empty list means that the refusal is final.
 */
export async function findNeededWork(
  order: Order,
  refusal: UserError,
  { overtaken, earlier }: Dependencies,
  services: DispatchServices,
): Promise<EarlierWork[]> {
  // Don't wait if permission was denied, or if the user has just submitted a form or clicked a button and so expects to
  // see the error immediately.
  if (order.answeredAt !== undefined || refusal.code === 'not-allowed') return []

  const requesterWork = overtaken.filter(({ requester }) => services.access.samePerson(requester, order.requester))
  if (requesterWork.length === 0) return []

  const name = readRefusedName(refusal)
  if ((await listSuspiciousNames(order, earlier, services)).includes(name)) return []

  const { catalogue } = services
  const guardsAgainstLoss =
    isPrecaution(catalogue.get(order.path)) && requesterWork.some(({ path }) => mayDestroyData(catalogue.get(path)))
  if (!guardsAgainstLoss) return requesterWork

  // A precaution such as a snapshot must not run after the destructive command that it is meant to guard against. So it
  // only waits for work that may create the missing guest, storage or node.
  const isMissing = /^unknown-(?:guest|storage|node)/.test(refusal.code)
  return isMissing ? requesterWork.filter((work) => mayCreate(work, name)) : []
}

/** Returns whether the work may create a guest, storage or node with this name or VMID. */
function mayCreate({ subjects }: EarlierWork, name: string): boolean {
  const mayGetThisVmid = /^\d+$/.test(name) && subjects.uses.includes(nextVmid)
  return mayGetThisVmid || ['guest', 'storage', 'member'].some((kind) => matchAny(subjects.changes)(`${kind}:${name}`))
}

/**
 * Throws if an order that is about to wait mentions a name that doesn't exist and that no earlier work will create.
 * Only the command knows what its arguments can refer to, so we plan the order as a trial and throw only if the plan
 * rejects one of the suspicious names.
 */
export async function refuseMistypedName(
  order: Order,
  earlier: readonly EarlierWork[],
  services: DispatchServices,
): Promise<void> {
  const suspiciousNames = earlier.length > 0 ? await listSuspiciousNames(order, earlier, services) : []
  if (suspiciousNames.length === 0) return

  try {
    await planOrder(await locateOrder(order, services), services)
  } catch (error) {
    // Ignore any other error, because it may go away once the earlier work has finished.
    if (error instanceof UserError && suspiciousNames.includes(readRefusedName(error))) throw error
  }
}

/**
 * Lists the names in the order that don't exist in the cluster and that no earlier work will create. Returns an empty
 * list if we can't tell.
 * @throws UserError if the `node` argument is such a name.
 */
async function listSuspiciousNames(
  order: Order,
  allEarlier: readonly EarlierWork[],
  services: DispatchServices,
): Promise<string[]> {
  // For a requester who is limited to pools, other users' work must not give away that a guest exists.
  const isLimited = (await readPoolLimit(order, services)) !== undefined
  const isOwn = ({ requester }: EarlierWork): boolean => services.access.samePerson(requester, order.requester)
  const earlier = isLimited ? allEarlier.filter(isOwn) : allEarlier

  const command = services.catalogue.commandAt(order.path)
  const subjects = listOrderSubjects(order, services)
  const upcomingChanges = earlier.flatMap((work) => work.subjects.changes)
  // Give up if earlier work may change anything at all, or if the command only waits for certain commands.
  const isDecidable = !upcomingChanges.includes(everything) && command.waitsForCommands?.only === undefined
  const resources = isDecidable ? await readVisibleResources(order, services) : undefined
  if (!resources) return []

  const [unknownNode] = upcomingChanges.includes(members) ? [] : listUnknownNodes(subjects, resources)
  if (unknownNode !== undefined && unknownNode === order.values.node?.toLowerCase()) {
    // Called only for the `unknown-node` error that it throws.
    findAnyNode(resources.nodes, order.values.node!, order.cluster)
  }

  // Compare what the order needs with what exists now or is about to be created.
  const upcomingVmids = await listComingGuests(order, earlier, resources, services)
  const known = new Set([
    ...listExistingSubjects(resources),
    ...upcomingChanges,
    ...upcomingVmids.map((vmid) => `guest:${vmid}`),
  ])
  const needed = [...listGuestReferences(command, order.values).map((name) => `guest:${name}`), ...subjects.uses]
  const unknown = needed.filter((subject) => !known.has(subject))

  const suspiciousNames = listNames(unknown, 'guest', 'group')
  // Skip storages if earlier work may add one with any name. For example, `ceph setup` without `name:` only chooses the
  // storage's name when it is planned.
  if (!upcomingChanges.includes('storage:*')) suspiciousNames.push(...listNames(unknown, 'storage'))
  if (unknownNode !== undefined) suspiciousNames.push(unknownNode)
  return suspiciousNames
}

/**
 * Returns the title of an unfinished job that is creating the guest, storage or node that the error reports as unknown,
 * if there is one. This gives a better error message for commands that never wait, such as `vm show`.
 */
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
