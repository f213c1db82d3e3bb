/**
 * Warns when a cluster is one node failure away from losing quorum.
 *
 * For example, three nodes with one vote each need two votes, so their margin is one node. Once a node has been offline
 * for a minute, a `quorum.margin` event reports that the margin is zero. If the cluster has a QDevice (an external
 * tie-breaker), `qdevice.ts` watches which nodes have its vote instead.
 */
import { computeQuorum } from '../../cluster/hosts/quorum.ts'
import type { EventCollector } from './event-collector.ts'
import { compareQdevice } from './qdevice.ts'
import type { ClusterSnapshot } from './snapshot.ts'
import type { VotesState, WatchState } from './state.ts'

/** How long the margin must be zero before we report it. A node that is rebooting is usually back by then. */
const marginLostAfterMs = 60_000

/** Reports when the margin drops to zero or the QDevice disconnects, and when either recovers. */
export function compareVotes(before: WatchState, snapshot: ClusterSnapshot, collector: EventCollector): VotesState {
  const next = { ...before.votes }
  if (snapshot.votes) next.votes = snapshot.votes
  if (snapshot.status) compareMargin(next, snapshot, collector)
  // A running `stopall` task means that its node is shutting down, and may lose the QDevice's vote without a fault.
  if (snapshot.tasks && next.qdevice !== undefined) {
    const bulkStops = snapshot.tasks.filter(({ type, endtime }) => type === 'stopall' && endtime === undefined)
    next.stoppingNodes = bulkStops.map(({ node }) => node)
  }
  if (snapshot.qdevice)
    compareQdevice(next, { sample: snapshot.qdevice, state: before, watchedMs: snapshot.watchedMs }, collector)

  return JSON.stringify(next) === JSON.stringify(before.votes) ? before.votes : next
}

/** Reports changes in the margin, which is how many more nodes can fail before the cluster loses quorum. */
function compareMargin(next: VotesState, snapshot: ClusterSnapshot, collector: EventCollector): void {
  const members = snapshot.status?.members ?? []
  const { margin, present, needed, expected } = computeQuorum({ quorate: true, members, votes: next.votes ?? [] })

  // No response includes a QDevice's votes, so we can't compute the margin if there is one.
  if (margin === undefined || next.qdevice !== undefined) return

  const oldMargin = next.margin
  next.margin = margin
  const values = { margin, present, needed, expected }

  if (margin > 0) {
    if (next.isZeroMarginReported) collector.report('quorum.margin', '', { severity: 'info', values })
    delete next.zeroMarginSince
    delete next.isZeroMarginReported
    return
  }

  // No node is missing if the margin went with one that was removed from the cluster.
  if (present === expected) {
    delete next.zeroMarginSince
    delete next.isZeroMarginReported
    return
  }

  // Only report a margin that was lost. A two-node cluster never had one.
  const hasLostMargin = oldMargin === undefined || oldMargin > 0
  if (hasLostMargin) next.zeroMarginSince = snapshot.watchedMs

  const { zeroMarginSince, isZeroMarginReported } = next
  if (isZeroMarginReported || zeroMarginSince === undefined) return
  if (snapshot.watchedMs - zeroMarginSince < marginLostAfterMs) return

  next.isZeroMarginReported = true
  collector.report('quorum.margin', '', { values, beganAt: collector.fromWatchedTime(zeroMarginSince) })
}
