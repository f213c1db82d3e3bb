/**
 * Predicts what the failure or shutdown of one node would do to the cluster's votes, its guests and the memory of the
 * other nodes. It works on a model of the cluster and sends no request.
 *
 * Proxmox's high availability (HA) restarts the guests that it manages on other nodes, provided that those keep quorum:
 * a majority of the votes. Its manager places the guests one after the other, and each adds load to its new node. So
 * three guests of pve1 may be predicted on pve2, pve3 and pve2. predict-guest.ts decides about each single guest.
 */
import type { Reason } from '../../../core/observed.ts'
import type { HaObstacle } from '../../guests/site-advice.ts'
import { computeQuorum, type Quorum, quorumWithout } from '../../hosts/quorum.ts'
import { type ClusterModel, openNodesOf, votersOf } from '../cluster-model.ts'
import { countActiveGuests } from '../selection.ts'
import { type OutlookGuest, type RecoveryTime, recoveryTime } from './forecast.ts'
import { type NodeFailure, predictGuest } from './predict-guest.ts'
import { predictQuorum } from './quorum-outcome.ts'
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
  /** Instead of `to` if the scheduler of HA decides by load: it is one of these. */
  possibleTargets?: string[]
  /** The node to which HA moves it back later (failback). */
  home?: string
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
  const predictions = predictGuests(model, loss)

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

/** Guests are predicted in the order in which the HA manager handles them, because each one adds load to its new node. */
function predictGuests(model: ClusterModel, loss: { node: string; kind: LossKind }): Prediction[] {
  const places: NodeFailure['places'] = {}
  for (const { sid, node, state, wanted } of model.managed) {
    const isIdle = state === 'stopped' || state === 'request_start' || (state === undefined && wanted !== 'started')
    if (node !== undefined) places[sid] = { node, idle: isIdle }
  }

  const online = openNodesOf(model)
    .map(({ name }) => name)
    .filter((name) => name !== loss.node)
  const quorum = predictQuorum(loss.node, votersOf(model))
  const guestCounts = countActiveGuests(places)
  const managedBySid = new Map(model.managed.map((resource) => [resource.sid, resource]))
  const failure: NodeFailure = { ...loss, places, guestCounts, managedBySid, online, quorum }

  const guests = model.guests.filter(({ node }) => node === loss.node).toSorted((a, b) => (a.sid < b.sid ? -1 : 1))
  return guests.map((guest) => {
    const prediction = predictGuest(model, guest, failure)
    const { sid, to: target } = prediction
    if (target === undefined) return prediction

    const isIdle = places[sid]?.idle ?? false
    places[sid] = { node: target, idle: isIdle }
    if (!isIdle) guestCounts.set(target, (guestCounts.get(target) ?? 0) + 1)
    return prediction
  })
}

function predictMemory(
  { nodes, guests }: ClusterModel,
  failedNode: string,
  predictions: readonly Prediction[],
): Impact['memory'] {
  const remainingNodes = nodes.filter(({ name, online }) => online && name !== failedNode)
  const recovered = predictions.filter(({ outcome }) => outcome !== 'down' && outcome !== 'off')
  const targetBySid = new Map(recovered.map(({ sid, to }) => [sid, to]))

  return remainingNodes.map(({ name, memory, maxMemory }) => {
    const arrivingGuests = guests.filter(({ sid }) => targetBySid.get(sid) === name)
    const addedBytes = arrivingGuests.reduce((sum, guest) => sum + guest.memory, 0)
    return { node: name, before: memory, after: memory + addedBytes, max: maxMemory }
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
  const { sid, name, to: target, possibleTargets, outcome, code } = prediction
  if (outcome === 'off' || outcome === 'unknown' || code === 'not-taken' || code === 'dead-lrm') return []

  const guest = { guest: sid, name }
  switch (code) {
    case 'not-ha':
    case 'not-ha-boots':
    case 'ignored':
      return [guest]
    case 'in-error':
      return [{ ...guest, haState: 'error' }]
    case 'no-manager':
      return [{ ...guest, haState: 'started', protection: { verdict: 'unprotected', gap: code } }]
    case 'is-frozen':
      return [{ ...guest, haState: 'freeze' }]
    case 'in-maintenance':
      return [{ ...guest, haState: 'started', waitsForMaintenance: true }]
    case 'strict':
    case 'apart':
    case 'no-node':
      return [{ ...guest, haState: 'recovery' }]
  }

  const startedGuest: OutlookGuest = { ...guest, haState: 'started' }
  const hasTarget = target !== undefined || possibleTargets !== undefined
  if (outcome === 'down' && hasTarget) startedGuest.isTied = true
  else if (target !== undefined) startedGuest.target = target
  return [startedGuest]
}
