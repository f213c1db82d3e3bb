/**
 * Finds the guests that HA (high availability) is to keep running, but would not restart if their node lost power.
 * The commands that change HA, `health` and the next step of a card all ask this, and get the answer of `impact`.
 *
 * For example, dc1 and dc2 must be apart, and their group has only pve2 and pve3. Proxmox accepts both rules, but when
 * either node fails, its guest has nowhere to go. Such a guest has a "failover gap".
 */
import { type HaSnapshot, sidOf } from '../../guests/ha-state.ts'
import { listLinkedSids, toAffinities } from '../affinity.ts'
import { type ClusterModel, isStartedState, modelHa, modelUnreadGuest, votersOf } from '../cluster-model.ts'
import { hasNoTarget, isBlockedByHardware } from '../prediction/codes.ts'
import type { Prediction } from '../prediction/impact.ts'
import { indexModel } from '../prediction/model-index.ts'
import { predictGuests } from '../prediction/predict-guests.ts'
import { predictQuorum, type QuorumOutcome } from '../prediction/quorum-outcome.ts'

export interface FailoverGap extends Prediction {
  /** `other` is a passing state, such as maintenance mode, or something that could not be read. */
  cause: 'rules' | 'hardware' | 'votes' | 'other'
}

/** Returns the gaps of the guests in `sids`, including those for which the outcome is unknown. */
export const findFailoverGaps = (model: ClusterModel, sids: ReadonlySet<string>): FailoverGap[] =>
  predictGaps(model, sids, (node) => predictQuorum(node, votersOf(model)))

/**
 * Returns the gaps that the rules alone cause, when every node is online and HA works. An outage, maintenance mode or a
 * lack of votes therefore neither hides such a gap nor adds one.
 */
export function findLastingGaps(ha: Omit<HaSnapshot, 'entries'>, sids: ReadonlySet<string>): FailoverGap[] {
  // Load decides only which node HA takes, not whether it finds one. Leaving out the other guests, and assuming the
  // simplest scheduler, keeps this fast in a large cluster.
  const linkedSids = new Set(listLinkedSids(toAffinities(ha), sids))
  const guests = ha.guests.filter((guest) => linkedSids.has(sidOf(guest)))
  const model = modelHa({ ...ha, guests, entries: [] }, (guest) => ({ ...modelUnreadGuest(guest), startBlockers: [] }))
  const nodeBySid = new Map(model.guests.map(({ sid, node }) => [sid, node]))

  const healthy: ClusterModel = {
    ...model,
    scheduler: 'basic',
    otherGuestLoad: 'ignored',
    nodes: model.nodes.map((node) => ({ ...node, online: true, intake: 'open' })),
    managed: model.managed.flatMap(({ sid, wanted, failback, maxRelocate }) => {
      const node = nodeBySid.get(sid)
      if (node === undefined || wanted === 'ignored') return []
      return { sid, wanted, failback, maxRelocate, node, state: isStartedState(wanted) ? 'started' : 'stopped' }
    }),
  }
  return predictGaps(healthy, sids, () => 'kept')
}

function predictGaps(
  model: ClusterModel,
  sids: ReadonlySet<string>,
  judgeQuorumWithout: (node: string) => QuorumOutcome,
): FailoverGap[] {
  const { managedBySid, guestBySid } = indexModel(model)
  const startedSids = new Set([...sids].filter((sid) => isStartedState(managedBySid.get(sid)?.wanted ?? '')))
  const nodes = new Set([...startedSids].flatMap((sid) => guestBySid.get(sid)?.node ?? []))

  return [...nodes]
    .flatMap((node) => predictGuests(model, { node, kind: 'power', quorum: judgeQuorumWithout(node) }))
    .filter(({ sid, outcome }) => startedSids.has(sid) && ['down', 'waits', 'unknown'].includes(outcome))
    .map((prediction) => ({ ...prediction, cause: classifyCause(prediction) }))
}

function classifyCause(prediction: Prediction): FailoverGap['cause'] {
  if (prediction.code === 'no-quorum') return 'votes'
  if (hasNoTarget(prediction) && prediction.code !== 'in-maintenance') return 'rules'
  return isBlockedByHardware(prediction) ? 'hardware' : 'other'
}
