/**
 * Updates one node as part of a rolling `node update`. The phases are:
 *
 * 1. `check`: make sure that the cluster can do without the node, and plan the migrations.
 * 2. `drain`: migrate the running guests to other nodes.
 * 3. `install`: install the packages.
 * 4. `reboot`: reboot, if there is a new kernel and the user allows it.
 * 5. `recover`: wait until the cluster is healthy again, and put the node's guests back in their earlier state.
 * 6. `undrain`: migrate the guests back.
 * 7. `verify`: check the guests and the kernel, and measure the downtime.
 *
 * Anything unexpected throws, which ends the whole update before the next node is touched. Phases 2, 4 and 6 reuse the
 * jobs of `node drain`, `node reboot` and `node undrain`.
 *
 * Each phase runs as a numbered child job (a "part") whose step results are stored. For example, if the process dies
 * during the reboot, the next process replays the first three phases from their stored results and then waits for that
 * same reboot.
 */
import { vmidOfSid } from '../../cluster/guests/ha-state.ts'
import { warnUnlessWorking } from '../../cluster/guests/read-condition.ts'
import type { PowerCommandCheck } from '../../cluster/hosts/node-presence.ts'
import { readVoters } from '../../cluster/hosts/voters.ts'
import { describeStay } from '../../cluster/nodes/maintenance/move-guests.ts'
import { stopGuestsStartedByBoot, type UnwantedGuest } from '../../cluster/nodes/onboot.ts'
import { joinFirstNames } from '../../core/cards/name-list.ts'
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import { getLanguage } from '../../core/language.ts'
import type { Tone } from '../../core/message.ts'
import { describeReason, known, type Observed } from '../../core/observed.ts'
import type { Verified } from '../../core/step-runner.ts'
import type { JobRequest, Outcome, Worker } from '../../core/worker.ts'
import { readActiveStorages, requireHealthy, requireSpareVotes, requireStorages, waitToPass } from './cluster-checks.ts'
import { type Downtime, measureDowntimes } from './downtime.ts'
import {
  planDeparture,
  planGuestReturn,
  readActiveGuests,
  requireDrained,
  restartGuests,
  waitUntilBack,
  waitUntilRunning,
} from './node-guests.ts'
import {
  listPending,
  type NodeWork,
  readPendingKernel,
  upgradeAsRoot,
  upgradeByPaste,
  upgradeLine,
} from './node-packages.ts'
import { updateError } from './texts.ts'
import { type GuestLabel, maxListedCount, type UpdateContext } from './update-job.ts'

/** The workers for `node update`, `node drain`, `node reboot` and `node undrain`. */
export type UpdateWorkers = Record<'update' | 'drain' | 'power' | 'undrain', Pick<Worker, 'job'>>

export interface NodeResult {
  summary: string
  downtimes: Downtime[]
  warnings: string[]
}

/** The node's state after apt has finished. Jobs from earlier releases stored this without the optional fields. */
interface StateAfterInstall {
  /** The kernel that a reboot would switch to, if any. */
  newKernel: string | undefined
  /** The guests that are still running on the node. */
  staying: GuestLabel[]
  /** The node's stopped guests. Its boot starts those that have `onboot`. */
  offVmids?: number[]
  /** The updates that apt didn't install, for example because their packages are on hold. */
  keptBack?: string[]
  /** The node whose clock we use during the reboot. It is another node if one is online. */
  clockNode?: string
  atSeconds: number
}

/** A phase's position determines the part under which its steps are stored, so don't reorder while jobs are stored. */
const phases = ['check', 'drain', 'install', 'reboot', 'recover', 'undrain', 'verify'] as const
type Phase = (typeof phases)[number]

/** Returns the 1-based number of the part that runs this phase for this node. */
export const partNumber = (nodes: readonly string[], node: string, phase: Phase): number =>
  nodes.indexOf(node) * phases.length + phases.indexOf(phase) + 1

/** How long the cluster may take to recover. Ceph has to catch up on the writes that the node missed. */
const healthyTimeoutMs = 30 * 60_000
const serviceRestartTimeoutMs = 60_000

export class NodeUpdate {
  readonly #context: UpdateContext
  readonly #workers: UpdateWorkers
  readonly #work: NodeWork
  readonly #node: string

  constructor(context: UpdateContext, workers: UpdateWorkers, work: NodeWork) {
    this.#context = context
    this.#workers = workers
    this.#work = work
    this.#node = work.node
  }

  async run(): Promise<Verified<NodeResult>> {
    const { proxmox, payload, translate, strings } = this.#context
    const node = this.#node

    // Check the cluster, note the state to compare with afterwards, and migrate the guests away.
    const before = await this.#runPhase('check', (context) =>
      context.step.verify('check', async () => {
        await this.#requireHealthy()
        const departure = await planDeparture(context, node)
        return {
          ...departure,
          storages: await readActiveStorages(proxmox, node),
          atSeconds: await proxmox.nodeTime(node),
        }
      }),
    )
    const drain = await this.#runJob(
      'drain',
      this.#workers.drain.job({ node, moves: before.moves, failbacks: before.failbacks }),
    )

    // Install, and reboot if there is a new kernel. Any guests that are still on the node go down with it.
    const installed = await this.#runPhase('install', (context) => this.#install(context, before.moves, drain))
    const { newKernel, staying, offVmids = [], keptBack = [], clockNode = node, atSeconds } = installed
    const isRebooted = newKernel !== undefined && payload.mayReboot
    const shutDownGuests = isRebooted ? staying : []
    if (isRebooted) await this.#reboot({ node: clockNode, at: atSeconds })

    // Wait for the cluster to recover, and bring the guests back.
    let startedByBoot: Observed<UnwantedGuest[]> = known([])
    const returnPlan = await this.#runPhase('recover', async (context) => {
      await context.step.run('healthy', () =>
        waitToPass(context, healthyTimeoutMs, async () => {
          await this.#requireHealthy()
          await requireStorages(proxmox, node, before.storages)
        }),
      )
      await restartGuests(context, node, shutDownGuests)
      if (isRebooted) startedByBoot = await stopGuestsStartedByBoot(context, { offVmids, seenAtSeconds: atSeconds })
      return context.step.verify('return', () => planGuestReturn(context, node))
    })
    await this.#runJob(
      'undrain',
      this.#workers.undrain.job({ node, moves: returnPlan.moves, failbacks: returnPlan.failbacks }),
    )

    // Verify the result, and collect the warnings for the final message.
    return this.#runPhase('verify', (context) =>
      context.step.verify('verify', async () => {
        await waitUntilBack(context, node, [...returnPlan.returning, ...shutDownGuests])
        const { version, kernel } = await proxmox.hostStatus(node)
        if (isRebooted && kernel !== newKernel)
          throw updateError('update-old-kernel', { node, kernel, newKernel, retryLine: payload.retryLine })

        const warnings = returnPlan.stays.map((stay) => {
          const { name, value } = describeStay(stay, node, strings)
          return translate('notReturned', { node, name, value })
        })
        warnings.push(...(await this.#warnOfBootStarts(startedByBoot)))
        if (newKernel && !isRebooted) warnings.push(translate('rebootPending', { node, newKernel }))
        if (keptBack.length > 0)
          warnings.push(
            translate('keptBack', { node, packages: joinFirstNames(keptBack, getLanguage(strings), maxListedCount) }),
          )

        const count = this.#work.packages.length - keptBack.length
        const summary = translate(isRebooted ? 'rebooted' : 'notRebooted', { count, version, kernel })

        // Check every guest that was moved or shut down, and measure its downtime.
        const interrupted = [...before.moves, ...returnPlan.returning, ...shutDownGuests]
        const interruptedBySid = new Map(interrupted.map((guest) => [guest.sid, guest]))
        const guests = [...interruptedBySid.values()].map(({ sid, name }) => ({ name, vmid: vmidOfSid(sid) }))
        warnings.push(...(await warnUnlessWorking(context, guests)))

        const visitedNodes = [node, ...before.moves.map(({ target }) => target), ...returnPlan.sources]
        const sinceSeconds = Math.min(before.atSeconds, ...returnPlan.leftAtSeconds)
        const downtimes = await measureDowntimes(proxmox, [...interruptedBySid.values()], visitedNodes, sinceSeconds)
        return { summary, downtimes, warnings }
      }),
    )
  }

  /** Returns a warning for each guest that was off before the reboot and isn't known to be off again. */
  async #warnOfBootStarts(started: Observed<UnwantedGuest[]>): Promise<string[]> {
    const { proxmox, translate, job } = this.#context
    const node = this.#node
    if (!started.isKnown)
      return [translate('bootStartsUnknown', { node, reason: describeReason(started.reason, job.language) })]
    if (started.value.length === 0) return []

    const running = await readActiveGuests(proxmox, (guest) => started.value.some(({ vmid }) => vmid === guest.vmid))
    return running.map(({ name, vmid }) => translate('startedByBoot', { node, name, vmid }))
  }

  async #requireHealthy(): Promise<void> {
    const { proxmox, job, payload } = this.#context
    await requireHealthy(proxmox, [this.#node], job.language, payload.absentNodes)
  }

  async #install(
    context: UpdateContext,
    moved: readonly GuestLabel[],
    drain: Outcome,
  ): Promise<Verified<StateAfterInstall>> {
    const { payload, step, translate } = context
    const node = this.#node
    await step.run('drained', async () => {
      await this.#requireHealthy()
      await requireDrained(context, node, drain.warnings)
      await waitUntilRunning(context, moved)
    })

    if (payload.usesRoot) {
      await upgradeAsRoot(context, this.#work)
    } else {
      await this.#showState(translate('paste', { line: upgradeLine(node) }), 'warning')
      await upgradeByPaste(context, this.#work)
    }

    // The upgrade may have restarted Proxmox's services, so allow them time to respond again.
    return step.verify('kernel', async () => {
      const polling = { intervalMs: 3000, timeoutMs: serviceRestartTimeoutMs }
      await waitToPass(context, serviceRestartTimeoutMs, () => this.#requireHealthy())
      // `pollUntil` only serves to retry failed requests here. It throws if the last one fails, so there is a result.
      return (await context.pollUntil(() => this.#readInstalled(), polling))!
    })
  }

  async #readInstalled(): Promise<StateAfterInstall> {
    const { proxmox } = this.#context
    const node = this.#node

    const active = await readActiveGuests(proxmox, (guest) => guest.node === node)
    const activeVmids = new Set(active.map(({ vmid }) => vmid))
    const { guests } = await proxmox.resources()
    const off = guests.filter((guest) => guest.node === node && !guest.template && !activeVmids.has(guest.vmid))
    const { members } = await proxmox.clusterStatus()
    const clockNode = listUpNodes(members).find((name) => name !== node) ?? node
    return {
      newKernel: await readPendingKernel(proxmox, node),
      staying: active.map(({ sid, name }) => ({ sid, name })),
      offVmids: off.map(({ vmid }) => vmid),
      keptBack: await listPending(proxmox, this.#work),
      clockNode,
      atSeconds: await proxmox.nodeTime(clockNode),
    }
  }

  /**
   * Reboots the node.
   * @param ordered when the installation ended. Only a boot after that time counts as this reboot.
   */
  async #reboot(ordered: UpdateContext['job']['ordered']): Promise<void> {
    const { proxmox, payload } = this.#context
    const node = this.#node
    const reboot = this.#workers.power.job({ node, action: 'reboot', lone: payload.isSingleNode })

    // Add the update's own checks to the reboot's guard. After a crash or a wait, the stored ones can be hours old.
    const checks: PowerCommandCheck = {
      checkBeforeCommand: async () => {
        await requireDrained(this.#context, node)
        requireSpareVotes(await readVoters(proxmox, {}), [node], payload.absentNodes)
      },
    }

    // Run the ordinary reboot job, but with our `ordered` time.
    const run: Worker['run'] = (part) => reboot.worker.run({ ...part, ...checks, job: { ...part.job, ordered } })
    await this.#runJob('reboot', { ...reboot, worker: { ...reboot.worker, run } })
  }

  /** Shows the phase in the chat message and runs `request` as that phase's part. */
  async #runJob(phase: Phase, request: JobRequest): Promise<Outcome> {
    const { payload, step, translate } = this.#context
    // On a single-node cluster these phases have nothing to migrate, so don't show them.
    const isIdle = payload.isSingleNode && (phase === 'drain' || phase === 'undrain')
    if (!isIdle) await this.#showState(translate(phase), 'busy')
    const n = partNumber(payload.nodes, this.#node, phase)
    return step.runPart({ n, of: payload.nodes.length * phases.length }, request)
  }

  /** Runs `work` as a part with its own stored steps, by wrapping it in a job of the update's own worker. */
  async #runPhase<T extends Verified<object>>(phase: Phase, work: (context: UpdateContext) => Promise<T>): Promise<T> {
    const request = this.#workers.update.job(this.#context.payload)
    let result!: T
    const run: Worker['run'] = async (part) => {
      result = await work(part as UpdateContext)
      return part.step.finish(result, {})
    }
    await this.#runJob(phase, { ...request, worker: { ...request.worker, run } })
    return result
  }

  #showState(state: string, tone: Tone): Promise<void> {
    return this.#context.addCardFields([{ name: this.#node, value: state, tone }])
  }
}
