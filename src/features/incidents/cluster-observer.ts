/**
 * Tells incidents what state their guests are in now, and what state they were in before the failure.
 *
 * Proxmox alone can't tell us what a failure has hit, because it lists the guests of an offline node with an outdated
 * or `unknown` status. So we combine what we read from the cluster with the inventory of the watcher, the process that
 * polls the cluster and remembers the guests' names and which of them were running.
 *
 * If the cluster doesn't respond in time, we use the inventory alone, so that the alert still goes out.
 */
import type { StartBlockerCache } from '../../cluster/ha/prediction/start-blocker-cache.ts'
import type { ClusterEvent } from '../../core/cluster-events.ts'
import { observe } from '../../core/observed.ts'
import { listAwaitedBoots } from '../watch/boots.ts'
import type { EventLog } from '../watch/event-log.ts'
import { listKnownGuests } from '../watch/inventory.ts'
import type { KnownGuest, WatchState } from '../watch/state.ts'
import { findTrouble, guestsStillDown, type ObservedGuest } from './affected.ts'
import { addFailovers, indexStoredBlockers } from './failovers.ts'
import { isFaultEvent } from './faults/guest-fault.ts'
import { type Incident, isUnresolved } from './incidents.ts'
import { beginsClusterOutage, hasProblem, isClusterOutageEvent, isNodeOrClusterFailure } from './outage.ts'
import type { NodesAndGuests, ReadingOptions } from './read-cluster.ts'
import { needsGuests, type Observation } from './refresh-incident.ts'

export type ReadCluster = (options: ReadingOptions) => Promise<NodesAndGuests>

export interface ObserverOptions {
  readCluster: ReadCluster
  events: Pick<EventLog, 'read' | 'wait' | 'loadState' | 'lastPolledAt' | 'view' | 'markIncidentsUpToDate'>
  /**
   * The cached reasons why HA couldn't start a guest elsewhere. They are read in advance, while its node is still up.
   */
  startBlockers?: StartBlockerCache
  /** How often the watcher polls the cluster. */
  pollMs: number
  /** The wall clock, in milliseconds. */
  now(): number
  /** The clock that incidents use, in milliseconds. In the lab, it can run fast or stand still. */
  incidentNow(): number
  /**
   * The simulator's clock, in milliseconds. If omitted, we take Proxmox's clock to be ours plus the skew that the
   * watcher measures.
   */
  clusterTime?: (() => number) | undefined
}

type Options = ObserverOptions & { signal: AbortSignal }

/** How long the cluster must be unreachable or without quorum, beyond one poll, before incidents show it. */
const staleAfterMs = 6000
/** We assume that the watcher has stopped if it hasn't polled for this long. */
const watcherStoppedAfterMs = 30_000
/** With a long polling interval, the watcher must also have missed this many polls. */
const missedPollsUntilStopped = 5
const refreshIntervalMs = 6000

/** Reads the cluster on behalf of incidents, but only while an incident or event needs the data. */
export class ClusterObserver {
  readonly #options: Options
  #lastRefresh = { now: 0, incidentNow: 0 }

  constructor(options: Options) {
    this.#options = options
  }

  /** Returns how current our view of the cluster is and, if any of the incidents needs it, the state of the guests. */
  async observe(incidents: readonly Incident[]): Promise<Observation> {
    const { events, now, incidentNow, pollMs } = this.#options
    const [view, polledAt] = await Promise.all([events.view(), events.lastPolledAt()])
    const observation: Observation = { now: incidentNow() }

    // If the watcher has stopped, all we know is that our data is stale. Otherwise `view` says whether it sees the
    // cluster.
    const isWatcherStopped =
      polledAt !== undefined && now() - polledAt > Math.max(watcherStoppedAfterMs, pollMs * missedPollsUntilStopped)
    if (isWatcherStopped) return { ...observation, staleSince: new Date(polledAt).toISOString() }
    if (view === undefined) return observation

    const awaitedBoots = view.awaitedBoots ?? []
    // `unseen` means that no node responds, so there is no point in trying to read the guests.
    const incidentsToRead = view.state === 'unseen' ? [] : incidents.filter(needsGuests)
    const fresh = await this.#readIfDue(incidentsToRead)
    const isComplete = !view.isCatchingUp && (incidentsToRead.length === 0 || fresh.guests !== undefined)
    const completeAsOf = isComplete ? polledAt : undefined
    const reading = this.#addFailovers({ ...fresh, awaitedBoots }, incidents)
    // Estimate Proxmox's current time. Uptimes are subtracted from it, so the time of the last poll won't do.
    const clockSkewMs = view.clock === undefined || polledAt === undefined ? 0 : Date.parse(view.clock) - polledAt
    const seenAt = new Date(this.#options.clusterTime?.() ?? now() + clockSkewMs).toISOString()
    const observed = { ...observation, ...reading, seenAt, completeAsOf, gap: view.gap }

    if (view.state === 'fresh') return observed
    // The cluster is unreachable or has no quorum. Only mark the data as stale once that has lasted a while.
    const isBriefGap = now() - Date.parse(view.lastSeen ?? view.since) <= staleAfterMs + pollMs
    if (isBriefGap) return { ...observed, isQuorate: false }
    return { ...observed, isQuorate: false, isUnseen: view.state === 'unseen', staleSince: view.since }
  }

  /** Reads the guests of these incidents. Returns `{}` if they were read a moment ago or can't be read. */
  async #readIfDue(incidents: readonly Incident[]): Promise<Partial<NodesAndGuests>> {
    const { readCluster, signal } = this.#options
    const now = this.#options.now()
    const incidentNow = this.#options.incidentNow()
    const elapsedMs = Math.max(now - this.#lastRefresh.now, incidentNow - this.#lastRefresh.incidentNow)
    const wasClockSetBack = now < this.#lastRefresh.now
    const isDue = elapsedMs >= refreshIntervalMs || wasClockSetBack
    if (incidents.length === 0 || !isDue) return {}
    this.#lastRefresh = { now, incidentNow }

    const wantedGuests = new Set(incidents.flatMap(listAffectedGuests))
    const isWanted = (guest: string): boolean => wantedGuests.has(guest)
    const readsHa = incidents.some(awaitsHa)
    const reading = await observe(readCluster({ isWanted, readsHa, wait: 'routine', signal }))
    return reading.isKnown ? distrustLostNodes(reading.value, incidents) : {}
  }

  /** Adds guest names to events, because Proxmox's HA and tasks only identify a guest by its VMID. */
  async addGuestNames(events: readonly ClusterEvent[]): Promise<readonly ClusterEvent[]> {
    const lacksName = ({ guest, values }: ClusterEvent): boolean => guest !== undefined && values?.name === undefined
    if (!events.some(lacksName)) return events

    const knownGuests = listKnownGuests(await this.#readWatchState())
    return events.map((event) => {
      const name = lacksName(event) ? knownGuests.get(event.guest!)?.name : undefined
      return name === undefined ? event : { ...event, values: { ...event.values, name } }
    })
  }

  /** Lists every node that a message about these events may mention. Works even if the cluster couldn't be read. */
  async listNodeNames(events: readonly ClusterEvent[], { nodes }: Partial<NodesAndGuests>): Promise<string[]> {
    const names = nodes?.map(({ name }) => name) ?? Object.keys((await this.#readWatchState()).nodes ?? {})
    return [...new Set([...names, ...events.flatMap(({ node }) => node ?? [])])]
  }

  /**
   * Reads the cluster, including which guests were running before these events, and falls back to the inventory if that
   * fails. Returns `{}` if none of the events needs this data.
   */
  async readNodesAndGuests(
    events: readonly ClusterEvent[],
    incidents: readonly Incident[],
  ): Promise<Partial<NodesAndGuests>> {
    const { readCluster, signal } = this.#options
    if (!events.some(needsReading)) return {}

    const openIncidents = incidents.filter(isUnresolved)
    const wantedGuests = new Set([
      ...events.flatMap(({ guest }) => guest ?? []),
      ...openIncidents.flatMap(listAffectedGuests),
    ])
    const isClusterOutage = events.some(beginsClusterOutage)
    const isWanted = (guest: string): boolean => isClusterOutage || wantedGuests.has(guest)

    const state = await this.#readWatchState()
    const knownGuests = listKnownGuests(state)
    try {
      // After the loss of a node or the cluster, also check that our token sees all guests, and read HA for the
      // prediction.
      const checksVisibility = isClusterOutage || events.some(({ kind }) => kind === 'node.lost')
      const readsHa = events.some((event) => event.kind === 'node.lost' || isClusterOutageEvent(event))
      const reading = await readCluster({ isWanted, checksVisibility, readsHa, wait: 'urgent', signal })
      const guests = reading.guests.map((observed) => addHistory(observed, knownGuests.get(observed.guest)))
      return this.#addFailovers({ ...reading, guests, awaitedBoots: listAwaitedBoots(state) }, openIncidents)
    } catch {
      return this.#addFailovers(buildReadingFromInventory(state, knownGuests, events), openIncidents)
    }
  }

  /**
   * Adds a prediction of how HA will recover each guest. We prefer the start blockers that an incident has stored over
   * our own cache, so that all worker processes make the same prediction.
   */
  #addFailovers(reading: Partial<NodesAndGuests>, incidents: readonly Incident[]): Partial<NodesAndGuests> {
    const { guests, ha, awaitedBoots = [] } = reading
    if (!guests) return reading

    const findStored = indexStoredBlockers(incidents)
    const findBlockers = (sid: string, node: string) =>
      findStored(sid, node) ?? this.#options.startBlockers?.find(sid, node)

    // Leave out the HA service (LRM) of a node that is still booting. It is silent, but not dead.
    const entries = ha?.entries.filter(({ type, node }) => type !== 'lrm' || !awaitedBoots.includes(node)) ?? []
    return { ...reading, guests: addFailovers(guests, ha && { ...ha, entries }, findBlockers) }
  }

  async #readWatchState(): Promise<Partial<WatchState>> {
    return (await this.#options.events.loadState()).state ?? {}
  }
}

/** Builds a substitute reading from what the watcher last knew, for when the cluster can't be read. */
function buildReadingFromInventory(
  state: Partial<WatchState>,
  knownGuests: ReadonlyMap<string, KnownGuest>,
  events: readonly ClusterEvent[],
): Partial<NodesAndGuests> {
  const guests = [...knownGuests].map(([guest, { name, node, haState, isRunning }]) => {
    return { guest, name, node, haState, running: undefined, ranBefore: isRunning }
  })
  if (events.at(-1)?.kind !== 'cluster.unseen') return { guests, isQuorate: false }

  const nodeNames = Object.keys(state.nodes ?? {}).sort()
  return { guests, isQuorate: false, nodes: nodeNames.map((name) => ({ name, answers: false })) }
}

const listAffectedGuests = ({ affected }: Incident): string[] => affected.map(({ guest }) => guest)

/** Returns whether a node or cluster failure has HA guests that are still down. */
const awaitsHa = (incident: Incident): boolean =>
  isNodeOrClusterFailure(incident) && guestsStillDown(incident).some(({ haState }) => haState !== undefined)

const needsReading = (event: ClusterEvent): boolean =>
  (event.guest !== undefined && !isFaultEvent(event)) || event.kind.startsWith('node.') || isClusterOutageEvent(event)

/**
 * Marks the HA guests of a failed node as unknown while the cluster has no quorum. A node that left while the others
 * still had quorum shows these guests as stopped, although HA may have started them elsewhere.
 */
function distrustLostNodes(reading: NodesAndGuests, incidents: readonly Incident[]): NodesAndGuests {
  if (reading.isQuorate) return reading

  const nodeFailures = incidents.filter((incident) => hasProblem(incident, `node ${incident.node}`))
  const lostNodes = new Set(nodeFailures.map(({ node }) => node))
  const guests = reading.guests.map((observed) => {
    const mayRunElsewhere = observed.haState !== undefined && observed.running === false && lostNodes.has(observed.node)
    return mayRunElsewhere ? { ...observed, running: undefined, isUnreachable: true } : observed
  })
  return { ...reading, guests }
}

/**
 * Adds what Proxmox no longer shows after a failure: the guest's name and whether it was running. If we know nothing
 * about a guest, we assume that it was.
 */
function addHistory(observed: ObservedGuest, knownGuest: KnownGuest | undefined): ObservedGuest {
  const wasStopped = observed.stopRequestedAt !== undefined && observed.haState === undefined
  // This failure didn't affect a guest that a user stopped, or that is paused, frozen, halted or unresponsive on a node
  // that is still responding.
  if (wasStopped || findTrouble(observed)?.kind === 'state' || observed.condition === 'silent')
    return { ...observed, ranBefore: false }

  // The guests of an offline node end up with the status `unknown`, so use the watcher's inventory for those.
  if (observed.listedStatus === 'unknown') {
    return { ...observed, name: knownGuest?.name ?? observed.name, ranBefore: knownGuest?.isRunning ?? true }
  }
  return { ...observed, ranBefore: observed.listedStatus !== 'stopped' || knownGuest?.isRunning === true }
}
