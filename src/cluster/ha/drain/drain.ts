/**
 * Plans a drain: the migration of all guests off a node, so that the node can be maintained. Nothing here changes the
 * cluster.
 *
 * A guest under high availability (HA) goes where HA's rules would put it. Any other guest goes to the node with the
 * most free memory. A guest that cannot move, for example because of a passed-through device, stays with its reason.
 *
 * If a rule prefers the drained node, HA would move the guest straight back ("failback"). The plan flags such a move as
 * `bounces`. The job then disables failback and notes that in the guest's HA comment, with the helpers at the end of
 * this file, so that the cluster itself records what must be enabled again.
 */
import { hasGap } from '../../../core/evidence/ha-protection.ts'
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
import { findObstacles, localDisksOf, type MigrationFacts } from '../migration.ts'
import { type Prediction, predictNodeLoss } from '../prediction/impact.ts'
import { indexModel } from '../prediction/model-index.ts'
import { predictMoves } from '../prediction/settle.ts'
import { NodeSelector } from '../selection.ts'

export interface Move {
  sid: string
  name: string
  target: string
  /** The HA manager moves it, and not a migration task. */
  ha: boolean
  running: boolean
  /** Disks on local storages are copied. */
  localDisks: boolean
  /** HA would move it back at once, so its failback must be switched off first. */
  bounces: boolean
}

export interface StayingGuest {
  sid: string
  name: string
  why: keyof Strings['hosts']['stays']
  /** The drive or device that keeps it there. */
  key: string
}

export interface Drain {
  moves: Move[]
  stays: StayingGuest[]
}

/** The node that a guest moves to, or else the reason why it stays, if that is known. */
interface TargetChoice {
  target?: string | undefined
  why?: StayingGuest['why']
}

interface DrainContext {
  facts: MigrationFacts
  node: string
  mayCopyDisks: boolean
  /** The free bytes of each node that may receive guests, less those of the moves that are planned so far. */
  freeMemory: Map<string, number>
}

/**
 * Plans to which nodes the guests of a node are moved when it is drained, and which of them must stay.
 * @param copies whether disks on local storages may be copied to the storage of the same name on the target node
 * @param only the HA id of a guest, to find a node for that one alone
 * @param avoid nodes that take no guests, because they are drained themselves
 */
export function planDrain(
  facts: MigrationFacts,
  node: string,
  { copies, only, avoid = [] }: { copies: boolean; only?: string; avoid?: readonly string[] },
): Drain {
  const { model } = facts
  // Each migration names its target, so the scheduler of the cluster has no say. `basic` spreads the guests evenly.
  const otherGuestLoad = model.otherGuestLoad === 'counted' ? 'counted' : 'ignored'
  const { predictions } = predictNodeLoss({ ...model, scheduler: 'basic', otherGuestLoad }, { node, kind: 'migrate' })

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
  const mayCacheHideRoom = candidates.some((candidate) => facts.snapshot.zfsCaches.get(candidate) === 'unknown')
  return target === undefined && mayCacheHideRoom ? { why: 'zfs-cache' } : { target }
}

/** Finds the node to which HA moves the guest, among those where it can start. */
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
  if (node === undefined) return { why: 'not-taken' }
  if (hasGap(protection, 'no-manager') || hasGap(protection, 'dead-lrm')) return { why: 'ha-down' }

  const { affinities } = model
  const { managedBySid, haLoadByNode } = indexModel(model)
  const listNodeOf = (otherSid: string): string[] => {
    const otherNode = managedBySid.get(otherSid)?.node
    return otherNode === undefined ? [] : [otherNode]
  }

  // HA drops a requested migration to the node of a guest that must be apart, even if that guest is stopped.
  const separatedNodes = listSeparatedSids(affinities, sid).flatMap(listNodeOf)
  const usableNodes = candidates.filter((candidate) => !separatedNodes.includes(candidate))
  if (prediction?.to !== undefined && usableNodes.includes(prediction.to)) return { target: prediction.to }

  // Unlike HA's own choice, a requested migration may go to a node with a lower priority.
  const bestNodes = new NodeSelector(affinities, usableNodes, listNodeOf).findBestNodes(sid)
  const [target] = bestNodes.toSorted((a, b) => (haLoadByNode.get(a) ?? 0) - (haLoadByNode.get(b) ?? 0))
  if (target !== undefined) return { target }

  const isBarredByRule = candidates.length > 0 && allowedNodes(affinities, sid, candidates).length === 0
  return isBarredByRule ? { why: 'rule' } : {}
}

const bytesPerGib = 1024 ** 3

/** Less than a GiB makes no difference, because memory in use changes every second and people confirm this choice. */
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

/** Flags the moves that HA would undo. A stopped guest counts as started, because somebody may start it meanwhile. */
function flagBounces(model: ClusterModel, moves: readonly Move[]): Move[] {
  const targetBySid = new Map(moves.filter(({ ha }) => ha).map(({ sid, target }) => [sid, target]))
  const managed = model.managed.map((guest) => {
    const node = targetBySid.get(guest.sid)
    return node === undefined ? guest : { ...guest, node, wanted: 'started' }
  })

  const leavingSids = new Set(predictMoves({ ...model, managed }, [...targetBySid.keys()]).map(({ sid }) => sid))
  return moves.map((move) => ({ ...move, bounces: leavingSids.has(move.sid) }))
}

function explainStay(
  context: DrainContext,
  guest: ModelGuest,
  knownReason: StayingGuest['why'] | undefined,
): Pick<StayingGuest, 'why' | 'key'> {
  const wouldHaMove = knownReason === undefined || knownReason === 'rule'
  if (wouldHaMove && fitsNodeInMaintenance(context, guest)) return { why: 'others-in-maintenance', key: '' }
  if (knownReason) return { why: knownReason, key: '' }

  // A local disk is the reason only if copying it would help.
  const obstaclesByTarget = [...context.freeMemory.keys()].map((target) => listObstacles(context, guest, target))
  const onlyLocalDisks = obstaclesByTarget.find((obstacles) => obstacles.every(({ why }) => why === 'local-disk'))
  const obstacle = onlyLocalDisks?.[0] ?? obstaclesByTarget.flat().find(({ why }) => why !== 'local-disk')
  return { why: obstacle?.why ?? 'no-node', key: obstacle?.key ?? '' }
}

function fitsNodeInMaintenance(context: DrainContext, guest: ModelGuest): boolean {
  const { model } = context.facts
  const maintenanceNodes = listMaintenanceNodes(model).filter((name) => name !== context.node)

  const isManaged = findManagedGuest(model, guest.sid) !== undefined
  const targets = isManaged ? allowedNodes(model.affinities, guest.sid, maintenanceNodes) : maintenanceNodes
  return targets.some((target) => listObstacles(context, guest, target).length === 0)
}

function listObstacles({ facts, mayCopyDisks }: DrainContext, guest: ModelGuest, target: string) {
  return findObstacles(facts, guest, target, { isAllowed: mayCopyDisks })
}

/** HA does not move a guest whose requested state is `ignored`, so that one counts as not managed. */
function findManagedGuest(model: ClusterModel, sid: string): ManagedGuest | undefined {
  return model.managed.find((managed) => managed.sid === sid && managed.wanted !== 'ignored')
}

/** This is added to the HA comment of a guest whose failback was switched off, so that `undrain` finds it in the cluster. */
const formatDrainMark = (node: string): string => `[quorum: failback off while ${node} is drained]`

/** Whether the drain of any node has disabled the failback that this comment belongs to. */
export const hasDrainMark = (comment = ''): boolean => comment.includes('[quorum: failback off while ')

export function addDrainMark(comment: string | undefined, node: string): string {
  return comment ? `${comment} ${formatDrainMark(node)}` : formatDrainMark(node)
}

/** Returns the comment without the mark of this node's drain, if it has that mark. */
export function removeDrainMark(comment: string | undefined, node: string): string | undefined {
  if (!comment?.includes(formatDrainMark(node))) return undefined
  return comment.replace(formatDrainMark(node), '').trim()
}
