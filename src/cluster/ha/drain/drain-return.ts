/**
 * Plans how guests return to a node after it was drained (emptied for maintenance).
 *
 * Each guest that the drain moved is either migrated back, stays where it is with a reason, or is left to HA failback.
 * In the last case, HA itself moves the guest to the node that its rule prefers, so we must not migrate it as well. The
 * plan omits such a guest but reserves memory for it on the node.
 *
 * A drain can last for days and Proxmox reuses VMIDs, so callers should first use `findUnreplacedGuests` to drop the
 * guests that have been replaced in the meantime.
 */
import { listUpNodes } from '../../../core/evidence/node-liveness.ts'
import { findReplacedGuests } from '../../../core/guests/guest-identity.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import { freeMemoryOf } from '../../guests/free-memory.ts'
import { vmidOfSid } from '../../guests/ha-state.ts'
import { allowedNodes, listSeparatedSids, preferredNodes } from '../affinity.ts'
import { type ClusterModel, type ModelGuest, openNodesOf } from '../cluster-model.ts'
import { localDisksOf, type MigrationFacts } from '../migration.ts'
import { findObstacles } from '../obstacles/find-obstacles.ts'
import { predictMoves } from '../prediction/settle.ts'
import type { StayingGuest } from './drain.ts'
import type { MoveFromNode } from './planned-move.ts'

/** Returns the guests' HA IDs, except for those whose VMID has been reused by another guest since `seenAtSeconds`. */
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

interface ReturnRequest {
  node: string
  /** The HA IDs of the guests that the drain moved away. */
  sids: readonly string[]
  /** The HA IDs of the guests whose failback is being re-enabled. */
  failbackSids: readonly string[]
}

/**
 * Decides which guests to migrate back to `node` and which must stay. Guests that HA fails back are in neither list.
 */
export function planReturn(
  facts: MigrationFacts,
  { node, sids, failbackSids }: ReturnRequest,
): { moves: MoveFromNode[]; stays: StayingGuest[] } {
  const { model } = facts
  const openNodes = openNodesOf(model).map(({ name }) => name)
  const drainedNode = model.nodes.find(({ name }) => name === node)
  const closedReason =
    drainedNode?.intake === 'maintenance' || drainedNode?.intake === 'not-ready' ? drainedNode.intake : undefined
  // A node that has just booted hasn't reported its memory yet, so assume that it has enough.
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
    // With failback, HA only leaves a guest on its most preferred nodes. Without it, any allowed node will do.
    const acceptableNodes = (hasFailback ? preferredNodes : allowedNodes)(model.affinities, sid, openNodes)

    const [obstacle] = findObstacles(facts.snapshot, guest, node, { isAllowed: true })
    const why = closedReason ?? findReasonToStay(model, guest) ?? obstacle?.why
    // The guest has failback enabled, but isn't on one of its preferred nodes.
    const isMisplaced = hasFailback && !acceptableNodes.includes(guest.node)

    if (why) {
      stays.push({ sid, name, why, key: obstacle?.key ?? '' })
    } else if (managed && !acceptableNodes.includes(node)) {
      stays.push({ sid, name, why: 'prefers-other', key: '' })
    } else if (failingBackSids.includes(sid)) {
      // HA moves this guest itself, so only reserve its memory.
      freeBytes -= guest.memory
    } else if (isMisplaced && listSeparatedSids(model.affinities, sid).some(isOnNode)) {
      // Its failback is blocked by a guest on `node` that it must be kept apart from.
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

/** Returns the HA IDs of the guests that HA will move automatically once failback is re-enabled for `failbackSids`. */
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
