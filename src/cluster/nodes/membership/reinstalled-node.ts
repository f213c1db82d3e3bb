/**
 * Tells an admin how to bring back a Ceph node that has lost its boot disk and was installed anew under its old name.
 *
 * Such a host cannot join while corosync lists the old node, and `cluster remove` refuses a node with OSDs, since it
 * is meant for nodes that never return. But `pvecm delnode` only edits corosync's list. The guests' configurations,
 * the HA rules and the OSDs' entries in Ceph all stay, and they apply again when a node of that name joins.
 *
 * The old monitor must be removed by hand: Proxmox refuses to destroy a monitor whose folder is missing, and to create
 * one whose name or address is still listed. The old manager needs no step, because Ceph drops a silent manager.
 */
import { UserError } from '../../../core/errors.ts'
import { observe } from '../../../core/observed.ts'
import type { ProxmoxPort } from '../../../core/ports.ts'
import { chooseCephNode, readCeph } from '../../ceph/read.ts'
import { readMembership } from './join-facts.ts'
import { checkVotesWithout } from './leave-rules.ts'

interface Rejoin {
  /** The member that has the name or the address of the joining host. */
  node: string
  /** What to type after `cluster join`. */
  nameOrAddress: string
}

/**
 * Returns the steps for a reinstalled node, under the code of `refusal`, if the member is offline and has Ceph
 * services. If those steps are not safe now, it returns the reason. For any other member it returns `refusal` itself.
 */
export async function explainRejoin(
  proxmox: ProxmoxPort,
  refusal: UserError,
  rejoin: Rejoin,
  options: { signal?: AbortSignal } = {},
): Promise<UserError> {
  const { node } = rejoin
  const viaOtherNodes = { ...options, avoid: [node] }
  const membership = await readMembership(proxmox, node, options)
  if (membership?.online !== false) return refusal

  const ceph = await readCeph(proxmox, viaOtherNodes)
  if (ceph.state === 'absent') return refusal

  const unreadCeph = new UserError('rejoin-ceph-unread', { node }).withCode(refusal.code)
  if (ceph.state !== 'running') return unreadCeph

  const { members } = await proxmox.clusterStatus(viaOtherNodes)
  const member = chooseCephNode(ceph.status, members)
  const daemons = await observe(
    Promise.all([proxmox.cephMonitors(member, viaOtherNodes), proxmox.cephOsds(member, viaOtherNodes)]),
  )
  if (!daemons.isKnown) return unreadCeph

  const [monitors, osds] = daemons.value
  const cephNodes = new Set([...monitors, ...osds].map((daemon) => daemon.node))
  // An OSD has no node if the endpoint that answered has no Ceph and the OSD's node is offline.
  const mayHaveOsds = osds.some((osd) => osd.node === undefined && !osd.isUp)
  if (!cephNodes.has(node) && !mayHaveOsds) return refusal

  try {
    const { onlineNodes } = await checkVotesWithout(proxmox, node, options)
    // The nodes are named, so that `ceph setup` does not spread to nodes that only run guests.
    const nodes = [node, ...onlineNodes.filter((name) => cephNodes.has(name))].sort().join(',')
    const values = { ...rejoin, member, nodes }

    const monitor = monitors.find((candidate) => candidate.node === node)?.name
    if (monitor === undefined) return new UserError('rejoin-ceph', values).withCode(refusal.code)
    return new UserError('rejoin-ceph-monitor', { ...values, monitor }).withCode(refusal.code)
  } catch (error) {
    if (!(error instanceof UserError)) throw error
    return error.code === 'leave-online' ? refusal : error.withCode(refusal.code)
  }
}
