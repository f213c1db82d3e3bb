/**
 * Turns two successive views of a Proxmox cluster into events such as `node.lost` or `guest.recovered`. The API shows
 * only the current state, so every change is inferred by comparing a new snapshot with what was stored.
 *
 * The order of the comparisons follows Proxmox's design. Only nodes with quorum (a majority of votes) have current
 * data. High availability (HA) is run by one manager, the master, and carried out by a local resource manager (LRM) on
 * each node. When a node fails, the manager fences it (waits until it must have reset itself) and then recovers its
 * guests on other nodes. So a guest on a new node is a recovery or a migration, depending on the old node's state.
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
import { compareLrms, compareNodes, noteOutage } from './nodes.ts'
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
import { findRestarts, markIfUnwatched, noteUnwatched } from './unwatched.ts'
import { compareVotes } from './votes.ts'

/** Clocks that differ by less than this count as equal. */
const sameClockMs = 5_000

export interface Comparison {
  /** The same object as before if nothing has to be stored. */
  state: WatchState
  events: ClusterEvent[]
  view: ClusterView
}

/**
 * Compares a snapshot of the cluster with what was known before and returns the events in between. Pure: the same state
 * and snapshot always give the same events with the same keys, so a watcher that crashed can repeat the comparison.
 *
 * 1. Freshness: does a node with quorum answer? If not, the data may be old, so nothing else is compared.
 * 2. HA manager: which node is master, does it work, is HA armed? An outdated answer of the manager is ignored.
 * 3. Nodes: online according to corosync and the HA manager; fencing, maintenance and boots.
 * 4. Guests under HA: state and node. Uses step 3 to tell a recovery after a failure from a migration.
 * 5. What needs the result of step 4: crashed guests, downtime of recovered guests, guests that are stuck.
 * 6. LRMs, guests that died or froze, the inventory of guests, silent guests, failed tasks, storages, votes, replication jobs and Ceph.
 *
 * The first snapshot of a cluster is the starting point. Of what it shows, these are reported: no quorum, offline nodes, guests
 * that HA has given up or finds no node for, frozen VMs, lost storages, a lost margin of votes, failing replication jobs
 * and problems of Ceph.
 *
 * @param state undefined: nothing is known of this cluster yet
 * @param earlierEvents events in the log of this cluster; used only when a new state begins
 */
export function compareSnapshot(
  cluster: string,
  state: WatchState | undefined,
  rawSnapshot: ClusterSnapshot,
  earlierEvents = 0,
): Comparison {
  const { at, watchedMs, gapMs } = rawSnapshot
  const snapshot = isAnswerFromNonMember(state, rawSnapshot) ? { at, watchedMs, gapMs } : rawSnapshot

  const before = chooseBaseState(state, snapshot, earlierEvents)
  const next: WatchState = { ...before, clockSkewMs: measureClockSkew(before, snapshot) }
  const collector = new EventCollector(cluster, next, snapshot)

  next.unwatched = noteUnwatched(before.unwatched, rawSnapshot, collector.now)
  next.freshness = compareFreshness(before, snapshot, collector)
  if (next.freshness.state === 'fresh') {
    next.nodes = noteOutage(before, snapshot)

    // No node can take over as master without quorum, so that time does not count.
    const isQuorumBack = before.freshness.state !== 'fresh'
    if (isQuorumBack && next.ha.deadSince !== undefined) next.ha = { ...next.ha, deadSince: watchedMs }

    compareCluster(next, snapshot, measureUnseenMs(before.freshness, snapshot), collector)
  }
  next.eventCounts = collector.counts
  next.unwatched &&= findRestarts(next.unwatched, before, snapshot, collector.now)
  const events = collector.events.map((event) => markIfUnwatched(event, next.unwatched))

  const view = describeView(next.freshness, snapshot, collector.now)
  const awaitedBoots = listAwaitedBoots(next)
  if (awaitedBoots.length > 0) view.awaitedBoots = awaitedBoots

  const keys = Object.keys(next) as (keyof WatchState)[]
  const isUnchanged = state !== undefined && keys.every((key) => next[key] === state[key])
  return {
    state: isUnchanged ? state : { ...next, watchedMs },
    // The steps report by topic, so sort by time: a guest's recovery must come before the return of its node.
    events: events.toSorted((a, b) => Date.parse(a.at) - Date.parse(b.at)),
    view,
  }
}

/** Steps 2 to 6. Writes the new values into `next`; until then it holds the old ones, which the steps compare with. */
function compareCluster(
  next: WatchState,
  rawSnapshot: ClusterSnapshot,
  unseenMs: number,
  collector: EventCollector,
): void {
  if (next.startedAt === 0) next.startedAt = Math.floor(collector.now / 1000)
  if (rawSnapshot.status) next.clusterName = rawSnapshot.status.cluster?.name

  const { ha, isCurrent } = compareManager(next, rawSnapshot, collector)
  const snapshot = isCurrent ? rawSnapshot : withoutManager(rawSnapshot)
  const isManagerAlive = isCurrent && ha.deadSince === undefined

  let haNodes: Readonly<Record<string, string>> | undefined
  if (isManagerAlive) haNodes = snapshot.manager!.nodes
  else if (isCurrent) haNodes = {}
  const nodes = compareNodes(next, snapshot, haNodes, unseenMs, collector)
  compareBoots(snapshot, nodes, collector)

  const serviceChanges = isCurrent ? compareServices(next, snapshot, nodes, collector) : keepServices(next)
  // From here on `ha` is the new state: HA that was just disarmed reports no stuck guests.
  next.ha = ha

  next.openStarts = rememberOpenStarts(next, snapshot)
  const guests = compareStartTimes(next, snapshot, serviceChanges, nodes.value, collector)
  reportRecoveredGuests(next, serviceChanges, snapshot, guests, collector)
  reportStuckServices(next, snapshot, serviceChanges, collector)
  next.services = serviceChanges.services.value
  next.guests = guests.value

  if (isManagerAlive) compareLrms(snapshot, nodes, collector)
  next.nodes = nodes.value

  next.faults = compareGuestFaults(next, snapshot, collector)
  next.inventory = updateInventory(next, snapshot)
  next.silence = compareSilence(next, snapshot, collector)
  next.tasks = compareTasks(next, snapshot, serviceChanges.services, collector)
  next.storages = compareStorages(next, snapshot, collector)
  next.votes = compareVotes(next, snapshot, collector)
  next.replication = compareReplication(next, snapshot, collector)
  if (snapshot.ceph) next.ceph = compareCeph(next, snapshot.ceph, collector)
}

function withoutManager({ manager: _, ...rest }: ClusterSnapshot): ClusterSnapshot {
  return rest
}

/** The state to compare with: a new one at the beginning, after an upgrade, and when the endpoint shows another cluster. */
function chooseBaseState(state: WatchState | undefined, snapshot: ClusterSnapshot, earlierEvents: number): WatchState {
  if (state?.version !== stateVersion) return newState(earlierEvents, snapshot.watchedMs, snapshot.at)
  if (!isOtherCluster(state, snapshot)) return state

  const initialState = newState(state.earlierEvents, snapshot.watchedMs, snapshot.at)
  return { ...initialState, eventCounts: state.eventCounts }
}

/** A cluster that was renamed still has some of its nodes. */
function isOtherCluster({ clusterName, nodes }: WatchState, { status }: ClusterSnapshot): boolean {
  if (clusterName === undefined || status?.cluster === undefined) return false

  const hasKnownNode = status.members.some(({ name }) => nodes[name] !== undefined)
  return status.cluster.name !== clusterName && !hasKnownNode
}

/** Measured only when the HA manager has just written a new timestamp: an older one does not say what time it is now. */
function measureClockSkew(before: WatchState, snapshot: ClusterSnapshot): number {
  const { clockSkewMs, ha, freshness } = before
  const { manager, at, gapMs } = snapshot

  // Without quorum the manager writes nothing, so its last timestamp would stop the clock for the whole outage.
  if (freshness.state !== 'fresh' || !isQuorate(snapshot)) return clockSkewMs

  const seconds = manager?.timestamp
  if (seconds === undefined || seconds <= ha.timestamp || ha.timestamp === 0) return clockSkewMs

  const measuredMs = seconds * 1000 - at
  const toleranceMs = sameClockMs + gapMs
  if (Math.abs(measuredMs - clockSkewMs) <= toleranceMs) return clockSkewMs
  return Math.abs(measuredMs) > toleranceMs ? measuredMs : 0
}
