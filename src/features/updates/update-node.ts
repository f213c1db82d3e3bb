/**
 * Updates one node of a rolling `node update`: checks the cluster, migrates the guests away (the drain), installs the
 * packages, reboots if there is a new kernel and that is allowed, waits for the cluster to recover, and brings the
 * guests back.
 *
 * Any surprise throws, which ends the whole update before the next node is touched. The drain, the reboot and the
 * return are the jobs of `node drain`, `node reboot` and `node undrain`, run as parts of this one.
 *
 * Each phase of each node is a numbered part with its own stored steps. For example, if the process dies while the node
 * reboots, the next one passes through the check, the drain and the installation with their stored results, and waits
 * for that reboot.
 */
import { vmidOfSid } from '../../cluster/guests/ha-state.ts'
import { warnUnlessWorking } from '../../cluster/guests/read-condition.ts'
import { readVoters } from '../../cluster/hosts/voters.ts'
import { describeStay } from '../../cluster/nodes/maintenance/move-guests.ts'
import { joinFirstNames } from '../../core/cards/name-list.ts'
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import { getLanguage } from '../../core/language.ts'
import type { Tone } from '../../core/message.ts'
import { known } from '../../core/observed.ts'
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

/** The workers of `node update`, `node drain`, `node reboot` and `node undrain`. */
export type UpdateWorkers = Record<'update' | 'drain' | 'power' | 'undrain', Pick<Worker, 'job'>>

export interface NodeResult {
  summary: string
  downtimes: Downtime[]
  warnings: string[]
}

/** The node after apt has ended. Jobs of earlier releases have stored it without the optional fields. */
interface Installed {
  newKernel: string | undefined
  staying: GuestLabel[]
  keptBack?: string[]
  /** The node that tells the time during the reboot: another one, if there is one. */
  clockNode?: string
  atSeconds: number
}

/** Each phase is a part of the job, and so has its own stored steps. Their order must not change while jobs are stored. */
const phases = ['check', 'drain', 'install', 'reboot', 'recover', 'undrain', 'verify'] as const
type Phase = (typeof phases)[number]

export const partNumber = (nodes: readonly string[], node: string, phase: Phase): number =>
  nodes.indexOf(node) * phases.length + phases.indexOf(phase) + 1

/** Ceph has to catch up on what was written while the node was away. */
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

  async run(): Promise<NodeResult> {
    const { proxmox, payload, translate, strings } = this.#context
    const node = this.#node

    const before = await this.#runPhase('check', (context) =>
      context.runStep('check', async () => {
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

    const installed = await this.#runPhase('install', (context) => this.#install(context, before.moves, drain))
    const { newKernel, staying, keptBack = [], clockNode = node, atSeconds } = installed
    const isRebooted = newKernel !== undefined && payload.mayReboot
    const shutDown = isRebooted ? staying : []
    if (isRebooted) await this.#reboot({ node: clockNode, at: atSeconds })

    const returnPlan = await this.#runPhase('recover', async (context) => {
      await context.runStep('healthy', () =>
        waitToPass(context, healthyTimeoutMs, async () => {
          await this.#requireHealthy()
          await requireStorages(proxmox, node, before.storages)
        }),
      )
      await restartGuests(context, node, shutDown)
      return context.runStep('return', () => planGuestReturn(context, node))
    })
    await this.#runJob(
      'undrain',
      this.#workers.undrain.job({ node, moves: returnPlan.moves, failbacks: returnPlan.failbacks }),
    )

    return this.#runPhase('verify', (context) =>
      context.runStep('verify', async () => {
        await waitUntilBack(context, node, [...returnPlan.returning, ...shutDown])
        const { version, kernel } = await proxmox.hostStatus(node)
        if (isRebooted && kernel !== newKernel)
          throw updateError('update-old-kernel', { node, kernel, newKernel, retryLine: payload.retryLine })

        const warnings = returnPlan.stays.map((stay) => {
          const { name, value } = describeStay(stay, node, strings)
          return translate('notReturned', { node, name, value })
        })
        if (newKernel && !isRebooted) warnings.push(translate('rebootPending', { node, newKernel }))
        if (keptBack.length > 0)
          warnings.push(
            translate('keptBack', { node, packages: joinFirstNames(keptBack, getLanguage(strings), maxListedCount) }),
          )

        const count = this.#work.packages.length - keptBack.length
        const summary = translate(isRebooted ? 'rebooted' : 'notRebooted', { count, version, kernel })

        const interrupted = [...before.moves, ...returnPlan.returning, ...shutDown]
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

  async #requireHealthy(): Promise<void> {
    const { proxmox, job, payload } = this.#context
    await requireHealthy(proxmox, [this.#node], job.language, payload.absentNodes)
  }

  async #install(context: UpdateContext, moved: readonly GuestLabel[], drain: Outcome): Promise<Installed> {
    const { payload, runStep, translate } = context
    const node = this.#node
    await runStep('drained', async () => {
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

    return runStep('kernel', async () => {
      const polling = { intervalMs: 3000, timeoutMs: serviceRestartTimeoutMs }
      await waitToPass(context, serviceRestartTimeoutMs, () => this.#requireHealthy())
      return (await context.pollUntil(() => this.#readInstalled(), polling))!
    })
  }

  async #readInstalled(): Promise<Installed> {
    const { proxmox } = this.#context
    const node = this.#node

    const active = await readActiveGuests(proxmox, (guest) => guest.node === node)
    const { members } = await proxmox.clusterStatus()
    const clockNode = listUpNodes(members).find((name) => name !== node) ?? node
    return {
      newKernel: await readPendingKernel(proxmox, node),
      staying: active.map(({ sid, name }) => ({ sid, name })),
      keptBack: await listPending(proxmox, this.#work),
      clockNode,
      atSeconds: await proxmox.nodeTime(clockNode),
    }
  }

  /** @param ordered the end of the installation: only a later boot counts as this reboot */
  async #reboot(ordered: UpdateContext['job']['ordered']): Promise<void> {
    const { proxmox, payload } = this.#context
    const node = this.#node
    const reboot = this.#workers.power.job({ node, action: 'reboot', lone: payload.isSingleNode })

    // A stored check can be hours old after a crash, so the last one is part of sending the command.
    const hostPower: typeof proxmox.hostPower = async (...call) => {
      await requireDrained(this.#context, node)
      requireSpareVotes(await readVoters(proxmox, {}), [node], payload.absentNodes)
      await proxmox.hostPower(...call)
    }

    const run: Worker['run'] = (part) =>
      reboot.worker.run({ ...part, job: { ...part.job, ordered }, proxmox: { ...proxmox, hostPower } })
    await this.#runJob('reboot', { ...reboot, worker: { ...reboot.worker, run } })
  }

  async #runJob(phase: Phase, request: JobRequest): Promise<Outcome> {
    const { payload, runChild, translate } = this.#context
    // On the only node these phases move nothing.
    const isIdle = payload.isSingleNode && (phase === 'drain' || phase === 'undrain')
    if (!isIdle) await this.#showState(translate(phase), 'busy')
    const n = partNumber(payload.nodes, this.#node, phase)
    return runChild({ n, of: payload.nodes.length * phases.length }, request)
  }

  /** Runs steps of the update's own worker as a part. */
  async #runPhase<T>(phase: Phase, work: (context: UpdateContext) => Promise<T>): Promise<T> {
    const request = this.#workers.update.job(this.#context.payload)
    let result!: T
    const run: Worker['run'] = async (part) => {
      result = await work(part as UpdateContext)
      return { verified: known(result) }
    }
    await this.#runJob(phase, { ...request, worker: { ...request.worker, run } })
    return result
  }

  #showState(state: string, tone: Tone): Promise<void> {
    return this.#context.addCardFields([{ name: this.#node, value: state, tone }])
  }
}
