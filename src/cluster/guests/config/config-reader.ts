/**
 * Reads the configurations of many guests without waiting for a node that is down.
 *
 * Only a guest's own node serves its configuration, and each request to a dead node takes seconds to fail. A command
 * that asked for every guest of such a node would run out of time.
 */
import { listAbsentNodes } from '../../../core/evidence/node-liveness.ts'
import { type Observed, observe, type Unobserved, unobserved } from '../../../core/observed.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type { Guest, GuestConfig, Node, Proxmox } from '../../../proxmox/port.ts'

/**
 * Returns a function that reads one guest's configuration, for use during one command or round. It sends no request to
 * a node that is offline in `nodes`, or that has already failed to respond to it.
 */
export function createConfigReader(
  proxmox: Pick<Proxmox, 'guestConfig'>,
  nodes: readonly Node[],
  options: CallOptions,
): (guest: Guest) => Promise<Observed<GuestConfig>> {
  const failureByNode = new Map<string, Unobserved>(listAbsentNodes(nodes).map((node) => [node, unobserved('offline')]))

  return async (guest) => {
    const config = failureByNode.get(guest.node) ?? (await observe(proxmox.guestConfig(guest, options)))
    if (!config.isKnown && config.reason.kind === 'no-answer') failureByNode.set(guest.node, config)
    return config
  }
}
