/**
 * Defines the input and the result of the prediction for one guest. predict-guests.ts simulates the loss of a node and
 * builds a `NodeFailure`. predict-guest.ts and its helpers then derive a `GuestResult` from it for each guest.
 */
import type { LossKind, Prediction } from './impact.ts'
import type { PlayedService, Scoring } from './manager.ts'
import type { QuorumOutcome } from './quorum-outcome.ts'

/**
 * What HA does with the guests of the node: recover them elsewhere, freeze them until it is back, or migrate them
 * first.
 */
export type ShutdownAction = 'recover' | 'freeze' | 'migrate'

/** Describes a node that fails or is shut down, and where the simulated HA manager has put the guests as a result. */
export interface NodeFailure {
  node: string
  kind: LossKind
  quorum: QuorumOutcome
  action: ShutdownAction
  scoring: Scoring
  /** The remaining nodes that may receive guests. */
  online: readonly string[]
  /** The remaining nodes that are in maintenance mode. HA puts no guest on them. */
  maintenanceNodes: readonly string[]
  /** The state of the simulated HA guests, by id, after the manager has reacted to the loss of the node. */
  afterLoss: ReadonlyMap<string, PlayedService>
  /** Their state after the node has come back, when HA may have migrated some of them back to it. */
  afterReturn: ReadonlyMap<string, PlayedService>
}

/** What becomes of the guest; `predictGuest` adds which guest it is. */
export type GuestResult = Pick<Prediction, 'outcome' | 'code'> & Partial<Prediction>

/** If only one node is possible, it is the certain target. */
export function toTargetFields(nodes: readonly string[]): Pick<Prediction, 'to' | 'possibleTargets'> {
  if (nodes.length === 0) return {}
  if (nodes.length === 1) return { to: nodes[0]! }
  return { possibleTargets: nodes.toSorted() }
}
