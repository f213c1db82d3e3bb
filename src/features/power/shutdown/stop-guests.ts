/**
 * Stops a cluster's guests in reverse start order, across all nodes.
 *
 * Proxmox only applies the `startup` option within each node. Here, guests with the same order form a group wherever
 * they run, and each group stops once the previous one is off. So a web server with order 2 on pve1 stops before its
 * database with order 1 on pve2.
 *
 * On mains power, we ask in the chat what to do about a guest that exceeds its timeout. On battery, we force it off,
 * abort backups, and stop all groups at once if there isn't enough runtime left to keep the order.
 *
 * This class only keeps its state in memory. After a crash, the pass starts over with the guests that are still
 * running, and finds the shutdown tasks that were already started instead of sending them again.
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
  /** The guests that may still be running, and will go down with their node. */
  leftVmids: number[]
  waitedForPersonMs: number
  warnings: string[]
}

interface Pass {
  route: HaRoute
  /** The number of this pass over the guests, starting at 1. */
  pass: number
  nodes: readonly SeenNode[]
}

const polling = { intervalMs: 400, timeoutMs: 24 * 3600_000 }
/** How long we wait for a user's answer. It is limited because HA may be disarmed in the meantime. */
const answerTimeoutMs = 2 * 3600_000
/**
 * Extra time for guests that are stopped through HA. The HA manager and the node's HA service each pick up the request
 * in their next round, and may then have to force the guest off.
 */
const haDelaySeconds = 40
const forcedStopTimeoutSeconds = 20
/** How long the cluster may be unresponsive before the job fails. */
const maxSilenceMs = 120_000

/**
 * The first number under which the `guests` step stores backup aborts, one per node. Lower numbers are used by the
 * passes and the question, and higher ones by the guests' requests.
 */
const firstBackupIteration = 100

/**
 * One pass over the running guests. Each poll reads their states, starts the next group if it is due, sends shutdown
 * requests, and deals with guests that are late.
 */
export class GuestStopper {
  readonly #shutdown: ShutdownJob
  readonly #recordedByVmid: Map<number, RecordedGuest>
  readonly #question: ForceQuestion
  readonly #forceAfterSeconds: number
  readonly #abortedNodes = new Set<string>()
  /**
   * When HA last stopped a guest on each node. The node's other guests may have been queued until then, so their
   * timeouts count from that time.
   */
  readonly #haProgressAtSeconds = new Map<string, number>()
  readonly #leftVmids: number[] = []
  readonly #warnings = new Set<string>()
  /** The groups that are still waiting for their turn. The next group is the last element. */
  readonly #waitingGroups: GuestStop[][]
  /** The guests whose turn has come but that aren't off yet. */
  #stopping: GuestStop[] = []
  #offCount = 0
  readonly #guestCount: number
  readonly #nodes: readonly SeenNode[]
  #answeredAtMs = steadyNow()
  /** Whether a node has failed to respond during this pass, in which case it may have rebooted. */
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

  /**
   * Polls until every guest is off or has been given up on.
   * @throws UserError `guests-still-run` if nobody answers the question about late guests
   * @throws EndedEarly if the shutdown is no longer needed
   */
  async run(): Promise<StoppedGuests> {
    try {
      await this.#shutdown.context.pollUntil(() => this.#poll(), polling)
    } catch (error) {
      // Leave the question open if another process has taken over the job, since that one may be asking it now.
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

  /**
   * Returns Proxmox's current time in seconds. Ends the job if the cluster stays unresponsive, so that a cluster
   * without power can't keep the job running and holding its lock.
   */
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

  /** Ends the job if a node has rebooted. Only checks if a node has missed a request during this pass. */
  async #requireSameBoot(): Promise<void> {
    if (this.#hasMissedAnswer) await requireSameBoot(this.#shutdown.context, this.#nodes)
  }

  /** Reads the current state of these guests, and removes those that are off from `#stopping`. */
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

    // Check whether someone else, a user or HA, forced off the guests that were slow to stop.
    const slow = [...off].filter((stop) => stop.forcedAtSeconds === undefined && this.#mayBeForced(stop, nowSeconds))
    await requestEach(slow, async (stop) => {
      if (await wasStoppedByForce(this.#shutdown.context, stop)) await this.#noteForced([stop])
    })
  }

  /** Returns whether the guest used up its timeout or had its request fail, so that someone may have forced it off. */
  #mayBeForced({ request, failedRequestCount }: GuestStop, nowSeconds: number): boolean {
    return request ? nowSeconds - request.atSeconds >= request.timeoutSeconds : failedRequestCount > 0
  }

  /**
   * Finds the new node of guests that have disappeared from theirs. A guest that no longer exists counts as stopped.
   */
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

  /** Starts the next group once the current one is off, or all remaining groups if the battery is running out. */
  async #beginGroups(nowSeconds: number): Promise<void> {
    const { battery, areMainsBack, context } = this.#shutdown
    const isHurried = battery !== undefined && !hasTimeForOrder(battery, this.#forceAfterSeconds)
    // On battery, don't wait for a locked guest, as the lock may last. Backups are the exception, since we abort them.
    const isGroupStillStopping = this.#stopping.some(
      ({ sighting: { lock } }) => !battery || lock === undefined || lock === 'backup',
    )
    if (areMainsBack || (isGroupStillStopping && !isHurried)) return

    // Take all the waiting groups if in a hurry, and otherwise only the next one.
    const groups = this.#waitingGroups.splice(isHurried ? 0 : -1)
    const breaksOrder = groups.length > 1 || (groups.length > 0 && isGroupStillStopping)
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
    // Update the record before sending, so that a crash can't lose track of a guest that we have stopped.
    for (const { guest, isThroughHa } of due) {
      const recorded = this.#recordedByVmid.get(guest.vmid)
      if (recorded) recorded.stoppedAtSeconds ??= nowSeconds
      if (isThroughHa) this.#noteStopByHa(guest)
    }
    await shutdown.save()
    await requestEach(due, (stop) => requestShutdown(shutdown.context, stop, this.#findTimeoutSeconds(stop)))
  }

  /**
   * Records that we caused the guest's HA state `stopped`, so that the start doesn't mistake it for a user's choice.
   */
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
    // Use the default for 0 too, because with a timeout of 0, HA would force the guest off without asking it first.
    return guest.startup.downSeconds || defaultDownSeconds
  }

  /** Returns whether the guest has used up its time to shut down, or its shutdown request keeps failing. */
  #isLate(stop: GuestStop, nowSeconds: number): boolean {
    const { request, turnAtSeconds = nowSeconds, isThroughHa } = stop
    const { battery } = this.#shutdown
    if (isRefused(stop) || (!battery && stop.failedRequestCount >= maxFailedRequests)) return true

    // On battery, compute the timeout again each time, because it gets shorter in the battery's last minute.
    const timeoutSeconds = battery || !request ? this.#findTimeoutSeconds(stop) : request.timeoutSeconds
    // HA stops only a few guests per node at a time, so restart the clock whenever it finishes one on this node.
    const followsHa = isThroughHa && !isLastMinute(battery)
    const progressAtSeconds = followsHa ? this.#haProgressAtSeconds.get(stop.guest.node) : undefined
    const waitedSeconds = nowSeconds - Math.max(request?.atSeconds ?? turnAtSeconds, progressAtSeconds ?? 0)
    return waitedSeconds >= timeoutSeconds + (isThroughHa ? haDelaySeconds : 0)
  }

  async #handleLateGuests(nowSeconds: number): Promise<void> {
    const { battery, areMainsBack, context } = this.#shutdown
    const late = this.#stopping.filter((stop) => this.#isLate(stop, nowSeconds))

    // If mains power is back, only keep waiting for the guests that are shutting down. Otherwise the start that follows
    // would think that they are running.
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

  /** Forces late guests off. Gives up on those that can't take the request or are still running after it. */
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

  /** Stops waiting for these guests, and reports them as possibly still running. */
  #giveUp(stops: readonly GuestStop[]): void {
    const abandonedStops = new Set(stops)
    for (const { guest } of abandonedStops) this.#leftVmids.push(guest.vmid)
    this.#stopping = this.#stopping.filter((stop) => !abandonedStops.has(stop))
  }
}
