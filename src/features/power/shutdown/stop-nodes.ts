/**
 * Tells a cluster's nodes to shut down in groups ("waves"), and finds out what happened to each.
 *
 * Proxmox doesn't start a task for a node shutdown, and in the end no node is left to report on the others. So we probe
 * each node. One that responds with an error or refuses the connection is still on, and only repeated silence suggests
 * that it is off. Its BMC (management controller), if it has one, can confirm that.
 *
 * We note each shutdown command in the stored record before sending it. After a crash, a node without a stored result
 * only gets the command if it has been running the whole time, so we never shut down a node that has booted again.
 *
 * A reverse proxy hides refused connections, so a node behind one appears to be off a few seconds too early.
 */

import { mayHaveArrived } from '../../../cluster/hosts/node-presence.ts'
import {
  askNode,
  interpretFailure,
  type ProbeOptions,
  sendProbe,
  waitForPowerOff,
} from '../../../cluster/hosts/node-probe.ts'
import { sumVotes } from '../../../cluster/hosts/quorum.ts'
import type { ClusterGuard } from '../../../cluster/nodes/guard/node-guard.ts'
import type { Urgency } from '../../../cluster/nodes/guard/task-wait.ts'
import { Cancelled, Unavailable } from '../../../core/errors.ts'
import { hasQuorum, isAlive, judgeLiveness, listUpNodes } from '../../../core/evidence/node-liveness.ts'
import { bestEffort, observe } from '../../../core/observed.ts'
import { tryWithin } from '../../../core/time-limit.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import { isLastMinute } from './battery.ts'
import { type NodePlan, readWatchdogs } from './node-plan.ts'
import { EndedEarly, isFailedCall, type ShutdownContext, type ShutdownJob } from './shutdown-job.ts'

/** A node that was online when the job began. `atSeconds` is that moment on the node's own clock. */
export interface SeenNode {
  name: string
  atSeconds: number
}

/**
 * The result of probing a node:
 *
 * - `running`: it has been running since the job began.
 * - `booted`: it is running, but has rebooted since the job began.
 * - `stopping`: it responds with an error or refuses the connection.
 * - `silent`: there is no sign of life.
 */
type NodeAnswer = 'running' | 'booted' | 'stopping' | 'silent'

/**
 * Whether a node got its shutdown command: it confirmed (`accepted`), may have (`unconfirmed`) or didn't (`failed`).
 */
type Delivery = 'accepted' | 'unconfirmed' | 'failed'

/** The last thing that we know about a node at the end of the shutdown. */
export type NodeEnd =
  /** The node is silent, and its BMC reports it as off (`off`) or as still on (`has-power`). */
  | 'off'
  | 'has-power'
  /** The node accepted the command and has stopped responding. */
  | 'silent'
  /** The node accepted the command, but we could only reach it through another node, which is now off. */
  | 'unseen'
  /** The node is silent, but never confirmed the command. */
  | 'unknown'
  | 'still-on'
  | 'not-commanded'
  | 'booted'
  /** In these three cases the node was missing from the cluster, so we didn't send it a command. */
  | 'absent'
  | 'absent-on'
  | 'absent-off'

const maxCommandAttempts = 3
/** How long a command may take to show an effect. A node keeps responding until its HA service finishes its round. */
const appearTimeoutMs = 30_000
/** How long our own node waits for the rest of its wave. It may lose quorum meanwhile, and reset after a minute. */
const ownNodeWaitMs = 5000
const firstWaveTimeoutMs = 90_000
const downTimeoutMs = 300_000
/** We need several silent probes in a row, since a busy node can miss a request and a stopping API resets it. */
const silentProbesNeeded = 3
const intervalMs = 500
/**
 * The number under which the `nodes` step stores which nodes their watchdog may still reset ("exposed" nodes). It is
 * higher than the numbers used for the nodes' commands.
 */
const exposedIteration = 1000

async function probeNode({ proxmox }: ShutdownContext, node: SeenNode, route: ProbeOptions): Promise<NodeAnswer> {
  const options = { ...route, wait: 'probe' } as const
  try {
    // Read the time before the uptime, so that the delay between the two requests can't look like a reboot.
    const nowSeconds = await sendProbe((request) => proxmox.nodeTime(node.name, request), options)
    const { uptime } = await sendProbe((request) => proxmox.hostStatus(node.name, request), options)
    // The node has rebooted if its uptime is shorter than the time since we saw it. Allow a second for rounding.
    return uptime + 1 < nowSeconds - node.atSeconds ? 'booted' : 'running'
  } catch (error) {
    return isAlive(judgeLiveness({ api: interpretFailure(error) })) ? 'stopping' : 'silent'
  }
}

/** Throws `EndedEarly` if any of the nodes has rebooted since it was seen. */
export async function requireSameBoot(context: ShutdownContext, nodes: readonly SeenNode[]): Promise<void> {
  const answers = await Promise.all(nodes.map((node) => probeNode(context, node, { prefer: node.name })))
  if (answers.includes('booted')) throw new EndedEarly('stale')
}

export class NodeStopper {
  /** When the last node went silent or was reported off. Undefined unless this process saw it happen. */
  downSinceMs: number | undefined
  readonly #shutdown: ShutdownJob
  readonly #nodes: readonly SeenNode[]
  readonly #plan: NodePlan
  readonly #guard: ClusterGuard
  readonly #deliveries = new Map<string, Delivery>()
  #exposedNodes: string[]

  constructor(shutdown: ShutdownJob, nodes: readonly SeenNode[], plan: NodePlan, guard: ClusterGuard) {
    this.#shutdown = shutdown
    this.#nodes = nodes
    this.#plan = plan
    this.#guard = guard
    this.#exposedNodes = plan.watchdogs?.exposedNodes ?? []
  }

  /**
   * Sends the shutdown command to all nodes, in the order of the plan.
   * @param mayFence whether HA is armed, in which case later waves must not be left waiting without quorum
   */
  async commandAll({ mayFence }: { mayFence: boolean }): Promise<void> {
    const shutdown = this.#shutdown
    const { record } = shutdown
    const readTime = () => shutdown.context.proxmox.nodeTime('localhost', { wait: 'probe' })
    const nowSeconds = (await bestEffort(readTime(), 'an earlier time also tells a later boot')) ?? record.seenAtSeconds

    const { firstNodes = [], waves } = this.#plan
    if (firstNodes.length > 0) {
      await this.#passGuard({ mayFence })
      await this.#commandWave(firstNodes, nowSeconds)
      this.#exposedNodes = await shutdown.context.step.run(
        'nodes',
        () => this.#keepQuorumFor(firstNodes),
        exposedIteration,
      )
    }

    for (const [index, wave] of waves.entries()) {
      await this.#passGuard({ mayFence })
      await this.#commandWave(wave, nowSeconds)
      if (index === 0 && (await this.#shouldWaitFor(wave, { mayFence })))
        await this.#waitUntilGone(wave, firstWaveTimeoutMs)
    }
  }

  /** Waits for new tasks on the remaining nodes, if the job has waited or crashed since it last checked. */
  async #passGuard({ mayFence }: { mayFence: boolean }): Promise<void> {
    const shutdown = this.#shutdown
    const { proxmox, job, step } = shutdown.context
    const isCommanded = (node: SeenNode): boolean =>
      this.#deliveries.has(node.name) || step.hasFinished('nodes', this.#findIteration(node) + 1)
    const remaining = this.#nodes.filter((node) => !isCommanded(node))
    const remainingNames = remaining.map(({ name }) => name)
    // On battery there is no time for a second look, and the job wouldn't wait anyway.
    if (this.#guard.hasChecked(remainingNames, shutdown.battery ? Number.POSITIVE_INFINITY : undefined)) return

    // After a crash, a node without a stored result may already be going down.
    const answers = await Promise.all(remaining.map((node) => (job.mayHaveSentWrite ? this.#probe(node) : 'running')))
    const nodes = remainingNames.filter((_, index) => answers[index] === 'running')
    if (nodes.length === 0) return

    const avoid = this.#nodes.map(({ name }) => name).filter((name) => !nodes.includes(name))
    const findUrgency = async (): Promise<Urgency | undefined> => {
      await shutdown.refresh()
      if (shutdown.battery) return 'onBattery'
      if (!mayFence || avoid.length === 0) return undefined

      const status = await observe(proxmox.clusterStatus({ avoid, wait: 'probe' }))
      return status.isKnown && hasQuorum(status.value) ? undefined : 'withoutQuorum'
    }
    await this.#guard.waitForTasks(nodes, findUrgency, { avoid })
  }

  async #commandWave(wave: readonly string[], nowSeconds: number): Promise<void> {
    const { context, record } = this.#shutdown
    // Check for a cancellation first. A cancelled job sends no more commands, so the record must not list any.
    const isNewWave = record.nodes.some(({ name, commandedAtMs }) => wave.includes(name) && commandedAtMs === undefined)
    if (isNewWave && (await context.readStopRequest())) throw new Cancelled(context.job.id)

    record.phase = 'down'
    for (const node of record.nodes) {
      if (!wave.includes(node.name)) continue
      node.commandedAtMs ??= Date.now()
      node.commandedAtSeconds ??= nowSeconds
    }
    await this.#shutdown.save()

    const nodes = this.#nodes.filter(({ name }) => wave.includes(name))
    const ownNode = nodes.find(({ name }) => name === this.#plan.ownNode)
    const others = Promise.all(nodes.filter((node) => node !== ownNode).map((node) => this.#command(node)))
    if (ownNode) {
      // We go down with our own node, so let the others answer first.
      await tryWithin(ownNodeWaitMs, () => others)
      await this.#command(ownNode)
    }
    await others
  }

  /**
   * Waits for the first nodes to leave while the others still provide quorum. Returns the nodes that their watchdog may
   * reset now, which can have changed because HA may have moved guests to them.
   */
  async #keepQuorumFor(firstNodes: readonly string[]): Promise<string[]> {
    const gone = await this.#waitUntilGone(firstNodes, downTimeoutMs)
    const remaining = this.#nodes.map(({ name }) => name).filter((name) => !gone.includes(name))
    return (await readWatchdogs(this.#shutdown, remaining, this.#exposedNodes)).exposedNodes
  }

  /**
   * Returns the nodes that their watchdog may reset. Silence doesn't rule that out, since a booting node is silent too.
   */
  listResettingNodes(ends: Record<string, NodeEnd>): string[] {
    const armedNodes = this.#plan.watchdogs?.armedNodes ?? []
    const mayReset = ([name, end]: [string, NodeEnd]): boolean => {
      if (this.#exposedNodes.includes(name)) return end !== 'off'
      return armedNodes.includes(name) && ['not-commanded', 'still-on', 'booted'].includes(end)
    }
    return Object.entries(ends)
      .filter(mayReset)
      .map(([name]) => name)
  }

  /** Waits until the nodes have stopped responding, or the timeout, and returns the final state of each. */
  async readEnds(absentNodes: readonly string[]): Promise<Record<string, NodeEnd>> {
    const answers = await this.#waitForSilence()
    const ends = [
      ...this.#nodes.map(async ({ name }) => [name, await this.#readEnd(name, answers.get(name)!)] as const),
      ...absentNodes.map(async (name) => [name, await this.#readAbsentEnd(name)] as const),
    ]
    return Object.fromEntries(await Promise.all(ends))
  }

  async #waitForSilence(): Promise<Map<string, NodeAnswer>> {
    const answers = new Map<string, NodeAnswer>()
    let silentCount = 0

    const checkSilence = async () => {
      // Keep moving this forward until a run of silent probes begins, so that it ends up as the start of that run.
      if (silentCount === 0) this.downSinceMs = Date.now()
      await Promise.all(this.#nodes.map(async (node) => answers.set(node.name, await this.#probe(node))))

      const isWaiting = [...answers].some(
        ([name, answer]) => (answer === 'running' || answer === 'stopping') && this.#deliveries.get(name) !== 'failed',
      )
      silentCount = isWaiting ? 0 : silentCount + 1
      return silentCount < silentProbesNeeded ? undefined : 'silent'
    }
    await this.#shutdown.context.pollUntil(checkSilence, { intervalMs, timeoutMs: downTimeoutMs })
    return answers
  }

  async #readEnd(name: string, answer: NodeAnswer): Promise<NodeEnd> {
    const delivery = this.#deliveries.get(name)
    if (answer === 'booted') return 'booted'
    if (answer !== 'silent') return delivery === 'failed' ? 'not-commanded' : 'still-on'

    const power = await waitForPowerOff(this.#shutdown.context, name)
    if (power === 'has-power') return power
    if (power === 'powered-off') {
      this.downSinceMs = Date.now()
      return 'off'
    }

    if (delivery !== 'accepted') return 'unknown'
    return this.#plan.indirectNodes.includes(name) ? 'unseen' : 'silent'
  }

  /** Checks a node that was missing from the cluster. If it only lost corosync, it is still running its guests. */
  async #readAbsentEnd(name: string): Promise<NodeEnd> {
    const { context } = this.#shutdown
    const answer = await askNode(context.proxmox, name, this.#probeOptionsFor(name))
    if (isAlive(judgeLiveness(answer))) return 'absent-on'

    // With a timeout of 0, this checks the BMC without waiting.
    const power = await waitForPowerOff(context, name, 0)
    if (power === 'has-power') return 'absent-on'
    return power === 'powered-off' ? 'absent-off' : 'absent'
  }

  #findGateway(name: string): string | undefined {
    return this.#plan.indirectNodes.includes(name) ? this.#plan.gateway : undefined
  }

  #probe(node: SeenNode): Promise<NodeAnswer> {
    return probeNode(this.#shutdown.context, node, this.#probeOptionsFor(this.#findGateway(node.name) ?? node.name))
  }

  #probeOptionsFor(onlyNode: string): ProbeOptions {
    return { onlyNode, wait: 'probe', isHurried: this.#shutdown.battery !== undefined }
  }

  /** The first node uses 2 and 3, the second 4 and 5, and so on. Number 1 holds the plan. */
  #findIteration(node: SeenNode): number {
    return 2 * this.#nodes.indexOf(node) + 2
  }

  /** Sends a node its command, once. The `nodes` step stores the command and its result under two numbers per node. */
  async #command(node: SeenNode): Promise<void> {
    const iteration = this.#findIteration(node)
    const delivery = await this.#shutdown.context.step.run('nodes', () => this.#deliver(node, iteration), iteration + 1)
    this.#deliveries.set(node.name, delivery)
  }

  async #deliver(node: SeenNode, iteration: number): Promise<Delivery> {
    const { step, job } = this.#shutdown.context
    // Keep the timeout short. A node left without quorum may reset after a minute, so one slow request must not hold up
    // the others.
    const options: CallOptions = { prefer: this.#findGateway(node.name) ?? node.name, wait: 'routine' }
    let isAnswerLost = false

    const command = {
      call: `POST /nodes/${node.name}/status`,
      id: `shutdown ${node.name}`,
      // After a crash, only send the command if we are sure that the node has been running the whole time.
      isDone: async () => isAnswerLost || (job.mayHaveSentWrite && (await this.#probe(node)) !== 'running'),
      send: () =>
        this.#guard.shutDown(node.name, options).catch((error: unknown) => {
          isAnswerLost = mayHaveArrived(error)
          throw error
        }),
      appearTimeoutMs,
    }

    for (let attempt = 1; attempt <= maxCommandAttempts; attempt++) {
      try {
        const result = await step.change('nodes', command, iteration)
        // `made` means that `step.change` sent the command. Otherwise it found no need to, or the response was lost.
        return result === 'made' && !isAnswerLost ? 'accepted' : 'unconfirmed'
      } catch (error) {
        if (!isFailedCall(error)) throw error
        if (error instanceof Unavailable && error.code === 'outcome-unknown') return 'unconfirmed'
      }
    }
    return 'failed'
  }

  /**
   * Returns whether to wait for the first wave to leave before sending the next. We only do so if the cluster has Ceph
   * monitors and none is in this wave, and if waiting doesn't put the remaining nodes at risk.
   */
  async #shouldWaitFor(wave: readonly string[], { mayFence }: { mayFence: boolean }): Promise<boolean> {
    const { record, battery, context } = this.#shutdown
    const monitors = record.nodes.filter(({ isCephMonitor }) => isCephMonitor)
    if (monitors.length === 0 || monitors.some(({ name }) => wave.includes(name))) return false
    if (this.#plan.waves.length === 1 || battery?.isBatteryLow) return false
    if (!mayFence) return true

    const votes = await observe(context.proxmox.corosyncNodes({ wait: 'probe' }))
    if (!votes.isKnown) return false

    const laterNodes = this.#plan.waves.slice(1).flat()
    const staying = votes.value.filter(({ name }) => laterNodes.includes(name))
    // The remaining nodes need a majority even with one extra vote in the total, for a QDevice that may have lost
    // power.
    return 2 * sumVotes(staying) > sumVotes(votes.value) + 1
  }

  /** Waits for the nodes to leave the cluster, and returns those that did before the timeout or the battery ran out. */
  async #waitUntilGone(wave: readonly string[], timeoutMs: number): Promise<string[]> {
    const shutdown = this.#shutdown
    const { proxmox, pollUntil } = shutdown.context
    const leaving = wave.filter((name) => this.#deliveries.get(name) !== 'failed')
    let gone: string[] = []

    const check = async (): Promise<'over' | undefined> => {
      await shutdown.refresh()
      const status = await observe(proxmox.clusterStatus({ avoid: wave, wait: 'probe' }))
      if (status.isKnown) gone = leaving.filter((name) => !listUpNodes(status.value.members).includes(name))
      return gone.length === leaving.length || isLastMinute(shutdown.battery) ? 'over' : undefined
    }
    await pollUntil(check, { intervalMs, timeoutMs })
    return gone
  }
}
