/**
 * Powers a node on through its webhook, using a single request.
 *
 * A BMC command or Wake-on-LAN packet has no effect on a running node, so jobs repeat those until the node responds. A
 * webhook may simply press the power button, though, and a second request would then cut the power during the boot. So
 * we hold back the one request until the node must be off and the adapter is reachable.
 *
 * If a crash leaves it unclear whether the request was sent, we resend it only if the node isn't up within five
 * minutes.
 */
import type { Strings } from '../../core/ports.ts'
import type { ChangeRequest } from '../../core/step-runner.ts'
import { switchOnByDevice } from './power-device.ts'

/** How long a node must be unresponsive before we assume that it is off, since a webhook can't report that. */
export const offAfterMs = 2 * 60_000
/** How long a node may take to boot after the request. */
export const webhookBootMs = 5 * 60_000

interface Context {
  powerDevices: { switchPower(node: string, to: 'on'): Promise<void>; testPower(node: string): Promise<void> }
  strings: Strings
}

export interface PowerOnAttempt {
  /** How long the node has been unresponsive. */
  silentMs: number
  isAwake(): Promise<boolean>
  /** Runs the effect that sends the request, usually through the job's `step.change`. */
  apply(effect: ChangeRequest): Promise<unknown>
}

export class WebhookSwitch {
  readonly #node: string
  #request: Promise<void> | undefined

  constructor(node: string) {
    this.#node = node
  }

  /**
   * Sends the power-on request unless it was already sent. Call this repeatedly while the node is unresponsive. Returns
   * `too-early` if the node hasn't been unresponsive for `offAfterMs` yet.
   * @throws PowerDeviceError while the adapter is unreachable.
   * @throws UserError `power-device` if the request has failed, now or in an earlier call.
   */
  async powerOn(context: Context, { silentMs, isAwake, apply }: PowerOnAttempt): Promise<'called' | 'too-early'> {
    const node = this.#node
    const send = (): Promise<void> => {
      this.#request ??= switchOnByDevice(context, node)
      return this.#request
    }

    if (!this.#request) {
      if (silentMs < offAfterMs) return 'too-early'

      await context.powerDevices.testPower(node)
      // After a crash, `apply` waits up to `appearTimeoutMs` for the node to come up before it calls `send` again.
      await apply({ call: `power ${node} on`, id: node, isDone: isAwake, send, appearTimeoutMs: webhookBootMs })
    }

    // If `apply` didn't call `send`, then an earlier run of the job sent the request, or the node is already up.
    this.#request ??= Promise.resolve()
    await this.#request
    return 'called'
  }
}
