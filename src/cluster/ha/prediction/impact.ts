/**
 * Predicts what the failure or shutdown of one node would do to the cluster's votes, its guests and the memory of the
 * other nodes. It works on a model of the cluster and sends no request.
 *
 * Proxmox's high availability (HA) restarts the guests that it manages on other nodes, provided that those keep quorum:
 * a majority of the votes. Its manager places the guests one after the other, and each adds load to its new node. So
 * three guests of pve1 may be predicted on pve2, pve3 and pve2. predict-guests.ts makes that part of the prediction.
 */
import type { Reason } from '../../../core/observed.ts'
import type { HaObstacle } from '../../guests/site-advice.ts'
import { computeQuorum, type Quorum, quorumWithout } from '../../hosts/quorum.ts'
import { type ClusterModel, votersOf } from '../cluster-model.ts'
import { type OutlookGuest, type RecoveryTime, recoveryTime } from './forecast.ts'
import { indexModel } from './model-index.ts'
import { predictGuests } from './predict-guests.ts'
import { predictQuorum } from './quorum-outcome.ts'
import { toRecovery } from './recovery.ts'
import type { impactEn } from './texts.ts'

/** How a node fails or is shut down. After a network cut the node resets itself and is fenced, as after a power loss. */
export const lossKinds = ['shutdown', 'migrate', 'reboot', 'power', 'network'] as const
export type LossKind = (typeof lossKinds)[number]

/** What a drill can do: take a node offline, or a storage away from it. */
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

/** The reason for an outcome, as the key of its text. */
export type PredictionCode = keyof typeof impactEn.predictions

export interface Prediction {
  sid: string
  name: string
  from: string
  outcome: PredictedOutcome
  /** The node on which it runs afterwards. */
  to?: string
  /** Instead of `to` if HA's choice depends on the load or on its version: it is one of these. */
  possibleTargets?: string[]
  /** The node to which HA moves it back later (failback). */
  home?: string
  /** What can make the live migration to `home` fail. */
  failbackRisk?: keyof typeof impactEn.failbackRisks
  /** `values.rule` is a group, as before Proxmox VE 9. */
  isByGroup?: true
  /** Quorum itself runs in it, and HA does not manage it. */
  isOwnWithoutHa?: true
  /** Why `ha add` would not protect this guest, which HA does not manage. */
  haObstacle?: HaObstacle
  code: PredictionCode
  values: Record<string, string | number>
  /** Why the outcome is unknown. */
  reason?: Reason
  /** HA would migrate it first and finds no node, so the shutdown does not finish. */
  blocksShutdown?: true
  /** The node may not have the memory for it. */
  tight?: true
  /** It is recovered only with a vote of the QDevice that could not be read. */
  needsQdevice?: true
  /** It starts from a replica, so it loses what was written since the last sync. */
  replica?: 'synced' | 'stale'
}

export interface Impact {
  node: string
  kind: DrillKind
  storage?: string
  before: Quorum
  after: Quorum
  /** The node with the HA manager, if there is one now. */
  manager?: string
  /** The HA manager runs on this node, so after a failure another node must take over first: one minute more. */
  isMaster: boolean
  predictions: Prediction[]
  /** Bytes, for each remaining node. */
  memory: { node: string; before: number; after: number; max: number }[]
  /** Expected downtime of recovered guests, in seconds. */
  down: RecoveryTime
}

/** The impact of losing a whole node, and not only one of its storages. */
export type NodeImpact = Impact & { kind: LossKind }

/**
 * Predicts what a failure or shutdown of a node means for votes, guests and memory. It simulates the decisions of the HA
 * manager with the cluster as it is now; at the time of a failure the state may be different.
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

  // After a planned shutdown HA need not wait for the lock of the node to expire.
  return { from: isMaster ? 60 : 55, to: recoveryTime(isMaster).to }
}

/**
 * Converts a prediction into input for `describeOutlook`. The list is empty if the guest is stopped, if HA has not picked it
 * up yet, or if nothing can be promised.
 */
export function toOutlookGuests(prediction: Prediction): OutlookGuest[] {
  const { sid, name, to: target, outcome, code } = prediction
  if (outcome === 'off' || outcome === 'unknown' || code === 'not-taken' || code === 'dead-lrm') return []
  if (code === 'not-ha' || code === 'not-ha-boots' || code === 'ignored') return [{ guest: sid, name }]

  const haState = code === 'in-error' ? 'error' : 'started'
  const guest: OutlookGuest = { guest: sid, name, haState, recovery: toRecovery(prediction) }
  if (code === 'no-manager') guest.protection = { verdict: 'unprotected', gap: code }
  if (target !== undefined) guest.target = target
  return [guest]
}
