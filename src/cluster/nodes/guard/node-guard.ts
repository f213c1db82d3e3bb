/**
 * The one guard for taking a node down. Only this file may send a request that shuts down, reboots or cuts off a node,
 * which `test/architecture` checks. It enforces three rules:
 *
 * 1. A node doesn't go down under a task that it would break (`running-tasks.ts`, `task-wait.ts`).
 * 2. A planned stop loses no writes of a guest that HA starts from a replica (`replicas.ts`, `replica-sync.ts`).
 * 3. A node doesn't go down if HA could then reset another one (`resets.ts`).
 *
 * A job uses `NodeGuard` for one node, or `ClusterGuard` for all nodes. Both wait before the job stores its intent to
 * send the request, so a crash during the wait changes nothing. A plan applies the same rules through `preview.ts`.
 */
import { observe, unobserved } from '../../../core/observed.ts'
import type { Permission } from '../../../core/permissions.ts'
import { steadyNow } from '../../../core/time.ts'
import type { RunContext, WorkerStrings } from '../../../core/worker.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import {
  findRunningGuest,
  releaseGuests,
  replicatedGuestsStep,
  replicationPermissions,
  type SyncContext,
  stopAndSyncReplicas,
  stoppedGuestsStep,
  syncReplicas,
} from './replica-sync.ts'
import { type ReplicatedGuest, readReplicatedGuests, refuseBrokenReplication } from './replicas.ts'
import { refuseResets } from './resets.ts'
import { isFreeOfTasks, readBreakableTasks } from './running-tasks.ts'
import { type GuardedStop, isSuddenStop, readStopSituation } from './situation.ts'
import { reportCutOffTasks, requireFreeOfTasks, type TaskWaitContext, type Urgency, waitForTasks } from './task-wait.ts'
import { nodeGuardError } from './texts.ts'

/** The privileges that `NodeGuard` needs. `Sys.Console` lets it stop and start a guest through HA. */
export const nodeGuardPermissions: readonly Permission[] = [
  { path: '/nodes/{node}', privileges: ['Sys.PowerMgmt'] },
  { path: '/', privileges: ['Sys.Console'] },
  ...replicationPermissions,
]

/** How long the guard trusts its last check. After that, it checks again before it sends a request. */
const freshForMs = 5000
/** How long a task may delay the node's stop once its replicated guests are off. After that, they start again. */
const guestsOffTimeoutMs = 120_000

/** Throws if HA could reset another node, and otherwise returns the guests that it would start from a replica. */
async function checkHa({ proxmox, job }: TaskWaitContext, { node, kind }: GuardedStop): Promise<ReplicatedGuest[]> {
  // HA doesn't react to a lost storage.
  if (kind === 'storage') return []

  const situation = await readStopSituation(proxmox, { node, kind }, {})
  refuseResets(situation, job.language)
  return readReplicatedGuests(proxmox, situation, {})
}

type GuardContext = TaskWaitContext & SyncContext & Pick<RunContext<unknown, WorkerStrings>, 'powerDevices' | 'step'>

/** A wait ends when the UPS is on battery, because the job's locks would otherwise hold up `cluster shutdown`. */
interface BatteryRule {
  isInUse: () => Promise<boolean>
  /** Whether the node then goes down despite its tasks, or the job fails. */
  job: 'goes-on' | 'gives-up'
}

/** Takes one node down while the others stay on. Call `prepare`, then `takeDown` in `step.change`, and `release`. */
export class NodeGuard {
  /** Says which tasks were cut off because the UPS is on battery. */
  warning: string | undefined
  readonly #context: GuardContext
  readonly #stop: GuardedStop
  readonly #battery: BatteryRule
  /** The guests whose replicas this run has brought up to date. Undefined unless `prepare` has run. */
  #replicated: ReplicatedGuest[] | undefined
  /** The guests that the job has stopped and not yet released. Undefined until this run knows them. */
  #stopped: ReplicatedGuest[] | undefined
  #checkedAtMs = Number.NEGATIVE_INFINITY

  constructor(context: GuardContext, stop: GuardedStop, battery: BatteryRule) {
    this.#context = context
    this.#stop = stop
    this.#battery = battery
  }

  /**
   * Waits until no task would break, and returns whether it had to wait.
   * @throws UserError `node-busy` or `node-tasks-unread` if it gives up
   */
  async waitForTasks(timeoutMs = Number.POSITIVE_INFINITY): Promise<boolean> {
    const context = this.#context
    const nodes = [this.#stop.node]
    const { tasks, hasWaited } = await waitForTasks(context, {
      nodes,
      mustStopWaiting: this.#battery.isInUse,
      timeoutMs,
    })
    if (isFreeOfTasks(tasks)) return hasWaited

    const mustGoOn = this.#battery.job === 'goes-on' && (await this.#battery.isInUse())
    if (mustGoOn) this.warning = await reportCutOffTasks(context, tasks, 'onBattery')
    else requireFreeOfTasks(context, nodes, tasks)
    return hasWaited
  }

  /**
   * Waits for running tasks, brings the replicas up to date, and checks all rules. Don't call this if an earlier run of
   * the job may have sent the request.
   */
  async prepare(): Promise<void> {
    const context = this.#context

    await this.waitForTasks()
    const current = await checkHa(context, this.#stop)
    if (current.length > 0 || context.step.hasFinished(replicatedGuestsStep.name)) await this.#replicate(current)
    else this.#replicated = []
    this.#checkedAtMs = steadyNow()
  }

  async #replicate(current: ReplicatedGuest[]): Promise<void> {
    const context = this.#context
    const { node } = this.#stop
    const guests = await context.step.run(replicatedGuestsStep, async () => {
      refuseBrokenReplication(node, current)
      return current
    })
    this.#replicated = guests

    await syncReplicas(context, node, guests)
    await this.waitForTasks()
    // A sudden stop is meant to hit running guests, so what they write from here on is lost.
    if (!isSuddenStop(this.#stop)) {
      this.#stopped = await context.step.run(stoppedGuestsStep, async () => guests.filter(({ isStarted }) => isStarted))
      await stopAndSyncReplicas(context, node, guests)
      await this.waitForTasks(guestsOffTimeoutMs)
    }
    await this.#requireSafeHa()
  }

  /** Throws if HA could reset another node, or would start a guest from a replica that lacks some of its writes. */
  async #requireSafeHa(): Promise<void> {
    const { proxmox } = this.#context
    const { node } = this.#stop
    const guests = await checkHa(this.#context, this.#stop)

    const syncedSids = (this.#replicated ?? guests).map(({ sid }) => sid)
    let behind = guests.find(({ sid }) => !syncedSids.includes(sid))
    if (!isSuddenStop(this.#stop)) behind ??= await findRunningGuest(proxmox, node, guests)
    if (behind) throw nodeGuardError('replica-behind', { node, name: behind.name })
  }

  /** Checks all rules without waiting, unless that has just been done. */
  async requireClear(): Promise<void> {
    if (steadyNow() - this.#checkedAtMs < freshForMs) return

    const context = this.#context
    const nodes = [this.#stop.node]
    const [tasks] = await Promise.all([observe(readBreakableTasks(context.proxmox, nodes, {})), this.#requireSafeHa()])
    if (this.warning === undefined) requireFreeOfTasks(context, nodes, tasks)
    this.#checkedAtMs = steadyNow()
  }

  /** Sends the request that takes the node down. It never waits, so it can be the `send` of a change. */
  async takeDown(): Promise<void> {
    const { proxmox, powerDevices } = this.#context
    const { node, kind, storage } = this.#stop
    await this.requireClear()

    if (kind === 'power') await powerDevices.switchPower(node, 'off')
    else if (kind === 'network' || kind === 'storage') await powerDevices.switchNetwork(node, 'cut', storage)
    else await proxmox.hostPower(node, kind === 'reboot' ? 'reboot' : 'shutdown')
  }

  /** Returns the guests that the job has stopped for their replication, in this run or an earlier one. */
  async listStoppedGuests(): Promise<ReplicatedGuest[]> {
    const context = this.#context
    // For a finished step, `step.run` only returns the stored result.
    if (context.step.hasFinished(stoppedGuestsStep.name, stoppedGuestsStep.key))
      this.#stopped ??= await context.step.run(stoppedGuestsStep, async () => [])
    return this.#stopped ?? []
  }

  /** Lets HA start those guests. Call this once the node is down, or once it is certain to stay on. */
  async release(): Promise<void> {
    await releaseGuests(this.#context, await this.listStoppedGuests())
    this.#stopped = []
  }
}

/**
 * Takes all nodes down, for `cluster shutdown`. That job takes the guests out of HA and stops them itself, so HA starts
 * none from a replica, and only the rule about tasks is left to enforce.
 */
export class ClusterGuard {
  /** Says which tasks were cut off because the job couldn't wait. */
  warning: string | undefined
  /** How long this run has waited for tasks. */
  waitedMs = 0
  readonly #context: TaskWaitContext
  readonly #checkedAtMs = new Map<string, number>()

  constructor(context: TaskWaitContext) {
    this.#context = context
  }

  /**
   * Waits until no task on these nodes would break, or until `findUrgency` returns a reason not to wait.
   * @throws UserError `node-tasks-unread`
   */
  async waitForTasks(
    nodes: readonly string[],
    findUrgency: () => Promise<Urgency | undefined>,
    options: CallOptions = {},
  ): Promise<void> {
    const context = this.#context
    const beganAtMs = steadyNow()
    let urgency: Urgency | undefined
    const mustStopWaiting = async (): Promise<boolean> => {
      urgency = await findUrgency()
      return urgency !== undefined
    }

    const wait = { nodes, mustStopWaiting, options: { ...options, wait: 'routine' } } as const
    const { tasks, hasWaited } = await waitForTasks(context, wait)
    if (hasWaited) this.waitedMs += steadyNow() - beganAtMs

    if (urgency && !isFreeOfTasks(tasks)) this.warning = await reportCutOffTasks(context, tasks, urgency)
    else requireFreeOfTasks(context, nodes, tasks)
    for (const node of nodes) this.#checkedAtMs.set(node, steadyNow())
  }

  /** Returns whether all of these nodes have passed the guard in this run, at most `maxAgeMs` ago. */
  hasChecked(nodes: readonly string[], maxAgeMs = freshForMs): boolean {
    return nodes.every((node) => steadyNow() - (this.#checkedAtMs.get(node) ?? Number.NEGATIVE_INFINITY) < maxAgeMs)
  }

  /** Tells a node that has passed the guard to shut down. It never waits, so it can be the `send` of a change. */
  async shutDown(node: string, options: CallOptions): Promise<void> {
    if (!this.#checkedAtMs.has(node)) requireFreeOfTasks(this.#context, [node], unobserved('no-answer'))
    await this.#context.proxmox.hostPower(node, 'shutdown', options)
  }
}
