/**
 * Predicts what HA does with the guests of a node that fails or is shut down. This is the single prediction behind
 * `impact`, drills, incidents, `why`, `down`, `node recover`, drains, `capacity`, `health` and previews of HA changes.
 *
 * It simulates the HA manager (`manager.ts`) through the loss of the node and its return, and `predict-guest.ts` turns
 * the result into an outcome for each guest. Callers differ only in the model that they pass. After a real failure, for
 * example, a guest's configuration can no longer be read, and without it the outcome is `unknown`.
 */
import { findUnfamiliarRule } from '../affinity.ts'
import { type ClusterModel, listMaintenanceNodes, openNodesOf } from '../cluster-model.ts'
import type { LossKind, Prediction } from './impact.ts'
import { listScorings, ManagerSimulation, type Scoring } from './manager.ts'
import { mergeMigrationCases, mergeVersions } from './merge-predictions.ts'
import { listMigrationCases, type PendingMigration } from './migration-cases.ts'
import { indexModel } from './model-index.ts'
import type { NodeFailure, ShutdownAction } from './node-failure.ts'
import { predictGuest } from './predict-guest.ts'
import type { QuorumOutcome } from './quorum-outcome.ts'

interface Loss {
  node: string
  kind: LossKind
  /** Whether the other nodes have quorum without this one. */
  quorum: QuorumOutcome
}

/** Returns a prediction for each guest of the node, sorted by HA ID. The node may already be offline. */
export function predictGuests(model: ClusterModel, loss: Loss): Prediction[] {
  const guests = indexModel(model).guestsByNode.get(loss.node) ?? []

  // A guest whose rule has settings that we don't recognize may end up on any node. Its load then makes the targets of
  // the other guests unpredictable too. So does the load of more migrations than we can try in every combination.
  const { cases, isComplete } = listMigrationCases(model, loss.node)
  const hasUnfamiliarRule = guests.some(({ sid }) => findUnfamiliarRule(model.affinities, sid))
  const scorings: Scoring[] = hasUnfamiliarRule || !isComplete ? ['unpredictable'] : listScorings(model)

  // There are two scorings if we don't know the HA version, and several cases while HA is migrating a guest.
  const failuresByScoring = scorings.map((scoring) =>
    cases.map((migrations) => simulateLoss(model, loss, scoring, migrations)),
  )
  return guests.map((guest) => {
    const predictInAll = (failures: readonly NodeFailure[]): Prediction =>
      failures.map((failure) => predictGuest(model, guest, failure)).reduce(mergeMigrationCases)
    return failuresByScoring.map(predictInAll).reduce(mergeVersions)
  })
}

/** Simulates three phases: the recovery of nodes that are already offline, the loss of this node, and its return. */
function simulateLoss(
  model: ClusterModel,
  loss: Loss,
  scoring: Scoring,
  migrations: readonly PendingMigration[],
): NodeFailure {
  const { node } = loss
  const isInMaintenance = listMaintenanceNodes(model).includes(node)
  const action = decideShutdownAction(loss.kind, { policy: model.policy, isInMaintenance })
  const online = openNodesOf(model)
    .map(({ name }) => name)
    .filter((name) => name !== node)
  const maintenanceNodes = listMaintenanceNodes(model)
  const otherMaintenanceNodes = maintenanceNodes.filter((name) => name !== node)
  const earlierFailures = model.nodes.filter((other) => !other.online && other.name !== node).map(({ name }) => name)

  const { guestsByNode } = indexModel(model)
  const guests = [node, ...earlierFailures].flatMap((name) => guestsByNode.get(name) ?? [])
  const sids = [...guests, ...migrations].map(({ sid }) => sid)
  const manager = new ManagerSimulation(model, sids, scoring)
  manager.resumeMigrations(migrations, online)

  if (earlierFailures.length > 0) {
    for (const name of earlierFailures) manager.fence(name)
    manager.settle(online, otherMaintenanceNodes)
  }

  if (action === 'recover') manager.fence(node)
  manager.settle(online, action === 'migrate' ? [...otherMaintenanceNodes, node] : otherMaintenanceNodes)
  const afterLoss = manager.listServices()

  // Maintenance mode persists across a reboot, so no guest returns to a node that is in it.
  if (!maintenanceNodes.includes(node)) manager.settle([...online, node], otherMaintenanceNodes)
  const afterReturn = manager.listServices()

  return { ...loss, action, scoring, online, maintenanceNodes: otherMaintenanceNodes, afterLoss, afterReturn }
}

/**
 * Returns what HA does with the node's guests. A planned shutdown follows the cluster's shutdown policy, except that a
 * node in maintenance mode always has its guests migrated.
 */
export function decideShutdownAction(
  kind: LossKind,
  { policy, isInMaintenance }: { policy: ClusterModel['policy']; isInMaintenance: boolean },
): ShutdownAction {
  if (kind === 'power' || kind === 'network') return 'recover'

  if (kind === 'migrate' || policy === 'migrate' || isInMaintenance) return 'migrate'
  // `freeze` leaves the guests until the node is back. Proxmox's default, `conditional`, only does that for a reboot.
  if (policy === 'freeze') return 'freeze'
  return kind === 'reboot' && policy === 'conditional' ? 'freeze' : 'recover'
}
