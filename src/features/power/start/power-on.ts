/**
 * Powers on one node of a cluster that was shut down, through its BMC (management controller, using Redfish), a
 * webhook, or Wake-on-LAN from another node.
 *
 * A node that is still shutting down ignores the request, so we repeat it for as long as the node doesn't respond.
 * Webhooks are the exception, and have their own rules in `webhook-switch.ts`.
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
 * The result of trying to power on a node:
 *
 * - `on-its-way`: the node has power, or will get it once it has finished shutting down.
 * - `needs-sender`: another node must be running to send the Wake-on-LAN packet.
 * - `by-hand`: we can't power it on, or we weren't the ones who shut it down.
 * - `device-failed`: its power device returned an error.
 */
export type PowerOnResult =
  { state: 'on-its-way' | 'needs-sender' | 'by-hand' } | { state: 'device-failed'; why: string }

export class NodeSwitch {
  readonly #context: StartContext
  readonly #node: RecordedNode
  readonly #iteration: number
  readonly #isAwake: () => Promise<boolean>
  readonly #webhook: WebhookSwitch
  #lastSeenAtMs: number
  #isAudited = false

  /**
   * @param options.iteration the number under which the job's `nodes` step stores the request
   * @param options.isAwake returns whether the cluster sees the node
   */
  constructor(context: StartContext, node: RecordedNode, options: { iteration: number; isAwake(): Promise<boolean> }) {
    this.#context = context
    this.#node = node
    this.#iteration = options.iteration
    this.#isAwake = options.isAwake
    this.#webhook = new WebhookSwitch(node.name)

    // Until we see the node, assume that it was last alive when it got its shutdown command.
    const sinceCommandMs = Math.max(0, Date.now() - (node.commandedAtMs ?? 0))
    this.#lastSeenAtMs = steadyNow() - sinceCommandMs
  }

  /** Records that the node has just been seen, so it hasn't finished shutting down yet. */
  noteAwake(): void {
    this.#lastSeenAtMs = steadyNow()
  }

  /** Tries to power on the node. Call this repeatedly while it is silent, in case it was still shutting down. */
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
      apply: (effect) => this.#context.step.change('nodes', effect, this.#iteration),
    })
  }

  /**
   * Sends a request that is safe to repeat: a BMC, the lab (the simulated cluster) and Wake-on-LAN do nothing to a node
   * that is on. Only the first request goes through `step.change`, which writes it to the audit trail.
   */
  async #sendRepeatably(): Promise<void> {
    if (this.#isAudited) return this.#send()

    const { step, powerDevices } = this.#context
    const { name } = this.#node
    const call = powerDevices.powerControl(name).canCutPower ? `power ${name} on` : `POST /nodes/${name}/wakeonlan`
    // With `appearTimeoutMs: 0`, `step.change` sends right away instead of waiting to see if an earlier attempt worked.
    const effect = { call, id: name, isDone: this.#isAwake, send: () => this.#send(), appearTimeoutMs: 0 }
    await step.change('nodes', effect, this.#iteration)
    this.#isAudited = true
  }

  async #send(): Promise<void> {
    const { powerDevices, proxmox } = this.#context
    const { name } = this.#node

    // In the lab every node has a switch, and there is often no running node that could send a packet.
    if (powerDevices.powerControl(name).canCutPower) await switchOnByDevice(this.#context, name)
    else await proxmox.wakeHost(name, { avoid: [name] })
  }
}

function describeFailure(error: unknown): PowerOnResult {
  // The node that should have sent the Wake-on-LAN packet didn't respond.
  if (error instanceof Unavailable || error instanceof OutcomeUnknown) return { state: 'needs-sender' }
  if (error instanceof PveError) return { state: 'by-hand' }
  if (!(error instanceof UserError)) throw error

  return error.code === 'power-device'
    ? { state: 'device-failed', why: String(error.values.why) }
    : { state: 'by-hand' }
}
