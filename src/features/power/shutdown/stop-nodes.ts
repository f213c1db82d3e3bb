/** Shuts the nodes down. Proxmox starts no task for that, and in the end no node is left to report on the others. */
import { sumVotes } from '../../../cluster/ha/quorum.ts'
import { mayHaveArrived } from '../../../cluster/nodes/node-presence.ts'
import { askNode, interpretFailure, probeTimeoutMs, waitForPowerOff } from '../../../cluster/nodes/node-probe.ts'
import { Unavailable } from '../../../core/errors.ts'
import { isAlive, judgeLiveness, listUpNodes } from '../../../core/evidence/node-liveness.ts'
import { bestEffort, observe } from '../../../core/evidence/observed.ts'
import type { Preference } from '../../../proxmox/http/endpoints.ts'
import type { CallOptions } from '../../../proxmox/port.ts'
import { type NodeOrder, orderNodes } from './node-order.ts'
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

/** A node that is left behind without quorum may reset itself after a minute, so one slow call must not hold up the others. */
const commandTimeoutMs = 8000
const commandsAllowed = 3
/** A node that has the command answers until its HA service has ended its round. */
const showsWithinMs = 30_000
const firstWaveWithinMs = 90_000
const downWithinMs = 300_000
/** A busy node misses a request, and one whose API is ending resets it. */
const silentProbesNeeded = 3
const everyMs = 500

async function probeNode({ proxmox }: ShutdownContext, node: SeenNode, route: Preference): Promise<NodeAnswer> {
  const options = { ...route, timeoutMs: probeTimeoutMs }
  try {
    // In this order, the time between the two reads cannot look like a boot.
    const nowSeconds = await proxmox.nodeTime(node.name, options)
    const { uptime } = await proxmox.hostStatus(node.name, options)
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

export async function readNodeOrder(shutdown: ShutdownJob, nodes: readonly SeenNode[]): Promise<NodeOrder> {
  const { proxmox, power, job } = shutdown.context
  const { record } = shutdown
  const directNodes = await proxmox.reachableNodes({ timeoutMs: probeTimeoutMs })

  const place = power.findOwnPlace(job.cluster)
  let ownNode: string | undefined
  if (place.kind === 'node') ownNode = place.node
  if (place.kind === 'guest') ownNode = record.guests.find(({ vmid }) => vmid === place.vmid)?.node

  const places = nodes.map(({ name }) => ({
    name,
    isCephMonitor: record.nodes.some((node) => node.name === name && node.isCephMonitor),
    isDirect: directNodes.includes(name),
    runsQuorum: name.toLowerCase() === ownNode?.toLowerCase(),
  }))
  return orderNodes(places)
}

export class NodeStopper {
  /** When the last node fell silent or was reported off, if this process has watched that. */
  downSinceMs: number | undefined
  readonly #shutdown: ShutdownJob
  readonly #nodes: readonly SeenNode[]
  readonly #order: NodeOrder
  readonly #deliveries = new Map<string, Delivery>()

  constructor(shutdown: ShutdownJob, nodes: readonly SeenNode[], order: NodeOrder) {
    this.#shutdown = shutdown
    this.#nodes = nodes
    this.#order = order
  }

  /** @param mayFence HA is armed, so the nodes of later waves must not be left waiting without quorum */
  async commandAll({ mayFence }: { mayFence: boolean }): Promise<void> {
    const shutdown = this.#shutdown
    const { record } = shutdown
    const readTime = () => shutdown.context.proxmox.nodeTime('localhost', { timeoutMs: probeTimeoutMs })
    const nowSeconds = (await bestEffort(readTime(), 'an earlier time also tells a later boot')) ?? record.seenAtSeconds

    for (const [index, wave] of this.#order.waves.entries()) {
      record.phase = 'down'
      for (const node of record.nodes) {
        if (!wave.includes(node.name)) continue
        node.commandedAtMs ??= Date.now()
        node.commandedAtSeconds ??= nowSeconds
      }
      await shutdown.save()

      const nodes = this.#nodes.filter(({ name }) => wave.includes(name))
      nodes.sort((a, b) => wave.indexOf(a.name) - wave.indexOf(b.name))
      await Promise.all(nodes.map((node) => this.#command(node)))

      if (index === 0 && (await this.#shouldWaitFor(wave, { mayFence }))) await this.#waitUntilGone(wave)
    }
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
    await this.#shutdown.context.until(checkSilence, { everyMs, withinMs: downWithinMs })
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
    return this.#order.indirectNodes.includes(name) ? 'unseen' : 'silent'
  }

  /** A node that has only lost corosync still runs its guests. */
  async #readAbsentEnd(name: string): Promise<NodeEnd> {
    const { context } = this.#shutdown
    const answer = await askNode(context.proxmox, name, { onlyNode: name, timeoutMs: probeTimeoutMs })
    if (isAlive(judgeLiveness(answer))) return 'absent-on'

    const power = await waitForPowerOff(context, name, 0)
    if (power === 'has-power') return 'absent-on'
    return power === 'powered-off' ? 'absent-off' : 'absent'
  }

  #findGateway(name: string): string | undefined {
    return this.#order.indirectNodes.includes(name) ? this.#order.gateway : undefined
  }

  #probe(node: SeenNode): Promise<NodeAnswer> {
    return probeNode(this.#shutdown.context, node, { onlyNode: this.#findGateway(node.name) ?? node.name })
  }

  /** Each node has two rounds of the step `nodes`: its command, and what has come of it. */
  async #command(node: SeenNode): Promise<void> {
    const round = 2 * this.#nodes.indexOf(node) + 2
    const delivery = await this.#shutdown.context.step('nodes', () => this.#deliver(node, round), round + 1)
    this.#deliveries.set(node.name, delivery)
  }

  async #deliver(node: SeenNode, round: number): Promise<Delivery> {
    const { proxmox, change, job } = this.#shutdown.context
    const options: CallOptions = { prefer: this.#findGateway(node.name) ?? node.name, timeoutMs: commandTimeoutMs }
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
      showsWithinMs,
    }

    for (let count = 1; count <= commandsAllowed; count++) {
      try {
        const result = await change('nodes', command, round)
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
    if (this.#order.waves.length === 1 || battery?.isBatteryLow) return false
    if (!mayFence) return true

    const votes = await observe(context.proxmox.corosyncNodes({ timeoutMs: probeTimeoutMs }))
    if (!votes.isKnown) return false

    const staying = votes.value.filter(
      ({ name }) => !wave.includes(name) && this.#nodes.some((node) => node.name === name),
    )
    // The one more vote is that of a QDevice, which may be gone with the mains.
    return 2 * sumVotes(staying) > sumVotes(votes.value) + 1
  }

  async #waitUntilGone(wave: readonly string[]): Promise<void> {
    const { proxmox, until } = this.#shutdown.context
    const leaving = wave.filter((name) => this.#deliveries.get(name) !== 'failed')

    const check = async () => {
      const status = await observe(proxmox.clusterStatus({ avoid: wave, timeoutMs: probeTimeoutMs }))
      if (!status.isKnown) return undefined
      return listUpNodes(status.value.members).some((name) => leaving.includes(name)) ? undefined : 'gone'
    }
    await until(check, { everyMs, withinMs: firstWaveWithinMs })
  }
}
