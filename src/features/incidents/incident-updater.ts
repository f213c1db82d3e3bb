/**
 * Turns one cluster's events into incidents, keeps these up to date, and posts their cards in the chat.
 *
 * Every worker runs an updater, and there is no leader. Each reads the next events, computes the changed incidents, and
 * commits them together with the new position in the event log. If another worker was faster, the commit fails and the
 * loop reads again.
 *
 * After a crash before the commit, the same events are applied again, and `showExpected` is called again for those that
 * a running job had announced. After a crash between commit and posting, `refresh` finds the incident among those not
 * shown yet and posts it.
 */

import type { StartBlockerCache } from '../../cluster/ha/prediction/start-blocker-cache.ts'
import type { WriteAudit } from '../../core/audit.ts'
import type { Outbox } from '../../core/cards/outbox.ts'
import type { ClusterEvent } from '../../core/cluster-events.ts'
import { type Expectation, findWholeClusterChange } from '../../core/expected.ts'
import type { Log } from '../../core/log.ts'
import { pause } from '../../core/pause.ts'
import { steadyNow } from '../../core/time.ts'
import { type Loops, type RunningLoop, stopAll } from '../../engine/loops/loops.ts'
import type { EventLog } from '../watch/event-log.ts'
import type { Severities } from '../watch/severity.ts'
import { guestsStillDown } from './affected.ts'
import { applyEvents, type Context } from './apply-events.ts'
import { type IncidentChannel, postIncident } from './cards/post-incident.ts'
import { ClusterObserver, type ReadCluster } from './cluster-observer.ts'
import { type Diagnose, diagnoseIncidents, listUndiagnosed } from './faults/record-diagnoses.ts'
import type { CommittedEvents, IncidentStore, ReadPosition } from './incident-store.ts'
import { type Incident, isActive } from './incidents.ts'
import type { OncallMaintenanceWindow } from './oncall/oncall.ts'
import { findCephOutage, findHaObstacles } from './outage.ts'
import { isPowerCut } from './power-cut.ts'
import { needsGuests, type Observation, refreshIncident } from './refresh-incident.ts'
import { separateExpected } from './separate-expected.ts'

/** With a long polling interval, the watcher counts as stopped only after this many intervals. */
const missedPollsUntilStopped = 5

interface Options {
  cluster: string
  store: IncidentStore
  events: Pick<EventLog, 'read' | 'wait' | 'loadState' | 'lastPolledAt' | 'view'>
  /** How often the watcher polls. */
  pollMs: number
  /** While no incident is open or expected, the stored ones are read only this often. @default each second */
  restMs?: number | undefined
  severities: Severities
  outbox: Outbox
  posts: readonly IncidentChannel[]
  /** What running jobs are about to cause. */
  expectations(): Promise<readonly Expectation[]>
  /** Shows an expected event in the thread of its job. */
  showExpected(expectation: Expectation, event: ClusterEvent): Promise<void>
  /** Maintenance windows. */
  windows(): Promise<readonly OncallMaintenanceWindow[]>
  /** Ends the windows of guests in these events whose VMID now belongs to another guest. */
  endMutesOfReplacedGuests?(events: readonly ClusterEvent[]): Promise<void>
  readCluster: ReadCluster
  addStorageDependents?(events: readonly ClusterEvent[]): Promise<readonly ClusterEvent[]>
  /** Looks for the cause of guests that died or froze. */
  diagnose?: Diagnose
  startBlockers?: StartBlockerCache
  /** Tells for which nodes Quorum knows no way to power them on. */
  power?: { refresh(signal: AbortSignal): Promise<void>; listManualNodes(nodes: readonly string[]): Promise<string[]> }
  audit: WriteAudit
  /** Makes a short id from a value, always the same for the same value. */
  makeId(value: unknown): string
  /** The wall clock, in milliseconds. */
  now(): number
  /** The clock for the times in incidents, in milliseconds. In the lab it is that of the simulated cluster. */
  incidentNow(): number
  /** The simulator's clock, in milliseconds. Without it, Proxmox's clock is ours plus the skew that the watcher measures. */
  clusterTime?: (() => number) | undefined
  log: Pick<Log, 'error'>
}

const maxEventsPerBatch = 500
/** Keeps a forged event, which nobody can read, from causing a busy loop. */
const pauseBetweenEventsMs = 100
const retryAfterConflictMs = 20
const startBlockersIntervalMs = 30_000
const wakeAddressesIntervalMs = 60_000
const refreshIntervalMs = 1000
/** Incident cards show a lack of quorum or of answers only after this time. */
const staleAfterMs = 6000
/** Without a poll for this long, the watcher counts as stopped. */
const watcherStoppedAfterMs = 30_000

/** `start` runs independent loops for events, refreshes, diagnoses and two caches. */
export class IncidentUpdater {
  readonly #options: Options
  readonly #stop = new AbortController()
  readonly #observer: ClusterObserver
  readonly #damagedIds = new Set<string>()
  /** Set by `refresh`, so that the diagnosis loop need not read the incidents itself. */
  #hasUndiagnosedFaults = false
  #idleUntilMs = 0
  #loops: RunningLoop[] = []

  constructor(options: Options) {
    this.#options = options
    const readWatchState = async (): Promise<object> => (await options.events.loadState()).state ?? {}
    this.#observer = new ClusterObserver({ ...options, readWatchState, signal: this.#stop.signal })
  }

  start(loops: Loops): this {
    const { store, events, cluster } = this.#options
    const { signal } = this.#stop

    const processNext = async () => {
      const { cursor } = await store.readPosition(cluster)
      if ((await events.wait(cursor, signal)) === 'event') await this.processEvents()
    }
    const refreshUnlessIdle = async (): Promise<void> => {
      if (performance.now() >= this.#idleUntilMs) await this.refresh()
    }
    const readStartBlockers = async (): Promise<void> => this.#options.startBlockers?.refresh(steadyNow(), signal)
    const readWakeAddresses = async (): Promise<void> => this.#options.power?.refresh(signal)

    this.#loops = [
      loops.start({ name: 'start-blockers', cluster, intervalMs: startBlockersIntervalMs }, readStartBlockers),
      loops.start({ name: 'wake-addresses', cluster, intervalMs: wakeAddressesIntervalMs }, readWakeAddresses),
      loops.start({ name: 'incidents', cluster, intervalMs: pauseBetweenEventsMs }, processNext),
      loops.start({ name: 'diagnoses', cluster, intervalMs: refreshIntervalMs }, () => this.diagnoseFaults()),
      loops.start({ name: 'incidents', cluster, intervalMs: refreshIntervalMs }, refreshUnlessIdle),
    ]
    return this
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await stopAll(this.#loops)
  }

  #logError = (error: Error): void => {
    const { log, cluster } = this.#options
    log.error({ cluster, err: error }, 'incidents could not be updated')
  }

  /** Applies all events that no worker has applied yet. */
  async processEvents(): Promise<void> {
    const { store, cluster } = this.#options
    for (;;) {
      const position = await store.readPosition(cluster)
      if (position.isForged) {
        await this.#skipForgedPosition(position)
        continue
      }

      const next = await this.#readNextEvents(position)
      if (!next) return
      const { unexpected, ...consumed } = next
      const events = (await this.#options.addStorageDependents?.(unexpected)) ?? unexpected
      const { before, after } = await this.#apply(events)

      const result = await this.#commit(before, after, consumed)
      if (result === 'other-worker-was-faster') await pause(retryAfterConflictMs, this.#stop.signal)
    }
  }

  /** Applies events that the watcher cannot see, after all that it has seen. One that was applied before changes nothing. */
  async report(events: readonly ClusterEvent[]): Promise<void> {
    await this.processEvents()
    for (;;) {
      const { before, after } = await this.#apply(events)
      if ((await this.#commit(before, after)) === 'stored') return
      await pause(retryAfterConflictMs, this.#stop.signal)
    }
  }

  async #apply(events: readonly ClusterEvent[]): Promise<{ before: Incident[]; after: Incident[] }> {
    const { store, severities, makeId, windows, startBlockers, power } = this.#options
    await this.#options.endMutesOfReplacedGuests?.(events)
    const reading = await this.#observer.readFor(events, await this.#readRecent())

    // Reading takes a moment, in which people may have changed an incident.
    const before = await this.#readRecent()
    for (const observed of reading.guests ?? []) {
      observed.isTied = startBlockers?.isTied(observed.guest, observed.node)
      observed.waitsForMaintenance = startBlockers?.waitsForMaintenance(observed.node)
      observed.isStartUnverified = startBlockers?.isStartUnverified(observed.guest, observed.node)
    }

    const context = {
      ...reading,
      windows: await windows(),
      manualPowerNodes: await power?.listManualNodes(await this.#observer.listNodeNames(events, reading)),
      severities,
      makeId,
      now: this.#options.incidentNow(),
    }
    const after = this.#applyToIntact(before, events, context)

    // After a lost position, events are read again whose incidents ended long ago: these are not new.
    const newIds = after.filter(({ version }) => version === 1).map(({ id }) => id)
    const existing = await store.getAll(newIds)
    if (existing.length === 0) return { before, after }

    const all = [...before, ...existing]
    return { before: all, after: this.#applyToIntact(all, events, context) }
  }

  /** A damaged incident must not keep a new failure from being announced, so the events are then applied without it. */
  #applyToIntact(incidents: readonly Incident[], events: readonly ClusterEvent[], context: Context): Incident[] {
    try {
      return applyEvents(incidents, events, context)
    } catch {
      const intact = incidents.filter((incident) =>
        this.#isIntact(incident, () => applyEvents([incident], events, context)),
      )
      return applyEvents(intact, events, context)
    }
  }

  /** The incidents that may still change, without those whose lists cannot be read. */
  async #readRecent(): Promise<Incident[]> {
    const { store, cluster, incidentNow } = this.#options
    const incidents = await store.recent(cluster, incidentNow())
    const readLists = (incident: Incident) => [incident.problems.map(isActive), guestsStillDown(incident)]
    return incidents.filter((incident) => this.#isIntact(incident, () => readLists(incident)))
  }

  /** Whether `use` works for the incident. A failure is logged once for each incident. */
  #isIntact({ id }: Incident, use: () => unknown): boolean {
    try {
      use()
      return true
    } catch (error) {
      if (!this.#damagedIds.has(id)) {
        this.#options.log.error({ incident: id, err: error }, 'a damaged incident is skipped')
      }
      this.#damagedIds.add(id)
      return false
    }
  }

  /** Reads the next events, if there is anything to apply or store. Those that jobs expected go to the jobs' threads. */
  async #readNextEvents(position: ReadPosition) {
    const { events, now, expectations, showExpected } = this.#options
    const logged = await events.read(position.cursor, maxEventsPerBatch)
    if (logged.length === 0 && position.pending.length === 0) return undefined

    // A power cut says nothing about whether the cluster behaves as its jobs expect.
    const incidents = (await this.#readRecent()).filter((incident) => !isPowerCut(incident))
    const problems = incidents.flatMap((incident) => incident.problems).filter(isActive)
    const namedEvents = await this.#observer.addGuestNames(logged.map(({ event }) => event))
    const { expected, unexpected, pending } = separateExpected(namedEvents, await expectations(), {
      pending: position.pending,
      problems,
      now: now(),
    })
    if (logged.length === 0 && unexpected.length === 0) return undefined

    // A job on the whole cluster reports its progress on its own card, which dozens of events would bury.
    for (const { of, event } of expected) {
      if (!findWholeClusterChange(of)) await showExpected(of, event)
    }
    return { unexpected, from: position, to: logged.at(-1)?.cursor ?? position.cursor, pending }
  }

  /** The author of a false position must not choose which events are read: continue after the newest one. */
  async #skipForgedPosition(position: ReadPosition): Promise<void> {
    const { store, events, cluster, audit } = this.#options
    await audit({ kind: 'forged', cluster, result: 'forged-incident-cursor' })
    const { lastCursor } = await events.loadState()
    await store.commit(cluster, [], { from: position, to: lastCursor, pending: [] })
  }

  /** Changes that need no event: expired acknowledgements, guests that run again, outdated data. Posts what was not shown. */
  async refresh(): Promise<void> {
    const { store, cluster, windows, incidentNow, restMs = 0 } = this.#options

    // The idle time is set before reading, so that a commit in the meantime cancels it.
    this.#idleUntilMs = performance.now() + restMs

    // An expected problem that lasts too long becomes an incident without another event.
    const { pending } = await store.readPosition(cluster)
    if (pending.length > 0) await this.processEvents()

    const recent = await this.#readRecent()
    const open = recent.filter(({ state }) => state !== 'resolved')
    if (open.length > 0 || pending.length > 0) this.#idleUntilMs = 0
    this.#hasUndiagnosedFaults = open.some((incident) => listUndiagnosed(incident, incidentNow()).length > 0)

    // One incident that fails must not stop the others, so the first error is thrown at the end.
    const errors: unknown[] = []
    const collectError = (error: unknown): void => void errors.push(error)
    if (open.length > 0) {
      const obstacles = { cephOutage: findCephOutage(open), ...findHaObstacles(open) }
      const observation = { ...(await this.#observe(open)), ...obstacles, windows: await windows() }
      for (const incident of open) await this.#refreshOne(incident, observation).catch(collectError)
    }
    for (const incident of await store.notShown()) {
      if (incident.cluster === cluster) await this.#post(incident).catch(collectError)
    }

    if (errors.length > 0) throw errors[0]
  }

  /** Has a loop of its own, so that a node whose log is slow delays no other incident. */
  async diagnoseFaults(): Promise<void> {
    const { diagnose, incidentNow } = this.#options
    if (!diagnose || !this.#hasUndiagnosedFaults) return

    await diagnoseIncidents({
      diagnose: (faults) => diagnose(faults, this.#stop.signal),
      readIncidents: () => this.#readRecent(),
      commit: (before, after) => this.#commit([before], [after]),
      now: incidentNow,
    })
  }

  async #refreshOne(incident: Incident, observation: Observation): Promise<void> {
    const after = refreshIncident(incident, observation)
    if (after !== incident) await this.#commit([incident], [after])
  }

  /** Stores all changes or none, and posts the cards of the changed incidents. */
  async #commit(
    before: readonly Incident[],
    after: readonly Incident[],
    consumed?: CommittedEvents,
  ): Promise<'stored' | 'other-worker-was-faster'> {
    const { store, cluster } = this.#options
    const changes = after.map((changed) => ({ before: before.find(({ id }) => id === changed.id), after: changed }))
    const isStored = await store.commit(cluster, changes, consumed)
    this.#idleUntilMs = 0
    if (!isStored) return 'other-worker-was-faster'

    // `refresh` posts a card again that fails here.
    for (const incident of after) await this.#post(incident).catch(this.#logError)
    return 'stored'
  }

  #post(incident: Incident): Promise<void> {
    const { store, posts, outbox } = this.#options
    return postIncident(incident, posts, outbox, store)
  }

  /** Whether the data is current, and the guests if an incident depends on them. */
  async #observe(incidents: readonly Incident[]): Promise<Observation> {
    const { events, now, incidentNow, pollMs } = this.#options
    const [view, polledAt] = await Promise.all([events.view(), events.lastPolledAt()])
    const observation: Observation = { now: incidentNow() }

    const isWatcherStopped =
      polledAt !== undefined && now() - polledAt > Math.max(watcherStoppedAfterMs, pollMs * missedPollsUntilStopped)
    if (isWatcherStopped) return { ...observation, staleSince: new Date(polledAt).toISOString() }
    if (view === undefined) return observation

    const reading = view.state === 'unseen' ? {} : await this.#observer.readIfDue(incidents.filter(needsGuests))
    // Uptimes are subtracted from this time, so it must be that of the reading and not that of the last poll.
    const clockSkewMs = view.clock === undefined || polledAt === undefined ? 0 : Date.parse(view.clock) - polledAt
    const seenAt = new Date(this.#options.clusterTime?.() ?? now() + clockSkewMs).toISOString()
    const observed = { ...observation, ...reading, seenAt, awaitedBoots: view.awaitedBoots ?? [] }

    if (view.state === 'fresh') return observed
    const isBriefGap = now() - Date.parse(view.lastSeen ?? view.since) <= staleAfterMs + pollMs
    if (isBriefGap) return { ...observed, isQuorate: false }
    return { ...observed, isQuorate: false, isUnseen: view.state === 'unseen', staleSince: view.since }
  }
}
