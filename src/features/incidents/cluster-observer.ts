/**
 * Supplies incidents with the state of their guests, both now and before the failure.
 *
 * Proxmox alone cannot tell what a failure has hit: it lists the guests of an offline node with an outdated or
 * `unknown` status. So each reading is combined with the watcher's inventory, which remembers the names and which
 * guests ran. If the cluster does not answer in time, the inventory alone is used, so that the alert still goes out.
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
import { beginsOutage, followsGuests, hasProblem, isOutageEvent } from './outage.ts'
import type { ClusterReading, ReadingOptions } from './read-cluster.ts'
import { needsGuests, type Observation } from './refresh-incident.ts'

export type ReadCluster = (options: ReadingOptions) => Promise<ClusterReading>

export interface ObserverOptions {
  readCluster: ReadCluster
  events: Pick<EventLog, 'read' | 'wait' | 'loadState' | 'lastPolledAt' | 'view'>
  /** Why HA could not start a guest elsewhere. It is read ahead, because a failed node can no longer be asked. */
  startBlockers?: StartBlockerCache
  /** How often the watcher polls. */
  pollMs: number
  /** Milliseconds: the wall clock, and the clock of incidents, which in the lab can run fast or stand still. */
  now(): number
  incidentNow(): number
  /** The simulator's clock, in milliseconds. Without it, Proxmox's clock is ours plus the skew that the watcher measures. */
  clusterTime?: (() => number) | undefined
}

type Options = ObserverOptions & { signal: AbortSignal }

/** Incident cards show a lack of quorum or of answers only after this time. */
const staleAfterMs = 6000
/** Without a poll for this long, the watcher counts as stopped. */
const watcherStoppedAfterMs = 30_000
/** With a long polling interval, the watcher counts as stopped only after this many intervals. */
const missedPollsUntilStopped = 5
const refreshIntervalMs = 6000

/** Reads the cluster for incidents, and only while one of them depends on it. */
export class ClusterObserver {
  readonly #options: Options
  #lastRefresh = { now: 0, incidentNow: 0 }

  constructor(options: Options) {
    this.#options = options
  }

  /** Whether the data is current, and the guests if an incident depends on them. */
  async observe(incidents: readonly Incident[]): Promise<Observation> {
    const { events, now, incidentNow, pollMs } = this.#options
    const [view, polledAt] = await Promise.all([events.view(), events.lastPolledAt()])
    const observation: Observation = { now: incidentNow() }

    const isWatcherStopped =
      polledAt !== undefined && now() - polledAt > Math.max(watcherStoppedAfterMs, pollMs * missedPollsUntilStopped)
    if (isWatcherStopped) return { ...observation, staleSince: new Date(polledAt).toISOString() }
    if (view === undefined) return observation

    const awaitedBoots = view.awaitedBoots ?? []
    const fresh = view.state === 'unseen' ? {} : await this.#readIfDue(incidents.filter(needsGuests))
    const reading = this.#addFailovers({ ...fresh, awaitedBoots }, incidents)
    // Uptimes are subtracted from this time, so it must be that of the reading and not that of the last poll.
    const clockSkewMs = view.clock === undefined || polledAt === undefined ? 0 : Date.parse(view.clock) - polledAt
    const seenAt = new Date(this.#options.clusterTime?.() ?? now() + clockSkewMs).toISOString()
    const observed = { ...observation, ...reading, seenAt }

    if (view.state === 'fresh') return observed
    const isBriefGap = now() - Date.parse(view.lastSeen ?? view.since) <= staleAfterMs + pollMs
    if (isBriefGap) return { ...observed, isQuorate: false }
    return { ...observed, isQuorate: false, isUnseen: view.state === 'unseen', staleSince: view.since }
  }

  /** Reads the guests of these incidents. The result is empty if they were read a moment ago or cannot be read. */
  async #readIfDue(incidents: readonly Incident[]): Promise<Partial<ClusterReading>> {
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

  /** Adds guests' names to events, because Proxmox's HA and tasks identify a guest only by its number. */
  async addGuestNames(events: readonly ClusterEvent[]): Promise<readonly ClusterEvent[]> {
    const lacksName = ({ guest, values }: ClusterEvent): boolean => guest !== undefined && values?.name === undefined
    if (!events.some(lacksName)) return events

    const known = listKnownGuests(await this.#readWatchState())
    return events.map((event) => {
      const name = lacksName(event) ? known.get(event.guest!)?.name : undefined
      return name === undefined ? event : { ...event, values: { ...event.values, name } }
    })
  }

  /** Every node that a card about these events may name, also if the cluster could not be read. */
  async listNodeNames(events: readonly ClusterEvent[], { nodes }: Partial<ClusterReading>): Promise<string[]> {
    const names = nodes?.map(({ name }) => name) ?? Object.keys((await this.#readWatchState()).nodes ?? {})
    return [...new Set([...names, ...events.flatMap(({ node }) => node ?? [])])]
  }

  /** Reads the cluster and which guests ran before these events, unless they are about neither guests nor nodes. */
  async readFor(events: readonly ClusterEvent[], incidents: readonly Incident[]): Promise<Partial<ClusterReading>> {
    const { readCluster, signal } = this.#options
    if (!events.some(needsReading)) return {}

    const openIncidents = incidents.filter(isUnresolved)
    const wantedGuests = new Set([
      ...events.flatMap(({ guest }) => guest ?? []),
      ...openIncidents.flatMap(listAffectedGuests),
    ])
    const isOutage = events.some(beginsOutage)
    const isWanted = (guest: string): boolean => isOutage || wantedGuests.has(guest)

    const state = await this.#readWatchState()
    const known = listKnownGuests(state)
    try {
      const checksVisibility = isOutage || events.some(({ kind }) => kind === 'node.lost')
      const readsHa = events.some((event) => event.kind === 'node.lost' || isOutageEvent(event))
      const reading = await readCluster({ isWanted, checksVisibility, readsHa, wait: 'urgent', signal })
      const guests = reading.guests.map((observed) => addHistory(observed, known.get(observed.guest)))
      return this.#addFailovers({ ...reading, guests, awaitedBoots: listAwaitedBoots(state) }, openIncidents)
    } catch {
      return this.#addFailovers(buildReadingFromInventory(state, known, events), openIncidents)
    }
  }

  /** What an incident has stored of a guest comes first, so that all worker processes make the same prediction. */
  #addFailovers(reading: Partial<ClusterReading>, incidents: readonly Incident[]): Partial<ClusterReading> {
    const { guests, ha, awaitedBoots = [] } = reading
    if (!guests) return reading

    const findStored = indexStoredBlockers(incidents)
    const findBlockers = (sid: string, node: string) =>
      findStored(sid, node) ?? this.#options.startBlockers?.find(sid, node)

    // The HA service of a node that is still booting is silent, but not dead.
    const entries = ha?.entries.filter(({ type, node }) => type !== 'lrm' || !awaitedBoots.includes(node)) ?? []
    return { ...reading, guests: addFailovers(guests, ha && { ...ha, entries }, findBlockers) }
  }

  async #readWatchState(): Promise<Partial<WatchState>> {
    return (await this.#options.events.loadState()).state ?? {}
  }
}

/** Stands in for a cluster that cannot be read, with what the watcher last knew of it. */
function buildReadingFromInventory(
  state: Partial<WatchState>,
  known: ReadonlyMap<string, KnownGuest>,
  events: readonly ClusterEvent[],
): Partial<ClusterReading> {
  const guests = [...known].map(([guest, { name, node, haState, isRunning }]) => {
    return { guest, name, node, haState, running: undefined, ranBefore: isRunning }
  })
  if (events.at(-1)?.kind !== 'cluster.unseen') return { guests, isQuorate: false }

  const nodeNames = Object.keys(state.nodes ?? {}).sort()
  return { guests, isQuorate: false, nodes: nodeNames.map((name) => ({ name, answers: false })) }
}

const listAffectedGuests = ({ affected }: Incident): string[] => affected.map(({ guest }) => guest)

const awaitsHa = (incident: Incident): boolean =>
  followsGuests(incident) && guestsStillDown(incident).some(({ haState }) => haState !== undefined)

const needsReading = (event: ClusterEvent): boolean =>
  (event.guest !== undefined && !isFaultEvent(event)) || event.kind.startsWith('node.') || isOutageEvent(event)

/** A node that left while the others still had quorum shows its HA guests as stopped, although HA may have started them elsewhere. */
function distrustLostNodes(reading: ClusterReading, incidents: readonly Incident[]): ClusterReading {
  if (reading.isQuorate) return reading

  const nodeFailures = incidents.filter((incident) => hasProblem(incident, `node ${incident.node}`))
  const lostNodes = new Set(nodeFailures.map(({ node }) => node))
  const guests = reading.guests.map((observed) => {
    const mayRunElsewhere = observed.haState !== undefined && observed.running === false && lostNodes.has(observed.node)
    return mayRunElsewhere ? { ...observed, running: undefined, isUnreachable: true } : observed
  })
  return { ...reading, guests }
}

/** Adds what Proxmox no longer shows after a failure. A guest of which nothing is known may have been running. */
function addHistory(observed: ObservedGuest, known: KnownGuest | undefined): ObservedGuest {
  const wasStopped = observed.stopRequestedAt !== undefined && observed.haState === undefined
  // A guest that is paused, frozen, halted or silent on a node that answers did not get so through this failure.
  if (wasStopped || findTrouble(observed)?.kind === 'state' || observed.condition === 'silent')
    return { ...observed, ranBefore: false }

  if (observed.listedStatus === 'unknown') {
    return { ...observed, name: known?.name ?? observed.name, ranBefore: known?.isRunning ?? true }
  }
  return { ...observed, ranBefore: observed.listedStatus !== 'stopped' || known?.isRunning === true }
}
