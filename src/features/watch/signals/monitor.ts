/**
 * Detects guests that Proxmox reports as running but that have hung. It never changes a guest.
 *
 * The monitor regularly checks two signals of each guest: a probe (a configured TCP port or URL) and the QEMU guest
 * agent. In the code, one check is a "question", and its result is an answer or a miss. A signal that has answered
 * before and then misses three times in a row is "silent". Misses with a known cause, such as a boot or a maintenance
 * window, aren't counted.
 *
 * There is one monitor per cluster. It relies on the watcher, which polls the cluster, so it needs no guest list of its
 * own and is only active in the process that holds the watcher's lease. It has two entry points:
 * - `observe` receives each of the watcher's snapshots and returns the verdicts, which compare.ts turns into events.
 * - `takeTurn` is called every second. It starts the checks that are due, without waiting for their results.
 *
 * The results are saved periodically. After a crash, the next process continues from them and repeats the last few
 * checks.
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
  /** Two clocks, in milliseconds: `now` is the store's clock, and `steady` is monotonic. */
  clock: { now(): number; steady(): number }
  /** Whether `clock.now` is the simulator's clock, in which case the watcher's measured clock skew doesn't apply. */
  isSimulated: boolean
  /** Whether guest agent checks are enabled. */
  asksAgents: boolean
  /** Looks up and runs a guest's probe. A `sid` identifies a guest, as in `vm:100`. */
  probes: { has(sid: string): boolean; ask(sid: string): Promise<SignalOutcome> }
  isExcluded(sid: string): boolean
  /** Returns whether downtime is expected because of a maintenance window, a mute or a running job, such as a drill. */
  isAnnounced(guest: { sid: string; node: string; firstSeenAtMs: number }): Promise<boolean>
  /** Returns whether the error was caused by Proxmox or Redis rather than by Quorum itself. */
  isOutsideFault(error: unknown): boolean
  onError(error: unknown): void
}

/** If a poll is overdue by this long, another process may have taken over as the watcher. */
const handoverMs = 15_000
/**
 * How old the guest and task lists may be before we pause the checks, since older lists may be missing a lock or a
 * task. The longer of the two limits applies, so that a watcher with a long poll interval still works.
 */
const maxListAge = { ms: 60_000, polls: 4 }
/** The maximum number of probes in flight at the same time. */
const maxOpenProbes = 50
/** After this many consecutive checks fail with an internal error, we consider the monitoring broken. */
const errorsUntilBroken = 3
/** Probes run every minute, so if they all lose the network together, their first misses fall within this window. */
const failTogetherMs = 90_000
/** The saved record grows with the number of guests, so the save interval does too: a minute for 10,000 guests. */
const saveIntervalMsPerGuest = 6
const maxSaveIntervalMs = 60_000

/** Schedules the probes and guest agent checks of one cluster and tracks their results. */
export class SignalMonitor {
  readonly #options: MonitorOptions
  readonly #agents: AgentAsker
  readonly #scope: Scope
  /** The `sid`s of the guests whose probe is in flight. */
  readonly #openProbes = new Set<string>()
  readonly #errorsInARow: Record<SignalKind, number> = { probe: 0, agent: 0 }
  /** The cluster's guests and their results. It is `undefined` until `takeTurn` loads the saved results. */
  #roster: GuestRoster | undefined
  #probeOutage: ProbeOutage | undefined
  #state: WatchState | undefined
  #tasks: Lists['tasks'] | undefined
  /** When the last snapshot, resource list and task list arrived, on the monotonic clock. */
  readonly #arrivals = { snapshot: -Infinity, resources: -Infinity, tasks: -Infinity }
  /** When the roster was last updated, on Proxmox's clock. It is 0 from loading until the first update. */
  #listedAtMs = 0
  #turn = 0
  #savedAt = -Infinity
  /** What has changed since the last save. New `verdicts` are saved on the next turn, while `readings` can wait. */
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

  /**
   * Updates the guest list from a snapshot and returns the current verdicts. Returns `undefined` if the lists are
   * missing or out of date, or the saved results haven't been loaded yet.
   * @param state the watcher's state from before this snapshot
   */
  observe({ resources, tasks }: ClusterSnapshot, state: WatchState | undefined): SignalReport | undefined {
    const now = this.#options.clock.steady()
    // Another process may have been monitoring in the meantime, so make `takeTurn` reload the saved results.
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

  /**
   * Starts the checks that are due and saves the results if it is time to. Does nothing unless this process is the
   * watcher.
   */
  async takeTurn(): Promise<void> {
    if (!this.#isWatcher()) return

    const roster = this.#roster ?? (await this.#load())
    // Wait until `observe` has filled the roster from a guest list.
    if (this.#listedAtMs === 0) return
    // Without current lists we can't tell whether a miss has a harmless cause, so pause and reset the miss counts.
    if (this.#state?.freshness.state !== 'fresh' || !this.#areListsCurrent()) {
      for (const { signals } of roster.members.values()) forgetPendingMisses(signals)
      return
    }

    this.#startProbes(roster)
    this.#startAgentQuestion(roster)
    await this.#saveIfDue(roster)
    this.#throwIfChecksKeepFailing(roster)
  }

  /**
   * Throws if checks of a kind that is still in use keep failing with internal errors. `takeTurn` doesn't wait for the
   * checks that it starts, so their failures have to surface in a later turn.
   */
  #throwIfChecksKeepFailing({ members }: GuestRoster): void {
    for (const kind of signalKinds.filter((candidate) => this.#errorsInARow[candidate] >= errorsUntilBroken)) {
      const isInUse = [...members.values()].some((member) => member.isAskable && this.#scope.hasSignal(member, kind))
      if (isInUse) throw new Error(`The last ${this.#errorsInARow[kind]} ${kind} questions ended in an error.`)
    }
  }

  /** Returns whether this process is still the watcher, judging by how recently it received a snapshot. */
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

  /** Returns the current time on Proxmox's clock. */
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
        // Drop the results of a signal that no longer applies, for example because the probe was removed.
        if (record && !this.#scope.hasSignal(member, kind)) member.signals[kind] = undefined
        // If the clock was set back, no check would be due until it caught up, so clamp the time of the last check.
        else if (record?.askedAtMs !== undefined && record.askedAtMs > nowMs) record.askedAtMs = nowMs
      }
    }
  }

  /**
   * Returns the guests that can be checked now. A guest isn't checked again until a newer list has arrived, so we
   * always see a stop or a lock before counting the final miss.
   */
  #listAskable({ members }: GuestRoster, kind: SignalKind): RosterRow[] {
    const hasNewerList = ({ signals }: RosterRow): boolean => (signals[kind]?.askedAtMs ?? 0) < this.#listedAtMs
    return [...members.values()].filter(
      (member) => member.isAskable && hasNewerList(member) && this.#scope.hasSignal(member, kind),
    )
  }

  /** Starts the probes that are due, most overdue first, up to the concurrency limit. */
  #startProbes(roster: GuestRoster): void {
    const nowMs = this.#now()
    const getDueMs = (member: RosterRow): number => findDueTime(member, 'probe').atMs
    const due = this.#listAskable(roster, 'probe')
      .filter((member) => !this.#openProbes.has(member.sid) && getDueMs(member) <= nowMs)
      .sort((a, b) => getDueMs(a) - getDueMs(b))

    for (const member of due.slice(0, maxOpenProbes - this.#openProbes.size)) {
      this.#openProbes.add(member.sid)
      const check = this.#trackCheck(roster, member, 'probe', this.#options.probes.ask(member.sid))
      void check.finally(() => this.#openProbes.delete(member.sid))
    }
  }

  /**
   * Sends at most one request to Proxmox: a ping to the next guest agent that is due, or a request for its node's
   * version if we don't know yet whether that node supports the ping.
   */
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
      void this.#trackCheck(roster, vm, 'agent', this.#agents.ask({ node, kind, vmid }))
    }
  }

  /** Waits for a check that has been started and records its outcome. Errors are passed to `onError`. */
  async #trackCheck(
    roster: GuestRoster,
    member: RosterRow,
    kind: SignalKind,
    pendingOutcome: Promise<SignalOutcome>,
  ): Promise<void> {
    const { signals } = member
    const askedAtMs = this.#now()
    const previousState = judgeSignal(signals[kind], member.bootedAtMs)
    signals[kind] = { ...signals[kind], askedAtMs }

    try {
      const outcome = await pendingOutcome
      if (outcome === 'answer') this.#recordAnswer(signals, kind)
      else if (outcome === 'miss') await this.#recordMiss(roster, member, kind, askedAtMs)
      // Any other outcome tells us nothing about the guest, and is stored as a `gap`. `no-agent` also clears the
      // history.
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

    // If the signal became silent or recovered, save promptly, so that commands agree with the resulting incident.
    const hasSilenceChanged =
      (previousState === 'silent') !== (judgeSignal(signals[kind], member.bootedAtMs) === 'silent')
    if (this.#unsaved !== 'verdicts') this.#unsaved = hasSilenceChanged ? 'verdicts' : 'readings'
  }

  #recordAnswer(signals: RosterRow['signals'], kind: SignalKind): void {
    const nowMs = this.#now()
    signals[kind] = { askedAtMs: signals[kind]?.askedAtMs ?? nowMs, readAtMs: nowMs, answeredAtMs: nowMs }
    if (kind === 'probe') this.#probeOutage = undefined
  }

  /**
   * Records a failed check. The miss is only counted if the signal has answered before, isn't silent already, and
   * nothing else explains the failure. Before counting the final miss, we verify that the VMID still belongs to the
   * same guest.
   */
  async #recordMiss(roster: GuestRoster, member: RosterRow, kind: SignalKind, askedAtMs: number): Promise<void> {
    const { signals } = member
    // The 0 accepts results of any age. `unproven` means that the signal has never answered.
    const state = judgeSignal(signals[kind], 0)
    const mayCount = state !== 'unproven' && state !== 'silent' && !(await this.#isMissExcused(roster, member, kind))
    const { count: earlierCount = 0, sinceMs = askedAtMs } = signals[kind]?.misses ?? {}
    const isFinalMiss = mayCount && earlierCount + 1 === missesUntilSilent

    if (isFinalMiss && (await this.#isAnotherGuest(member, kind))) {
      Object.assign(signals, { probe: undefined, agent: undefined, firstSeenAtMs: this.#now() })
      return
    }

    // Probes run concurrently, so another probe may have detected an outage during the `await`s above.
    const isProbeOutage = kind === 'probe' && this.#probeOutage !== undefined
    signals[kind] = { ...signals[kind], readAtMs: this.#now(), gap: undefined }
    if (!mayCount || isProbeOutage) return forgetPendingMisses(signals, [kind])

    signals[kind].misses = { count: earlierCount + 1, sinceMs }
    if (isFinalMiss && kind === 'probe') this.#checkProbeOutage(roster, sinceMs)
  }

  async #isMissExcused(roster: GuestRoster, member: RosterRow, kind: SignalKind): Promise<boolean> {
    if (roster.isMissExpected(member, kind, this.#now())) return true

    const { sid, row, signals } = member
    return this.#options.isAnnounced({ sid, node: row.node, firstSeenAtMs: signals.firstSeenAtMs })
  }

  /**
   * Returns whether the VMID now belongs to a different guest than the one that last answered. A guest can be deleted
   * and its VMID reused between two polls, or while no worker is running.
   */
  async #isAnotherGuest({ row, signals, bootedAtMs }: RosterRow, kind: SignalKind): Promise<boolean> {
    const answeredAtMs = signals[kind]?.answeredAtMs ?? 0
    // If the guest has answered since its last boot, it must still be the same one.
    if (answeredAtMs >= bootedAtMs) return false

    const seen = { vmids: [row.vmid], atSeconds: Math.floor(answeredAtMs / 1000) }
    const search = findReplacedGuests(this.#options.proxmox, seen)
    return (await bestEffort(search, 'the guest is silent, whichever it is', [])).length > 0
  }

  /**
   * Detects a network problem on Quorum's side. If no probe answers and at least two started failing at about the same
   * time, we record a single outage and discard their misses, so that the guests aren't reported as hung.
   */
  #checkProbeOutage({ members }: GuestRoster, sinceMs: number): void {
    const probed = [...members.values()].filter(({ isAskable, signals }) => isAskable && signals.probe)
    const failed = probed.filter(({ signals: { probe } }) => {
      return probe?.misses !== undefined && Math.abs(probe.misses.sinceMs - sinceMs) <= failTogetherMs
    })
    const isAnswering = ({ signals }: RosterRow): boolean => judgeSignal(signals.probe, 0) === 'answers'
    if (failed.length < 2 || probed.some(isAnswering)) return

    this.#probeOutage = { sinceMs, count: failed.length }
    this.#unsaved = 'verdicts'
    for (const { signals } of failed) signals.probe!.misses = undefined
  }

  /** Builds the report, with a verdict for each guest that is silent or was previously reported as silent. */
  #report({ members }: GuestRoster): SignalReport {
    const report: SignalReport = { verdicts: {}, probes: this.#probeOutage ?? 'unknown' }
    for (const { sid, signals, bootedAtMs } of members.values()) {
      if (!this.#probeOutage && judgeSignal(signals.probe, bootedAtMs) === 'answers') report.probes = 'answer'

      const reported = this.#state?.silence?.guests[sid]?.silence
      let verdict = judgeSignals(signals, bootedAtMs)
      // Let an answer from the agent clear an earlier warning about the agent, even if the probe is inconclusive.
      if (reported === 'agent-silent') verdict ??= judgeSignals({ ...signals, probe: undefined }, bootedAtMs)
      if (verdict && (verdict.signal !== 'answers' || reported)) report.verdicts[sid] = verdict
    }
    return report
  }

  async #saveIfDue(roster: GuestRoster): Promise<void> {
    const { store, cluster, clock } = this.#options
    // Even if nothing has changed, save once a minute, so that readers can tell that the monitoring is still running.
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
