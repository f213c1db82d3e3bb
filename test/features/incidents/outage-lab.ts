/**
 * Runs Quorum's outage detection against a simulated cluster. A test injects a fault, lets time pass and then inspects
 * the resulting incidents and their chat messages (cards):
 *
 *     lab.apply('cutPower', 'pve1')
 *     await lab.pass(20)
 *     lab.card().title
 */

import { createHash } from 'node:crypto'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { withPlainTimes } from '../../../src/chat/web/plain-times.ts'
import { vmidOfSid } from '../../../src/cluster/guests/ha-state.ts'
import { StartBlockerCache } from '../../../src/cluster/ha/prediction/start-blocker-cache.ts'
import type { ClusterEvent } from '../../../src/core/cluster-events.ts'
import type { Language } from '../../../src/core/language.ts'
import type { Message } from '../../../src/core/message.ts'
import { applyAction } from '../../../src/features/incidents/actions.ts'
import { toStepAction } from '../../../src/features/incidents/cards/incident-buttons.ts'
import { incidentCard, wholeIncidentCard } from '../../../src/features/incidents/cards/incident-card.ts'
import type { RenderContext } from '../../../src/features/incidents/cards/incident-lines.ts'
import { describeSituation } from '../../../src/features/incidents/cards/incident-situation.ts'
import type { CommittedEvents, IncidentStore } from '../../../src/features/incidents/incident-store.ts'
import { IncidentUpdater } from '../../../src/features/incidents/incident-updater.ts'
import type { Incident, PersonAction } from '../../../src/features/incidents/incidents.ts'
import { isGuestAnnounced } from '../../../src/features/incidents/maintenance.ts'
import { FirstLook } from '../../../src/features/incidents/oncall/first-look.ts'
import type { OncallMaintenanceWindow } from '../../../src/features/incidents/oncall/oncall.ts'
import { readCluster } from '../../../src/features/incidents/read-cluster.ts'
import { ClusterPoller } from '../../../src/features/watch/cluster-poller.ts'
import { type Comparison, compareSnapshot } from '../../../src/features/watch/compare.ts'
import { SignalMonitor } from '../../../src/features/watch/signals/monitor.ts'
import { turnMs } from '../../../src/features/watch/signals/schedule.ts'
import type { ClusterSignals, SignalOutcome } from '../../../src/features/watch/signals/signals.ts'
import type { PollTime } from '../../../src/features/watch/snapshot.ts'
import type { Proxmox } from '../../../src/proxmox/port.ts'
import { createClock } from '../../../src/simulator/base/clock.ts'
import { createRandom } from '../../../src/simulator/base/random.ts'
import { runHa } from '../../../src/simulator/daemons/daemons.ts'
import { cutNetwork, cutPower, healNetwork, powerOn } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { isServiceUp } from '../../../src/simulator/guest-listeners.ts'
import type { Method } from '../../../src/simulator/model/intercept.ts'
import { isRunning, lacksProxy, nodeByName, RELEASES, type SimCluster } from '../../../src/simulator/model/model.ts'
import { formCluster, makeHost, writeHostsFiles } from '../../../src/simulator/system/hosts.ts'
import { makeAuthority } from '../../../src/simulator/system/pki.ts'
import { en } from '../../../src/text/en.ts'
import { es } from '../../../src/text/es.ts'
import { MemoryConfigStore } from '../../commands/fixtures/memory-config-store.ts'
import { callNode, directClient } from './direct-client.ts'

const englishContext: RenderContext = { strings: en, language: 'en', tz: 'UTC', nameOf: String }

export interface LabGuest {
  vmid: number
  name: string
  node: string
  /** Whether the VM is started by HA, started directly, or left stopped. */
  start: 'ha' | 'by hand' | 'never'
}

interface Options {
  nodeCount: number
  guests: readonly LabGuest[]
  pollSeconds?: number
  /** If set, `cutNetwork` only affects the cluster network, so Quorum can still reach the isolated node. */
  reachesCutNodes?: boolean
  /** How far Quorum's clock lags behind the cluster's. */
  clockLagSeconds?: number
  /**
   * Turns on checking whether guests respond. All VMs are checked through their agents, and the guests with these VMIDs
   * also with a probe.
   */
  probed?: readonly number[]
}

const faults = { cutPower, powerOn, cutNetwork, healNetwork }
export type Fault = keyof typeof faults

/** The time at which the simulated clock starts. */
const beganMs = Date.parse('2026-01-01T00:00:00Z')
const authority = await makeAuthority('outage-lab', beganMs)

/**
 * A simulated cluster of any size, watched by the real poller, snapshot comparison, incident updater and card renderer.
 * It uses neither sockets nor Redis, so it is fast and deterministic. Use `WatchedCluster` for tests that need both.
 */
export class OutageLab {
  readonly sim: SimCluster
  readonly events: ClusterEvent[] = []
  readonly #incidents = new Map<string, Incident>()
  readonly proxmox: Proxmox
  readonly #startBlockers: StartBlockerCache
  readonly #pollMs: number
  readonly #clockLagMs: number
  /** How many of `events` the incident updater has processed. */
  #cursor = 0
  /** The result of comparing the latest poll with the state before it. */
  #lastComparison: Comparison | undefined
  #worker: { poller: ClusterPoller; updater: IncidentUpdater; monitor: SignalMonitor | undefined; firstLook: FirstLook }
  /** How long Quorum has been stopped, in total and since the last poll. */
  #stoppedMs = { total: 0, sinceLastPoll: 0 }
  #polledAt: number | undefined
  #lookedAt: number | undefined
  readonly #probed: readonly number[] | undefined
  /** The results of the agent checks and probes, as the JSON that Redis would hold. */
  #storedSignals: string | undefined
  /** If set, every probe returns this instead of the real result. */
  probeOutcome: SignalOutcome | undefined
  /** If set, every probe throws this error. */
  probeError: Error | undefined
  windows: OncallMaintenanceWindow[] = []
  /** The guests that are exempt from agent checks and probes, by HA ID such as `vm:100`. */
  excluded: string[] = []
  afterPoll: () => unknown = () => {}
  /** The nodes that have to be powered on by hand. */
  manualPowerNodes: string[] = []

  static async start(options: Options): Promise<OutageLab> {
    const lab = new OutageLab(options)
    const { guests } = options
    for (const { vmid, name, node } of guests) await lab.call('POST', `/nodes/${node}/qemu`, { vmid, name })
    await lab.sim.clock.advance(5)
    for (const { vmid, start } of guests) {
      if (start === 'ha') await lab.call('POST', '/cluster/ha/resources', { sid: `vm:${vmid}` })
      if (start === 'by hand') await lab.startGuest(vmid)
    }
    await lab.sim.clock.advance(60)
    await lab.pass(20)
    return lab
  }

  /** Watches an existing cluster, such as that of a `CommandHarness`. */
  static async watch(sim: SimCluster): Promise<OutageLab> {
    const lab = new OutageLab({ nodeCount: sim.nodes.length, guests: [] }, sim)
    await lab.readStartBlockers()
    await lab.pass(20)
    return lab
  }

  private constructor(options: Options, sim = createCluster(options.nodeCount)) {
    const { pollSeconds = 2, reachesCutNodes = false, clockLagSeconds = 0, probed } = options
    this.#probed = probed
    this.#clockLagMs = clockLagSeconds * 1000
    this.sim = sim
    this.#pollMs = pollSeconds * 1000
    this.proxmox = directClient(
      this.sim,
      (node) => isRunning(node) && !lacksProxy(node) && (reachesCutNodes || node.network === 'up'),
    )
    this.#startBlockers = new StartBlockerCache(this.proxmox, new MemoryConfigStore())
    this.#worker = this.#createWorker()
  }

  readStartBlockers = () => this.#startBlockers.refresh(this.now(), new AbortController().signal)

  now = () => Math.round(this.sim.clock.now() * 1000) - this.#clockLagMs

  /** Simulates a worker restart, which loses all state that the worker hasn't stored. */
  restartWorker() {
    this.#worker = this.#createWorker()
  }

  /** Lets time pass while Quorum isn't running. It starts again afterwards, and polls on the next call of `pass`. */
  async passStopped(seconds: number) {
    await this.sim.clock.advance(seconds)
    this.#stoppedMs.total += seconds * 1000
    this.#stoppedMs.sinceLastPoll += seconds * 1000
    this.restartWorker()
  }

  /** Returns the incidents that the on-call notifier would escalate now, if a step is due. */
  async listEscalating(): Promise<Incident[]> {
    const { firstLook } = this.#worker
    await firstLook.update()
    return this.incidents.filter((incident) => incident.state === 'open' && !firstLook.isAwaitedFor(incident))
  }

  /** Lets time pass. At each poll interval, polls the cluster, updates the incidents and calls `afterPoll`. */
  async pass(seconds: number) {
    for (let leftMs = seconds * 1000; leftMs > 0; leftMs -= this.#pollMs) {
      await this.#waitForPoll()
      const state = this.#lastComparison?.state
      const snapshot = await this.#worker.poller.poll(state, this.#timePoll())
      const signals = this.#worker.monitor?.observe(snapshot, state)
      this.#lastComparison = compareSnapshot('main', state, { ...snapshot, signals })
      this.events.push(...this.#lastComparison.events)
      await this.#worker.updater.processEvents()
      await this.#worker.updater.refresh()
      // Yield to the event loop so that the poller's slow requests, which it doesn't await, can finish.
      await nextTurn()
      await this.afterPoll()
    }
  }

  #timePoll(): PollTime {
    const { total, sinceLastPoll } = this.#stoppedMs
    this.#stoppedMs.sinceLastPoll = 0
    this.#polledAt = this.now()
    return {
      at: this.now(),
      watchedMs: this.now() + this.#clockLagMs - beganMs - total,
      gapMs: this.#pollMs + sinceLastPoll,
      followsMonitoringGap: sinceLastPoll > 0,
    }
  }

  /** Advances the clock by one poll interval. If guests are being checked, runs those checks along the way. */
  async #waitForPoll() {
    const { monitor } = this.#worker
    if (!monitor) return this.sim.clock.advance(this.#pollMs / 1000)

    for (let leftMs = this.#pollMs; leftMs > 0; leftMs -= turnMs) {
      await monitor.takeTurn()
      await nextTurn()
      await this.sim.clock.advance(turnMs / 1000)
    }
  }

  /** The stored results of the agent checks and probes, as a command would read them. */
  get signals(): ClusterSignals | undefined {
    return this.#storedSignals ? { ...JSON.parse(this.#storedSignals), nowMs: this.now() } : undefined
  }

  apply(fault: Fault, ...nodes: string[]) {
    for (const node of nodes) faults[fault](this.sim, nodeByName(this.sim, node)!)
  }

  /** Calls the API as root on the first running node. */
  call = (method: Method, path: string, params?: object) =>
    callNode(this.sim, this.sim.nodes.find(isRunning)!, method, path, params)

  configOf = (vmid: number) => this.sim.nodes[0]!.config.guests.get(vmid)!
  startGuest = (vmid: number) => this.call('POST', `/nodes/${this.configOf(vmid).node}/qemu/${vmid}/status/start`)

  /** Returns the node on which the guest is really running, or `undefined` if it isn't running. */
  runningOn = (vmid: number) => this.sim.nodes.find(({ processes }) => processes.has(vmid))

  acknowledge({ id }: Incident) {
    const at = new Date(this.now()).toISOString()
    const ack = { by: 'web:ana', at, until: new Date(this.now() + 4 * 3600_000).toISOString() } as const
    this.#incidents.set(id, { ...this.#incidents.get(id)!, state: 'acknowledged', ack })
  }

  /** Applies a user's action, such as a handover, and returns the incident afterwards. */
  act({ id }: Incident, action: PersonAction): Incident {
    const result = applyAction(this.#incidents.get(id)!, action, { now: this.now(), samePerson: (a, b) => a === b })
    if (result.done) this.#incidents.set(id, result.incident)
    return this.#incidents.get(id)!
  }

  /** The incidents without the notices, oldest first. */
  get incidents(): Incident[] {
    return [...this.#incidents.values()].filter(({ isNotice }) => !isNotice)
  }

  /** Everything that has a top-level chat message: both incidents and notices. */
  get allCards(): Incident[] {
    return [...this.#incidents.values()]
  }

  /** Renders the chat message of an incident, by default the oldest one. */
  card(incident = this.incidents[0]!, language: Language = 'en'): Message {
    const message = incidentCard(incident, { strings: { en, es }[language], language, tz: 'UTC', nameOf: String })
    return withPlainTimes({ message }).message
  }

  /** Renders the card with the details and the log that `incident show` adds. */
  wholeCard(incident: Incident): Message {
    return wholeIncidentCard(incident, englishContext)
  }

  /** Returns the log that `incident show` has for the oldest incident. */
  readLog(): string[] | undefined {
    return this.wholeCard(this.incidents[0]!).log
  }

  /** Returns all the commands that an incident suggests, including those that its card has no room for. */
  listSteps(incident = this.incidents[0]!) {
    return describeSituation(incident, englishContext).commands
  }

  /** Returns the commands that the buttons of an incident's card run. */
  listButtonCommands(incident: Incident): string[] {
    const { actions = [] } = this.card(incident)
    const steps = this.listSteps(incident).filter((step) => actions.some(({ id }) => id === toStepAction(step)))
    return steps.map(({ line }) => line)
  }

  /** Builds the real poller, incident updater and monitor on top of in-memory stores. */
  #createWorker() {
    const store = {
      readPosition: async () => ({ cursor: this.#cursor, raw: '', expectedProblems: [] }),
      recent: async () => [...this.#incidents.values()],
      getAll: async (ids: readonly string[]) => ids.flatMap((id) => this.#incidents.get(id) ?? []),
      commit: async (_: string, changes: readonly { after: Incident }[], read?: CommittedEvents) => {
        for (const { after } of changes) this.#incidents.set(after.id, JSON.parse(JSON.stringify(after)))
        this.#cursor = read?.to ?? this.#cursor
        return true
      },
      notShown: async () => [],
      shownUpTo: async () => 0,
      markShown: async () => {},
    } satisfies Partial<IncidentStore>
    const updater = new IncidentUpdater({
      cluster: 'main',
      store: store as unknown as IncidentStore,
      events: {
        read: async (after) => this.events.slice(after).map((event, i) => ({ cursor: after + i + 1, event })),
        wait: async () => 'event',
        loadState: async () => ({ state: this.#lastComparison!.state, revision: 1, lastCursor: this.events.length }),
        lastPolledAt: async () => this.#polledAt,
        markIncidentsUpToDate: async (polledAt) => {
          this.#lookedAt = polledAt
        },
        view: async () => this.#lastComparison?.view,
      },
      pollMs: this.#pollMs,
      severities: {},
      outbox: { put: async () => true },
      posts: [],
      expectations: async () => [],
      showExpected: async () => {},
      maintenanceWindows: async () => [],
      readCluster: (options) => readCluster(this.proxmox, { ...options, signals: this.signals }),
      startBlockers: this.#startBlockers,
      power: { refresh: async () => {}, listManualNodes: async () => this.manualPowerNodes },
      audit: async () => {},
      makeId: (value) => createHash('sha256').update(JSON.stringify(value)).digest('hex'),
      now: this.now,
      incidentNow: this.now,
      log: {
        error: (cause, text) => {
          throw new Error(text, { cause })
        },
      },
    })
    const poller = new ClusterPoller({ proxmox: this.proxmox, onError: () => {} })
    const lookedAt = async () => this.#lookedAt
    const firstLook = new FirstLook({ clusterNames: ['main'], lookedAt, now: this.now, incidentNow: this.now })
    return { updater, poller, firstLook, monitor: this.#probed && this.#createMonitor(this.#probed) }
  }

  #createMonitor(probed: readonly number[]) {
    return new SignalMonitor({
      cluster: 'main',
      proxmox: this.proxmox,
      store: {
        read: async () => this.signals,
        save: async (_, signals) => {
          this.#storedSignals = JSON.stringify(signals)
        },
      },
      pollMs: this.#pollMs,
      clock: { now: this.now, steady: this.now },
      isSimulated: true,
      asksAgents: true,
      probes: {
        has: (sid) => probed.includes(vmidOfSid(sid)),
        ask: async (sid) => {
          if (this.probeError) throw this.probeError
          return this.probeOutcome ?? (isServiceUp(this.sim, vmidOfSid(sid)) ? 'answer' : 'miss')
        },
      },
      isExcluded: (sid) => this.excluded.includes(sid),
      isAnnounced: async (guest) => isGuestAnnounced({ ...guest, cluster: 'main' }, this.windows, [], this.now()),
      isOutsideFault: () => false,
      onError: (error) => {
        if (error !== this.probeError) throw error
      },
    })
  }
}

function createCluster(nodeCount: number): SimCluster {
  const sim: SimCluster = {
    startedAt: 0,
    pve: RELEASES['9.2'],
    scenario: 'outages',
    clock: createClock({ speed: 0, wall: { now: () => beganMs, setTimeout: () => {}, clearTimeout: () => {} } }),
    random: createRandom(1),
    nodes: [],
    shared: new Map(),
    directories: new Map(),
    listeners: new Set(),
    harms: [],
  }
  const common = { domain: 'lab.test', authority, certificate: authority, uptime: 86_400, rootPassword: 'unused' }
  sim.nodes = Array.from({ length: nodeCount }, (_, i) =>
    makeHost(sim, { ...common, name: `pve${i + 1}`, ip: `192.0.2.${i + 1}` }),
  )
  writeHostsFiles(sim.nodes)
  if (nodeCount > 1) formCluster(sim.nodes, 'pvecluster')
  sim.ha = runHa(sim)
  return sim
}
