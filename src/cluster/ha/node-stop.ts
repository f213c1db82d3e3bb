/**
 * Decides whether a node may be stopped. It only lists the objections; each command decides which of them it refuses
 * and which it lets a person confirm.
 *
 * Three things can suffer beyond the node itself. The other nodes need quorum, a majority of the cluster's votes, to
 * start or change anything. Ceph, the storage that spans the nodes, needs enough copies of its data. And high
 * availability (HA) needs a node for each guest that it would move.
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
import { hasNoTarget } from './prediction/codes.ts'
import { type LossKind, type NodeImpact, type Prediction, predictNodeLoss } from './prediction/impact.ts'
import { predictQuorum } from './prediction/quorum-outcome.ts'

/**
 * - `only-node`: there is no other node, so there is no quorum or redundancy to keep.
 * - `quorum-lost`: the other nodes have too few votes.
 * - `quorum-unknown`: the votes cannot be read, or the expected ones were lowered by hand to a number that the API does not show.
 * - `ceph-unsafe`: Ceph would stop or have no redundancy left, or cannot be read.
 * - `ceph-degraded`: Ceph lacks redundancy already, even if this node makes that no worse.
 * - `ha-unsettled`: HA has a guest, on any node, that it is recovering or will not move.
 * - `ha-no-target`: no node may receive a guest that HA would move.
 */
export type Objection =
  | 'only-node'
  | 'quorum-lost'
  | 'quorum-unknown'
  | 'ceph-unsafe'
  | 'ceph-degraded'
  | 'ha-unsettled'
  | 'ha-no-target'

interface HaService {
  sid: string
  /** The HA manager's state of the guest. */
  state?: string | undefined
}

export interface StopFacts {
  voters: Voters
  cephLoss: CephLoss
  services: readonly HaService[]
  /** What happens to each guest on the node. It is empty if the caller migrates them first. */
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
  if (predictions.some(hasNoTarget)) objections.push('ha-no-target')
  return objections
}

export function findQuorumObjections(node: string, voters: Voters): Objection[] {
  const outcome = predictQuorum(node, voters)
  if (outcome === 'kept' || !hasSecondNode(voters.members)) return []
  return [outcome === 'lost' ? 'quorum-lost' : 'quorum-unknown']
}

/** HA moves no guest in `error` or `freeze`, and is still looking for a node for one in `fence` or `recovery`. */
export const isUnsettled = ({ state = '' }: HaService): boolean =>
  ['error', 'freeze', 'fence', 'recovery'].includes(state)

/** What it means if a node stops, and what speaks against it. */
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
 * The facts for the loss of a node, or of its way to a storage. The watcher needs a minute to confirm that a storage is
 * lost, so the nodes are asked about those that the guests need. Ceph has checks of its own.
 */
export async function readLossFacts(
  proxmox: Proxmox,
  loss: { node: string; storage?: string | undefined },
  signal: AbortSignal,
): Promise<PlacementFacts> {
  const facts = await readPlacementFacts(proxmox, (guest) => guest.node === loss.node, signal)
  const drives = [...facts.configs.values()].flatMap((config) => storagesInUse(config))
  const usedNames = new Set(drives.map(({ storage }) => storage))
  const isNeeded = (row: StorageOnNode): boolean =>
    row.storage === loss.storage || (row.shared && !isCephType(row) && usedNames.has(row.storage))

  const { storages } = await probeStorages(proxmox, facts.ha, isNeeded, { signal, wait: 'long' })
  const ha = { ...facts.ha, storages }
  return { ...facts, ha, storageFaults: findStorageFaults(ha) }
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

/** Reads the cluster and Ceph once for the loss of each of the nodes. A guest whose configuration is not read is unknown. */
export async function readEachNodeStop(
  proxmox: Proxmox,
  { nodes, kind }: { nodes: readonly string[]; kind: LossKind },
  needsConfig: (guest: Guest) => boolean,
  signal: AbortSignal,
): Promise<{ stops: NodeStop[]; snapshot: PlacementFacts }> {
  const targets = nodes.map((node) => ({ node }))
  const [snapshot, cephLosses] = await Promise.all([
    readPlacementFacts(proxmox, needsConfig, signal),
    readCephLosses(proxmox, targets, { signal }),
  ])
  const model = modelCluster(snapshot)
  return { snapshot, stops: nodes.map((node, index) => judgeStop(model, cephLosses[index]!, { node, kind })) }
}

/** The last check before the command, since a plan may be hours old. @throws UserError `ceph-unsafe` */
export async function requireCephAllowsStop(
  proxmox: Proxmox,
  node: string,
  language: Language,
  options: CallOptions = {},
): Promise<void> {
  requireSafeLoss(await readCephLoss(proxmox, { node }, options), language)
}
