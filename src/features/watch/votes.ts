/**
 * Warns when a cluster is one failure away from losing quorum, the majority of votes without which Proxmox allows no
 * changes.
 *
 * Three nodes with one vote each need two votes, so their margin is one node. When one has been offline for a minute,
 * `quorum.margin` reports that the margin is zero. A QDevice is an external voter that breaks ties; for a cluster with
 * one, qdevice.ts watches who has its vote.
 */
import { computeQuorum } from '../../cluster/hosts/quorum.ts'
import type { EventCollector } from './event-collector.ts'
import { compareQdevice } from './qdevice.ts'
import type { ClusterSnapshot } from './snapshot.ts'
import type { VotesState, WatchState } from './state.ts'

/** A node that reboots is usually back within this time. */
const marginLostAfterMs = 60_000

/** Reports that no more node may fail without loss of quorum, that the QDevice is disconnected, and the end of either. */
export function compareVotes(before: WatchState, snapshot: ClusterSnapshot, collector: EventCollector): VotesState {
  const next = { ...before.votes }
  if (snapshot.votes) next.votes = snapshot.votes
  if (snapshot.status) compareMargin(next, snapshot, collector)
  if (snapshot.tasks && next.qdevice !== undefined) {
    const bulkStops = snapshot.tasks.filter(({ type, endtime }) => type === 'stopall' && endtime === undefined)
    next.stoppingNodes = bulkStops.map(({ node }) => node)
  }
  if (snapshot.qdevice)
    compareQdevice(next, { sample: snapshot.qdevice, state: before, watchedMs: snapshot.watchedMs }, collector)

  return JSON.stringify(next) === JSON.stringify(before.votes) ? before.votes : next
}

/** The margin is the number of nodes that may still fail before the cluster loses quorum. */
function compareMargin(next: VotesState, snapshot: ClusterSnapshot, collector: EventCollector): void {
  const members = snapshot.status?.members ?? []
  const { margin, present, needed, expected } = computeQuorum({ quorate: true, members, votes: next.votes ?? [] })

  // The votes of a QDevice are in no reply, so with one the margin is not known.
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

  // A cluster of two nodes never had a margin, so nothing is reported for it.
  const hasLostMargin = oldMargin === undefined ? present < expected : oldMargin > 0
  if (hasLostMargin) next.zeroMarginSince = snapshot.watchedMs

  const { zeroMarginSince, isZeroMarginReported } = next
  if (isZeroMarginReported || zeroMarginSince === undefined) return
  if (snapshot.watchedMs - zeroMarginSince < marginLostAfterMs) return

  next.isZeroMarginReported = true
  collector.report('quorum.margin', '', { values, beganAt: collector.fromWatchedTime(zeroMarginSince) })
}
