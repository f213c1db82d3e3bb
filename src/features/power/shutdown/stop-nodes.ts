/**
 * Tells the nodes of a cluster to shut down, wave by wave, and finds out what became of each.
 *
 * Proxmox starts no task for a node's shutdown, and in the end no node is left to report on the others. So each node is
 * probed: one that answers with an error or refuses the connection is still on, and only repeated silence suggests that
 * it is off. Its BMC (management controller), if it has one, can confirm that.
 *
 * A command is noted in the shutdown record before it is sent. After a crash, a node whose result is not stored gets
 * the command only if it has been running without a break, so a node that has booted again is not shut down twice.
 *
 * A reverse proxy hides refused connections, so a node behind one seems off some seconds too early.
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
import { Cancelled, Unavailable } from '../../../core/errors.ts'
import { isAlive, judgeLiveness, listUpNodes } from '../../../core/evidence/node-liveness.ts'
import { bestEffort, observe } from '../../../core/observed.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import { isLastMinute } from './battery.ts'
import { type NodePlan, readWatchdogs } from './node-plan.ts'
import { EndedEarly, isFailedCall, type ShutdownContext, type ShutdownJob } from './shutdown-job.ts'

/** A node that was online when the job began, with the time on its own clock. */
export interface SeenNode {
  name: string
  atSeconds: number
}

/** `booted`: it runs, and has booted since the job began. `stopping`: it answers with an error, or refuses the connection. */
type NodeAnswer = 'running' | 'booted' | 'stopping' | 'silent'

/** `accepted`: it has answered the command. `unconfirmed`: it may have got it. `failed`: it has certainly not. */
type Delivery = 'accepted' | 'unconfirmed' | 'failed'

export type NodeEnd =
  /** Its BMC says so, here and in the next case. */
  | 'off'
  | 'has-power'
  | 'silent'
  /** It has the command, and the node through which Quorum saw it is off. */
  | 'unseen'
  | 'unknown'
  | 'still-on'
  | 'not-commanded'
  | 'booted'
  /** It was outside the cluster and got no command, here and in the next two cases. */
  | 'absent'
  | 'absent-on'
  | 'absent-off'

const maxCommandAttempts = 3
/** A node that has the command answers until its HA service has ended its round. */
const appearTimeoutMs = 30_000
const firstWaveTimeoutMs = 90_000
const downTimeoutMs = 300_000
/** A busy node misses a request, and one whose API is ending resets it. */
const silentProbesNeeded = 3
const intervalMs = 500
/** The iteration of the step `nodes` that stores which nodes are still exposed. It is above those of the nodes. */
const exposedIteration = 1000

async function probeNode({ proxmox }: ShutdownContext, node: SeenNode, route: ProbeOptions): Promise<NodeAnswer> {
  const options = { ...route, wait: 'probe' } as const
  try {
    // In this order, the time between the two reads cannot look like a boot.
    const nowSeconds = await sendProbe((request) => proxmox.nodeTime(node.name, request), options)
    const { uptime } = await sendProbe((request) => proxmox.hostStatus(node.name, request), options)
    return uptime + 1 < nowSeconds - node.atSeconds ? 'booted' : 'running'
  } catch (error) {
    return isAlive(judgeLiveness({ api: interpretFailure(error) })) ? 'stopping' : 'silent'
  }
}

/** @throws EndedEarly if a node has booted since it was seen */
export async function requireSameBoot(context: ShutdownContext, nodes: readonly SeenNode[]): Promise<void> {
  const answers = await Promise.all(nodes.map((node) => probeNode(context, node, { prefer: node.name })))
  if (answers.includes('booted')) throw new EndedEarly('stale')
}

export class NodeStopper {
  /** When the last node fell silent or was reported off, if this process has watched that. */
  downSinceMs: number | undefined
  readonly #shutdown: ShutdownJob
  readonly #nodes: readonly SeenNode[]
  readonly #plan: NodePlan
  readonly #deliveries = new Map<string, Delivery>()
  #exposedNodes: string[]

  constructor(shutdown: ShutdownJob, nodes: readonly SeenNode[], plan: NodePlan) {
    this.#shutdown = shutdown
    this.#nodes = nodes
    this.#plan = plan
    this.#exposedNodes = plan.watchdogs?.exposedNodes ?? []
  }

  /** @param mayFence HA is armed, so the nodes of later waves must not be left waiting without quorum */
  async commandAll({ mayFence }: { mayFence: boolean }): Promise<void> {
    const shutdown = this.#shutdown
    const { record } = shutdown
    const readTime = () => shutdown.context.proxmox.nodeTime('localhost', { wait: 'probe' })
    const nowSeconds = (await bestEffort(readTime(), 'an earlier time also tells a later boot')) ?? record.seenAtSeconds

    const { firstNodes = [], waves } = this.#plan
    if (firstNodes.length > 0) {
      await this.#commandWave(firstNodes, nowSeconds)
      this.#exposedNodes = await shutdown.context.runStep(
        'nodes',
        () => this.#keepQuorumFor(firstNodes),
        exposedIteration,
      )
    }

    for (const [index, wave] of waves.entries()) {
      await this.#commandWave(wave, nowSeconds)
      if (index === 0 && (await this.#shouldWaitFor(wave, { mayFence })))
        await this.#waitUntilGone(wave, firstWaveTimeoutMs)
    }
  }

  async #commandWave(wave: readonly string[], nowSeconds: number): Promise<void> {
    const { context, record } = this.#shutdown
    // A cancelled job sends no further command, so the record must not list one.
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
    nodes.sort((a, b) => wave.indexOf(a.name) - wave.indexOf(b.name))
    await Promise.all(nodes.map((node) => this.#command(node)))
  }

  /** @returns the nodes that are exposed afterwards. HA may have given them the guests of those that have left. */
  async #keepQuorumFor(firstNodes: readonly string[]): Promise<string[]> {
    const gone = await this.#waitUntilGone(firstNodes, downTimeoutMs)
    const remaining = this.#nodes.map(({ name }) => name).filter((name) => !gone.includes(name))
    return (await readWatchdogs(this.#shutdown, remaining, this.#exposedNodes)).exposedNodes
  }

  /** The nodes that their watchdog may reset. Silence does not rule that out, since a node is also silent while it boots. */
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

  /** Waits until no node shows life, and says what is known of each. */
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

  /** A node that has only lost corosync still runs its guests. */
  async #readAbsentEnd(name: string): Promise<NodeEnd> {
    const { context } = this.#shutdown
    const answer = await askNode(context.proxmox, name, this.#aimAt(name))
    if (isAlive(judgeLiveness(answer))) return 'absent-on'

    const power = await waitForPowerOff(context, name, 0)
    if (power === 'has-power') return 'absent-on'
    return power === 'powered-off' ? 'absent-off' : 'absent'
  }

  #findGateway(name: string): string | undefined {
    return this.#plan.indirectNodes.includes(name) ? this.#plan.gateway : undefined
  }

  #probe(node: SeenNode): Promise<NodeAnswer> {
    return probeNode(this.#shutdown.context, node, this.#aimAt(this.#findGateway(node.name) ?? node.name))
  }

  #aimAt(onlyNode: string): ProbeOptions {
    return { onlyNode, wait: 'probe', isHurried: this.#shutdown.battery !== undefined }
  }

  /** Each node has two iterations of the step `nodes`: its command, and the result of that. */
  async #command(node: SeenNode): Promise<void> {
    const iteration = 2 * this.#nodes.indexOf(node) + 2
    const delivery = await this.#shutdown.context.runStep('nodes', () => this.#deliver(node, iteration), iteration + 1)
    this.#deliveries.set(node.name, delivery)
  }

  async #deliver(node: SeenNode, iteration: number): Promise<Delivery> {
    const { proxmox, applyOnce, job } = this.#shutdown.context
    // A node that is left behind without quorum may reset itself after a minute, so one slow call must not hold up the others.
    const options: CallOptions = { prefer: this.#findGateway(node.name) ?? node.name, wait: 'routine' }
    let isAnswerLost = false

    const command = {
      call: `POST /nodes/${node.name}/status`,
      id: `shutdown ${node.name}`,
      // After a crash, a node gets its command only if it has certainly been running all the time.
      isDone: async () => isAnswerLost || (job.mayHaveActed && (await this.#probe(node)) !== 'running'),
      send: () =>
        proxmox.hostPower(node.name, 'shutdown', options).catch((error: unknown) => {
          isAnswerLost = mayHaveArrived(error)
          throw error
        }),
      appearTimeoutMs,
    }

    for (let attempt = 1; attempt <= maxCommandAttempts; attempt++) {
      try {
        const result = await applyOnce('nodes', command, iteration)
        return result === 'made' && !isAnswerLost ? 'accepted' : 'unconfirmed'
      } catch (error) {
        if (!isFailedCall(error)) throw error
        if (error instanceof Unavailable && error.code === 'outcome-unknown') return 'unconfirmed'
      }
    }
    return 'failed'
  }

  /** Only a first wave without monitors is waited for, and only if that puts no other node at risk. */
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
    // The extra vote is that of a QDevice, which may be gone with the mains.
    return 2 * sumVotes(staying) > sumVotes(votes.value) + 1
  }

  /** @returns the nodes that were seen to leave the cluster before the time or the battery ran out */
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
