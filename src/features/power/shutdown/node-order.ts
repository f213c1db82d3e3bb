/**
 * Decides the order in which the nodes of a cluster are told to shut down. There are three constraints:
 *
 * 1. A node needs Ceph's monitors to unmount Ceph, so nodes without a monitor go first.
 * 2. If we can't reach a node at its own address, another node (the gateway) forwards our request, so the gateway must
 *    still be running.
 * 3. Quorum itself may run on one of the nodes, and can't send anything once that node is down.
 *
 * For example, with four reachable nodes, monitors on pve1 to pve3 and Quorum outside the cluster, the nodes shut down
 * in two waves: `[pve4]` and then `[pve1, pve2, pve3]`.
 */

export interface NodePlace {
  name: string
  isCephMonitor: boolean
  /** Whether we can reach the node at its own address. */
  isDirect: boolean
  /** Whether this application, Quorum, runs on the node or in one of its guests. */
  runsQuorum: boolean
}

export interface NodeOrder {
  /** Groups of nodes that are told to shut down together, in order. */
  waves: string[][]
  /** The node that forwards our requests to `indirectNodes`, which we can't reach directly. */
  gateway: string | undefined
  indirectNodes: string[]
}

const waveNumbers = { early: 0, indirectMonitors: 1, indirectOwnHost: 2, last: 3 }

/**
 * Sorts the nodes into waves. Nodes that need the gateway go before it, and Quorum's own host goes as late as possible.
 */
export function orderNodes(nodes: readonly NodePlace[]): NodeOrder {
  const direct = nodes.filter(({ isDirect }) => isDirect)
  const indirect = nodes.filter(({ isDirect }) => !isDirect)
  const gateway =
    direct.find(({ runsQuorum }) => runsQuorum) ?? direct.find(({ isCephMonitor }) => isCephMonitor) ?? direct[0]
  const hasMonitors = nodes.some(({ isCephMonitor }) => isCephMonitor)

  const findWave = (node: NodePlace): number => {
    if (!node.isDirect && node.runsQuorum) return waveNumbers.indirectOwnHost
    if (!node.isDirect) return node.isCephMonitor ? waveNumbers.indirectMonitors : waveNumbers.early

    // A directly reachable node only goes early if the cluster has Ceph and nothing else depends on that node.
    const isNeededToTheEnd = node.runsQuorum || (node === gateway && indirect.length > 0)
    return hasMonitors && !node.isCephMonitor && !isNeededToTheEnd ? waveNumbers.early : waveNumbers.last
  }

  const waves = Object.values(waveNumbers).map((wave) =>
    nodes.filter((node) => findWave(node) === wave).map(({ name }) => name),
  )
  return {
    waves: waves.filter((wave) => wave.length > 0),
    gateway: gateway?.name,
    indirectNodes: indirect.map(({ name }) => name),
  }
}
