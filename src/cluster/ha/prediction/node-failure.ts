/**
 * Defines the input and output of the prediction for a single guest.
 *
 * `predict-guests.ts` simulates the loss of a node and describes it as a `NodeFailure`. From that, `predict-guest.ts`
 * and its helpers derive a `GuestResult` for each of the node's guests.
 */
import type { LossKind, Prediction } from './impact.ts'
import type { PlayedService, Scoring } from './manager.ts'
import type { QuorumOutcome } from './quorum-outcome.ts'

/** What HA does with the node's guests: restart them elsewhere, freeze them until it's back, or migrate them first. */
export type ShutdownAction = 'recover' | 'freeze' | 'migrate'

/** A node that fails or is shut down, and where the simulated HA manager has put the guests as a result. */
export interface NodeFailure {
  node: string
  kind: LossKind
  quorum: QuorumOutcome
  action: ShutdownAction
  scoring: Scoring
  /** The remaining nodes that may receive guests. */
  online: readonly string[]
  /** The remaining nodes that are in maintenance mode, on which HA puts no guests. */
  maintenanceNodes: readonly string[]
  /** The state of the simulated guests, by HA ID, after the manager has reacted to the loss of the node. */
  afterLoss: ReadonlyMap<string, PlayedService>
  /** Their state after the node has come back, when HA may have migrated some of them back to it. */
  afterReturn: ReadonlyMap<string, PlayedService>
}

/** What happens to a guest. `predictGuest` adds the guest's identity to make a full `Prediction`. */
export type GuestResult = Pick<Prediction, 'outcome' | 'code'> & Partial<Prediction>

/**
 * Returns `to` if there is exactly one possible node, `possibleTargets` if there are several, and nothing otherwise.
 */
export function toTargetFields(nodes: readonly string[]): Pick<Prediction, 'to' | 'possibleTargets'> {
  if (nodes.length === 0) return {}
  if (nodes.length === 1) return { to: nodes[0]! }
  return { possibleTargets: nodes.toSorted() }
}
