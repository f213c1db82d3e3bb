/**
 * Reads the votes from which a cluster's quorum (its majority) is computed: those of the nodes, and of a QDevice, an
 * outside voter for small clusters. A failed read of either is returned in `unread`, so that no caller takes the sums
 * for certain.
 */
import { hasQuorum } from '../../core/evidence/node-liveness.ts'
import { observe } from '../../core/observed.ts'
import type { CallOptions } from '../../proxmox/http/call-options.ts'
import type { ClusterStatus, Proxmox } from '../../proxmox/port.ts'
import { parseQdevice, type Voters } from './quorum.ts'

/** Reads who votes in a cluster, its QDevice included. */
export async function readVoters(proxmox: Proxmox, options: CallOptions): Promise<Voters> {
  return readVotersOf(await proxmox.clusterStatus(options), proxmox, options)
}

/** Reads the voters for a status that has been read already. The reason for a failed read is in `unread`. */
export async function readVotersOf(
  { cluster, members }: ClusterStatus,
  proxmox: Proxmox,
  options: CallOptions,
): Promise<Voters> {
  const [votes, device] = await Promise.all([observe(proxmox.votes(options)), observe(proxmox.qdevice(options))])
  const voters: Voters = { quorate: hasQuorum({ cluster }), members, votes: votes.isKnown ? votes.value : [] }
  if (device.isKnown) voters.qdevice = parseQdevice(device.value, members.length)

  const failedReading = [votes, device].find((reading) => !reading.isKnown)
  if (cluster && failedReading) voters.unread = failedReading.reason
  return voters
}
