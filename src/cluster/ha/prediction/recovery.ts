/**
 * Asks the prediction about nodes that have already failed, for incidents, `why`, `down` and `node recover`.
 *
 * The rules and HA's state can still be read then, but the configurations of the failed node's guests cannot. Callers
 * pass what was read of them before the failure. For any other guest, a restart is predicted as unknown.
 */
import type { Guest } from '../../../proxmox/port.ts'
import { type HaSnapshot, sidOf } from '../../guests/ha-state.ts'
import type { StartBlocker } from '../../guests/start-blockers.ts'
import { type ModelGuest, type ModelNode, modelHa, modelUnreadGuest } from '../cluster-model.ts'
import type { Prediction } from './impact.ts'
import { predictGuests } from './predict-guests.ts'

/** The part of a prediction that the cards about a failure use. Incidents store it. */
export interface PredictedRecovery extends Pick<Prediction, 'outcome' | 'code'> {
  /** The rule or group that the reason names. */
  rule?: string
  /** The nodes that HA may choose although the guest cannot start there, while it could on another one. */
  unfitNodes?: string
  /** The node to which HA moves it back once the failed node has returned. */
  home?: string
}

/** Returns what keeps a guest of `node` from starting on other nodes, or undefined if that was never read. */
export type FindStartBlockers = (sid: string, node: string) => readonly StartBlocker[] | undefined

export function toRecovery({ outcome, code, values, home }: Prediction): PredictedRecovery {
  const recovery: PredictedRecovery = { outcome, code }
  if (home !== undefined) recovery.home = home
  if (values.rule !== undefined) recovery.rule = String(values.rule)

  const unfitNodes = values.dead ?? values.tried
  if (unfitNodes !== undefined) recovery.unfitNodes = String(unfitNodes)
  return recovery
}

/** Predicts, by guest id, what HA does with the guests of these failed nodes once the cluster has quorum. */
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
 * HA repeats a recovery in every round, so a node that is back can take guests as soon as the manager has noticed it.
 */
const assumeReady = (node: ModelNode): ModelNode => (node.intake === 'not-ready' ? { ...node, intake: 'open' } : node)
