import type { CallOptions, ClusterStatus, Proxmox } from '../../proxmox/port.ts'
import { parseQdevice, type Voters } from './quorum.ts'

/** Reads who votes in a cluster, its QDevice included. */
export async function readVoters(proxmox: Proxmox, options: CallOptions): Promise<Voters> {
  return readVotersOf(await proxmox.clusterStatus(options), proxmox, options)
}

/** Reads the voters for a status that has been read already. If the votes cannot be read, each node counts as one. */
export async function readVotersOf(
  { cluster, members }: ClusterStatus,
  proxmox: Proxmox,
  options: CallOptions,
): Promise<Voters> {
  const [votes, device] = await Promise.all([
    proxmox.votes(options).catch(() => []),
    proxmox.qdevice(options).catch(() => ({})),
  ])
  return { quorate: cluster?.quorate ?? true, members, votes, qdevice: parseQdevice(device, members.length) }
}
