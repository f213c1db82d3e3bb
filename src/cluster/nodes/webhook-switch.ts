/**
 * Powers on a node through its webhook, with one request.
 *
 * A BMC and Wake-on-LAN do nothing to a node that is on, so jobs repeat them until the node answers. Behind a webhook,
 * a simple adapter may press the power button, and a second request would cut the node while it boots. The one request
 * therefore waits until the node must be off and the adapter can be reached.
 *
 * After a crash that hid whether it was sent, it is sent again only if the node has not come up in five minutes.
 */
import type { Strings } from '../../core/ports.ts'
import type { ChangeEffect } from '../../core/worker.ts'
import { switchOnByDevice } from './power-device.ts'

/** A webhook cannot tell whether its node is off. This long after the node has last answered, it is taken to be. */
export const offAfterMs = 2 * 60_000
/** How long a node may take to come up after a request. */
export const webhookBootMs = 5 * 60_000

interface Context {
  powerDevices: { switchPower(node: string, to: 'on'): Promise<void>; testPower(node: string): Promise<void> }
  strings: Strings
}

export interface PowerOnAttempt {
  /** For how long the node has not answered. */
  silentMs: number
  isAwake(): Promise<boolean>
  /** Sends the request, as a rule with the job's `applyOnce`. */
  apply(effect: ChangeEffect): Promise<unknown>
}

export class WebhookSwitch {
  readonly #node: string
  #request: Promise<void> | undefined

  constructor(node: string) {
    this.#node = node
  }

  /**
   * Call it again and again while the node is silent.
   * @throws PowerDeviceError while the adapter cannot be reached, and UserError `power-device` once the request has failed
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
      await apply({ call: `power ${node} on`, id: node, isDone: isAwake, send, appearTimeoutMs: webhookBootMs })
    }

    // If nothing was sent, an earlier run has sent it or the node is up.
    this.#request ??= Promise.resolve()
    await this.#request
    return 'called'
  }
}
