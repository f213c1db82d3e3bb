/**
 * Checks whether it is safe to stop a node. We only list the objections here, and each command decides which of them
 * are errors and which the user may confirm.
 *
 * Stopping a node can harm three things besides the node itself:
 *
 * - Quorum: the other nodes need a majority of the cluster's votes to start or change anything.
 * - Ceph, which needs enough copies of its data on the other nodes.
 * - High availability (HA), which needs a target node for each guest that it would move.
 */

import { hasSecondNode } from '../../core/evidence/second-node.ts'
import type { Language } from '../../core/language.ts'
import type { CallOptions } from '../../proxmox/http/call-options.ts'
import type { Guest, Proxmox, StorageOnNode } from '../../proxmox/port.ts'
import { type CephLoss, isSafeLoss, readCephLoss, readCephLosses, requireSafeLoss } from '../ceph/loss.ts'
import { storagesInUse } from '../guests/config/parse.ts'
import { type PlacementFacts, readPlacementFacts } from '../guests/prediction.ts'
import type { Voters } from '../hosts/quorum.ts'
import { findStorageFaults } from '../storage/lost-storages.ts'
import { probeStorages } from '../storage/storage-probes.ts'
import { isCephType } from '../storage/storage-types.ts'
import { type ClusterModel, modelCluster, votersOf } from './cluster-model.ts'
import { addMigrationDetails } from './obstacles/migration-details.ts'
import { hasNoTarget } from './prediction/codes.ts'
import { type LossKind, type NodeImpact, type Prediction, predictNodeLoss } from './prediction/impact.ts'
import { decideShutdownAction } from './prediction/predict-guests.ts'
import { predictQuorum } from './prediction/quorum-outcome.ts'

/**
 * A reason not to stop a node:
 *
 * - `only-node`: there is no other node, so there is no quorum or redundancy to preserve.
 * - `quorum-lost`: the other nodes have too few votes.
 * - `quorum-unknown`: the votes can't be read, or an admin lowered the expected votes to a number that the API hides.
 * - `ceph-unsafe`: Ceph would stop or have no redundancy left, or its state can't be read.
 * - `ceph-degraded`: Ceph is already short of redundancy, even if stopping this node doesn't make that worse.
 * - `ha-unsettled`: HA is recovering a guest or refusing to move one, on any node.
 * - `ha-no-target`: a guest that HA would move has no node to go to, or can't migrate.
 */
export type Objection =
  'only-node' | 'quorum-lost' | 'quorum-unknown' | 'ceph-unsafe' | 'ceph-degraded' | 'ha-unsettled' | 'ha-no-target'

interface HaService {
  sid: string
  /** The guest's state according to the HA manager. */
  state?: string | undefined
}

export interface StopFacts {
  voters: Voters
  cephLoss: CephLoss
  services: readonly HaService[]
  /** What would happen to each guest on the node. Empty if the caller migrates the guests away first. */
  predictions: readonly Prediction[]
}

export function findObjections(node: string, { voters, cephLoss, services, predictions }: StopFacts): Objection[] {
  const objections: Objection[] = []
  if (!hasSecondNode(voters.members)) {
    objections.push('only-node')
  } else {
    objections.push(...findQuorumObjections(node, voters))
    if (!isSafeLoss(cephLoss)) objections.push('ceph-unsafe')
    if (cephLoss.isDegraded) objections.push('ceph-degraded')
  }

  if (services.some(isUnsettled)) objections.push('ha-unsettled')
  if (predictions.some(hasNoWayOut)) objections.push('ha-no-target')
  return objections
}

/** Returns whether HA would find no node for the guest, or would fail to migrate it. */
export const hasNoWayOut = (prediction: Prediction): boolean =>
  hasNoTarget(prediction) || prediction.blocksShutdown === true

export function findQuorumObjections(node: string, voters: Voters): Objection[] {
  const outcome = predictQuorum(node, voters)
  if (outcome === 'kept' || !hasSecondNode(voters.members)) return []
  return [outcome === 'lost' ? 'quorum-lost' : 'quorum-unknown']
}

/** Returns whether HA won't move the guest (`error`, `freeze`) or is still finding it a node (`fence`, `recovery`). */
export const isUnsettled = ({ state = '' }: HaService): boolean =>
  ['error', 'freeze', 'fence', 'recovery'].includes(state)

/** The predicted effects of stopping a node, and the objections to doing so. */
export interface NodeStop {
  impact: NodeImpact
  cephLoss: CephLoss
  objections: Objection[]
}

export function judgeStop(model: ClusterModel, cephLoss: CephLoss, loss: { node: string; kind: LossKind }): NodeStop {
  const impact = predictNodeLoss(model, loss)
  const facts = { voters: votersOf(model), cephLoss, services: model.managed, predictions: impact.predictions }
  return { impact, cephLoss, objections: findObjections(loss.node, facts) }
}

/**
 * Fetches the facts needed to predict the loss of a node, or of its connection to a storage.
 *
 * Quorum's background watcher takes a minute to confirm that a storage is lost, so we also ask the nodes directly about
 * the shared storages that the guests use. Ceph is skipped, because it has its own checks.
 */
export async function readLossFacts(
  proxmox: Proxmox,
  loss: { node: string; kind: LossKind | 'storage'; storage?: string | undefined },
  signal: AbortSignal,
): Promise<PlacementFacts> {
  const facts = await readPlacementFacts(proxmox, (guest) => guest.node === loss.node, signal)
  const drives = [...facts.configs.values()].flatMap((config) => storagesInUse(config))
  const usedNames = new Set(drives.map(({ storage }) => storage))
  const isNeeded = (row: StorageOnNode): boolean =>
    row.storage === loss.storage || (row.shared && !isCephType(row) && usedNames.has(row.storage))

  const { storages } = await probeStorages(proxmox, facts.ha, isNeeded, { signal, wait: 'long' })
  const ha = { ...facts.ha, storages }
  const probed = { ...facts, ha, storageFaults: findStorageFaults(ha) }
  return loss.kind === 'storage' ? probed : addShutdownDetails(proxmox, probed, loss.kind, signal)
}

export async function readNodeStop(
  proxmox: Proxmox,
  loss: { node: string; kind: LossKind },
  signal: AbortSignal,
): Promise<NodeStop & { snapshot: PlacementFacts }> {
  const [snapshot, cephLoss] = await Promise.all([
    readLossFacts(proxmox, loss, signal),
    readCephLoss(proxmox, { node: loss.node }, { signal }),
  ])
  return { snapshot, ...judgeStop(modelCluster(snapshot), cephLoss, loss) }
}

/**
 * Evaluates the stop of each node separately, from a single read of the cluster and Ceph. The outcome is unknown for
 * guests whose configuration `needsConfig` doesn't ask for.
 */
export async function readEachNodeStop(
  proxmox: Proxmox,
  { nodes, kind }: { nodes: readonly string[]; kind: LossKind },
  needsConfig: (guest: Guest) => boolean,
  signal: AbortSignal,
): Promise<{ stops: NodeStop[]; snapshot: PlacementFacts }> {
  const targets = nodes.map((node) => ({ node }))
  const [facts, cephLosses] = await Promise.all([
    readPlacementFacts(proxmox, needsConfig, signal),
    readCephLosses(proxmox, targets, { signal }),
  ])
  const snapshot = await addShutdownDetails(proxmox, facts, kind, signal)
  const model = modelCluster(snapshot)
  return { snapshot, stops: nodes.map((node, index) => judgeStop(model, cephLosses[index]!, { node, kind })) }
}

/** Adds the migration details of the HA guests, if this way of stopping their node makes HA migrate them. */
function addShutdownDetails(
  proxmox: Proxmox,
  facts: PlacementFacts,
  kind: LossKind,
  signal: AbortSignal,
): Promise<PlacementFacts> {
  const policy = facts.options?.shutdownPolicy ?? 'conditional'
  const isMigratedByHa = ({ node, haState }: Guest): boolean => {
    const isInMaintenance = facts.ha.manager?.nodes[node] === 'maintenance'
    return haState !== undefined && decideShutdownAction(kind, { policy, isInMaintenance }) === 'migrate'
  }
  return addMigrationDetails(proxmox, facts, isMigratedByHa, signal)
}

/**
 * Checks Ceph once more right before the node is stopped, because the plan may be hours old.
 * @throws UserError `ceph-unsafe`
 */
export async function requireCephAllowsStop(
  proxmox: Proxmox,
  node: string,
  language: Language,
  options: CallOptions = {},
): Promise<void> {
  requireSafeLoss(await readCephLoss(proxmox, { node }, options), language)
}
