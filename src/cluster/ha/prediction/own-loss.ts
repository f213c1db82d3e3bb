/**
 * Applies the prediction for a node to Quorum itself. Its guest outlives the node only if it migrates live, and a lost
 * storage only if it has no disk there.
 */
import { sidOf } from '../../guests/ha-state.ts'
import type { PlacementFacts } from '../../guests/prediction.ts'
import {
  listOwnParts,
  locateQuorum,
  type OwnLocation,
  type OwnPart,
  type OwnPlaceSources,
} from '../../hosts/own-place.ts'
import type { Impact, Prediction } from './impact.ts'

/** Finds Quorum in what a prediction has read anyway. */
export const locateQuorumIn = (
  { status, ha }: PlacementFacts,
  sources: OwnPlaceSources,
  cluster: string,
): Promise<OwnLocation> => locateQuorum(sources, cluster, { members: status.members, guests: ha.guests })

export const findOwnPrediction = (own: OwnLocation, predictions: readonly Prediction[]): Prediction | undefined =>
  predictions.find(({ sid }) => own.kind === 'guest' && sid === sidOf(own.guest))

/** The parts of Quorum that the fault stops, if only until HA has restarted its guest. */
export function listStoppedParts(own: OwnLocation, { node, predictions }: Impact): OwnPart[] {
  const outcome = findOwnPrediction(own, predictions)?.outcome
  const keepsRunning = outcome === 'migrates' || outcome === 'stays'
  return listOwnParts(own, node).filter((part) => part !== 'bot' || !keepsRunning)
}

/** Keeps cards from advising HA for Quorum's own guest, which must start with its node after `cluster shutdown`. */
export function markOwnGuest(impact: Impact, own: OwnLocation): Impact {
  const ownPrediction = findOwnPrediction(own, impact.predictions)
  if (ownPrediction?.code !== 'not-ha' && ownPrediction?.code !== 'not-ha-boots') return impact

  const marked: Prediction = { ...ownPrediction, isOwnWithoutHa: true }
  return { ...impact, predictions: impact.predictions.map((other) => (other === ownPrediction ? marked : other)) }
}
