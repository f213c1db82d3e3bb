/**
 * Simulates the two shell commands that an admin pastes into a node's terminal to recover guests when other nodes stay
 * offline. Proxmox has no API for either.
 *
 * `pvecm expected N` lowers the number of votes that the cluster expects, so that the remaining nodes have quorum
 * again. Moving a guest's file in `/etc/pve` to another node's directory assigns the guest to that node. No real shell
 * runs: the command line is just matched against these two patterns.
 */
import { fail } from '../base/fault.ts'
import {
  clusterNodes,
  isQuorate,
  nodeByName,
  type SimCluster,
  type SimEvent,
  type SimNode,
  seesOnline,
} from '../model/model.ts'

const expectedVotesPattern = /^pvecm expected (\d+)$/
/** Matches `mv /etc/pve/nodes/pve2/qemu-server/100.conf /etc/pve/nodes/pve1/qemu-server/`. */
const moveConfigPattern =
  /^mv \/etc\/pve\/nodes\/([\w-]+)\/(qemu-server|lxc)\/(\d+)\.conf \/etc\/pve\/nodes\/([\w-]+)\/\2\/$/

/**
 * Runs `pvecm expected N`, or an `mv` of a guest's configuration to another node.
 *
 * @throws PveFault if the command fails or is neither of these
 */
export function pasteLine(sim: SimCluster, node: SimNode, line: string): void {
  if (node.power !== 'on') throw fail(`${node.name} is not running`)

  const [, voteCount] = expectedVotesPattern.exec(line.trim()) ?? []
  if (voteCount !== undefined) {
    setExpectedVotes(sim, node, Number(voteCount))
    return
  }

  const [, source, folder, vmid, target] = moveConfigPattern.exec(line.trim()) ?? []
  if (target === undefined) throw fail('only `pvecm expected N` and the `mv` of a guest configuration are simulated')

  const guest = node.config.guests.get(Number(vmid))
  const type = folder === 'lxc' ? 'lxc' : 'qemu'
  const sourceExists = guest !== undefined && guest.node === source && guest.type === type
  if (!sourceExists || !nodeByName(sim, target)) throw fail('mv: No such file or directory')
  if (!isQuorate(sim, node)) throw fail('mv: Permission denied')

  guest.node = target
}

/** Returns the total votes of the nodes that this node can see, and of all nodes in `corosync.conf`. */
export function countVotes(sim: SimCluster, node: SimNode): { present: number; configured: number } {
  const count = { present: 0, configured: 0 }
  for (const { name, votes } of node.config.corosync?.nodes ?? []) {
    const other = nodeByName(sim, name)
    count.configured += votes
    if (other && seesOnline(node, other)) count.present += votes
  }
  return count
}

/** Runs `pvecm expected`, which affects every node that `node` can see and can't go below the votes present. */
function setExpectedVotes(sim: SimCluster, node: SimNode, voteCount: number): void {
  if (!node.config.corosync) throw fail('Cannot initialize CMAP service')
  if (voteCount < countVotes(sim, node).present) throw fail('Unable to set expected votes: CS_ERR_INVALID_PARAM')

  const nodes = clusterNodes(sim, node)
  for (const other of nodes) if (seesOnline(node, other)) other.expectedVotes = voteCount

  // Keep the value up to date as nodes come and go. A node forgets it when it powers off, and a returning node adopts
  // it. The value rises with the votes present, and is cleared once all nodes are back.
  function followMembership({ kind, node: changedNode }: SimEvent): void {
    if (kind === 'power' && changedNode.power === 'off') delete changedNode.expectedVotes
    if (kind !== 'membership') return

    for (const holder of nodes.filter(({ expectedVotes }) => expectedVotes !== undefined)) {
      const raised = Math.max(holder.expectedVotes ?? 0, countVotes(sim, holder).present)
      for (const other of nodes) if (seesOnline(holder, other)) other.expectedVotes = raised
    }

    if (nodes.every((other) => seesOnline(node, other))) forgetExpectedVotes(sim, node)
    if (nodes.every(({ expectedVotes }) => expectedVotes === undefined)) sim.listeners.delete(followMembership)
  }

  sim.listeners.add(followMembership)
}

/** Undoes `pvecm expected` on all nodes, as happens after a change to `corosync.conf`. */
export function forgetExpectedVotes(sim: SimCluster, node: SimNode): void {
  for (const other of clusterNodes(sim, node)) delete other.expectedVotes
}
