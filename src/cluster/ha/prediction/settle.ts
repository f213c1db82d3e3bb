/**
 * Predicts the migrations that HA makes by itself because its rules no longer want a guest where it is, for example
 * after a change of a group.
 */
import { type ClusterModel, listMaintenanceNodes, type ModelGuest, openNodesOf } from '../cluster-model.ts'
import { listScorings, ManagerSimulation, type PlayedService } from './manager.ts'
import { indexModel } from './model-index.ts'

export interface PredictedMove {
  sid: string
  from: string
  /** It ends on one of these. There are several if HA's choice depends on the load or on its version. */
  targets: string[]
}

/** Plays the manager until these guests, and those that rules link to them, are where it wants them. */
function playUntilSettled(model: ClusterModel, sids: readonly string[]): Map<string, PlayedService>[] {
  const online = openNodesOf(model).map(({ name }) => name)
  const emptiedNodes = listMaintenanceNodes(model)

  return listScorings(model).map((scoring) => {
    const manager = new ManagerSimulation(model, sids, scoring)
    if (!model.disarmed) manager.settle(online, emptiedNodes)
    return manager.listServices()
  })
}

/** Returns the migrations that HA begins for these guests and those that rules link to them. Some may fail. */
export function predictMoves(model: ClusterModel, sids: readonly string[]): PredictedMove[] {
  const { managedBySid, guestBySid } = indexModel(model)
  const moves = new Map<string, PredictedMove>()

  for (const services of playUntilSettled(model, sids)) {
    for (const { sid, node, target = node, possibleNodes } of services.values()) {
      const from = managedBySid.get(sid)?.node ?? guestBySid.get(sid)?.node
      if (from === undefined || from === target) continue

      const targets = new Set([...(moves.get(sid)?.targets ?? []), ...possibleNodes, target])
      moves.set(sid, { sid, from, targets: [...targets].sort() })
    }
  }
  return [...moves.values()]
}

/**
 * Returns the model as it is once HA has made the moves that its rules demand. A guest with several possible targets
 * is put on the one with the fewest guests.
 */
export function settleCluster(model: ClusterModel): ClusterModel {
  const sids = model.managed.map(({ sid }) => sid)
  const services = playUntilSettled(model, sids)[0]!

  return {
    ...model,
    guests: model.guests.map((guest) => moveGuest(guest, services.get(guest.sid)?.node ?? guest.node)),
    managed: model.managed.map((managed) => {
      const service = services.get(managed.sid)
      return service ? { ...managed, node: service.node, maintenanceNode: service.maintenanceNode } : managed
    }),
  }
}

function moveGuest(guest: ModelGuest, node: string): ModelGuest {
  if (node === guest.node) return guest

  // A migration takes the local disks along, so they are then missing on the node that the guest has left.
  const startBlockers = guest.startBlockers.map((blocker) => {
    const blockedNodes = blocker.values.nodes.split(', ')
    if (blocker.code !== 'ha-local-disk' || !blockedNodes.includes(node)) return blocker

    const nodes = blockedNodes.map((name) => (name === node ? guest.node : name)).sort()
    return { ...blocker, values: { ...blocker.values, nodes: nodes.join(', ') } }
  })
  return { ...guest, node, startBlockers }
}
