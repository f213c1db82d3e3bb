/**
 * Fetches which node a high availability (HA) guest is on, and whether HA is still moving it. This takes two requests,
 * because the HA status only has the current node, while the target of a move is in the manager's status.
 */
import type { ProxmoxPort } from '../../core/ports.ts'
import type { MoveRetries } from '../guests/stranded/move-retries.ts'

export interface HaPlace {
  node: string
  /** The node that the guest is being moved to, or its current node if it isn't moving. */
  heading: string
  state: string
  /** Whether HA has nothing left to do for the guest. */
  settled: boolean
  /** Whether HA has had to repeat the guest's move. Only known to a caller that passes `retries`. */
  isFailing: boolean
}

/** Returns where the guest with this HA ID (such as `vm:100`) is, or `undefined` if the HA status doesn't list it. */
export async function readHaPlace(
  proxmox: ProxmoxPort,
  sid: string,
  retries?: MoveRetries,
): Promise<HaPlace | undefined> {
  const [entries, manager] = await Promise.all([proxmox.haStatus(), proxmox.managerStatus()])
  const entry = entries.find((candidate) => candidate.type === 'service' && candidate.sid === sid)
  if (!entry) return undefined

  // `crmState` is the manager's own state. `state` is the one that Proxmox displays, such as `starting`.
  const state = entry.crmState ?? entry.state ?? ''
  const isMoving = state === 'migrate' || state === 'relocate'
  const target = isMoving ? manager.services[sid]?.target : undefined

  // `starting` doesn't count as settled: after a move, it means that the new node hasn't confirmed the guest yet.
  const settled = ['started', 'stopped', 'disabled'].includes(entry.state ?? '')
  const isFailing = retries?.isRetrying(sid, manager) ?? false
  return { node: entry.node, heading: target ?? entry.node, state, settled, isFailing }
}
