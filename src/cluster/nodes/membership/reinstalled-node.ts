/**
 * Tells an admin how to bring back a Ceph node that lost its boot disk and was reinstalled under its old name.
 *
 * Such a host can't join while corosync still lists the old node. `cluster remove` doesn't help, because it is meant
 * for nodes that never return and rejects one with OSDs. So we suggest `pvecm delnode`, which only edits corosync's
 * list. The guest configurations, HA rules and OSD entries all remain, and take effect again when a node with that name
 * joins.
 *
 * The old Ceph monitor has to be removed by hand, because Proxmox will neither destroy a monitor whose directory is
 * missing nor create one whose name or address is still listed. The old manager needs no cleanup, since Ceph drops
 * managers that stop responding.
 */
import { UserError } from '../../../core/errors.ts'
import { observe } from '../../../core/observed.ts'
import type { ProxmoxPort } from '../../../core/ports.ts'
import { chooseCephNode, readCeph } from '../../ceph/read.ts'
import { readMembership } from './join-facts.ts'
import { checkVotesWithout } from './leave-rules.ts'

interface Rejoin {
  /** The existing member that has the same name or address as the joining host. */
  node: string
  /** The argument to suggest for `cluster join`. */
  nameOrAddress: string
}

/**
 * Returns the best error for a join that was rejected with `refusal` because the node is already listed:
 *
 * - If the member is offline and has Ceph services, an error with the steps for a reinstalled node.
 * - If those steps aren't safe right now, an error that says why.
 * - Otherwise, `refusal` itself.
 */
export async function explainRejoin(
  proxmox: ProxmoxPort,
  refusal: UserError,
  rejoin: Rejoin,
  options: { signal?: AbortSignal } = {},
): Promise<UserError> {
  const { node } = rejoin
  const viaOtherNodes = { ...options, avoid: [node] }
  // The steps only apply to an offline member that has a Ceph monitor or OSDs.
  const membership = await readMembership(proxmox, node, options)
  if (membership?.online !== false) return refusal

  const ceph = await readCeph(proxmox, viaOtherNodes)
  if (ceph.state === 'absent') return refusal

  const cephUnreadableError = new UserError('rejoin-ceph-unread', { node })
  if (ceph.state !== 'running') return cephUnreadableError

  const { members } = await proxmox.clusterStatus(viaOtherNodes)
  const member = chooseCephNode(ceph.status, members)
  const daemons = await observe(
    Promise.all([proxmox.cephMonitors(member, viaOtherNodes), proxmox.cephOsds(member, viaOtherNodes)]),
  )
  if (!daemons.isKnown) return cephUnreadableError

  const [monitors, osds] = daemons.value
  const cephNodes = new Set([...monitors, ...osds].map((daemon) => daemon.node))
  // An OSD on an offline node is listed without its node if the endpoint that responded doesn't run Ceph itself.
  const mayHaveOsds = osds.some((osd) => osd.node === undefined && !osd.isUp)
  if (!cephNodes.has(node) && !mayHaveOsds) return refusal

  // Deleting the node from corosync must be safe for quorum. If it isn't, `checkVotesWithout` throws the reason.
  try {
    const { onlineNodes } = await checkVotesWithout(proxmox, node, options)
    // List the nodes explicitly, so that `ceph setup` doesn't install Ceph on nodes that only run guests.
    const nodes = [node, ...onlineNodes.filter((name) => cephNodes.has(name))].sort().join(',')
    const values = { ...rejoin, member, nodes }

    const monitor = monitors.find((candidate) => candidate.node === node)?.name
    if (monitor === undefined) return new UserError('rejoin-ceph', values)
    return new UserError('rejoin-ceph-monitor', { ...values, monitor })
  } catch (error) {
    if (!(error instanceof UserError)) throw error
    return error.code.startsWith('leave-online') ? refusal : error
  }
}
