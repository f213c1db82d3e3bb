/**
 * Turns one cluster's events into incidents, keeps these up to date, and posts their cards in the chat.
 *
 * `processEvents` reads the watcher's next events, sets aside those that a running job expects, applies the others to the
 * incidents, commits these together with the new position in the event log, and posts their cards. `refresh` makes the
 * changes that need no event. Every worker process does both, without a lock: a commit fails if another process has
 * changed the same data first, and the loser reads again.
 *
 * After a crash before the commit, the same events are applied again, and expected ones are shown again. After a crash
 * between commit and posting, `refresh` finds the incident among those not shown yet and posts it.
 */
import type { WriteAudit } from '../../core/audit.ts'
import type { Outbox } from '../../core/cards/outbox.ts'
import type { ClusterEvent } from '../../core/cluster-events.ts'
import { type Expectation, findWholeClusterChange } from '../../core/expected.ts'
import type { Log } from '../../core/log.ts'
import { pause } from '../../core/pause.ts'
import { steadyNow } from '../../core/time.ts'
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
import { refreshIncident } from './refresh-incident.ts'
import { separateExpected } from './separate-expected.ts'

interface Options extends ObserverOptions {
  cluster: string
  store: IncidentStore
  /** Slows `refresh` while nothing is open. Set only where no other process can open an incident, as in a student's lab. */
  restMs?: number | undefined
  severities: Severities
  outbox: Outbox
  posts: readonly IncidentChannel[]
  /** What running jobs are about to cause, such as the loss of a node that they reboot. Those events open no incident. */
  expectations(): Promise<readonly Expectation[]>
  /** Shows an expected event in the thread of its job. */
  showExpected(expectation: Expectation, event: ClusterEvent): Promise<void>
  /** Maintenance windows, in which an incident alerts nobody. */
  windows(): Promise<readonly OncallMaintenanceWindow[]>
  /** Ends the windows of guests in these events whose VMID now belongs to another guest. */
  endMutesOfReplacedGuests?(events: readonly ClusterEvent[]): Promise<void>
  /** Adds to the event of a lost storage what depends on that storage. */
  addStorageDependents?(events: readonly ClusterEvent[]): Promise<readonly ClusterEvent[]>
  /** Looks for the cause of guests that died or froze. */
  diagnose?: Diagnose
  /** `refresh` reads Wake-on-LAN addresses while the nodes are up. A "manual" node is one that only a person can power on. */
  power?: { refresh(signal: AbortSignal): Promise<void>; listManualNodes(nodes: readonly string[]): Promise<string[]> }
  audit: WriteAudit
  /** Makes a short id from a value, always the same for the same value. */
  makeId(value: unknown): string
  log: Pick<Log, 'error'>
}

const maxEventsPerBatch = 500
/** Keeps a forged event, which nobody can read, from causing a busy loop. */
const pauseBetweenEventsMs = 100
const retryAfterConflictMs = 20
const startBlockersIntervalMs = 30_000
const wakeAddressesIntervalMs = 60_000
const refreshIntervalMs = 1000

export class IncidentUpdater {
  readonly #options: Options
  readonly #stop = new AbortController()
  readonly #observer: ClusterObserver
  /** Logs and skips a stored incident that makes the code throw, which would otherwise block every new alert. */
  readonly #damageFilter: DamageFilter
  /** Set by `refresh`, so that the diagnosis loop need not read the incidents itself. */
  #hasUndiagnosedFaults = false
  /** On the clock of `performance.now()`. While nothing is open, it lies `restMs` ahead. */
  #nextRefreshAt = 0
  #loops: RunningLoop[] = []

  constructor(options: Options) {
    this.#options = options
    this.#observer = new ClusterObserver({ ...options, signal: this.#stop.signal })
    this.#damageFilter = new DamageFilter(options.log)
  }

  start(loops: Loops): this {
    const { store, events, cluster } = this.#options
    const { signal } = this.#stop

    const processNext = async () => {
      const { cursor } = await store.readPosition(cluster)
      if ((await events.wait(cursor, signal)) === 'event') await this.processEvents()
    }
    const refreshIfDue = async (): Promise<void> => {
      if (performance.now() >= this.#nextRefreshAt) await this.refresh()
    }
    const readStartBlockers = async (): Promise<void> => this.#options.startBlockers?.refresh(steadyNow(), signal)
    const readWakeAddresses = async (): Promise<void> => this.#options.power?.refresh(signal)

    // A round that throws does not end its loop. Events whose batch was not committed are read again in the next round.
    this.#loops = [
      loops.start({ name: 'start-blockers', cluster, intervalMs: startBlockersIntervalMs }, readStartBlockers),
      loops.start({ name: 'wake-addresses', cluster, intervalMs: wakeAddressesIntervalMs }, readWakeAddresses),
      loops.start({ name: 'incidents', cluster, intervalMs: pauseBetweenEventsMs }, processNext),
      loops.start({ name: 'diagnoses', cluster, intervalMs: refreshIntervalMs }, () => this.diagnoseFaults()),
      loops.start({ name: 'incidents', cluster, intervalMs: refreshIntervalMs }, refreshIfDue),
    ]
    return this
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await stopAll(this.#loops)
  }

  /** Applies all events that no process has applied yet, batch by batch. */
  async processEvents(): Promise<void> {
    for (;;) {
      const result = await this.#processBatch()
      if (result === 'caught-up') return
      if (result === 'conflict') await pause(retryAfterConflictMs, this.#stop.signal)
    }
  }

  /** Applies events from drills and from the start after a shutdown, after all of the watcher's. It is idempotent. */
  async report(events: readonly ClusterEvent[]): Promise<void> {
    await this.processEvents()
    while ((await this.#applyAndCommit(events)) === 'conflict') await pause(retryAfterConflictMs, this.#stop.signal)
  }

  async #processBatch(): Promise<'stored' | 'conflict' | 'skipped' | 'caught-up'> {
    const { store, cluster, events, showExpected, addStorageDependents } = this.#options
    const position = await store.readPosition(cluster)
    if (position.isForged) return this.#skipForgedPosition(position)

    // A `pending` problem is one that a job expected, such as the loss of a node that it reboots. If it lasts too long,
    // it turns unexpected without any new event.
    const logged = await events.read(position.cursor, maxEventsPerBatch)
    if (logged.length === 0 && position.pending.length === 0) return 'caught-up'

    const newEvents = logged.map(({ event }) => event)
    const { expected, unexpected, pending } = await this.#separateExpected(newEvents, position)
    if (logged.length === 0 && unexpected.length === 0) return 'caught-up'

    // These are shown before the commit, so that a crash repeats them instead of losing them.
    for (const { of: expectation, event } of expected) {
      // A job on the whole cluster reports its progress on its own card, which dozens of events would bury.
      if (!findWholeClusterChange(expectation)) await showExpected(expectation, event)
    }

    const consumed = { from: position, to: logged.at(-1)?.cursor ?? position.cursor, pending }
    return this.#applyAndCommit((await addStorageDependents?.(unexpected)) ?? unexpected, consumed)
  }

  /** The position has an invalid signature. Its author must not choose what is replayed, so go on after the newest event. */
  async #skipForgedPosition(position: ReadPosition): Promise<'skipped'> {
    const { store, events, cluster, audit } = this.#options
    await audit({ kind: 'forged', cluster, result: 'forged-incident-cursor' })
    const { lastCursor } = await events.loadState()
    await store.commit(cluster, [], { from: position, to: lastCursor, pending: [] })
    return 'skipped'
  }

  async #separateExpected(events: readonly ClusterEvent[], { pending }: ReadPosition) {
    const { now, expectations } = this.#options
    // A power cut says nothing about whether the cluster behaves as its jobs expect.
    const incidents = (await this.#readRecent()).filter((incident) => !isPowerCut(incident))
    const problems = incidents.flatMap((incident) => incident.problems).filter(isActive)
    const namedEvents = await this.#observer.addGuestNames(events)
    return separateExpected(namedEvents, await expectations(), { pending, problems, now: now() })
  }

  async #applyAndCommit(events: readonly ClusterEvent[], consumed?: CommittedEvents): Promise<'stored' | 'conflict'> {
    const { store, severities, makeId, incidentNow, power } = this.#options
    // This comes before the windows are read, or the mute of a deleted VM 100 would silence the new VM 100.
    await this.#options.endMutesOfReplacedGuests?.(events)
    const reading = await this.#observer.readFor(events, await this.#readRecent())

    // Asking Proxmox can take seconds. If somebody acknowledged meanwhile, the incidents from above would cause a conflict.
    const recent = await this.#readRecent()
    const windows = await this.#options.windows()
    const manualPowerNodes = await power?.listManualNodes(await this.#observer.listNodeNames(events, reading))
    const context = { ...reading, windows, manualPowerNodes, severities, makeId, now: incidentNow() }
    const apply = (incidents: readonly Incident[]) => applyEvents(incidents, events, context)
    const changed = this.#damageFilter.applyToIntact(recent, apply)

    // If Redis has lost the position, old events are replayed, and their long-resolved incidents seem new. Creating
    // those again would conflict for ever, so the events are applied once more, with the stored incidents included.
    const newIds = changed.filter(({ version }) => version === 1).map(({ id }) => id)
    const replayed = await store.getAll(newIds)
    if (replayed.length === 0) return this.#commit(recent, changed, consumed)

    const all = [...recent, ...replayed]
    return this.#commit(all, this.#damageFilter.applyToIntact(all, apply), consumed)
  }

  /** Changes that need no event: expired acknowledgements, guests that run again, outdated data. Posts what was not shown. */
  async refresh(): Promise<void> {
    const { store, cluster, windows, incidentNow, restMs = 0 } = this.#options

    // Set before reading: set afterwards, it would undo the reset by a commit that has just opened an incident.
    this.#nextRefreshAt = performance.now() + restMs

    // An expected problem that lasts too long becomes an incident without another event.
    const { pending } = await store.readPosition(cluster)
    if (pending.length > 0) await this.processEvents()

    const recent = await this.#readRecent()
    const open = recent.filter(isUnresolved)
    if (open.length > 0 || pending.length > 0) this.#nextRefreshAt = performance.now()
    this.#hasUndiagnosedFaults = open.some((incident) => listUndiagnosed(incident, incidentNow()).length > 0)

    // One incident that fails must not stop the others, so the first error is thrown at the end.
    const errors: unknown[] = []
    const collectError = (error: unknown): void => void errors.push(error)
    if (open.length > 0) {
      // Incidents affect each other: while Ceph or HA is down, no card may promise that its guests will restart.
      const obstacles = { cephOutage: findCephOutageEvent(open), ...findHaObstacles(open) }
      const observation = { ...(await this.#observer.observe(open)), ...obstacles, windows: await windows() }
      // A conflict needs no retry here, because the next refresh computes the same change again.
      const refreshOne = async (incident: Incident): Promise<void> => {
        const after = refreshIncident(incident, observation)
        if (after !== incident) await this.#commit([incident], [after])
      }
      for (const incident of open) await refreshOne(incident).catch(collectError)
    }
    for (const incident of await store.notShown()) {
      if (incident.cluster === cluster) await postIncident(incident, this.#options).catch(collectError)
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

  /** The incidents that may still change: open ones, and those that were resolved lately. */
  async #readRecent(): Promise<Incident[]> {
    const { store, cluster, incidentNow } = this.#options
    return this.#damageFilter.keepReadable(await store.recent(cluster, incidentNow()))
  }

  /** Stores all changes or none, and posts the cards of the changed incidents. */
  async #commit(before: Incident[], after: Incident[], consumed?: CommittedEvents): Promise<'stored' | 'conflict'> {
    const { store, cluster, log } = this.#options
    const changes = after.map((changed) => ({ before: before.find(({ id }) => id === changed.id), after: changed }))
    const isStored = await store.commit(cluster, changes, consumed)
    // An incident may be open now, whichever process has stored it.
    this.#nextRefreshAt = performance.now()
    if (!isStored) return 'conflict'

    // A card that fails must not hold up the others. `refresh` retries it.
    const logError = (err: unknown) => log.error({ cluster, err }, 'incidents could not be updated')
    for (const incident of after) await postIncident(incident, this.#options).catch(logError)
    return 'stored'
  }
}
