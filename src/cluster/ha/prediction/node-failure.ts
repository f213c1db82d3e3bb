/** What the files that predict a single guest share: the played loss of its node, and the form of their result. */
import type { LossKind, Prediction } from './impact.ts'
import type { PlayedService, Scoring } from './manager.ts'
import type { QuorumOutcome } from './quorum-outcome.ts'

/** What HA does with the guests of the node: recover them elsewhere, freeze them until it is back, or migrate them first. */
export type ShutdownAction = 'recover' | 'freeze' | 'migrate'

/** The loss of a node, and what the HA manager would make of it. */
export interface NodeFailure {
  node: string
  kind: LossKind
  quorum: QuorumOutcome
  action: ShutdownAction
  scoring: Scoring
  /** The other nodes that may receive guests, and those that may not because they are in maintenance mode. */
  online: readonly string[]
  maintenanceNodes: readonly string[]
  /** The HA guests by id, once the manager has settled without the node and once the node is back. */
  afterLoss: ReadonlyMap<string, PlayedService>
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
