/**
 * Plans a drain: migrating all guests off a node so that it can be maintained. Nothing here changes the cluster.
 *
 * A guest under high availability (HA) goes where the HA rules would put it. Any other guest goes to the node with the
 * most free memory. A guest that can't move, for example because of a passed-through device, is listed with the reason.
 *
 * If a rule prefers the drained node, HA would move the guest straight back ("failback"). The plan sets `bounces` on
 * such a move. The drain job then disables failback and adds a mark to the guest's HA comment (see the helpers at the
 * end of this file), so that the cluster itself records what must be re-enabled later.
 */
import { hasGap, isHaMoving } from '../../../core/evidence/ha-protection.ts'
import type { Strings } from '../../../core/ports.ts'
import { freeMemoryOf } from '../../guests/free-memory.ts'
import { vmidOfSid } from '../../guests/ha-state.ts'
import { allowedNodes, listSeparatedSids } from '../affinity.ts'
import {
  type ClusterModel,
  listMaintenanceNodes,
  type ManagedGuest,
  type ModelGuest,
  openNodesOf,
} from '../cluster-model.ts'
import { localDisksOf, type MigrationFacts } from '../migration.ts'
import { findObstacles } from '../obstacles/find-obstacles.ts'
import { type Prediction, predictNodeLoss } from '../prediction/impact.ts'
import { indexModel } from '../prediction/model-index.ts'
import { predictMoves } from '../prediction/settle.ts'
import { NodeSelector } from '../selection.ts'

export interface Move {
  /** The guest's HA ID, such as `vm:100`. */
  sid: string
  name: string
  target: string
  /** Whether the guest is moved through the HA manager instead of by a plain migration task. */
  ha: boolean
  running: boolean
  /** Whether the guest has disks on local storage, which have to be copied. */
  localDisks: boolean
  /** Whether HA would move the guest straight back, so that its failback must be disabled first. */
  bounces: boolean
}

export interface StayingGuest {
  sid: string
  name: string
  why: keyof Strings['hosts']['stays']
  /**
   * The configuration key of the drive or device that prevents the move, such as `hostpci0`. Empty if there is none.
   */
  key: string
}

export interface Drain {
  moves: Move[]
  stays: StayingGuest[]
}

/**
 * Either the node that a guest moves to, or the reason why it stays. If neither is set, `explainStay` finds the reason.
 */
interface TargetChoice {
  target?: string | undefined
  why?: StayingGuest['why']
}

interface DrainContext {
  facts: MigrationFacts
  node: string
  mayCopyDisks: boolean
  /** The free memory in bytes of each node that may receive guests, minus the memory of the moves planned so far. */
  freeMemory: Map<string, number>
}

/**
 * Chooses a target node for each guest on `node`, and lists the guests that must stay.
 * @param copies whether disks on local storage may be copied to the storage of the same name on the target node
 * @param only a guest's HA ID, to plan the move of that guest alone
 * @param avoid nodes that must not receive guests, for example because they are drained too
 */
export function planDrain(
  facts: MigrationFacts,
  node: string,
  { copies, only, avoid = [] }: { copies: boolean; only?: string; avoid?: readonly string[] },
): Drain {
  const { model } = facts
  // We specify the target of each migration, so the cluster's configured scheduler doesn't apply. Predict with `basic`,
  // which spreads the guests evenly, and without the migrations under way, which would leave the targets open.
  const otherGuestLoad = model.otherGuestLoad === 'counted' ? 'counted' : 'ignored'
  const managed = model.managed.map((guest) => (isHaMoving(guest.state) ? { ...guest, state: 'started' } : guest))
  const basicModel = { ...model, managed, scheduler: 'basic', otherGuestLoad } satisfies ClusterModel
  const { predictions } = predictNodeLoss(basicModel, { node, kind: 'migrate' })

  const receivers = openNodesOf(model).filter(({ name }) => name !== node && !avoid.includes(name))
  const freeMemory = new Map(receivers.map((receiver) => [receiver.name, freeMemoryOf(receiver)]))
  const context: DrainContext = { facts, node, mayCopyDisks: copies, freeMemory }

  const drain: Drain = { moves: [], stays: [] }
  const guests = model.guests.filter((guest) => guest.node === node && (only === undefined || guest.sid === only))
  for (const guest of guests) {
    const prediction = predictions.find(({ sid }) => sid === guest.sid)
    const { target, why } = chooseTarget(context, guest, prediction)

    if (target === undefined) {
      drain.stays.push({ sid: guest.sid, name: guest.name, ...explainStay(context, guest, why) })
    } else {
      drain.moves.push(planMove(context, guest, target))
      if (guest.running) freeMemory.set(target, freeMemory.get(target)! - guest.memory)
    }
  }
  return { ...drain, moves: flagBounces(model, drain.moves) }
}

function chooseTarget(context: DrainContext, guest: ModelGuest, prediction: Prediction | undefined): TargetChoice {
  const { facts, freeMemory } = context
  const candidates = [...freeMemory.keys()].filter((target) => listObstacles(context, guest, target).length === 0)

  const managed = findManagedGuest(facts.model, guest.sid)
  if (managed) return chooseByHa(facts.model, managed, candidates, prediction)

  const target = findNodeWithMostFreeMemory(guest, candidates, freeMemory)
  // A ZFS cache of unknown size counts as used memory, so a node may have more room than it seems.
  const mayCacheHideRoom = candidates.some((candidate) => facts.snapshot.zfsCaches.get(candidate) === 'unknown')
  return target === undefined && mayCacheHideRoom ? { why: 'zfs-cache' } : { target }
}

/** Chooses the target of an HA guest from `candidates`. Prefers the node that HA is predicted to pick. */
function chooseByHa(
  model: ClusterModel,
  { sid, state, node, protection }: ManagedGuest,
  candidates: readonly string[],
  prediction: Prediction | undefined,
): TargetChoice {
  if (state === 'error') return { why: 'error' }
  if (model.disarmed) return { why: 'disarmed' }
  if (state === 'freeze') return { why: 'frozen' }
  if (protection?.verdict === 'unknown') return { why: 'ha-unknown' }
  // The HA manager hasn't picked up the guest yet.
  if (node === undefined) return { why: 'not-taken' }
  // The HA manager, or the HA service on the guest's node (the LRM), isn't working.
  if (hasGap(protection, 'no-manager') || hasGap(protection, 'dead-lrm')) return { why: 'ha-down' }

  const { affinities } = model
  const { managedBySid, haLoadByNode } = indexModel(model)
  const listNodeOf = (otherSid: string): string[] => {
    const otherNode = managedBySid.get(otherSid)?.node
    return otherNode === undefined ? [] : [otherNode]
  }

  // HA ignores a request to migrate a guest to the node of a guest that it must be kept apart from, even a stopped one.
  const separatedNodes = listSeparatedSids(affinities, sid).flatMap(listNodeOf)
  const usableNodes = candidates.filter((candidate) => !separatedNodes.includes(candidate))
  if (prediction?.to !== undefined && usableNodes.includes(prediction.to)) return { target: prediction.to }

  // Otherwise pick the least loaded of the best usable nodes. Unlike HA's own choice, a requested migration may go to a
  // node with a lower priority.
  const bestNodes = new NodeSelector(affinities, usableNodes, listNodeOf).findBestNodes(sid)
  const [target] = bestNodes.toSorted((a, b) => (haLoadByNode.get(a) ?? 0) - (haLoadByNode.get(b) ?? 0))
  if (target !== undefined) return { target }

  const isBarredByRule = candidates.length > 0 && allowedNodes(affinities, sid, candidates).length === 0
  return isBarredByRule ? { why: 'rule' } : {}
}

const bytesPerGib = 1024 ** 3

/**
 * Returns the candidate with the most free memory, or `undefined` if there is none or the running guest doesn't fit on
 * it. Compares whole GiB, because memory usage changes every second and the user has to confirm this choice.
 */
function findNodeWithMostFreeMemory(
  guest: ModelGuest,
  candidates: readonly string[],
  freeMemory: Map<string, number>,
): string | undefined {
  const freeGib = (node: string) => Math.floor(freeMemory.get(node)! / bytesPerGib)
  const [target] = candidates.toSorted((a, b) => freeGib(b) - freeGib(a) || a.localeCompare(b))
  if (target === undefined) return undefined

  const lacksMemory = guest.running && freeMemory.get(target)! < guest.memory
  return lacksMemory ? undefined : target
}

function planMove({ facts }: DrainContext, { sid, name, running }: ModelGuest, target: string): Move {
  const localDisks = localDisksOf(facts.snapshot, vmidOfSid(sid)).length > 0
  const ha = findManagedGuest(facts.model, sid) !== undefined
  return { sid, name, target, ha, running, localDisks, bounces: false }
}

/**
 * Sets `bounces` on the moves that HA would undo. Treats stopped guests as started, since someone may start them later.
 */
function flagBounces(model: ClusterModel, moves: readonly Move[]): Move[] {
  const targetBySid = new Map(moves.filter(({ ha }) => ha).map(({ sid, target }) => [sid, target]))
  const managed = model.managed.map((guest) => {
    const node = targetBySid.get(guest.sid)
    return node === undefined ? guest : { ...guest, node, wanted: 'started' }
  })

  const leavingSids = new Set(predictMoves({ ...model, managed }, [...targetBySid.keys()]).map(({ sid }) => sid))
  return moves.map((move) => ({ ...move, bounces: leavingSids.has(move.sid) }))
}

/** Returns the most useful explanation of why no target was found for a guest. */
function explainStay(
  context: DrainContext,
  guest: ModelGuest,
  knownReason: StayingGuest['why'] | undefined,
): Pick<StayingGuest, 'why' | 'key'> {
  // If only the lack of a suitable node keeps the guest here, check whether a node in maintenance mode would do.
  const wouldHaMove = knownReason === undefined || knownReason === 'rule'
  if (wouldHaMove && fitsNodeInMaintenance(context, guest)) return { why: 'others-in-maintenance', key: '' }
  if (knownReason) return { why: knownReason, key: '' }

  // Only report a local disk as the reason if copying it would make the move possible.
  const obstaclesByTarget = [...context.freeMemory.keys()].map((target) => listObstacles(context, guest, target))
  const onlyLocalDisks = obstaclesByTarget.find((obstacles) => obstacles.every(({ why }) => why === 'local-disk'))
  const obstacle = onlyLocalDisks?.[0] ?? obstaclesByTarget.flat().find(({ why }) => why !== 'local-disk')
  return { why: obstacle?.why ?? 'no-node', key: obstacle?.key ?? '' }
}

/** Returns whether the guest could move to another node if that node weren't in maintenance mode. */
function fitsNodeInMaintenance(context: DrainContext, guest: ModelGuest): boolean {
  const { model } = context.facts
  const maintenanceNodes = listMaintenanceNodes(model).filter((name) => name !== context.node)

  const isManaged = findManagedGuest(model, guest.sid) !== undefined
  const targets = isManaged ? allowedNodes(model.affinities, guest.sid, maintenanceNodes) : maintenanceNodes
  return targets.some((target) => listObstacles(context, guest, target).length === 0)
}

function listObstacles({ facts, mayCopyDisks }: DrainContext, guest: ModelGuest, target: string) {
  return findObstacles(facts.snapshot, guest, target, { isAllowed: mayCopyDisks })
}

/**
 * Returns the guest's HA entry, if any. A guest whose requested state is `ignored` has none here, as HA doesn't move
 * it.
 */
function findManagedGuest(model: ClusterModel, sid: string): ManagedGuest | undefined {
  return model.managed.find((managed) => managed.sid === sid && managed.wanted !== 'ignored')
}

/**
 * Returns the mark that we add to a guest's HA comment when disabling its failback, so that `node undrain` can find it.
 */
const formatDrainMark = (node: string): string => `[quorum: failback off while ${node} is drained]`

/** Returns whether an HA comment has the drain mark of any node. */
export const hasDrainMark = (comment = ''): boolean => comment.includes('[quorum: failback off while ')

export function addDrainMark(comment: string | undefined, node: string): string {
  return comment ? `${comment} ${formatDrainMark(node)}` : formatDrainMark(node)
}

/** Returns the comment without this node's drain mark, or `undefined` if the comment doesn't have that mark. */
export function removeDrainMark(comment: string | undefined, node: string): string | undefined {
  if (!comment?.includes(formatDrainMark(node))) return undefined
  return comment.replace(formatDrainMark(node), '').trim()
}
