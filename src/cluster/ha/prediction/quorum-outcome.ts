/** Predicts whether a cluster keeps quorum when one of its nodes stops. */
import { computeQuorum, type Quorum, quorumWithout, type Voters } from '../../hosts/quorum.ts'

/** `assumed` means that quorum is kept, provided that the QDevice votes on the nodes that we couldn't query. */
export type QuorumOutcome = 'kept' | 'assumed' | 'lost' | 'unknown'

/** Returns whether the cluster has quorum with fewer votes than `corosync.conf` requires, as after `pvecm expected`. */
export const hasLoweredVotes = ({ quorate, present, needed, unread }: Quorum): boolean =>
  !unread && quorate && present < needed

/**
 * Returns whether the cluster still has quorum after `node` has stopped.
 *
 * If an admin has lowered the expected votes, the API doesn't show the new number. Corosync never expects fewer votes
 * than are present, so we can only be sure that quorum is lost if no majority of the present votes remains.
 */
export function predictQuorum(node: string, voters: Voters): QuorumOutcome {
  if (voters.unread && voters.quorate) return 'unknown'

  const before = computeQuorum(voters)
  const after = quorumWithout(node, voters)
  // Check whether quorum depends on a QDevice vote that we couldn't confirm.
  const restsOnAssumption = after.assumedNodes && after.present - (voters.qdevice?.votes ?? 0) < after.needed
  if (after.quorate && restsOnAssumption) return 'assumed'
  if (!hasLoweredVotes(before)) return after.quorate ? 'kept' : 'lost'
  // For example, if 3 of 7 votes are present, the 2 that remain are a majority of those 3, so quorum may hold.
  return after.present * 2 > before.present ? 'unknown' : 'lost'
}
