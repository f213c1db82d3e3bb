/**
 * Turns one cluster's events into incidents, keeps the incidents up to date, and posts their cards to the chat.
 *
 * `processEvents` reads new events from the watcher's log and sets aside those that a running job expects. It applies
 * the rest to the incidents, commits the incidents together with the new log position, and posts their cards. `refresh`
 * makes the changes that aren't triggered by an event. Every worker process runs both without a lock: a commit fails if
 * another process has changed the same data first, and we then read the data again.
 *
 * If we crash before the commit, the same events are applied again and the expected ones are shown again. If we crash
 * between the commit and the posting, `refresh` finds that the incident hasn't been shown yet and posts it.
 */
import type { WriteAudit } from '../../core/audit.ts'
import type { Outbox } from '../../core/cards/outbox.ts'
import type { ClusterEvent } from '../../core/cluster-events.ts'
import { type Expectation, findWholeClusterChange } from '../../core/expected.ts'
import type { Log } from '../../core/log.ts'
import { pause } from '../../core/pause.ts'
import { type Loops, type RunningLoop, stopAll } from '../../engine/loops/loops.ts'
import type { Severities } from '../watch/severity.ts'
import { applyEvents } from './apply-events.ts'
import { type IncidentChannel, postIncident } from './cards/post-incident.ts'
import { ClusterObserver, type ObserverOptions } from './cluster-observer.ts'
import { DamageFilter } from './damage-filter.ts'
import { type Diagnose, diagnoseIncidents, listUndiagnosed } from './faults/record-diagnoses.ts'
import type { CommittedEvents, IncidentStore, ReadPosition } from './incident-store.ts'
import { type Incident, isActive, isUnresolved } from './incidents.ts'
import type { OncallMaintenanceWindow } from './oncall/oncall.ts'
import { findCephOutageEvent, findHaObstacles } from './outage.ts'
import { isPowerCut } from './power-cut.ts'
import { type Observation, refreshIncident } from './refresh-incident.ts'
import { separateExpected } from './separate-expected.ts'

interface Options extends ObserverOptions {
  cluster: string
  store: IncidentStore
  /**
   * The pause between refreshes while nothing is open. Only set it if no other process can open an incident, as in a
   * student's lab.
   */
  restMs?: number | undefined
  severities: Severities
  outbox: Outbox
  /** The channels in which this cluster's incidents are posted. */
  posts: readonly IncidentChannel[]
  /** Returns the events that running jobs expect, such as the loss of a node they reboot. These open no incident. */
  expectations(): Promise<readonly Expectation[]>
  /** Shows an expected event in the chat thread of the job that caused it. */
  showExpected(expectation: Expectation, event: ClusterEvent): Promise<void>
  /** Returns the maintenance windows. An incident that a window covers doesn't alert anyone. */
  maintenanceWindows(): Promise<readonly OncallMaintenanceWindow[]>
  /** Ends the maintenance window of any guest in these events whose VMID has been reused for a different guest. */
  endMaintenanceOfReplacedGuests?(events: readonly ClusterEvent[]): Promise<void>
  /** Returns the events, with details added to each `storage.lost` event about what depends on that storage. */
  addStorageDependents?(events: readonly ClusterEvent[]): Promise<readonly ClusterEvent[]>
  /** Tries to find out why a guest died or froze. */
  diagnose?: Diagnose
  /**
   * Support for powering nodes back on. `refresh` reads their Wake-on-LAN addresses while they are still up, and
   * `listManualNodes` returns the nodes that have to be powered on by hand.
   */
  power?: { refresh(signal: AbortSignal): Promise<void>; listManualNodes(nodes: readonly string[]): Promise<string[]> }
  audit: WriteAudit
  /** Derives a short ID from a value. The same value always gives the same ID. */
  makeId(value: unknown): string
  log: Pick<Log, 'error'>
}

const maxEventsPerBatch = 500
/** The pause between batches of events. It keeps a forged event, which `read` skips, from causing a busy loop. */
const pauseBetweenEventsMs = 100
const retryAfterConflictMs = 20
const startBlockersIntervalMs = 30_000
const wakeAddressesIntervalMs = 60_000
const refreshIntervalMs = 1000

type CommitResult = 'stored' | 'conflict'

export class IncidentUpdater {
  readonly #options: Options
  readonly #stop = new AbortController()
  readonly #observer: ClusterObserver
  /** Logs and skips a stored incident that makes our code throw, which would otherwise block all new alerts. */
  readonly #damageFilter: DamageFilter
  /**
   * Whether an incident needs a diagnosis. Set by `refresh`, so the diagnosis loop needn't read incidents to find out.
   */
  #hasUndiagnosedFaults = false
  /** When the next refresh is due, as a `performance.now()` time. It is `restMs` ahead while nothing is open. */
  #nextRefreshAt = 0
  #loops: RunningLoop[] = []

  constructor(options: Options) {
    this.#options = options
    this.#observer = new ClusterObserver({ ...options, signal: this.#stop.signal })
    this.#damageFilter = new DamageFilter(options.log)
  }

  /** Starts the background loops, which run until `stop` is called. */
  start(loops: Loops): this {
    const { cluster, startBlockers, power } = this.#options
    const { signal } = this.#stop
    const readStartBlockers = async () => startBlockers?.refresh(Date.now(), signal)
    const readWakeAddresses = async () => power?.refresh(signal)

    // A loop keeps running when a round throws. If a batch of events wasn't committed, the next round reads it again.
    this.#loops = [
      loops.start({ name: 'start-blockers', cluster, intervalMs: startBlockersIntervalMs }, readStartBlockers),
      loops.start({ name: 'wake-addresses', cluster, intervalMs: wakeAddressesIntervalMs }, readWakeAddresses),
      loops.start({ name: 'incidents', cluster, intervalMs: pauseBetweenEventsMs }, () => this.#processNewEvents()),
      loops.start({ name: 'diagnoses', cluster, intervalMs: refreshIntervalMs }, () => this.diagnoseFaults()),
      loops.start({ name: 'incidents', cluster, intervalMs: refreshIntervalMs }, () => this.#refreshIfDue()),
    ]
    return this
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await stopAll(this.#loops)
  }

  /** Waits briefly for new events, and applies them if there are any. */
  async #processNewEvents(): Promise<void> {
    const { store, events, cluster } = this.#options
    const { cursor } = await store.readPosition(cluster)
    if ((await events.wait(cursor, this.#stop.signal)) === 'event') await this.processEvents()
  }

  async #refreshIfDue(): Promise<void> {
    if (performance.now() >= this.#nextRefreshAt) await this.refresh()
  }

  /** Applies all events that no process has applied yet, batch by batch. */
  async processEvents(): Promise<void> {
    while (true) {
      const result = await this.#processBatch()
      if (result === 'caught-up') return
      if (result === 'conflict') await pause(retryAfterConflictMs, this.#stop.signal)
    }
  }

  /**
   * Applies events that don't come from the watcher, such as those from a drill or from starting the cluster after a
   * shutdown. The watcher's earlier events are applied first. Reporting the same events again has no effect.
   */
  async report(events: readonly ClusterEvent[]): Promise<void> {
    await this.processEvents()
    while ((await this.#applyAndCommit(events)) === 'conflict') await pause(retryAfterConflictMs, this.#stop.signal)
  }

  /** Applies and commits the next batch of events. Returns `caught-up` if there is nothing left to do. */
  async #processBatch(): Promise<CommitResult | 'skipped' | 'caught-up'> {
    const { store, cluster, events, addStorageDependents } = this.#options
    const position = await store.readPosition(cluster)
    if (position.isForged) return this.#skipForgedPosition(position)

    // Even without new events, we have to check the ongoing problems that a job expected, such as the loss of a
    // node that it reboots. They become unexpected if they last too long.
    const logged = await events.read(position.cursor, maxEventsPerBatch)
    if (logged.length === 0 && position.expectedProblems.length === 0) return 'caught-up'

    const newEvents = logged.map(({ event }) => event)
    const { expected, unexpected, expectedProblems } = await this.#separateExpected(newEvents, position)
    if (logged.length === 0 && unexpected.length === 0) return 'caught-up'

    // Show the expected events before committing, so that a crash repeats them instead of losing them.
    for (const { of: expectation, event } of expected) await this.#showExpected(expectation, event)

    const eventsToApply = addStorageDependents ? await addStorageDependents(unexpected) : unexpected
    const lastCursor = logged.at(-1)?.cursor ?? position.cursor
    return this.#applyAndCommit(eventsToApply, { from: position, to: lastCursor, expectedProblems })
  }

  async #showExpected(expectation: Expectation, event: ClusterEvent): Promise<void> {
    // Skip jobs that shut down or start the whole cluster. They report progress on their own card, which dozens of
    // events would bury.
    if (!findWholeClusterChange(expectation)) await this.#options.showExpected(expectation, event)
  }

  /**
   * Audits a stored log position that has an invalid signature, and skips ahead to the newest event. Whoever forged the
   * position must not be able to choose which events are replayed.
   */
  async #skipForgedPosition(position: ReadPosition): Promise<'skipped'> {
    const { store, events, cluster, audit } = this.#options
    await audit({ kind: 'forged', cluster, result: 'forged-incident-cursor' })
    const { lastCursor } = await events.loadState()
    await store.commit(cluster, [], { from: position, to: lastCursor, expectedProblems: [] })
    return 'skipped'
  }

  /** Splits the events into those that running jobs expect and those that should be applied to incidents. */
  async #separateExpected(events: readonly ClusterEvent[], { expectedProblems }: ReadPosition) {
    const { now, expectations } = this.#options
    // Leave out power cuts, which say nothing about whether the cluster is behaving as its jobs expect.
    const incidents = (await this.#readRecent()).filter((incident) => !isPowerCut(incident))
    const problems = incidents.flatMap((incident) => incident.problems).filter(isActive)
    const namedEvents = await this.#observer.addGuestNames(events)
    return separateExpected(namedEvents, await expectations(), { expectedProblems, problems, now: now() })
  }

  /** Applies the events to the incidents and commits them, along with the new log position in `consumed`, if any. */
  async #applyAndCommit(events: readonly ClusterEvent[], consumed?: CommittedEvents): Promise<CommitResult> {
    const { store, severities, makeId, incidentNow, power } = this.#options
    // Do this before reading the maintenance windows, or the window of a deleted VM 100 would silence a new VM 100.
    await this.#options.endMaintenanceOfReplacedGuests?.(events)
    const nodesAndGuests = await this.#observer.readNodesAndGuests(events, await this.#readRecent())

    // Read the incidents again, because querying Proxmox can take seconds. If a user acknowledged one in the meantime,
    // committing our earlier copy would cause a conflict.
    const recent = await this.#readRecent()
    const windows = await this.#options.maintenanceWindows()
    const manualPowerNodes = await power?.listManualNodes(await this.#observer.listNodeNames(events, nodesAndGuests))
    const context = { ...nodesAndGuests, windows, manualPowerNodes, severities, makeId, now: incidentNow() }
    const apply = (incidents: readonly Incident[]) => applyEvents(incidents, events, context)
    const changed = this.#damageFilter.applyToIntact(recent, apply)

    // Check whether any of the "new" incidents is already stored. This happens if Redis has lost the log position, so
    // that old events are replayed and their long-resolved incidents look new. Creating those again would conflict
    // forever, so apply the events a second time with the stored incidents included.
    const newIds = changed.filter(({ version }) => version === 1).map(({ id }) => id)
    const replayed = await store.getAll(newIds)
    if (replayed.length === 0) return this.#commit(recent, changed, consumed)

    const all = [...recent, ...replayed]
    return this.#commit(all, this.#damageFilter.applyToIntact(all, apply), consumed)
  }

  /**
   * Applies the changes that aren't triggered by an event, such as an expired acknowledgement, a guest that is running
   * again, or data that has become stale. Also posts any incidents whose latest change hasn't been shown.
   */
  async refresh(): Promise<void> {
    const { store, cluster, incidentNow, restMs = 0 } = this.#options

    // Schedule the next refresh before reading. If we did it afterwards, we could overwrite the earlier time set by a
    // concurrent commit that has just opened an incident.
    this.#nextRefreshAt = performance.now() + restMs

    // Check the problems that jobs expected. If one lasts too long, it becomes an incident without any new event.
    const { expectedProblems } = await store.readPosition(cluster)
    if (expectedProblems.length > 0) await this.processEvents()

    const recent = await this.#readRecent()
    const open = recent.filter(isUnresolved)
    if (open.length > 0 || expectedProblems.length > 0) this.#nextRefreshAt = performance.now()
    this.#hasUndiagnosedFaults = open.some((incident) => listUndiagnosed(incident, incidentNow()).length > 0)

    // Collect errors and throw the first one at the end, so that one failing incident doesn't block the others.
    const refreshErrors = await this.#refreshOpenIncidents(open)
    const postErrors = await this.#postUnshownIncidents()
    const errors = [...refreshErrors, ...postErrors]
    if (errors.length > 0) throw errors[0]
  }

  /** Brings each open incident up to date with the cluster. Returns the errors of those for which that failed. */
  async #refreshOpenIncidents(open: readonly Incident[]): Promise<unknown[]> {
    if (open.length === 0) return []
    const observation = await this.#observe(open)

    const results: CommitResult[] = []
    const errors: unknown[] = []
    for (const incident of open) {
      try {
        const refreshed = refreshIncident(incident, observation)
        // There is no need to retry on a conflict, because the next refresh computes the same change again.
        if (refreshed !== incident) results.push(await this.#commit([incident], [refreshed]))
      } catch (error) {
        errors.push(error)
      }
    }

    const { completeAsOf } = observation
    if (completeAsOf !== undefined && !results.includes('conflict')) await this.#markUpToDate(completeAsOf)
    return errors
  }

  async #observe(open: readonly Incident[]): Promise<Observation> {
    const observed = await this.#observer.observe(open)
    const windows = await this.#options.maintenanceWindows()
    // Look for obstacles across all open incidents. While Ceph or HA is down, no incident's card may promise that its
    // guests will restart.
    return { ...observed, ...findHaObstacles(open), cephOutage: findCephOutageEvent(open), windows }
  }

  /**
   * Records that the incidents reflect this poll, unless events are still waiting. After a start, on-call notifications
   * wait for that, so that nobody is woken for a failure that ended while Quorum was stopped.
   */
  async #markUpToDate(polledAt: number): Promise<void> {
    const { store, events, cluster } = this.#options
    const { cursor } = await store.readPosition(cluster)
    const waiting = await events.read(cursor, 1)
    if (waiting.length === 0) await events.markIncidentsUpToDate(polledAt)
  }

  /** Posts the incidents whose latest change hasn't been shown. Returns the errors of those for which that failed. */
  async #postUnshownIncidents(): Promise<unknown[]> {
    const { store, cluster } = this.#options
    const errors: unknown[] = []
    for (const incident of await store.notShown()) {
      if (incident.cluster !== cluster) continue
      try {
        await postIncident(incident, this.#options)
      } catch (error) {
        errors.push(error)
      }
    }
    return errors
  }

  /**
   * Looks for the causes of guest faults. Runs in its own loop, so that a slow node log can't delay other incidents.
   */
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

  /** Returns the incidents that may still change, which are the unresolved and the recently resolved ones. */
  async #readRecent(): Promise<Incident[]> {
    const { store, cluster, incidentNow } = this.#options
    return this.#damageFilter.keepReadable(await store.recent(cluster, incidentNow()))
  }

  /** Stores the changed incidents atomically and posts their cards. Returns `conflict` if another process was first. */
  async #commit(before: Incident[], after: Incident[], consumed?: CommittedEvents): Promise<CommitResult> {
    const { store, cluster, log } = this.#options
    const changes = after.map((changed) => ({ before: before.find(({ id }) => id === changed.id), after: changed }))
    const isStored = await store.commit(cluster, changes, consumed)
    // Make the next refresh due immediately. An incident may be open now, whether we stored it or another process did.
    this.#nextRefreshAt = performance.now()
    if (!isStored) return 'conflict'

    // Only log a failure to post, so that it doesn't hold up the other cards. `refresh` retries it later.
    const logError = (err: unknown) => log.error({ cluster, err }, 'incidents could not be updated')
    for (const incident of after) await postIncident(incident, this.#options).catch(logError)
    return 'stored'
  }
}
