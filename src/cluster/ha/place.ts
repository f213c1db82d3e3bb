import type { ProxmoxPort } from '../../core/ports.ts'

/** The node of a guest under HA, and the one that it is being moved to (`heading`). Undefined: HA does not manage it. */
export async function placeOf(
  proxmox: ProxmoxPort,
  sid: string,
): Promise<{ node: string; heading: string; state: string; settled: boolean } | undefined> {
  const [entries, manager] = await Promise.all([proxmox.haStatus(), proxmox.managerStatus()])
  const entry = entries.find((one) => one.type === 'service' && one.sid === sid)
  if (!entry) return undefined
  const state = entry.crmState ?? entry.state ?? ''
  const isMoving = state === 'migrate' || state === 'relocate'
  const heading = isMoving ? (manager.services[sid]?.target ?? entry.node) : entry.node
  // After a move "starting" means that the new node has not confirmed it yet.
  const settled = ['started', 'stopped', 'disabled'].includes(entry.state ?? '')
  return { node: entry.node, heading, state, settled }
}
