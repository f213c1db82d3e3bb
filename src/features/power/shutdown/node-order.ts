/**
 * Decides in which order the nodes of a cluster are told to shut down.
 *
 * Three things limit the order. A node needs Ceph's monitors to unmount Ceph, so nodes without a monitor go first. A
 * node that Quorum cannot reach at its own address gets its command through another one, the gateway, which must still
 * run. And Quorum itself may run on one of the nodes, after whose shutdown it can send nothing.
 *
 * For example, with four reachable nodes, monitors on pve1 to pve3 and Quorum outside the cluster, the waves are
 * `[pve4]` and `[pve1, pve2, pve3]`.
 */

export interface NodePlace {
  name: string
  isCephMonitor: boolean
  /** Quorum reaches it at its own address. */
  isDirect: boolean
  runsQuorum: boolean
}

export interface NodeOrder {
  /** The nodes of one wave get their command together. */
  waves: string[][]
  /** The node that passes on the requests for those that Quorum does not reach itself. */
  gateway: string | undefined
  indirectNodes: string[]
}

const waveNumbers = { early: 0, indirectMonitors: 1, indirectOwnHost: 2, last: 3 }

/** The last wave has only nodes that Quorum reaches directly. Quorum's own host is in it if possible. */
export function orderNodes(nodes: readonly NodePlace[]): NodeOrder {
  const direct = nodes.filter(({ isDirect }) => isDirect)
  const indirect = nodes.filter(({ isDirect }) => !isDirect)
  const gateway =
    direct.find(({ runsQuorum }) => runsQuorum) ?? direct.find(({ isCephMonitor }) => isCephMonitor) ?? direct[0]
  const hasMonitors = nodes.some(({ isCephMonitor }) => isCephMonitor)

  const findWave = (node: NodePlace): number => {
    if (!node.isDirect && node.runsQuorum) return waveNumbers.indirectOwnHost
    if (!node.isDirect) return node.isCephMonitor ? waveNumbers.indirectMonitors : waveNumbers.early

    const isNeededToTheEnd = node.runsQuorum || (node === gateway && indirect.length > 0)
    return hasMonitors && !node.isCephMonitor && !isNeededToTheEnd ? waveNumbers.early : waveNumbers.last
  }

  const ownHostLast = nodes.toSorted((a, b) => Number(a.runsQuorum) - Number(b.runsQuorum))
  const waves = Object.values(waveNumbers).map((wave) =>
    ownHostLast.filter((node) => findWave(node) === wave).map(({ name }) => name),
  )
  return {
    waves: waves.filter((wave) => wave.length > 0),
    gateway: gateway?.name,
    indirectNodes: indirect.map(({ name }) => name),
  }
}
