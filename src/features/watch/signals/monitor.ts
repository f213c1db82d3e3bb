/**
 * Asks the guests of one cluster whether they answer, in addition to the watcher's polls. It never changes a guest.
 *
 * The watcher passes each snapshot to `observe`, so the monitor needs no lists of its own, and works only in the process
 * that holds the watcher's lease. `observe` returns the verdicts, from which compare.ts makes events. `takeTurn` is called
 * every second; it starts the questions that are due and does not wait for them.
 *
 * The signals are saved at intervals. After a crash the next process goes on from them, and repeats the last few questions.
 */
import { findReplacedGuests } from '../../../core/guests/guest-identity.ts'
import { bestEffort } from '../../../core/observed.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import type { ClusterSnapshot } from '../snapshot.ts'
import type { WatchState } from '../state.ts'
import { AgentAsker } from './ask-agent.ts'
import type { SignalReport } from './compare.ts'
import { forgetPendingMisses, GuestRoster, type Lists, type RosterRow } from './roster.ts'
import { chooseAgent, findDueTime, measureCoverage, type Scope } from './schedule.ts'
import type { SignalStore } from './signal-store.ts'
import {
  judgeSignal,
  judgeSignals,
  missesUntilSilent,
  type ProbeOutage,
  type SignalKind,
  type SignalOutcome,
  signalKinds,
} from './signals.ts'

export interface MonitorOptions {
  cluster: string
  proxmox: Proxmox
  store: SignalStore
  /** How often the watcher polls. */
  pollMs: number
  /** Milliseconds: the clock of the store, and a monotonic one. */
  clock: { now(): number; steady(): number }
  /** `clock.now` is the simulator's own, so the skew that the watcher measures does not apply. */
  isSimulated: boolean
  asksAgents: boolean
  probes: { has(sid: string): boolean; ask(sid: string): Promise<SignalOutcome> }
  isExcluded(sid: string): boolean
  /** Whether a maintenance window, a mute or a running job, such as a drill, covers the guest. */
  isAnnounced(guest: { sid: string; node: string; firstSeenAtMs: number }): Promise<boolean>
  /** Whether Proxmox or Redis has caused the error. */
  isOutsideFault(error: unknown): boolean
  onError(error: unknown): void
}

/** After this time without a poll, beyond the usual interval, another process may have become the watcher. */
const handoverMs = 15_000
/** Older lists may lack a lock or a task. A watcher that polls rarely gets a few polls instead. */
const maxListAge = { ms: 60_000, polls: 4 }
const maxOpenProbes = 50
/** So many questions in a row that end in an error of Quorum's own mean that the guests are not watched. */
const errorsUntilBroken = 3
/** Probes are asked each minute, so those that lose their network together miss first within this time. */
const failTogetherMs = 90_000
/** The record grows with the guests, so that of 10,000 is saved only once a minute. */
const saveIntervalMsPerGuest = 6
const maxSaveIntervalMs = 60_000

export class SignalMonitor {
  readonly #options: MonitorOptions
  readonly #agents: AgentAsker
  readonly #scope: Scope
  readonly #openProbes = new Set<string>()
  readonly #errorsInARow: Record<SignalKind, number> = { probe: 0, agent: 0 }
  #roster: GuestRoster | undefined
  #probeOutage: ProbeOutage | undefined
  #state: WatchState | undefined
  #tasks: Lists['tasks'] | undefined
  /** When each of these last arrived, on the monotonic clock. */
  readonly #arrivals = { snapshot: -Infinity, resources: -Infinity, tasks: -Infinity }
  /** When the roster was last updated, on Proxmox's clock. It is 0 until the first list after loading. */
  #listedAtMs = 0
  #turn = 0
  #savedAt = -Infinity
  #unsaved: 'nothing' | 'readings' | 'verdicts' = 'nothing'

  constructor(options: MonitorOptions) {
    const { proxmox, isExcluded, asksAgents, probes } = options
    this.#options = options
    this.#agents = new AgentAsker(proxmox)
    this.#scope = {
      isExcluded,
      hasSignal: ({ sid, row }, kind) =>
        !isExcluded(sid) && (kind === 'probe' ? probes.has(sid) : asksAgents && row.kind === 'qemu'),
    }
  }

  /** @param state as it was before this snapshot */
  observe({ resources, tasks }: ClusterSnapshot, state: WatchState | undefined): SignalReport | undefined {
    const now = this.#options.clock.steady()
    if (!this.#isWatcher()) this.#roster = undefined

    this.#state = state
    this.#arrivals.snapshot = now
    if (resources) this.#arrivals.resources = now
    if (tasks) this.#arrivals.tasks = now
    this.#tasks = tasks ?? this.#tasks
    if (!resources || !this.#tasks || !this.#roster || state?.freshness.state !== 'fresh') return undefined

    this.#updateRoster(this.#roster, { resources, tasks: this.#tasks }, state)
    return this.#report(this.#roster)
  }

  async takeTurn(): Promise<void> {
    if (!this.#isWatcher()) return

    const roster = this.#roster ?? (await this.#load())
    if (this.#listedAtMs === 0) return
    if (this.#state?.freshness.state !== 'fresh' || !this.#areListsCurrent()) {
      for (const { signals } of roster.members.values()) forgetPendingMisses(signals)
      return
    }

    this.#startProbes(roster)
    this.#startAgentQuestion(roster)
    await this.#saveIfDue(roster)
    this.#requireWorkingQuestions(roster)
  }

  /** No turn waits for its questions, so a later turn fails for them. */
  #requireWorkingQuestions({ members }: GuestRoster): void {
    for (const kind of signalKinds.filter((candidate) => this.#errorsInARow[candidate] >= errorsUntilBroken)) {
      const isInUse = [...members.values()].some((member) => member.isAskable && this.#scope.hasSignal(member, kind))
      if (isInUse) throw new Error(`The last ${this.#errorsInARow[kind]} ${kind} questions ended in an error.`)
    }
  }

  #isWatcher(): boolean {
    const { clock, pollMs } = this.#options
    return clock.steady() - this.#arrivals.snapshot <= pollMs + handoverMs
  }

  #areListsCurrent(): boolean {
    const { clock, pollMs } = this.#options
    const ageMs = clock.steady() - Math.min(this.#arrivals.resources, this.#arrivals.tasks)
    return ageMs <= Math.max(maxListAge.ms, maxListAge.polls * pollMs)
  }

  #getClockOffsetMs = (): number => (this.#options.isSimulated ? 0 : (this.#state?.clockSkewMs ?? 0))

  #now = (): number => this.#options.clock.now() + this.#getClockOffsetMs()

  async #load(): Promise<GuestRoster> {
    const stored = await this.#options.store.read(this.#options.cluster)
    this.#probeOutage = stored?.probeOutage
    this.#listedAtMs = 0
    this.#roster = new GuestRoster(stored?.guests ?? {}, this.#now())
    return this.#roster
  }

  #updateRoster(roster: GuestRoster, lists: Lists, state: WatchState): void {
    const nowMs = this.#now()
    this.#listedAtMs = nowMs
    roster.update(lists, state, nowMs)

    for (const member of roster.members.values()) {
      for (const kind of signalKinds) {
        const record = member.signals[kind]
        if (record && !this.#scope.hasSignal(member, kind)) member.signals[kind] = undefined
        // After the clock was set back, nothing would be due until it has caught up.
        else if (record?.askedAtMs !== undefined && record.askedAtMs > nowMs) record.askedAtMs = nowMs
      }
    }
  }

  /** Each question needs a newer list than the one before, so a stop or a lock always shows before the last miss. */
  #listAskable({ members }: GuestRoster, kind: SignalKind): RosterRow[] {
    const isListedSince = ({ signals }: RosterRow): boolean => (signals[kind]?.askedAtMs ?? 0) < this.#listedAtMs
    return [...members.values()].filter(
      (member) => member.isAskable && isListedSince(member) && this.#scope.hasSignal(member, kind),
    )
  }

  #startProbes(roster: GuestRoster): void {
    const nowMs = this.#now()
    const getDueMs = (member: RosterRow): number => findDueTime(member, 'probe').atMs
    const due = this.#listAskable(roster, 'probe')
      .filter((member) => !this.#openProbes.has(member.sid) && getDueMs(member) <= nowMs)
      .sort((a, b) => getDueMs(a) - getDueMs(b))

    for (const member of due.slice(0, maxOpenProbes - this.#openProbes.size)) {
      this.#openProbes.add(member.sid)
      const question = this.#ask(roster, member, 'probe', this.#options.probes.ask(member.sid))
      void question.finally(() => this.#openProbes.delete(member.sid))
    }
  }

  #startAgentQuestion(roster: GuestRoster): void {
    const nowMs = this.#now()
    const candidates: RosterRow[] = []
    for (const vm of this.#listAskable(roster, 'agent')) {
      const support = this.#agents.getSupport(vm.row.node, nowMs)
      if (support === 'old-proxmox' || support === 'api-error') vm.signals.agent = { ...vm.signals.agent, gap: support }
      else if (!this.#agents.isBusy(vm.row.node)) candidates.push(vm)
    }

    const vm = chooseAgent(candidates, ++this.#turn, nowMs)
    if (!vm) return

    const { node, kind, vmid } = vm.row
    if (this.#agents.getSupport(node, nowMs) === 'unread') {
      void this.#agents.readVersion(node, nowMs).catch(this.#options.onError)
    } else {
      void this.#ask(roster, vm, 'agent', this.#agents.ask({ node, kind, vmid }))
    }
  }

  async #ask(
    roster: GuestRoster,
    member: RosterRow,
    kind: SignalKind,
    question: Promise<SignalOutcome>,
  ): Promise<void> {
    const { signals } = member
    const askedAtMs = this.#now()
    const before = judgeSignal(signals[kind], member.bootedAtMs)
    signals[kind] = { ...signals[kind], askedAtMs }

    try {
      const outcome = await question
      if (outcome === 'answer') this.#recordAnswer(signals, kind)
      else if (outcome === 'miss') await this.#recordMiss(roster, member, kind, askedAtMs)
      else if (outcome === 'no-agent') signals[kind] = { askedAtMs, gap: outcome }
      else {
        signals[kind] = { ...signals[kind], gap: outcome }
        forgetPendingMisses(signals, [kind])
      }
      this.#errorsInARow[kind] = 0
    } catch (error) {
      if (!this.#options.isOutsideFault(error)) this.#errorsInARow[kind] += 1
      this.#options.onError(error)
    }

    // Commands must not contradict an incident that begins or ends with this.
    const isNews = (before === 'silent') !== (judgeSignal(signals[kind], member.bootedAtMs) === 'silent')
    if (this.#unsaved !== 'verdicts') this.#unsaved = isNews ? 'verdicts' : 'readings'
  }

  #recordAnswer(signals: RosterRow['signals'], kind: SignalKind): void {
    const nowMs = this.#now()
    signals[kind] = { askedAtMs: signals[kind]?.askedAtMs ?? nowMs, readAtMs: nowMs, answeredAtMs: nowMs }
    if (kind === 'probe') this.#probeOutage = undefined
  }

  async #recordMiss(roster: GuestRoster, member: RosterRow, kind: SignalKind, askedAtMs: number): Promise<void> {
    const { signals } = member
    const state = judgeSignal(signals[kind], 0)
    const mayCount = state !== 'unproven' && state !== 'silent' && !(await this.#isMissExcused(roster, member, kind))
    const { count: earlierCount = 0, sinceMs = askedAtMs } = signals[kind]?.misses ?? {}
    const isLast = mayCount && earlierCount + 1 === missesUntilSilent

    if (isLast && (await this.#isAnotherGuest(member, kind))) {
      Object.assign(signals, { probe: undefined, agent: undefined, firstSeenAtMs: this.#now() })
      return
    }

    // Probes fail side by side, so another one may have found the outage during the waits above.
    const isCutOff = kind === 'probe' && this.#probeOutage !== undefined
    signals[kind] = { ...signals[kind], readAtMs: this.#now(), gap: undefined }
    if (!mayCount || isCutOff) return forgetPendingMisses(signals, [kind])

    signals[kind].misses = { count: earlierCount + 1, sinceMs }
    if (isLast && kind === 'probe') this.#checkProbeOutage(roster, sinceMs)
  }

  async #isMissExcused(roster: GuestRoster, member: RosterRow, kind: SignalKind): Promise<boolean> {
    if (roster.isMissExpected(member, kind, this.#now())) return true

    const { sid, row, signals } = member
    return this.#options.isAnnounced({ sid, node: row.node, firstSeenAtMs: signals.firstSeenAtMs })
  }

  /** A guest can be deleted and its VMID used again between two lists, or while no worker runs. */
  async #isAnotherGuest({ row, signals, bootedAtMs }: RosterRow, kind: SignalKind): Promise<boolean> {
    const answeredAtMs = signals[kind]?.answeredAtMs ?? 0
    if (answeredAtMs >= bootedAtMs) return false

    const seen = { vmids: [row.vmid], atSeconds: Math.floor(answeredAtMs / 1000) }
    const search = findReplacedGuests(this.#options.proxmox, seen)
    return (await bestEffort(search, 'the guest is silent, whichever it is', [])).length > 0
  }

  /** If no probe answers and several have failed together, their misses are taken for one problem and not counted. */
  #checkProbeOutage({ members }: GuestRoster, sinceMs: number): void {
    const probed = [...members.values()].filter(({ isAskable, signals }) => isAskable && signals.probe)
    const failed = probed.filter(({ signals: { probe } }) => {
      return probe?.misses !== undefined && Math.abs(probe.misses.sinceMs - sinceMs) <= failTogetherMs
    })
    const mayAnswer = ({ signals }: RosterRow): boolean => judgeSignal(signals.probe, 0) === 'answers'
    if (failed.length < 2 || probed.some(mayAnswer)) return

    this.#probeOutage = { sinceMs, count: failed.length }
    this.#unsaved = 'verdicts'
    for (const { signals } of failed) signals.probe!.misses = undefined
  }

  /** The verdicts on the guests that are silent, or were reported as such. */
  #report({ members }: GuestRoster): SignalReport {
    const report: SignalReport = { verdicts: {}, probes: this.#probeOutage ?? 'unknown' }
    for (const { sid, signals, bootedAtMs } of members.values()) {
      if (!this.#probeOutage && judgeSignal(signals.probe, bootedAtMs) === 'answers') report.probes = 'answer'

      const reported = this.#state?.silence?.guests[sid]?.silence
      let verdict = judgeSignals(signals, bootedAtMs)
      // A warning about the agent ends with its answer, also while the probe shows nothing.
      if (reported === 'agent-silent') verdict ??= judgeSignals({ ...signals, probe: undefined }, bootedAtMs)
      if (verdict && (verdict.signal !== 'answers' || reported)) report.verdicts[sid] = verdict
    }
    return report
  }

  async #saveIfDue(roster: GuestRoster): Promise<void> {
    const { store, cluster, clock } = this.#options
    const intervalsMs = { verdicts: 0, readings: roster.members.size * saveIntervalMsPerGuest, nothing: Infinity }
    if (clock.steady() - this.#savedAt < Math.min(intervalsMs[this.#unsaved], maxSaveIntervalMs)) return

    this.#savedAt = clock.steady()
    this.#unsaved = 'nothing'
    const members = [...roster.members.values()]
    await store.save(cluster, {
      savedAtMs: this.#now(),
      clockOffsetMs: this.#getClockOffsetMs(),
      guests: Object.fromEntries(members.map(({ sid, signals }) => [sid, signals])),
      probeOutage: this.#probeOutage,
      coverage: measureCoverage(members, this.#scope),
    })
  }
}
