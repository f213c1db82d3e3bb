/**
 * Decides whether a snapshot shows the cluster's current state, and reports when it no longer does.
 *
 * A Proxmox node without quorum (a majority of the cluster's votes) still answers, but with the data that it had last.
 * So the view is `fresh` if a node with quorum answers, `stale` if only nodes without it do, and `unseen` if none does.
 * A stale view leads to `quorum.lost`, an unseen one to `cluster.unseen`.
 *
 * Losing quorum has a consequence that the event announces: a node whose HA agent (LRM) is active has armed a watchdog,
 * which will reset the node.
 */
import { hasLeftCluster } from '../../core/evidence/node-liveness.ts'
import { type EventCollector, preexistingCause, preexistingFaultAfterMs } from './event-collector.ts'
import { answeredBy, type ClusterSnapshot, isQuorate } from './snapshot.ts'
import type { Freshness, WatchState } from './state.ts'

/** Whether the data of a cluster is current. Cards that show its state must say so when it is not `fresh`. */
export interface ClusterView {
  /** `stale`: only nodes without quorum answer, with their last known data. `unseen`: no node answers. */
  state: 'fresh' | 'stale' | 'unseen'
  /** ISO 8601: since when it has been in this state. */
  since: string
  /** ISO 8601: when a node with quorum last answered. */
  lastSeen?: string
  /** ISO 8601: Proxmox's own clock at the last snapshot. */
  clock?: string
  /** The node that answered last. */
  answeredBy?: string
  /** The nodes that are away or still booting, if there are any. */
  awaitedBoots?: readonly string[]
}

/** `cluster.unseen` is reported after this time without an answer. Each report in the last minutes doubles it. */
const unseenAfterMs = 4_000
const maxUnseenAfterMs = 64_000
/** The wait is longer until the cluster has been seen with quorum once, because its nodes may still be starting. */
const firstUnseenAfterMs = 60_000
const flapResetAfterMs = 10 * 60_000

/**
 * Reports the loss of quorum and of all connections, and their end. Two nodes must say that quorum is lost, or the only
 * one that answers must say it in two snapshots.
 */
export function compareFreshness(before: WatchState, snapshot: ClusterSnapshot, collector: EventCollector): Freshness {
  const state = classifySnapshot(snapshot)
  const next = { ...before.freshness }
  if (state !== next.state) enterState(next, state, snapshot, collector)

  if (state === 'unseen') reportUnseen(next, snapshot, collector)
  else reportSeen(next, collector)

  if (state === 'stale') reportLostQuorum(next, before.freshness, snapshot, collector)
  if (state === 'fresh') reportQuorumBack(next, collector)

  const wasSeen = before.freshness.state !== 'unseen'
  const areFlapsOld = snapshot.watchedMs - next.flapSince > flapResetAfterMs
  if (wasSeen && areFlapsOld) next.flaps = 0

  return JSON.stringify(next) === JSON.stringify(before.freshness) ? before.freshness : next
}

/** For how long a change may have gone unnoticed before this snapshot. Polls without a current answer saw nothing. */
export function measureUnseenMs({ lastSeen }: Freshness, { at, gapMs, simulatedGapMs = 0 }: ClusterSnapshot): number {
  return Math.max(gapMs, simulatedGapMs, lastSeen === undefined ? 0 : at - Date.parse(lastSeen))
}

function classifySnapshot(snapshot: ClusterSnapshot): Freshness['state'] {
  const hasQuorum = isQuorate(snapshot)
  if (hasQuorum === undefined) return 'unseen'
  return hasQuorum ? 'fresh' : 'stale'
}

function enterState(next: Freshness, state: Freshness['state'], snapshot: ClusterSnapshot, collector: EventCollector) {
  if (next.state === 'fresh') {
    next.lastSeen = new Date(snapshot.at - snapshot.gapMs).toISOString()
    next.lostAt = collector.now
  }

  next.state = state
  next.since = snapshot.watchedMs
  next.sinceAt = new Date(snapshot.at).toISOString()
}

function reportSeen(next: Freshness, collector: EventCollector): void {
  if (!next.isUnseenReported) return

  collector.report('cluster.seen', '', {})
  next.isUnseenReported = false
  if (next.state === 'stale') next.isSeenWithoutQuorum = true
}

function reportQuorumBack(next: Freshness, collector: EventCollector): void {
  if (next.isLossReported) collector.report('quorum.back', '', {})
  next.isLossReported = false

  next.hasBeenFresh = true
  delete next.lastSeen
  delete next.lostAt
  delete next.isSeenWithoutQuorum
}

function reportLostQuorum(next: Freshness, before: Freshness, snapshot: ClusterSnapshot, collector: EventCollector) {
  if (next.isLossReported) return
  if (!next.hasBeenFresh) return reportInitialQuorumLoss(next, snapshot, collector)

  const hasSecondWitness = (snapshot.witnesses ?? []).length > 1
  if (!hasSecondWitness && before.state !== 'stale') return

  next.isLossReported = true
  const onlyWitness = hasSecondWitness ? undefined : answeredBy(snapshot)
  collector.report('quorum.lost', '', {
    node: onlyWitness,
    cause: onlyWitness && 'one-witness',
    since: formatLossTime(next),
    beganAt: collector.fromWatchedTime(next.since),
    fencing: findArmedNodes(snapshot),
  })
}

/** Quorum was already lost when watching began. The time of the loss is unknown, so no reset of a node is predicted. */
function reportInitialQuorumLoss(next: Freshness, { watchedMs }: ClusterSnapshot, collector: EventCollector): void {
  if (watchedMs - next.since < preexistingFaultAfterMs) return

  next.isLossReported = true
  collector.report('quorum.lost', '', { cause: preexistingCause })
}

const formatLossTime = ({ lostAt }: Freshness): string | undefined =>
  lostAt === undefined ? undefined : new Date(lostAt).toISOString()

/** The nodes whose LRM is not idle. The HA manager alone resets no node: it closes its watchdog when it loses its lock. */
function findArmedNodes({ manager }: ClusterSnapshot): string[] {
  if (!manager || manager.disarm) return []
  const lrms = Object.entries(manager.lrms).filter(([, { state }]) => state === 'active' || state === 'lost_agent_lock')
  return lrms.map(([node]) => node).sort()
}

function reportUnseen(next: Freshness, snapshot: ClusterSnapshot, collector: EventCollector): void {
  if (next.isUnseenReported) return

  const requiredSilenceMs = next.hasBeenFresh
    ? Math.min(unseenAfterMs * 2 ** next.flaps, maxUnseenAfterMs)
    : firstUnseenAfterMs
  if (snapshot.watchedMs - next.since < requiredSilenceMs) return

  next.isUnseenReported = true
  next.flaps += 1
  next.flapSince = snapshot.watchedMs

  const { refusal, token } = snapshot
  const values = refusal && token ? { token } : undefined
  const beganAt = collector.fromWatchedTime(next.since)
  collector.report('cluster.unseen', '', { cause: refusal, since: formatLossTime(next), beganAt, values })
}

/**
 * Whether the node that answered belongs to no cluster, so that it tells nothing about this one: it has left, or its
 * pve-cluster service has only just started. If a second node says the same, the cluster no longer exists.
 */
export function isAnswerFromNonMember(
  state: WatchState | undefined,
  { status, witnesses = [] }: ClusterSnapshot,
): boolean {
  if (state?.clusterName === undefined || status === undefined) return false
  return !status.cluster && witnesses.length < 2
}

/** @param now milliseconds on Proxmox's clock */
export function describeView(freshness: Freshness, snapshot: ClusterSnapshot, now: number): ClusterView {
  const view: ClusterView = { state: freshness.state, since: freshness.sinceAt, clock: new Date(now).toISOString() }

  const lastSeen = freshness.state === 'fresh' ? new Date(snapshot.at).toISOString() : freshness.lastSeen
  if (lastSeen !== undefined) view.lastSeen = lastSeen

  const node = answeredBy(snapshot)
  if (node !== undefined) view.answeredBy = node
  return view
}

/**
 * Whether another node must confirm this snapshot: it has no quorum, or at least half of the nodes went offline at once.
 * A node that is cut off from the others answers like that. Or the node is outside of the cluster.
 */
export function needsSecondWitness(state: WatchState | undefined, snapshot: ClusterSnapshot): boolean {
  const quorate = isQuorate(snapshot)
  if (quorate === undefined) return false
  if (!quorate || isAnswerFromNonMember(state, snapshot)) return true

  const members = snapshot.status?.members ?? []
  const lostMembers = members.filter((member) => hasLeftCluster(member) && state?.nodes[member.name]?.isOnline)
  return lostMembers.length > 0 && lostMembers.length * 2 >= members.length
}
