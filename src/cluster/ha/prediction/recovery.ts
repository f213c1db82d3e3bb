/**
 * Predicts what HA will do with the guests of nodes that have already failed. Used by incident reports and the `why`,
 * `down` and `node recover` commands.
 *
 * After a failure, we can still read the HA rules and state, but not the configurations of the failed node's guests.
 * Callers therefore pass in what they learned about those guests beforehand. For any other guest, whether the restart
 * will work is predicted as unknown.
 */
import type { Guest } from '../../../proxmox/port.ts'
import { type HaSnapshot, sidOf } from '../../guests/ha-state.ts'
import type { StartBlocker } from '../../guests/start-blockers.ts'
import { type ModelGuest, type ModelNode, modelHa, modelUnreadGuest } from '../cluster-model.ts'
import type { Prediction } from './impact.ts'
import { predictGuests } from './predict-guests.ts'

/** The subset of a `Prediction` that messages about a failure need. It's stored with the incident. */
export interface PredictedRecovery extends Pick<Prediction, 'outcome' | 'code'> {
  /** The rule or group that the reason refers to. */
  rule?: string
  /** The nodes that HA may pick although the guest can't start there, while it could on another node. */
  unfitNodes?: string
  /** The node to which HA moves the guest back once the failed node has returned. */
  home?: string
}

/** Returns what prevents a guest of `node` from starting on other nodes, or `undefined` if that was never read. */
export type FindStartBlockers = (sid: string, node: string) => readonly StartBlocker[] | undefined

export function toRecovery({ outcome, code, values, home }: Prediction): PredictedRecovery {
  const recovery: PredictedRecovery = { outcome, code }
  if (home !== undefined) recovery.home = home
  if (values.rule !== undefined) recovery.rule = String(values.rule)

  // `dead` is a target whose HA service doesn't work, and `tried` lists the targets where the start would fail.
  const unfitNodes = values.dead ?? values.tried
  if (unfitNodes !== undefined) recovery.unfitNodes = String(unfitNodes)
  return recovery
}

/** Predicts what HA will do with the guests of the failed nodes once the cluster has quorum. Keyed by HA ID. */
export function predictRecoveries(
  ha: HaSnapshot,
  failedNodes: readonly string[],
  findStartBlockers: FindStartBlockers,
): Map<string, PredictedRecovery> {
  const convertGuest = (guest: Guest): ModelGuest => {
    const startBlockers = failedNodes.includes(guest.node) ? findStartBlockers(sidOf(guest), guest.node) : undefined
    return startBlockers ? { ...modelUnreadGuest(guest), startBlockers } : modelUnreadGuest(guest)
  }
  const current = modelHa(ha, convertGuest)
  const model = { ...current, nodes: current.nodes.map(assumeReady) }

  const predictions = failedNodes.flatMap((node) => predictGuests(model, { node, kind: 'power', quorum: 'kept' }))
  return new Map(predictions.map((prediction) => [prediction.sid, toRecovery(prediction)]))
}

/**
 * Treats a node that is back but not yet ready for HA as available. HA retries a recovery in every round, so the node
 * can receive guests as soon as the manager notices it.
 */
const assumeReady = (node: ModelNode): ModelNode => (node.intake === 'not-ready' ? { ...node, intake: 'open' } : node)
