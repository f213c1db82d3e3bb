import { findReplacedGuests } from '../../core/guests/guest-identity.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import { vmidOfSid } from '../guests/ha-state.ts'
import { findObstacles, localDisksOf, type MigrationFacts } from '../guests/migration.ts'
import type { DrainedNode } from '../nodes/maintenance/drains.ts'
import type { MoveFromNode } from '../nodes/maintenance/move-guests.ts'
import { allowedNodes, preferredNodes } from './affinity.ts'
import { type ClusterModel, type ModelGuest, openNodesOf } from './cluster-model.ts'
import type { Stay } from './drain.ts'

/** The HA ids of the guests that a drain has moved, without those whose VMID is another guest by now. */
export async function findDrainedGuests(proxmox: Proxmox, { guests }: DrainedNode): Promise<string[]> {
  const sids: string[] = []
  for (const atSeconds of new Set(guests.map(({ seenAtSeconds }) => seenAtSeconds))) {
    const seen = guests.filter(({ seenAtSeconds }) => seenAtSeconds === atSeconds).map(({ sid }) => sid)
    const replaced = new Set(await findReplacedGuests(proxmox, { vmids: seen.map(vmidOfSid), atSeconds }))
    sids.push(...seen.filter((sid) => !replaced.has(vmidOfSid(sid))))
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
): { moves: MoveFromNode[]; stays: Stay[] } {
  const { model } = facts
  const online = openNodesOf(model).map(({ name }) => name)
  const home = model.nodes.find(({ name }) => name === node)
  const closed = home?.intake === 'maintenance' || home?.intake === 'not-ready' ? home.intake : undefined
  // A node that has just booted has not reported its memory yet.
  let freeBytes = home?.maxMemory ? home.maxMemory - home.memory : Number.POSITIVE_INFINITY
  const moves: MoveFromNode[] = []
  const stays: Stay[] = []
  for (const guest of model.guests.filter((one) => sids.includes(one.sid) && one.node !== node)) {
    const { sid, name, running } = guest
    const managed = model.managed.find((one) => one.sid === sid && one.wanted !== 'ignored')
    const hasFailback = managed?.wanted === 'started' && (managed.failback || failbackSids.includes(sid))
    const allowed = (hasFailback ? preferredNodes : allowedNodes)(model.affinities, sid, online)
    const [obstacle] = findObstacles(facts, guest, node, { isAllowed: true })
    const why = closed ?? whyNotMovable(model, guest) ?? obstacle?.why
    if (why) stays.push({ sid, name, why, key: obstacle?.key ?? '' })
    else if (managed && !allowed.includes(node)) stays.push({ sid, name, why: 'prefers-other', key: '' })
    else if (hasFailback && !allowed.includes(guest.node)) freeBytes -= guest.memory
    else if (running && guest.memory > freeBytes) stays.push({ sid, name, why: 'memory', key: '' })
    else {
      if (running) freeBytes -= guest.memory
      const localDisks = localDisksOf(facts.site, vmidOfSid(sid)).length > 0
      moves.push({ sid, name, source: guest.node, target: node, ha: managed !== undefined, running, localDisks })
    }
  }
  return { moves, stays }
}

function whyNotMovable(model: ClusterModel, guest: ModelGuest): Stay['why'] | undefined {
  if (!model.nodes.some(({ name, online }) => name === guest.node && online)) return 'node-offline'
  const managed = model.managed.find(({ sid, wanted }) => sid === guest.sid && wanted !== 'ignored')
  if (managed?.state === 'error') return 'error'
  if (managed && model.disarmed) return 'disarmed'
  return managed?.state === 'freeze' ? 'frozen' : undefined
}
