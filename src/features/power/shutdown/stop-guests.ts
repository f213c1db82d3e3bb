/**
 * Stops the guests of a cluster in the reverse of their start order, across all nodes.
 *
 * Proxmox applies the option `startup` only within one node. Here, guests with the same order form a group wherever
 * they run, and a group stops when the previous one is off. So a web server with order 2 on pve1 stops before its
 * database with order 1 on pve2.
 *
 * On mains, a guest that exceeds its timeout leads to a question in the chat. On battery it is stopped by force,
 * backups are aborted, and all groups stop at once if the runtime is too short for the order.
 *
 * The state of this class is only in memory. After a crash the pass begins again with the guests that still run, and
 * the shutdown tasks that were already started are found again instead of being sent twice.
 */
import { groupByStartOrder } from '../../../cluster/guests/config/startup.ts'
import { sidOf } from '../../../cluster/guests/ha-state.ts'
import { joinGuestNames } from '../../../cluster/guests/selection.ts'
import { LostJob } from '../../../core/errors.ts'
import { bestEffort } from '../../../core/observed.ts'
import { requestEach } from '../../../core/parallel.ts'
import { steadyNow } from '../../../core/time.ts'
import type { RecordedGuest } from '../shutdown-record.ts'
import {
  defaultDownSeconds,
  findForceAfterSeconds,
  findGraceSeconds,
  hasTimeForOrder,
  isLastMinute,
} from './battery.ts'
import { ForceQuestion } from './force-question.ts'
import {
  abortBackups,
  findStaleLocks,
  findStopIteration,
  type GuestStop,
  isRefused,
  maxFailedRequests,
  requestForce,
  requestShutdown,
  wasStoppedByForce,
} from './guest-stop.ts'
import { type RunningGuest, readGuestObservations, takesRequests } from './read-guests.ts'
import type { HaRoute } from './release-ha.ts'
import { EndedEarly, type ShutdownJob } from './shutdown-job.ts'
import { requireSameBoot, type SeenNode } from './stop-nodes.ts'
import { shutdownError } from './texts.ts'

export interface StoppedGuests {
  /** The guests that may still run, and go down with their node. */
  leftVmids: number[]
  waitedForPersonMs: number
  warnings: string[]
}

interface Pass {
  route: HaRoute
  /** Counts from 1. */
  pass: number
  nodes: readonly SeenNode[]
}

const polling = { intervalMs: 400, timeoutMs: 24 * 3600_000 }
/** HA may be disarmed meanwhile, so the job does not wait for an answer for ever. */
const answerTimeoutMs = 2 * 3600_000
/** The manager of HA and its service on the node each take a request in their next round, and then have to force the guest. */
const haDelaySeconds = 40
const forcedStopTimeoutSeconds = 20
const maxSilenceMs = 120_000

/** The iterations of the step `guests` are the passes, the question, the backups of each node, then ten for each VMID. */
const firstBackupIteration = 100

/** One pass over the guests that run. Each poll reads them, decides whose turn it is, and sends what is due. */
export class GuestStopper {
  readonly #shutdown: ShutdownJob
  readonly #recordedByVmid: Map<number, RecordedGuest>
  readonly #question: ForceQuestion
  readonly #forceAfterSeconds: number
  readonly #abortedNodes = new Set<string>()
  /** When HA has last stopped a guest, by node. Its other guests there may have waited for a worker until then. */
  readonly #haProgressAtSeconds = new Map<string, number>()
  readonly #leftVmids: number[] = []
  readonly #warnings = new Set<string>()
  /** The groups whose turn has not come, the next one last. */
  readonly #waitingGroups: GuestStop[][]
  /** The guests whose turn has come, and that are not off yet. */
  #stopping: GuestStop[] = []
  #offCount = 0
  readonly #guestCount: number
  readonly #nodes: readonly SeenNode[]
  #answeredAtMs = steadyNow()
  /** A node that has not answered for a while may have booted meanwhile. */
  #hasMissedAnswer = false

  constructor(shutdown: ShutdownJob, guests: readonly RunningGuest[], { route, pass, nodes }: Pass) {
    const { power, job } = shutdown.context
    this.#shutdown = shutdown
    this.#recordedByVmid = new Map(shutdown.record.guests.map((guest) => [guest.vmid, guest]))
    this.#question = new ForceQuestion(shutdown.context)
    this.#forceAfterSeconds = findForceAfterSeconds(power, job.cluster)
    this.#guestCount = guests.length
    this.#nodes = nodes

    const toStop = (guest: RunningGuest): GuestStop => ({
      guest,
      iteration: findStopIteration(guest.vmid, pass),
      isThroughHa: route === 'through-ha' && guest.haRequest !== undefined && guest.haRequest !== 'ignored',
      sighting: { state: 'running' },
      failedRequestCount: 0,
    })
    this.#waitingGroups = groupByStartOrder(guests).map((group) => group.map(toStop))
  }

  /** @throws UserError `guests-still-run` if nobody has answered, and EndedEarly */
  async run(): Promise<StoppedGuests> {
    try {
      await this.#shutdown.context.pollUntil(() => this.#poll(), polling)
    } catch (error) {
      // The process that has taken the job over may be asking by now.
      if (!(error instanceof LostJob)) await this.#question.close()
      throw error
    }

    await this.#question.close()
    if (this.#waitingGroups.length > 0 || this.#shutdown.areMainsBack) throw new EndedEarly('mains-back')

    return { leftVmids: this.#leftVmids, waitedForPersonMs: this.#question.openMs, warnings: [...this.#warnings] }
  }

  async #poll(): Promise<'done' | undefined> {
    const shutdown = this.#shutdown
    const { addCardFields, translate } = shutdown.context
    await shutdown.refresh()
    const nowSeconds = await this.#readClock()

    await this.#refreshStates(this.#stopping, nowSeconds)
    await this.#beginGroups(nowSeconds)
    await this.#requestShutdowns(nowSeconds)
    await this.#handleLateGuests(nowSeconds)

    const value = translate('guestsOff', { off: this.#offCount, count: this.#guestCount })
    await addCardFields([{ name: translate('guests'), value }])

    const hasMoreGroups = this.#waitingGroups.length > 0 && !shutdown.areMainsBack
    return this.#stopping.length > 0 || hasMoreGroups ? undefined : 'done'
  }

  /** A cluster that has lost its power must not keep this job, and its lock, from ending. */
  async #readClock(): Promise<number> {
    try {
      const nowSeconds = await this.#shutdown.context.proxmox.nodeTime('localhost')
      this.#answeredAtMs = steadyNow()
      return nowSeconds
    } catch (error) {
      this.#hasMissedAnswer = true
      if (this.#shutdown.areMainsBack) throw new EndedEarly('mains-back')
      if (steadyNow() - this.#answeredAtMs > maxSilenceMs) throw shutdownError('cluster-fell-silent')
      throw error
    }
  }

  async #requireSameBoot(): Promise<void> {
    if (this.#hasMissedAnswer) await requireSameBoot(this.#shutdown.context, this.#nodes)
  }

  /** Reads these guests, and drops those that are off. */
  async #refreshStates(stops: readonly GuestStop[], nowSeconds: number): Promise<void> {
    const guests = stops.map(({ guest }) => guest)
    const observations = await readGuestObservations(this.#shutdown.context.proxmox, guests)
    for (const stop of stops) stop.sighting = observations.get(stop.guest.vmid)!
    this.#hasMissedAnswer ||= stops.some(({ sighting }) => sighting.state === 'unknown')
    await this.#followMigrations(stops.filter(({ sighting }) => sighting.state === 'gone'))

    const off = new Set(stops.filter(({ sighting }) => sighting.state === 'stopped'))
    this.#stopping = this.#stopping.filter((stop) => !off.has(stop))
    this.#offCount += off.size
    for (const { guest, isThroughHa } of off) {
      if (isThroughHa) this.#haProgressAtSeconds.set(guest.node, nowSeconds)
    }

    const slow = [...off].filter((stop) => stop.forcedAtSeconds === undefined && this.#mayBeForced(stop, nowSeconds))
    await requestEach(slow, async (stop) => {
      if (await wasStoppedByForce(this.#shutdown.context, stop)) await this.#noteForced([stop])
    })
  }

  #mayBeForced({ request, failedRequestCount }: GuestStop, nowSeconds: number): boolean {
    return request ? nowSeconds - request.atSeconds >= request.timeoutSeconds : failedRequestCount > 0
  }

  async #followMigrations(missing: readonly GuestStop[]): Promise<void> {
    if (missing.length === 0) return

    const { guests } = await this.#shutdown.context.proxmox.resources()
    const nodesByVmid = new Map(guests.map(({ vmid, node }) => [vmid, node]))
    for (const stop of missing) {
      const node = nodesByVmid.get(stop.guest.vmid)
      if (node === undefined) stop.sighting = { state: 'stopped' }
      else stop.guest.node = node

      const recorded = this.#recordedByVmid.get(stop.guest.vmid)
      if (recorded) recorded.node = stop.guest.node
    }
  }

  async #beginGroups(nowSeconds: number): Promise<void> {
    const { battery, areMainsBack, context } = this.#shutdown
    const isHurried = battery !== undefined && !hasTimeForOrder(battery, this.#forceAfterSeconds)
    // On battery a backup is aborted. Any other lock may last, and the next group does not wait for it.
    const isGroupOpen = this.#stopping.some(
      ({ sighting: { lock } }) => !battery || lock === undefined || lock === 'backup',
    )
    if (areMainsBack || (isGroupOpen && !isHurried)) return

    const groups = this.#waitingGroups.splice(isHurried ? 0 : -1)
    const breaksOrder = groups.length > 1 || (groups.length > 0 && isGroupOpen)
    if (breaksOrder) this.#warnings.add(context.translate('hurried'))

    const stops = groups.flat()
    for (const stop of stops) stop.turnAtSeconds = nowSeconds
    this.#stopping = [...this.#stopping, ...stops]
    await this.#refreshStates(stops, nowSeconds)
  }

  async #requestShutdowns(nowSeconds: number): Promise<void> {
    const shutdown = this.#shutdown
    if (shutdown.areMainsBack) return
    if (shutdown.battery) {
      this.#giveUp(await findStaleLocks(shutdown.context, this.#stopping))
      await this.#abortBackups()
    }

    const due = this.#stopping.filter(
      (stop) => !stop.request && stop.failedRequestCount < maxFailedRequests && takesRequests(stop),
    )
    if (due.length === 0) return

    await this.#requireSameBoot()
    for (const { guest, isThroughHa } of due) {
      const recorded = this.#recordedByVmid.get(guest.vmid)
      if (recorded) recorded.stoppedAtSeconds ??= nowSeconds
      if (isThroughHa) this.#noteStopByHa(guest)
    }
    await shutdown.save()
    await requestEach(due, (stop) => requestShutdown(shutdown.context, stop, this.#findTimeoutSeconds(stop)))
  }

  /** Records that HA's state `stopped` comes from this shutdown, so that the start does not take it for a person's choice. */
  #noteStopByHa(guest: RunningGuest): void {
    const { record } = this.#shutdown
    record.haChange = 'guests-stopped'
    record.ignoredSids = (record.ignoredSids ?? []).filter((sid) => sid !== sidOf(guest))
  }

  async #abortBackups(): Promise<void> {
    const { context, record } = this.#shutdown
    for (const { guest, sighting } of this.#stopping) {
      if (sighting.lock !== 'backup' || this.#abortedNodes.has(guest.node)) continue

      this.#abortedNodes.add(guest.node)
      this.#warnings.add(context.translate('backupAborted', { node: guest.node }))
      await abortBackups(
        context,
        guest.node,
        firstBackupIteration + record.nodes.findIndex(({ name }) => name === guest.node),
      )
    }
  }

  #findTimeoutSeconds({ guest }: GuestStop): number {
    const { battery } = this.#shutdown
    if (battery) return findGraceSeconds(battery, this.#forceAfterSeconds)
    // With a timeout of 0, HA would stop the guest without asking it.
    return guest.startup.downSeconds || defaultDownSeconds
  }

  #isLate(stop: GuestStop, nowSeconds: number): boolean {
    const { request, turnAtSeconds = nowSeconds, isThroughHa } = stop
    const { battery } = this.#shutdown
    if (isRefused(stop) || (!battery && stop.failedRequestCount >= maxFailedRequests)) return true

    const timeoutSeconds = battery || !request ? this.#findTimeoutSeconds(stop) : request.timeoutSeconds
    const followsHa = isThroughHa && !isLastMinute(battery)
    const progressAtSeconds = followsHa ? this.#haProgressAtSeconds.get(stop.guest.node) : undefined
    const waitedSeconds = nowSeconds - Math.max(request?.atSeconds ?? turnAtSeconds, progressAtSeconds ?? 0)
    return waitedSeconds >= timeoutSeconds + (isThroughHa ? haDelaySeconds : 0)
  }

  async #handleLateGuests(nowSeconds: number): Promise<void> {
    const { battery, areMainsBack, context } = this.#shutdown
    const late = this.#stopping.filter((stop) => this.#isLate(stop, nowSeconds))

    // A guest that is still shutting down is waited for, since a start that follows would take it for running.
    if (areMainsBack) return this.#giveUp([...late, ...this.#stopping.filter(({ request }) => !request)])

    if (battery) {
      await this.#question.close()
      return this.#force(late, nowSeconds)
    }

    await this.#question.ask(late)
    if (this.#question.openMs < answerTimeoutMs) return
    const names = joinGuestNames(
      late.map(({ guest }) => guest),
      context.strings,
    )
    throw shutdownError('guests-still-run', { guests: names })
  }

  async #force(late: readonly GuestStop[], nowSeconds: number): Promise<void> {
    const hasForceTimedOut = ({ forcedAtSeconds = nowSeconds }: GuestStop) =>
      nowSeconds - forcedAtSeconds > forcedStopTimeoutSeconds
    this.#giveUp(late.filter((stop) => !takesRequests(stop) || hasForceTimedOut(stop)))

    const due = late.filter((stop) => stop.forcedAtSeconds === undefined && takesRequests(stop))
    if (due.length === 0) return

    await this.#requireSameBoot()
    await this.#noteForced(due)
    await requestEach(due, (stop) => requestForce(this.#shutdown.context, stop))
    const sentAtSeconds =
      (await bestEffort(this.#shutdown.context.proxmox.nodeTime('localhost'), 'it only times a wait')) ?? nowSeconds
    for (const stop of due) stop.forcedAtSeconds = sentAtSeconds
  }

  async #noteForced(stops: readonly GuestStop[]): Promise<void> {
    for (const { guest } of stops) {
      const recorded = this.#recordedByVmid.get(guest.vmid)
      if (recorded) recorded.wasForced = true
    }
    await this.#shutdown.save()
  }

  #giveUp(stops: readonly GuestStop[]): void {
    const left = new Set(stops)
    for (const { guest } of left) this.#leftVmids.push(guest.vmid)
    this.#stopping = this.#stopping.filter((stop) => !left.has(stop))
  }
}
