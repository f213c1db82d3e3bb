/**
 * Finds the guests that high availability (HA) is supposed to keep running, but couldn't restart if their node lost
 * power. We call this a "failover gap".
 *
 * For example, dc1 and dc2 must run on different nodes, and their group only allows pve2 and pve3. Proxmox accepts both
 * rules, but when either node fails, its guest has nowhere to go.
 *
 * The commands that change HA, the `health` command and the suggested next steps all use this check. It runs the same
 * prediction as the `impact` command, so their answers agree.
 */
import { type HaSnapshot, isStartedState, sidOf } from '../../guests/ha-state.ts'
import { listLinkedSids, toAffinities } from '../affinity.ts'
import { type ClusterModel, modelHa, modelUnreadGuest, votersOf } from '../cluster-model.ts'
import { hasNoTarget, isBlockedByHardware } from '../prediction/codes.ts'
import type { Prediction } from '../prediction/impact.ts'
import { indexModel } from '../prediction/model-index.ts'
import { predictGuests } from '../prediction/predict-guests.ts'
import { predictQuorum, type QuorumOutcome } from '../prediction/quorum-outcome.ts'

export interface FailoverGap extends Prediction {
  /**
   * Why the guest can't fail over. `votes` means that the cluster would lose quorum. `other` is a temporary state, such
   * as maintenance mode, or something that we couldn't read.
   */
  cause: 'rules' | 'hardware' | 'votes' | 'other'
}

/** Returns the failover gaps of the guests in `sids` (HA IDs), including guests whose outcome is unknown. */
export const findFailoverGaps = (model: ClusterModel, sids: ReadonlySet<string>): FailoverGap[] =>
  predictGaps(model, sids, (node) => predictQuorum(node, votersOf(model)))

/**
 * Returns the gaps that the HA rules alone cause, assuming that every node is online and HA works. An outage,
 * maintenance mode or missing votes therefore neither hide a gap nor add one.
 */
export function findLastingGaps(ha: Omit<HaSnapshot, 'entries'>, sids: ReadonlySet<string>): FailoverGap[] {
  // Load only decides which node HA picks, not whether it finds one. So we can drop unrelated guests and assume the
  // simplest scheduler, which keeps this fast in a large cluster.
  const linkedSids = new Set(listLinkedSids(toAffinities(ha), sids))
  const guests = ha.guests.filter((guest) => linkedSids.has(sidOf(guest)))
  // Model the guests as able to start on any node, and then make the nodes and the HA states healthy.
  const model = modelHa({ ...ha, guests, entries: [] }, (guest) => ({ ...modelUnreadGuest(guest), startBlockers: [] }))
  const nodeBySid = new Map(model.guests.map(({ sid, node }) => [sid, node]))

  const healthyModel: ClusterModel = {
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
  // `kept` assumes that the cluster keeps quorum, whichever node fails.
  return predictGaps(healthyModel, sids, () => 'kept')
}

/** Simulates a power loss of each node that hosts one of the guests, and returns the guests that may not recover. */
function predictGaps(
  model: ClusterModel,
  sids: ReadonlySet<string>,
  predictQuorumWithout: (node: string) => QuorumOutcome,
): FailoverGap[] {
  const { managedBySid, guestBySid } = indexModel(model)
  const startedSids = new Set([...sids].filter((sid) => isStartedState(managedBySid.get(sid)?.wanted ?? '')))
  const nodes = new Set([...startedSids].flatMap((sid) => guestBySid.get(sid)?.node ?? []))

  return (
    [...nodes]
      .flatMap((node) => predictGuests(model, { node, kind: 'power', quorum: predictQuorumWithout(node) }))
      // A guest that is `down` needs a person to act. One that `waits` stays down until its node is back.
      .filter(({ sid, outcome }) => startedSids.has(sid) && ['down', 'waits', 'unknown'].includes(outcome))
      .map((prediction) => ({ ...prediction, cause: classifyCause(prediction) }))
  )
}

function classifyCause(prediction: Prediction): FailoverGap['cause'] {
  if (prediction.code === 'no-quorum') return 'votes'
  if (hasNoTarget(prediction) && prediction.code !== 'in-maintenance') return 'rules'
  return isBlockedByHardware(prediction) ? 'hardware' : 'other'
}
