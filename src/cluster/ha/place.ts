/**
 * Reads on which node HA has a guest, and whether it is still moving it. The HA status names only the present node; the
 * target of a move is in the manager's own status, so both are read.
 */
import type { ProxmoxPort } from '../../core/ports.ts'

interface HaPlace {
  node: string
  /** The node that the guest is being moved to, or else its present one. */
  heading: string
  state: string
  /** HA has nothing left to do for the guest. */
  settled: boolean
}

export async function readHaPlace(proxmox: ProxmoxPort, sid: string): Promise<HaPlace | undefined> {
  const [entries, manager] = await Promise.all([proxmox.haStatus(), proxmox.managerStatus()])
  const entry = entries.find((candidate) => candidate.type === 'service' && candidate.sid === sid)
  if (!entry) return undefined

  const state = entry.crmState ?? entry.state ?? ''
  const isMoving = state === 'migrate' || state === 'relocate'
  const target = isMoving ? manager.services[sid]?.target : undefined

  // After a move "starting" means that the new node has not confirmed it yet.
  const settled = ['started', 'stopped', 'disabled'].includes(entry.state ?? '')
  return { node: entry.node, heading: target ?? entry.node, state, settled }
}
