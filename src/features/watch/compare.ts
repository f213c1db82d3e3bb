/**
 * Compares a new snapshot of a Proxmox cluster with the stored state, and produces events such as `node.lost` or
 * `guest.recovered`. The Proxmox API only shows the current state, so we have to infer every change this way. The
 * watcher (watcher.ts) calls `compareSnapshot` after each poll. The function is pure, so repeating a comparison after a
 * crash produces the same events with the same keys.
 *
 * The order of the comparisons follows from how Proxmox works. We check quorum first, because only nodes with quorum
 * have current data. HA is run by a single manager (the master), and a local resource manager (LRM) on each node
 * carries out its decisions. When a node fails, the manager fences it (waits until it must have reset itself) and then
 * recovers its guests on other nodes. So we compare nodes before guests: the old node's state tells us whether a guest
 * on a new node was recovered or migrated.
 */
import type { ClusterEvent } from '../../core/cluster-events.ts'
import { compareBoots, listAwaitedBoots } from './boots.ts'
import { compareCeph } from './ceph/compare.ts'
import { EventCollector } from './event-collector.ts'
import {
  type ClusterView,
  compareFreshness,
  describeView,
  isAnswerFromNonMember,
  measureUnseenMs,
} from './freshness.ts'
import { compareGuestFaults } from './guest-faults.ts'
import { compareManager } from './ha-manager.ts'
import { updateInventory } from './inventory.ts'
import { compareLrms } from './lrms.ts'
import { compareNodes, noteOutage, type PollFacts } from './nodes.ts'
import { rememberOpenStarts } from './open-starts.ts'
import { reportRecoveredGuests } from './recovery.ts'
import { compareStartTimes } from './restarts.ts'
import { compareServices, keepServices } from './services.ts'
import { compareSilence } from './signals/compare.ts'
import { type ClusterSnapshot, isQuorate } from './snapshot.ts'
import { newState, stateVersion, type WatchState } from './state.ts'
import { compareStorages } from './storages.ts'
import { reportStuckServices } from './stuck.ts'
import { compareReplication, compareTasks } from './tasks.ts'
import { findRestarts, isCatchingUp, markIfUnwatched, noteUnwatched, toGap } from './unwatched.ts'
import { compareVotes } from './votes.ts'

/** Two clocks that differ by no more than this are treated as being in sync. */
const clockSkewToleranceMs = 5_000

export interface Comparison {
  /** The state to store. If nothing changed, this is the same object as before, so the watcher can skip the write. */
  state: WatchState
  events: ClusterEvent[]
  /** A summary of the cluster as of this snapshot, including whether the data is current. */
  view: ClusterView
}

/**
 * Compares a snapshot with the previous state, and returns the new state and the events that happened in between.
 *
 * `state` is `undefined` for a cluster's first snapshot, which becomes the baseline. From that snapshot we only report
 * faults that persist, such as offline nodes, frozen VMs and lost storages.
 *
 * @param earlierEvents The length of the event log. A newly created state includes this number in its event keys, so
 *   that they don't collide with the keys of earlier events.
 */
export function compareSnapshot(
  cluster: string,
  state: WatchState | undefined,
  rawSnapshot: ClusterSnapshot,
  earlierEvents = 0,
): Comparison {
  // A node that has left the cluster lists only itself. Treat its response as if nobody had responded, or all the other
  // nodes would appear to have been removed.
  const { at, watchedMs, gapMs } = rawSnapshot
  const snapshot = isAnswerFromNonMember(state, rawSnapshot) ? { at, watchedMs, gapMs } : rawSnapshot

  // `next` starts as a copy of the previous state. Each step below compares the snapshot with one part of the state,
  // and then replaces that part in `next`.
  const before = chooseBaseState(state, snapshot, earlierEvents)
  const next: WatchState = { ...before, clockSkewMs: measureClockSkew(before, snapshot) }
  const collector = new EventCollector(cluster, next, snapshot)

  // Record any period in which no watcher ran, and check whether a node with quorum has responded.
  next.unwatched = noteUnwatched(before.unwatched, rawSnapshot, collector.now)
  next.freshness = compareFreshness(before, snapshot, collector)
  // A node without quorum returns stale data, so only look for other changes if the data is fresh.
  if (next.freshness.state === 'fresh') compareCluster(before, next, snapshot, collector)
  next.eventCounts = collector.counts

  // If no watcher ran for a while, use the uptimes to find what restarted, and mark events that may date from then.
  if (next.unwatched) next.unwatched = findRestarts(next.unwatched, before, snapshot, collector.now)
  const events = collector.events.map((event) => markIfUnwatched(event, next.unwatched))
  // The steps emit events by topic, so sort them by time: a guest's recovery must come before its node's return.
  events.sort((a, b) => Date.parse(a.at) - Date.parse(b.at))

  const view = describeView(next.freshness, snapshot, collector.now)
  // List the nodes that haven't finished booting. An incident stays open while one of its nodes is on this list.
  const awaitedBoots = listAwaitedBoots(next)
  if (awaitedBoots.length > 0) view.awaitedBoots = awaitedBoots
  if (next.unwatched) view.gap = toGap(next.unwatched)
  if (next.unwatched && isCatchingUp(next.unwatched, view, watchedMs)) view.isCatchingUp = true

  // Steps return the same object if nothing changed. `watchedMs` differs in every poll, so set it after this check.
  const keys = Object.keys(next) as (keyof WatchState)[]
  const isUnchanged = state !== undefined && keys.every((key) => next[key] === state[key])
  return { state: isUnchanged ? state : { ...next, watchedMs }, events, view }
}

/** Runs all the comparisons that need a snapshot with quorum, and writes their results to `next`. */
function compareCluster(
  before: WatchState,
  next: WatchState,
  fullSnapshot: ClusterSnapshot,
  collector: EventCollector,
) {
  // Remember when we got the first snapshot with quorum. Tasks that finished before then aren't reported.
  const isFirstSnapshot = next.startedAt === 0
  if (isFirstSnapshot) next.startedAt = Math.floor(collector.now / 1000)
  if (fullSnapshot.status) next.clusterName = fullSnapshot.status.cluster?.name

  next.nodes = noteOutage(before, fullSnapshot, collector.now)
  // Restart the timeout for a dead HA master when quorum returns, because no node could take over without quorum.
  const isQuorumBack = before.freshness.state !== 'fresh'
  if (isQuorumBack && next.ha.deadSince !== undefined) next.ha = { ...next.ha, deadSince: fullSnapshot.watchedMs }

  // Ignore the HA manager's status if it is outdated. A node that has just rejoined may still serve the status from
  // before its failure, which would make guests appear to move back.
  const { ha, manager } = compareManager(next, fullSnapshot, collector)
  const snapshot = { ...fullSnapshot }
  if (manager === 'outdated') delete snapshot.manager

  // `unseenMs` is how long a change may have gone unnoticed, which is usually the time since the last poll.
  const unseenMs = measureUnseenMs(before.freshness, snapshot)
  const services = compareNodesAndHaGuests(next, ha, { snapshot, manager, unseenMs, collector })

  // Check for guest faults before updating the inventory. We detect that a guest has died by finding it running in the
  // old inventory but not in the snapshot.
  next.faults = compareGuestFaults(next, snapshot, collector)
  next.inventory = updateInventory(next, snapshot)
  next.silence = compareSilence(next, snapshot, collector)
  next.tasks = compareTasks(next, snapshot, services, collector)
  next.storages = compareStorages(next, snapshot, collector)
  next.votes = compareVotes(next, snapshot, collector)
  next.replication = compareReplication(next, snapshot, collector)
  if (snapshot.ceph) next.ceph = compareCeph(next, snapshot.ceph, collector)
}

/** Compares the nodes and the HA guests (Proxmox calls them "services"). Returns the services' new state. */
function compareNodesAndHaGuests(next: WatchState, newHa: WatchState['ha'], poll: PollFacts) {
  const { snapshot, manager, collector } = poll
  const nodes = compareNodes(next, poll)
  compareBoots(snapshot, nodes, collector)

  // Update `next.ha` between these steps. `compareServices` needs the old value, to ignore moves that were made while
  // HA was disarmed. The later steps need the new value, so that they don't report stuck guests right after HA has been
  // disarmed.
  const changes = manager === 'outdated' ? keepServices(next) : compareServices(next, snapshot, nodes, collector)
  next.ha = newHa

  next.openStarts = rememberOpenStarts(next, snapshot)
  const guests = compareStartTimes(next, snapshot, changes, nodes.value, collector)
  reportRecoveredGuests(next, changes, snapshot, guests, collector)
  reportStuckServices(next, snapshot, changes, collector)
  if (manager === 'working') compareLrms(snapshot, nodes, collector)

  // Replace these parts last, because the steps above read their old values and are still editing the new ones.
  next.services = changes.services.value
  next.guests = guests.value
  next.nodes = nodes.value
  return changes.services
}

/**
 * Returns the state to compare the snapshot with. Starts over with a new state if none is stored, if the stored one has
 * a different format version, or if the snapshot comes from a different cluster.
 */
function chooseBaseState(state: WatchState | undefined, snapshot: ClusterSnapshot, earlierEvents: number): WatchState {
  if (state?.version !== stateVersion) return newState(earlierEvents, snapshot.watchedMs, snapshot.at)
  if (!isOtherCluster(state, snapshot)) return state

  // Keep the event counts, which are part of the event keys. If they restarted at 1, new events would be dropped as
  // duplicates.
  const initialState = newState(state.earlierEvents, snapshot.watchedMs, snapshot.at)
  return { ...initialState, eventCounts: state.eventCounts }
}

/** Returns whether the snapshot is from another cluster. If we recognize any node, the cluster was only renamed. */
function isOtherCluster({ clusterName, nodes }: WatchState, { status }: ClusterSnapshot): boolean {
  if (clusterName === undefined || status?.cluster === undefined) return false

  const hasKnownNode = status.members.some(({ name }) => nodes[name] !== undefined)
  return status.cluster.name !== clusterName && !hasKnownNode
}

/**
 * Returns how far Proxmox's clock is ahead of ours, based on the HA manager's timestamp. We need this because event
 * times use Proxmox's clock. Returns the previous value if this snapshot allows no reliable measurement.
 */
function measureClockSkew(before: WatchState, snapshot: ClusterSnapshot): number {
  const { clockSkewMs, ha, freshness } = before
  const { manager, at, gapMs } = snapshot

  // Without quorum the manager writes nothing, so its last timestamp would freeze the clock for the whole outage.
  if (freshness.state !== 'fresh' || !isQuorate(snapshot)) return clockSkewMs

  // Only trust a timestamp that has advanced since the last poll. The first one we see may be from a dead manager.
  const seconds = manager?.timestamp
  const hasAdvanced = seconds !== undefined && ha.timestamp !== 0 && seconds > ha.timestamp
  if (!hasAdvanced) return clockSkewMs

  // The manager may have written the timestamp at any moment since the last poll. Ignore differences within that
  // margin, so that the jitter doesn't shift event times.
  const measuredMs = seconds * 1000 - at
  const toleranceMs = clockSkewToleranceMs + gapMs
  if (Math.abs(measuredMs - clockSkewMs) <= toleranceMs) return clockSkewMs
  return Math.abs(measuredMs) > toleranceMs ? measuredMs : 0
}
