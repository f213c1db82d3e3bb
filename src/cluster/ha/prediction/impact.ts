/**
 * Predicts what the failure or shutdown of one node would do to the cluster's quorum, its guests and the memory of the
 * other nodes. It works on an in-memory model of the cluster and makes no requests.
 *
 * High availability (HA) restarts the guests that it manages on other nodes, provided that those nodes keep quorum. The
 * HA manager places the guests one at a time, and each adds load to its new node. So three guests of pve1 may be
 * predicted to end up on pve2, pve3 and pve2. That part of the prediction is in `predict-guests.ts`.
 */
import type { Reason } from '../../../core/observed.ts'
import type { HaObstacle } from '../../guests/site-advice.ts'
import { computeQuorum, type Quorum, quorumWithout } from '../../hosts/quorum.ts'
import { type ClusterModel, votersOf } from '../cluster-model.ts'
import type { Obstacle } from '../obstacles/obstacle.ts'
import { type RecoveryTime, recoveryTime } from './forecast.ts'
import { indexModel } from './model-index.ts'
import { predictGuests } from './predict-guests.ts'
import { predictQuorum } from './quorum-outcome.ts'
import type { impactEn } from './texts.ts'

/**
 * The ways a node can fail or be shut down. `migrate` is a shutdown during which HA migrates the guests away. After a
 * `network` cut, the node resets itself and is fenced, as after a `power` loss.
 */
export const lossKinds = ['shutdown', 'migrate', 'reboot', 'power', 'network'] as const
export type LossKind = (typeof lossKinds)[number]

/** The failures that a drill (a deliberate test) can cause: taking a node offline, or cutting it off from a storage. */
export const drillKinds = [...lossKinds, 'storage'] as const
export type DrillKind = (typeof drillKinds)[number]

/** What happens to a guest when its node fails or its storage is lost. */
export type PredictedOutcome =
  | 'moves' // It fails, and HA starts it on another node.
  | 'migrates' // It is migrated live.
  | 'relocates' // It is stopped, and started on another node.
  | 'waits' // It is down until its node is back.
  | 'down' // It is down until a person acts.
  | 'off' // It was stopped before.
  | 'stalls' // It is blocked until the storage is back.
  | 'stays' // It is not affected by the lost storage.
  | 'unknown' // Its configuration, or something that it depends on, could not be read.

/** The reason for an outcome, as the key of the sentence that explains it. */
export type PredictionCode = keyof typeof impactEn.predictions

/** What is predicted to happen to one guest, and why. */
export interface Prediction {
  sid: string
  name: string
  from: string
  outcome: PredictedOutcome
  /** The node on which the guest runs afterwards. */
  to?: string
  /**
   * Set instead of `to` if HA's choice depends on the load, the HA version or another guest's migration. The guest ends
   * up on one of these nodes.
   */
  possibleTargets?: string[]
  /** The node to which HA later moves the guest back (failback). */
  home?: string
  /** What could make the live migration to `home` fail. */
  failbackRisk?: keyof typeof impactEn.failbackRisks
  /** Set if Quorum itself runs in this guest and HA doesn't manage it. */
  isOwnWithoutHa?: true
  /** For a guest that HA doesn't manage, the reason why `ha add` wouldn't protect it. */
  haObstacle?: HaObstacle
  code: PredictionCode
  /** The values for the placeholders in the sentence that `code` selects. */
  values: Record<string, string | number>
  /** Why the outcome is unknown. */
  reason?: Reason
  /** Set if the shutdown wouldn't finish, because HA would try to migrate the guest first and find no node. */
  blocksShutdown?: true
  /** What prevents the migration, for the codes `cannot-migrate` and `may-not-migrate`. */
  obstacle?: Obstacle['why']
  /** Set if the target node may not have enough memory for the guest. */
  tight?: true
  /** Set if the recovery depends on a QDevice vote that we couldn't read. */
  needsQdevice?: true
  /** Set if the guest would start from a replica, losing whatever was written since the last sync. */
  replica?: 'synced' | 'stale'
}

export interface Impact {
  node: string
  kind: DrillKind
  storage?: string
  /** The cluster's votes now (`before`) and after the loss (`after`). */
  before: Quorum
  after: Quorum
  /** The node that currently runs the HA manager, if any. */
  manager?: string
  /** Whether `node` runs the HA manager. If so, another node must take over after a failure, which adds a minute. */
  isMaster: boolean
  predictions: Prediction[]
  /** The used memory of each remaining node before and after the loss, and its total, in bytes. */
  memory: { node: string; before: number; after: number; max: number }[]
  /** The expected downtime of the recovered guests, in seconds. */
  down: RecoveryTime
}

/** The impact of losing a whole node, as opposed to one of its storages. */
export type NodeImpact = Impact & { kind: LossKind }

/**
 * Predicts what a node's failure or shutdown means for votes, guests and memory. Simulates the HA manager's decisions
 * for the cluster as it is now, so a real failure at a later time may turn out differently.
 */
export function predictNodeLoss(model: ClusterModel, loss: { node: string; kind: LossKind }): NodeImpact {
  const { node, kind } = loss
  const voters = votersOf(model)
  const manager = model.nodes.find(({ name, online }) => name === model.master && online)?.name
  const isMaster = manager === node
  const predictions = predictGuests(model, { node, kind, quorum: predictQuorum(node, voters) })

  const impact: NodeImpact = {
    node,
    kind,
    before: computeQuorum(voters),
    after: quorumWithout(node, voters),
    isMaster,
    predictions,
    memory: predictMemory(model, node, predictions),
    down: predictDowntime(kind, { isMaster }),
  }
  if (manager !== undefined) impact.manager = manager
  return impact
}

function predictMemory(model: ClusterModel, failedNode: string, predictions: readonly Prediction[]): Impact['memory'] {
  const { guestBySid } = indexModel(model)
  const addedBytes = new Map<string, number>()
  for (const { sid, outcome, to } of predictions) {
    if (to === undefined || outcome === 'down' || outcome === 'off') continue
    addedBytes.set(to, (addedBytes.get(to) ?? 0) + guestBySid.get(sid)!.memory)
  }

  const remainingNodes = model.nodes.filter(({ name, online }) => online && name !== failedNode)
  return remainingNodes.map(({ name, memory, maxMemory }) => {
    return { node: name, before: memory, after: memory + (addedBytes.get(name) ?? 0), max: maxMemory }
  })
}

function predictDowntime(kind: LossKind, { isMaster }: { isMaster: boolean }): RecoveryTime {
  if (kind === 'migrate') return { from: 0, to: 0 }
  if (kind === 'power' || kind === 'network') return recoveryTime(isMaster)

  // After a planned shutdown, HA doesn't have to wait for the node's lock to expire, so recovery can be sooner.
  return { from: isMaster ? 60 : 55, to: recoveryTime(isMaster).to }
}
