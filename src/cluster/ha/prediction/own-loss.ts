/**
 * Works out whether a predicted failure would stop Quorum (this bot) itself, which may run inside the cluster.
 *
 * If the bot runs in a guest, it only survives the loss of its node by live migration, and only survives the loss of a
 * storage if it has no disk there.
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

/** Finds out where Quorum itself runs, reusing the cluster data that was already fetched for a prediction. */
export const locateQuorumIn = (
  { status, ha }: PlacementFacts,
  sources: OwnPlaceSources,
  cluster: string,
): Promise<OwnLocation> => locateQuorum(sources, cluster, { members: status.members, guests: ha.guests })

/** Returns the prediction for the guest that Quorum runs in, if it's among `predictions`. */
export const findOwnPrediction = (own: OwnLocation, predictions: readonly Prediction[]): Prediction | undefined =>
  predictions.find(({ sid }) => own.kind === 'guest' && sid === sidOf(own.guest))

/** Returns the parts of Quorum (the bot, its Redis) that the failure would stop, even if only temporarily. */
export function listStoppedParts(own: OwnLocation, { node, predictions }: Impact): OwnPart[] {
  const outcome = findOwnPrediction(own, predictions)?.outcome
  const keepsRunning = outcome === 'migrates' || outcome === 'stays'
  return listOwnParts(own, node).filter((part) => part !== 'bot' || !keepsRunning)
}

/**
 * Flags the prediction for Quorum's own guest if HA doesn't manage it, so that we don't advise adding it to HA. That
 * guest has to start together with its node after a `cluster shutdown`.
 */
export function markOwnGuest(impact: Impact, own: OwnLocation): Impact {
  const ownPrediction = findOwnPrediction(own, impact.predictions)
  if (ownPrediction?.code !== 'not-ha' && ownPrediction?.code !== 'not-ha-boots') return impact

  const marked: Prediction = { ...ownPrediction, isOwnWithoutHa: true }
  return { ...impact, predictions: impact.predictions.map((other) => (other === ownPrediction ? marked : other)) }
}
