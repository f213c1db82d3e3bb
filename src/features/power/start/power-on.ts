/**
 * Powers on one node of a cluster that was shut down: by its BMC (management controller, through Redfish), by a
 * webhook, or by Wake-on-LAN from another node.
 *
 * A node that is still shutting down ignores the request, so it is repeated while the node does not answer. A
 * webhook is the exception, and webhook-switch.ts has its rule.
 */
import { describeDeviceError, PowerDeviceError, switchOnByDevice } from '../../../cluster/nodes/power-device.ts'
import { WebhookSwitch } from '../../../cluster/nodes/webhook-switch.ts'
import { Unavailable, UserError } from '../../../core/errors.ts'
import { steadyNow } from '../../../core/time.ts'
import { OutcomeUnknown, PveError } from '../../../proxmox/errors/errors.ts'
import type { RecordedNode } from '../shutdown-record.ts'
import type { StartContext } from './context.ts'
import type { ClusterReturn } from './returned-nodes.ts'

/**
 * `on-its-way`: it has power, or will get it once it is off. `needs-sender`: another node must run to send its Wake-on-LAN packet.
 * `by-hand`: Quorum cannot power it on, or has not shut it down.
 */
export type PowerOnResult =
  | { state: 'on-its-way' | 'needs-sender' | 'by-hand' }
  | { state: 'device-failed'; why: string }

export class NodeSwitch {
  readonly #context: StartContext
  readonly #node: RecordedNode
  readonly #iteration: number
  readonly #isAwake: () => Promise<boolean>
  readonly #webhook: WebhookSwitch
  #lastSeenAtMs: number
  #isAudited = false

  /** `iteration` is that of the step `nodes`. `isAwake` says whether the cluster sees the node. */
  constructor(context: StartContext, node: RecordedNode, options: { iteration: number; isAwake(): Promise<boolean> }) {
    this.#context = context
    this.#node = node
    this.#iteration = options.iteration
    this.#isAwake = options.isAwake
    this.#webhook = new WebhookSwitch(node.name)

    const sinceCommandMs = Math.max(0, Date.now() - (node.commandedAtMs ?? 0))
    this.#lastSeenAtMs = steadyNow() - sinceCommandMs
  }

  /** Notes that the node has not finished its shutdown. */
  noteAwake(): void {
    this.#lastSeenAtMs = steadyNow()
  }

  /** Called again and again while the node is silent: one that was still shutting down has ignored the first time. */
  async powerOn({ quorum }: ClusterReturn): Promise<PowerOnResult> {
    const { powerDevices, strings } = this.#context
    const { name, commandedAtMs } = this.#node
    if (commandedAtMs === undefined) return { state: 'by-hand' }

    const { restore: method, canCutPower: hasSwitch } = powerDevices.powerControl(name)
    if (!hasSwitch && quorum === 'no-answer') return { state: 'needs-sender' }

    try {
      const hasPower = method === 'redfish' && ['on', 'transitional'].includes(await powerDevices.readPower(name))
      if (method === 'webhook') await this.#callWebhook()
      else if (!hasPower) await this.#sendRepeatably()
      return { state: 'on-its-way' }
    } catch (error) {
      if (error instanceof PowerDeviceError) return { state: 'device-failed', why: describeDeviceError(error, strings) }
      return describeFailure(error)
    }
  }

  async #callWebhook(): Promise<void> {
    await this.#webhook.powerOn(this.#context, {
      silentMs: steadyNow() - this.#lastSeenAtMs,
      isAwake: this.#isAwake,
      apply: (effect) => this.#context.applyOnce('nodes', effect, this.#iteration),
    })
  }

  /** A BMC, the lab and Wake-on-LAN do nothing to a node that is on. The audit trail has the first time. */
  async #sendRepeatably(): Promise<void> {
    if (this.#isAudited) return this.#send()

    const { applyOnce, powerDevices } = this.#context
    const { name } = this.#node
    const call = powerDevices.powerControl(name).canCutPower ? `power ${name} on` : `POST /nodes/${name}/wakeonlan`
    const effect = { call, id: name, isDone: this.#isAwake, send: () => this.#send(), appearTimeoutMs: 0 }
    await applyOnce('nodes', effect, this.#iteration)
    this.#isAudited = true
  }

  async #send(): Promise<void> {
    const { powerDevices, proxmox } = this.#context
    const { name } = this.#node

    // The lab has a switch for every node, and often no node that could send a packet.
    if (powerDevices.powerControl(name).canCutPower) await switchOnByDevice(this.#context, name)
    else await proxmox.wakeHost(name, { avoid: [name] })
  }
}

function describeFailure(error: unknown): PowerOnResult {
  // The node that was to send the packet has not answered.
  if (error instanceof Unavailable || error instanceof OutcomeUnknown) return { state: 'needs-sender' }
  if (error instanceof PveError) return { state: 'by-hand' }
  if (!(error instanceof UserError)) throw error

  return error.code === 'power-device'
    ? { state: 'device-failed', why: String(error.values.why) }
    : { state: 'by-hand' }
}
