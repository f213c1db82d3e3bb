/**
 * Plans how guests return to a node after it was drained, that is, emptied for maintenance.
 *
 * Each guest that the drain moved is migrated back, stays with a reason, or is left to high availability (HA). The last
 * case is failback: HA itself moves a guest to the node that its rule prefers, so a migration of ours would be a second
 * one. Such a guest is not listed, but its memory counts against the node.
 *
 * A drain can last for days and Proxmox reuses VMIDs, so callers first drop the guests that were replaced meanwhile.
 */
import { listUpNodes } from '../../../core/evidence/node-liveness.ts'
import { findReplacedGuests } from '../../../core/guests/guest-identity.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import { freeMemoryOf } from '../../guests/free-memory.ts'
import { vmidOfSid } from '../../guests/ha-state.ts'
import { allowedNodes, listSeparatedSids, preferredNodes } from '../affinity.ts'
import { type ClusterModel, type ModelGuest, openNodesOf } from '../cluster-model.ts'
import { findObstacles, localDisksOf, type MigrationFacts } from '../migration.ts'
import { predictMoves } from '../prediction/settle.ts'
import type { StayingGuest } from './drain.ts'
import type { MoveFromNode } from './planned-move.ts'

/** The HA ids of guests that were moved off a node, without those whose VMID is another guest by now. */
export async function findUnreplacedGuests(
  proxmox: Proxmox,
  guests: readonly { sid: string; seenAtSeconds: number }[],
): Promise<string[]> {
  const sids: string[] = []
  for (const atSeconds of new Set(guests.map(({ seenAtSeconds }) => seenAtSeconds))) {
    const seenSids = guests.filter(({ seenAtSeconds }) => seenAtSeconds === atSeconds).map(({ sid }) => sid)
    const replacedVmids = new Set(await findReplacedGuests(proxmox, { vmids: seenSids.map(vmidOfSid), atSeconds }))
    sids.push(...seenSids.filter((sid) => !replacedVmids.has(vmidOfSid(sid))))
  }
  return sids
}

interface ReturnOrder {
  node: string
  /** The guests that the drain has moved. */
  sids: readonly string[]
  /** The guests whose failback is enabled again. */
  failbackSids: readonly string[]
}

/** Plans the way back to a drained node. Guests that HA fails back by itself are in neither list. */
export function planReturn(
  facts: MigrationFacts,
  { node, sids, failbackSids }: ReturnOrder,
): { moves: MoveFromNode[]; stays: StayingGuest[] } {
  const { model } = facts
  const openNodes = openNodesOf(model).map(({ name }) => name)
  const drainedNode = model.nodes.find(({ name }) => name === node)
  const closedReason =
    drainedNode?.intake === 'maintenance' || drainedNode?.intake === 'not-ready' ? drainedNode.intake : undefined
  // A node that has just booted has not reported its memory yet.
  let freeBytes = drainedNode?.maxMemory ? freeMemoryOf(drainedNode) : Number.POSITIVE_INFINITY

  const isOnNode = (sid: string): boolean => model.managed.some((other) => other.sid === sid && other.node === node)
  const awayGuests = model.guests.filter((guest) => sids.includes(guest.sid) && guest.node !== node)
  const failingBackSids = listFailingBack(model, sids, failbackSids)
  const moves: MoveFromNode[] = []
  const stays: StayingGuest[] = []
  for (const guest of awayGuests) {
    const { sid, name, running } = guest
    const managed = model.managed.find((resource) => resource.sid === sid && resource.wanted !== 'ignored')
    const hasFailback = managed?.wanted === 'started' && (managed.failback || failbackSids.includes(sid))
    const acceptableNodes = (hasFailback ? preferredNodes : allowedNodes)(model.affinities, sid, openNodes)

    const [obstacle] = findObstacles(facts, guest, node, { isAllowed: true })
    const why = closedReason ?? findReasonToStay(model, guest) ?? obstacle?.why
    const isMisplaced = hasFailback && !acceptableNodes.includes(guest.node)

    if (why) {
      stays.push({ sid, name, why, key: obstacle?.key ?? '' })
    } else if (managed && !acceptableNodes.includes(node)) {
      stays.push({ sid, name, why: 'prefers-other', key: '' })
    } else if (failingBackSids.includes(sid)) {
      freeBytes -= guest.memory
    } else if (isMisplaced && listSeparatedSids(model.affinities, sid).some(isOnNode)) {
      stays.push({ sid, name, why: 'apart', key: '' })
    } else if (running && guest.memory > freeBytes) {
      stays.push({ sid, name, why: 'memory', key: '' })
    } else {
      if (running) freeBytes -= guest.memory
      const localDisks = localDisksOf(facts.snapshot, vmidOfSid(sid)).length > 0
      moves.push({ sid, name, source: guest.node, target: node, ha: managed !== undefined, running, localDisks })
    }
  }
  return { moves, stays }
}

/** Lists those of the guests that HA moves by itself once the failback of `failbackSids` is enabled again. */
function listFailingBack(model: ClusterModel, sids: readonly string[], failbackSids: readonly string[]): string[] {
  const managed = model.managed.map((guest) =>
    failbackSids.includes(guest.sid) ? { ...guest, failback: true } : guest,
  )
  return predictMoves({ ...model, managed }, sids).map(({ sid }) => sid)
}

function findReasonToStay(model: ClusterModel, guest: ModelGuest): StayingGuest['why'] | undefined {
  if (!listUpNodes(model.nodes).includes(guest.node)) return 'node-offline'

  const managed = model.managed.find(({ sid, wanted }) => sid === guest.sid && wanted !== 'ignored')
  if (managed?.state === 'error') return 'error'
  if (managed && model.disarmed) return 'disarmed'
  return managed?.state === 'freeze' ? 'frozen' : undefined
}
