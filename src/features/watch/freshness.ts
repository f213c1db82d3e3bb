/**
 * Decides whether a poll's snapshot shows the cluster's current state, and reports when it no longer does.
 *
 * A Proxmox node without quorum still responds, but with the last data it had. So our view of the cluster is:
 *
 * - `fresh` if a node with quorum responds.
 * - `stale` if only nodes without quorum respond, which leads to a `quorum.lost` event.
 * - `unseen` if no node responds, which leads to a `cluster.unseen` event.
 *
 * `quorum.lost` also lists the nodes that are about to reset. A node whose HA service (LRM) is active has armed a
 * watchdog, which resets the node when it loses quorum.
 */
import { hasLeftCluster, isUp } from '../../core/evidence/node-liveness.ts'
import { type EventCollector, preexistingCause, preexistingFaultAfterMs } from './event-collector.ts'
import type { UncertainPeriod } from './monitoring-gap.ts'
import { answeredBy, type ClusterSnapshot, isQuorate } from './snapshot.ts'
import type { Freshness, WatchState } from './state.ts'

/** Whether our data about a cluster is current. Messages that show the cluster's state must say so if it isn't. */
export interface ClusterView {
  /** `stale`: only nodes without quorum respond, with their last known data. `unseen`: no node responds. */
  state: 'fresh' | 'stale' | 'unseen'
  /** When this state began (ISO 8601). */
  since: string
  /** When a node with quorum last responded (ISO 8601). */
  lastSeen?: string
  /** The time on Proxmox's clock at the last snapshot (ISO 8601). */
  clock?: string
  /** The node that responded last. */
  answeredBy?: string
  /** The nodes that are offline or still booting. Omitted if there are none. */
  awaitedBoots?: readonly string[]
  /** The latest period in which no watcher was running, as during a restart. */
  gap?: UncertainPeriod
  /** Set for the first polls after that period, which haven't read every part of the cluster yet. */
  isCatchingUp?: true
}

/**
 * How long no node may respond before we report `cluster.unseen`. Each recent report doubles this, up to the maximum.
 */
const unseenAfterMs = 4_000
const maxUnseenAfterMs = 64_000
/** The wait is longer until we have seen the cluster with quorum once, because its nodes may still be booting. */
const firstUnseenAfterMs = 60_000
/** How long after the last `cluster.unseen` report the doubling is reset. */
const flapResetAfterMs = 10 * 60_000

/**
 * Reports when the cluster loses or regains quorum, and when it stops or resumes responding. Returns the new state,
 * which is the same object if nothing changed.
 *
 * A loss of quorum needs confirmation, either from a second node or from two consecutive snapshots.
 */
export function compareFreshness(before: WatchState, snapshot: ClusterSnapshot, collector: EventCollector): Freshness {
  const state = classifySnapshot(snapshot)
  const next = { ...before.freshness }
  // The helpers below update `next` in place.
  if (state !== next.state) enterState(next, state, snapshot, collector)

  if (state === 'unseen') reportUnseen(next, snapshot, collector)
  else reportSeen(next, collector)

  if (state === 'stale') reportLostQuorum(next, before.freshness, snapshot, collector)
  if (state === 'fresh') reportQuorumBack(next, collector)
  else next.missingSince = noteMissingNodes(before, snapshot, collector.now)

  // `flaps` counts the recent `cluster.unseen` reports. Each one doubles the silence needed for the next.
  const wasSeen = before.freshness.state !== 'unseen'
  const areFlapsOld = snapshot.watchedMs - next.flapSince > flapResetAfterMs
  if (wasSeen && areFlapsOld) next.flaps = 0

  return JSON.stringify(next) === JSON.stringify(before.freshness) ? before.freshness : next
}

/** Returns how long a change may have gone unnoticed before this snapshot, including polls without fresh data. */
export function measureUnseenMs({ lastSeen }: Freshness, { at, gapMs, simulatedGapMs = 0 }: ClusterSnapshot): number {
  return Math.max(gapMs, simulatedGapMs, lastSeen === undefined ? 0 : at - Date.parse(lastSeen))
}

/**
 * Returns `missingSince` with the nodes added that this snapshot doesn't show online. A node without quorum still knows
 * which nodes it can reach, so this tells us which ones failed only later in an outage.
 */
export function noteMissingNodes(
  { nodes, freshness }: WatchState,
  { status, gapMs, simulatedGapMs = 0 }: ClusterSnapshot,
  nowMs: number,
): Record<string, number> {
  const onlineNames = new Set(status?.members.filter(isUp).map(({ name }) => name))
  const previousPollMs = nowMs - Math.max(gapMs, simulatedGapMs)

  const missingSince = { ...freshness.missingSince }
  for (const name of Object.keys(nodes)) {
    if (!onlineNames.has(name)) missingSince[name] ??= previousPollMs
  }
  return missingSince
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
  delete next.missingSince
  delete next.isSeenWithoutQuorum
}

function reportLostQuorum(next: Freshness, before: Freshness, snapshot: ClusterSnapshot, collector: EventCollector) {
  if (next.isLossReported) return
  if (!next.hasBeenFresh) return reportInitialQuorumLoss(next, snapshot, collector)

  const isConfirmed = (snapshot.confirmingNodes ?? []).length > 1
  // If only one node says so, wait until the next poll agrees.
  if (!isConfirmed && before.state !== 'stale') return

  next.isLossReported = true
  const onlyNode = isConfirmed ? undefined : answeredBy(snapshot)
  collector.report('quorum.lost', '', {
    node: onlyNode,
    cause: onlyNode && 'one-witness',
    since: formatLossTime(next),
    beganAt: collector.fromWatchedTime(next.since),
    fencing: findArmedNodes(snapshot),
  })
}

/** Reports that quorum was already lost when we began watching. We don't know since when, so we predict no resets. */
function reportInitialQuorumLoss(next: Freshness, { watchedMs }: ClusterSnapshot, collector: EventCollector): void {
  if (watchedMs - next.since < preexistingFaultAfterMs) return

  next.isLossReported = true
  collector.report('quorum.lost', '', { cause: preexistingCause })
}

const formatLossTime = ({ lostAt }: Freshness): string | undefined =>
  lostAt === undefined ? undefined : new Date(lostAt).toISOString()

/**
 * Returns the nodes with an armed watchdog, which are those whose LRM isn't idle. Being the HA master doesn't reset a
 * node, because the manager closes its watchdog when it loses its lock.
 */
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
 * Returns whether the node that responded isn't in any cluster, so that its response says nothing about this one. It
 * may have left, or its pve-cluster service may have only just started. If a second node says the same, we accept that
 * the cluster no longer exists.
 */
export function isAnswerFromNonMember(
  state: WatchState | undefined,
  { status, confirmingNodes = [] }: ClusterSnapshot,
): boolean {
  if (state?.clusterName === undefined || status === undefined) return false
  return !status.cluster && confirmingNodes.length < 2
}

/** Builds the `ClusterView` for this snapshot. `now` is in milliseconds on Proxmox's clock. */
export function describeView(freshness: Freshness, snapshot: ClusterSnapshot, now: number): ClusterView {
  const view: ClusterView = { state: freshness.state, since: freshness.sinceAt, clock: new Date(now).toISOString() }

  const lastSeen = freshness.state === 'fresh' ? new Date(snapshot.at).toISOString() : freshness.lastSeen
  if (lastSeen !== undefined) view.lastSeen = lastSeen

  const node = answeredBy(snapshot)
  if (node !== undefined) view.answeredBy = node
  return view
}

/**
 * Returns whether a second node has to confirm this snapshot. That is the case if the responding node has no quorum,
 * isn't in the cluster, or says that at least half of the nodes went offline at once. A node that is merely cut off
 * from the others would respond in this way.
 */
export function needsConfirmation(state: WatchState | undefined, snapshot: ClusterSnapshot): boolean {
  const quorate = isQuorate(snapshot)
  if (quorate === undefined) return false
  if (!quorate || isAnswerFromNonMember(state, snapshot)) return true

  const members = snapshot.status?.members ?? []
  const lostMembers = members.filter((member) => hasLeftCluster(member) && state?.nodes[member.name]?.isOnline)
  return lostMembers.length > 0 && lostMembers.length * 2 >= members.length
}
