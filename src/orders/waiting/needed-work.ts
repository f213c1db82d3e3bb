/**
 * Tells a refusal that earlier work may cure from one that it cannot.
 *
 * `vm start a1` is refused while `vm create a1` awaits its confirmation, so it waits for that line. `vm start a2` has a
 * mistyped name, and is refused at once even if it would have to wait for other work.
 */
import { UserError } from '../../core/errors.ts'
import { findAnyNode } from '../../core/guests/find.ts'
import type { Order } from '../../core/order.ts'
import { isPrecaution, mayDestroyData } from '../../core/work/precautions.ts'
import { listExistingSubjects, listUnknownNodes } from '../../core/work/resolve-subjects.ts'
import { everything, listGuestReferences, listNames, matchAny, members, nextVmid } from '../../core/work/subjects.ts'
import type { DispatchServices } from '../events.ts'
import { planOrder } from '../planning.ts'
import { locateOrder } from '../rights.ts'
import {
  type Dependencies,
  type EarlierWork,
  listComingGuests,
  listOrderSubjects,
  readPoolLimit,
  readVisibleResources,
} from './dependencies.ts'

/** The name that a refusal is about, in lower case. */
const readRefusedName = ({ values }: UserError): string =>
  String(values.given ?? values.group ?? values.rule).toLowerCase()

/** Lists the requester's overtaken work that may cure the refusal. The refusal is final if there is none. */
export async function findNeededWork(
  order: Order,
  refusal: UserError,
  { overtaken, earlier }: Dependencies,
  services: DispatchServices,
): Promise<EarlierWork[]> {
  // A user who has just sent a form or pressed a button expects the refusal at once.
  if (order.answeredAt !== undefined || refusal.code === 'not-allowed') return []

  const ownWork = overtaken.filter(({ requester }) => services.access.samePerson(requester, order.requester))
  if (ownWork.length === 0) return []

  const name = readRefusedName(refusal)
  if ((await listDoubtfulNames(order, earlier, services)).includes(name)) return []

  const { catalogue } = services
  const guardsAgainstLoss =
    isPrecaution(catalogue.get(order.path)) && ownWork.some(({ path }) => mayDestroyData(catalogue.get(path)))
  if (!guardsAgainstLoss) return ownWork

  // A precaution must not end up behind the loss that it guards against, so it only waits for what it names to be made.
  const isMissing = /^unknown-(?:guest|storage|node)/.test(refusal.code)
  return isMissing ? ownWork.filter((work) => mayCreate(work, name)) : []
}

function mayCreate({ subjects }: EarlierWork, name: string): boolean {
  const mayGetThisVmid = /^\d+$/.test(name) && subjects.uses.includes(nextVmid)
  return mayGetThisVmid || ['guest', 'storage', 'member'].some((kind) => matchAny(subjects.changes)(`${kind}:${name}`))
}

/**
 * Refuses an order that would wait although it names something that neither exists nor is about to. Only the command
 * knows what its names may stand for, so a doubtful one is refused only if a trial plan objects to it.
 */
export async function refuseMistypedName(
  order: Order,
  earlier: readonly EarlierWork[],
  services: DispatchServices,
): Promise<void> {
  const doubtful = earlier.length > 0 ? await listDoubtfulNames(order, earlier, services) : []
  if (doubtful.length === 0) return

  try {
    await planOrder(await locateOrder(order, services), services)
  } catch (error) {
    // Any other objection may be gone when the earlier work has ended.
    if (error instanceof UserError && doubtful.includes(readRefusedName(error))) throw error
  }
}

/**
 * Lists the names in the order that the cluster does not have, and that no earlier work will add.
 * @throws UserError if the argument `node` is such a name
 */
async function listDoubtfulNames(
  order: Order,
  earlier: readonly EarlierWork[],
  services: DispatchServices,
): Promise<string[]> {
  const command = services.catalogue.commandAt(order.path)
  const subjects = listOrderSubjects(order, services)
  const coming = earlier.flatMap((work) => work.subjects.changes)
  const isDecidable = !coming.includes(everything) && command.waitsOnlyFor === undefined
  const resources = isDecidable ? await readVisibleResources(order, services) : undefined
  if (!resources) return []

  const [unknownNode] = coming.includes(members) ? [] : listUnknownNodes(subjects, resources)
  if (unknownNode !== undefined && unknownNode === order.values.node?.toLowerCase()) {
    findAnyNode(resources.nodes, order.values.node!, order.cluster)
  }

  const comingVmids = await listComingGuests(order, earlier, resources, services)
  const known = new Set([...listExistingSubjects(resources), ...coming, ...comingVmids.map((vmid) => `guest:${vmid}`)])
  const needed = [...listGuestReferences(command, order.values).map((name) => `guest:${name}`), ...subjects.uses]
  const unknown = needed.filter((subject) => !known.has(subject))

  const doubtful = listNames(unknown, 'guest', 'group')
  // `ceph setup` without `name:` adds a storage whose name only its plan knows.
  if (!coming.includes('storage:*')) doubtful.push(...listNames(unknown, 'storage'))
  if (unknownNode !== undefined) doubtful.push(unknownNode)
  return doubtful
}

/**
 * Names the unfinished job that creates what a refusal calls unknown, for a line that does not wait, such as `vm show`.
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
