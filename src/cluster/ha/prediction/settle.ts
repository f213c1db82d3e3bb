/**
 * Predicts the migrations that HA starts automatically when its rules no longer want a guest on its current node, for
 * example after a group has been edited.
 */
import { type ClusterModel, listMaintenanceNodes, type ModelGuest, openNodesOf } from '../cluster-model.ts'
import { listScorings, ManagerSimulation, type PlayedService } from './manager.ts'
import { indexModel } from './model-index.ts'

export interface PredictedMove {
  sid: string
  from: string
  /**
   * The guest ends up on one of these nodes. There are several if HA's choice depends on the load or the HA version.
   */
  targets: string[]
}

/**
 * Simulates the HA manager until these guests, and those that rules link to them, have stopped moving. Returns one
 * result for each way in which the manager may be choosing nodes.
 */
function simulateUntilSettled(model: ClusterModel, sids: readonly string[]): Map<string, PlayedService>[] {
  const online = openNodesOf(model).map(({ name }) => name)
  const emptiedNodes = listMaintenanceNodes(model)

  return listScorings(model).map((scoring) => {
    const manager = new ManagerSimulation(model, sids, scoring)
    if (!model.disarmed) manager.settle(online, emptiedNodes)
    return manager.listServices()
  })
}

/** Returns the migrations that HA starts for these guests and those that rules link to them. Some may fail. */
export function predictMoves(model: ClusterModel, sids: readonly string[]): PredictedMove[] {
  const { managedBySid, guestBySid } = indexModel(model)
  const moves = new Map<string, PredictedMove>()

  for (const services of simulateUntilSettled(model, sids)) {
    // `target` is only set if the guest is still moving, because its migration keeps failing. Otherwise use its node.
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
 * Returns the model as it will be once HA has made the moves that its rules require. A guest with several possible
 * targets is put on the one with the fewest guests.
 */
export function settleCluster(model: ClusterModel): ClusterModel {
  const sids = model.managed.map(({ sid }) => sid)
  const services = simulateUntilSettled(model, sids)[0]!

  return {
    ...model,
    guests: model.guests.map((guest) => moveGuest(guest, services.get(guest.sid)?.node ?? guest.node)),
    managed: model.managed.map((managed) => {
      const service = services.get(managed.sid)
      if (!service) return managed

      const { node, target, maintenanceNode } = service
      return { ...managed, node, target, maintenanceNode }
    }),
  }
}

function moveGuest(guest: ModelGuest, node: string): ModelGuest {
  if (node === guest.node) return guest

  // A migration takes the local disks along, so the old node is now blocked instead of the new one.
  const startBlockers = guest.startBlockers.map((blocker) => {
    const blockedNodes = blocker.values.nodes.split(', ')
    if (blocker.code !== 'ha-local-disk' || !blockedNodes.includes(node)) return blocker

    const nodes = blockedNodes.map((name) => (name === node ? guest.node : name)).sort()
    return { ...blocker, values: { ...blocker.values, nodes: nodes.join(', ') } }
  })
  return { ...guest, node, startBlockers }
}
