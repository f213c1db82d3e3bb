/**
 * Turns two successive views of a Proxmox cluster into events such as `node.lost` or `guest.recovered`. The API shows
 * only the current state, so every change is inferred by comparing a new snapshot with what was stored. The watcher
 * calls this after each poll. It is pure, so a comparison that is repeated after a crash gives the same events and keys.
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
import { findRestarts, markIfUnwatched, noteUnwatched } from './unwatched.ts'
import { compareVotes } from './votes.ts'

/** Clocks that differ by less than this count as equal. */
const sameClockMs = 5_000

export interface Comparison {
  /** The same object as before if nothing changed, which lets the watcher skip the write. */
  state: WatchState
  events: ClusterEvent[]
  view: ClusterView
}

/**
 * The first snapshot of a cluster, for which there is no `state`, is the baseline. Only its lasting faults are reported,
 * such as offline nodes, frozen VMs and lost storages.
 * @param earlierEvents the length of the event log. A new state puts it into its event keys, to keep them unique.
 */
export function compareSnapshot(
  cluster: string,
  state: WatchState | undefined,
  rawSnapshot: ClusterSnapshot,
  earlierEvents = 0,
): Comparison {
  // A node that has left the cluster lists only itself. That counts as no answer, or all others would seem removed.
  const { at, watchedMs, gapMs } = rawSnapshot
  const snapshot = isAnswerFromNonMember(state, rawSnapshot) ? { at, watchedMs, gapMs } : rawSnapshot

  // `next` begins as a copy. Each step compares the snapshot with its own part of `next`, and then replaces that part.
  const before = chooseBaseState(state, snapshot, earlierEvents)
  const next: WatchState = { ...before, clockSkewMs: measureClockSkew(before, snapshot) }
  const collector = new EventCollector(cluster, next, snapshot)

  next.unwatched = noteUnwatched(before.unwatched, rawSnapshot, collector.now)
  next.freshness = compareFreshness(before, snapshot, collector)
  // A node without quorum answers with stale data, from which no other change may be inferred.
  if (next.freshness.state === 'fresh') compareCluster(before, next, snapshot, collector)
  next.eventCounts = collector.counts

  // After a period without a watcher, only uptimes show what has restarted, and events may date from any time in it.
  if (next.unwatched) next.unwatched = findRestarts(next.unwatched, before, snapshot, collector.now)
  const events = collector.events.map((event) => markIfUnwatched(event, next.unwatched))
  // The steps report by topic, so sort by time: a guest's recovery must come before the return of its node.
  events.sort((a, b) => Date.parse(a.at) - Date.parse(b.at))

  const view = describeView(next.freshness, snapshot, collector.now)
  // Incidents read this list, so that they do not resolve while one of their nodes is still booting.
  const awaitedBoots = listAwaitedBoots(next)
  if (awaitedBoots.length > 0) view.awaitedBoots = awaitedBoots

  // A step returns the same object if its part is unchanged. `watchedMs` is set afterwards, as it differs in every poll.
  const keys = Object.keys(next) as (keyof WatchState)[]
  const isUnchanged = state !== undefined && keys.every((key) => next[key] === state[key])
  return { state: isUnchanged ? state : { ...next, watchedMs }, events, view }
}

/** Compares everything that needs quorum, and writes the results into `next`. */
function compareCluster(before: WatchState, next: WatchState, answer: ClusterSnapshot, collector: EventCollector) {
  // Tasks that ended before the first snapshot with quorum are history, and are not reported.
  const isFirstSnapshot = next.startedAt === 0
  if (isFirstSnapshot) next.startedAt = Math.floor(collector.now / 1000)
  if (answer.status) next.clusterName = answer.status.cluster?.name

  next.nodes = noteOutage(before, answer)
  // No node can take over as master without quorum, so the timeout for a dead master restarts when quorum is back.
  const isQuorumBack = before.freshness.state !== 'fresh'
  if (isQuorumBack && next.ha.deadSince !== undefined) next.ha = { ...next.ha, deadSince: answer.watchedMs }

  // A node that has just rejoined may serve the manager's status from before its failure: guests would seem to move back.
  const { ha, manager } = compareManager(next, answer, collector)
  const snapshot = { ...answer }
  if (manager === 'outdated') delete snapshot.manager

  const unseenMs = measureUnseenMs(before.freshness, snapshot)
  const services = compareNodesAndHaGuests(next, ha, { snapshot, manager, unseenMs, collector })

  // Faults come before the inventory: a guest has died if the old inventory has it as running and the snapshot does not.
  next.faults = compareGuestFaults(next, snapshot, collector)
  next.inventory = updateInventory(next, snapshot)
  next.silence = compareSilence(next, snapshot, collector)
  next.tasks = compareTasks(next, snapshot, services, collector)
  next.storages = compareStorages(next, snapshot, collector)
  next.votes = compareVotes(next, snapshot, collector)
  next.replication = compareReplication(next, snapshot, collector)
  if (snapshot.ceph) next.ceph = compareCeph(next, snapshot.ceph, collector)
}

/** Returns the new state of the "services", as Proxmox calls the guests under HA. */
function compareNodesAndHaGuests(next: WatchState, newHa: WatchState['ha'], poll: PollFacts) {
  const { snapshot, manager, collector } = poll
  const nodes = compareNodes(next, poll)
  compareBoots(snapshot, nodes, collector)

  // Services need the old `ha`, to ignore moves made while HA was disarmed. The later steps need the new one, so that
  // HA that was just disarmed reports no stuck guests.
  const changes = manager === 'outdated' ? keepServices(next) : compareServices(next, snapshot, nodes, collector)
  next.ha = newHa

  next.openStarts = rememberOpenStarts(next, snapshot)
  const guests = compareStartTimes(next, snapshot, changes, nodes.value, collector)
  reportRecoveredGuests(next, changes, snapshot, guests, collector)
  reportStuckServices(next, snapshot, changes, collector)
  if (manager === 'working') compareLrms(snapshot, nodes, collector)

  // These are replaced last, because the steps above read the old values and edit the drafts.
  next.services = changes.services.value
  next.guests = guests.value
  next.nodes = nodes.value
  return changes.services
}

/** The state to compare with: a new one at the beginning, after a change of its format, and for another cluster. */
function chooseBaseState(state: WatchState | undefined, snapshot: ClusterSnapshot, earlierEvents: number): WatchState {
  if (state?.version !== stateVersion) return newState(earlierEvents, snapshot.watchedMs, snapshot.at)
  if (!isOtherCluster(state, snapshot)) return state

  // Event keys contain these counts. If they began at 1 again, new events would be dropped as duplicates.
  const initialState = newState(state.earlierEvents, snapshot.watchedMs, snapshot.at)
  return { ...initialState, eventCounts: state.eventCounts }
}

/** A cluster that was renamed still has some of its nodes. */
function isOtherCluster({ clusterName, nodes }: WatchState, { status }: ClusterSnapshot): boolean {
  if (clusterName === undefined || status?.cluster === undefined) return false

  const hasKnownNode = status.members.some(({ name }) => nodes[name] !== undefined)
  return status.cluster.name !== clusterName && !hasKnownNode
}

/** How far Proxmox's clock is ahead of ours, by the HA manager's timestamp. Events are dated on Proxmox's clock. */
function measureClockSkew(before: WatchState, snapshot: ClusterSnapshot): number {
  const { clockSkewMs, ha, freshness } = before
  const { manager, at, gapMs } = snapshot

  // Without quorum the manager writes nothing, so its last timestamp would stop the clock for the whole outage.
  if (freshness.state !== 'fresh' || !isQuorate(snapshot)) return clockSkewMs

  // Only a timestamp that has advanced since the last poll tells the time. The first one seen may be a dead manager's.
  const seconds = manager?.timestamp
  const hasAdvanced = seconds !== undefined && ha.timestamp !== 0 && seconds > ha.timestamp
  if (!hasAdvanced) return clockSkewMs

  // The timestamp was written at any moment since the last poll. That jitter must not shift the times of events.
  const measuredMs = seconds * 1000 - at
  const toleranceMs = sameClockMs + gapMs
  if (Math.abs(measuredMs - clockSkewMs) <= toleranceMs) return clockSkewMs
  return Math.abs(measuredMs) > toleranceMs ? measuredMs : 0
}
