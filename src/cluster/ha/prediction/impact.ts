import { type ClusterModel, openNodesOf, votersOf } from '../cluster-model.ts'
import { type Quorum, quorumOf, quorumWithout } from '../quorum.ts'
import { type OutlookGuest, type RecoveryTime, recoveryTime } from './outlook.ts'
import { type Failure, predictGuest } from './predict-guest.ts'
import { predictQuorum } from './quorum-outcome.ts'
import type { impactEn } from './texts.ts'

/** How a node fails or is shut down. After a network cut the node resets itself and is fenced, as after a power loss. */
export const lossKinds = ['shutdown', 'migrate', 'reboot', 'power', 'network'] as const
export type LossKind = (typeof lossKinds)[number]

/** What a drill can do: take a node offline, or a storage away from it. */
export const drillKinds = [...lossKinds, 'storage'] as const
export type DrillKind = (typeof drillKinds)[number]

/**
 * What happens to a guest when its node fails. `moves`: it fails and HA starts it on another node; `migrates`: live;
 * `relocates`: it is stopped and started on another node; `waits`: down until its node is back; `down`: until a person acts;
 * `off`: it was stopped before. When a storage is lost: `stalls`: blocked until the storage is back; `stays`: not affected;
 * `unknown`: its configuration, or something that it depends on, could not be read.
 */
export type Outcome = 'moves' | 'migrates' | 'relocates' | 'waits' | 'down' | 'off' | 'stalls' | 'stays' | 'unknown'

/** Why: each reason has a text. */
export type PredictionCode = keyof typeof impactEn.predictions

export interface Prediction {
  sid: string
  name: string
  from: string
  outcome: Outcome
  /** The node on which it runs afterwards. */
  to?: string
  /** Instead of `to` if the scheduler of HA decides by load: it is one of these. */
  possibleTargets?: string[]
  /** The node to which HA moves it back later (failback). */
  home?: string
  code: PredictionCode
  values: Record<string, string | number>
  /** HA would migrate it first and finds no node, so the shutdown does not finish. */
  blocksShutdown?: true
  /** The node may not have the memory for it. */
  tight?: true
  /** It starts from a replica, so it loses what was written since the last sync. */
  replica?: 'synced' | 'stale'
}

export interface Impact {
  node: string
  kind: DrillKind
  /** The storage that is lost. */
  storage?: string
  before: Quorum
  after: Quorum
  /** The node with the HA manager. Absent: there is none now. */
  manager?: string
  /** The HA manager runs on this node, so after a failure another node must take over first: one minute more. */
  isMaster: boolean
  predictions: Prediction[]
  /** Bytes, for each remaining node. */
  memory: { node: string; before: number; after: number; max: number }[]
  /** Expected downtime of recovered guests, in seconds. */
  down: RecoveryTime
}

/**
 * Predicts what a failure or shutdown of a node means for votes, guests and memory. It simulates the decisions of the HA
 * manager with the cluster as it is now; at the time of a failure the state may be different.
 */
export function impactOf(model: ClusterModel, loss: { node: string; kind: LossKind }): Impact {
  const { node, kind } = loss
  const voters = votersOf(model)
  const after = quorumWithout(node, voters)
  const manager = model.nodes.find(({ name, online }) => name === model.master && online)?.name
  const isMaster = manager === node
  const predictions = predictGuests(model, loss)
  return {
    node,
    kind,
    before: quorumOf(voters),
    after,
    ...(manager === undefined ? {} : { manager }),
    isMaster,
    predictions,
    memory: memoryAfter(model, node, predictions),
    down: predictDowntime(kind, isMaster),
  }
}

/** In the order in which the HA manager handles guests, because each one adds load to its new node. */
function predictGuests(model: ClusterModel, loss: { node: string; kind: LossKind }): Prediction[] {
  const places: Failure['places'] = {}
  for (const { sid, node, state, wanted } of model.managed) {
    const isIdle = state === 'stopped' || state === 'request_start' || (state === undefined && wanted !== 'started')
    if (node !== undefined) places[sid] = { node, idle: isIdle }
  }
  const online = openNodesOf(model)
    .map(({ name }) => name)
    .filter((name) => name !== loss.node)
  const quorum = predictQuorum(loss.node, votersOf(model))
  const guests = model.guests.filter(({ node }) => node === loss.node).toSorted((a, b) => (a.sid < b.sid ? -1 : 1))
  return guests.map((guest) => {
    const prediction = predictGuest(model, guest, { ...loss, places, online, quorum })
    const { sid, to } = prediction
    if (to !== undefined) places[sid] = { node: to, idle: places[sid]?.idle ?? false }
    return prediction
  })
}

function memoryAfter(
  { nodes, guests }: ClusterModel,
  failed: string,
  predictions: readonly Prediction[],
): Impact['memory'] {
  return nodes
    .filter(({ name, online }) => online && name !== failed)
    .map(({ name, memory, maxMemory }) => {
      const coming = predictions.filter(({ to, outcome }) => to === name && outcome !== 'down' && outcome !== 'off')
      const more = coming.reduce((all, { sid }) => all + (guests.find((one) => one.sid === sid)?.memory ?? 0), 0)
      return { node: name, before: memory, after: memory + more, max: maxMemory }
    })
}

/** Seconds until guests start on another node. After a planned shutdown HA need not wait for the lock of the node to expire. */
function predictDowntime(kind: LossKind, isMaster: boolean): RecoveryTime {
  if (kind === 'migrate') return { from: 0, to: 0 }
  if (kind === 'power' || kind === 'network') return recoveryTime(isMaster)
  return { from: isMaster ? 60 : 55, to: recoveryTime(isMaster).to }
}

/** A prediction as input for `describeOutlook`. Empty: the guest is stopped, HA has not picked it up yet, or nothing can be promised. */
export function outlookOf(prediction: Prediction): OutlookGuest[] {
  const { sid, name, to, possibleTargets, outcome, code } = prediction
  const guest = { guest: sid, name }
  if (outcome === 'off' || outcome === 'unknown' || code === 'not-taken') return []
  if (code === 'not-ha' || code === 'not-ha-boots' || code === 'ignored') return [guest]
  if (code === 'in-error') return [{ ...guest, haState: 'error' }]
  if (code === 'is-frozen') return [{ ...guest, haState: 'freeze' }]
  if (code === 'in-maintenance') return [{ ...guest, haState: 'started', waitsForMaintenance: true }]
  if (code === 'strict' || code === 'apart' || code === 'no-node') return [{ ...guest, haState: 'recovery' }]

  const started: OutlookGuest = { ...guest, haState: 'started' }
  if (outcome === 'down' && (to ?? possibleTargets) !== undefined) return [{ ...started, isTied: true }]
  return [to === undefined ? started : { ...started, target: to }]
}
