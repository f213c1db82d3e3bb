/**
 * Predicts whether a cluster keeps quorum, the majority of votes that it needs to change anything, when a node stops.
 */
import { computeQuorum, type Quorum, quorumWithout, type Voters } from '../../hosts/quorum.ts'

/** `assumed`: it is kept if the nodes that could not be asked have the vote of the QDevice. */
export type QuorumOutcome = 'kept' | 'assumed' | 'lost' | 'unknown'

/** The cluster has quorum with fewer votes than corosync.conf asks for, as after `pvecm expected`. */
export const hasLoweredVotes = ({ quorate, present, needed, unread }: Quorum): boolean =>
  !unread && quorate && present < needed

/**
 * Whether the cluster has quorum once a node has stopped. The API does not show lowered expected votes. Corosync never
 * expects fewer than are present, so quorum is lost for certain only without a majority of those.
 */
export function predictQuorum(node: string, voters: Voters): QuorumOutcome {
  if (voters.unread && voters.quorate) return 'unknown'

  const before = computeQuorum(voters)
  const after = quorumWithout(node, voters)
  const restsOnAssumption = after.assumedNodes && after.present - (voters.qdevice?.votes ?? 0) < after.needed
  if (after.quorate && restsOnAssumption) return 'assumed'
  if (!hasLoweredVotes(before)) return after.quorate ? 'kept' : 'lost'
  return after.present * 2 > before.present ? 'unknown' : 'lost'
}
