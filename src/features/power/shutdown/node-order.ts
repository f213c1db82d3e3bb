/** Decides in which order the nodes get their command. */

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

/**
 * Nodes without a monitor go first, because they need the monitors to unmount Ceph. The last wave has no node that needs another to
 * get its command. Quorum's host is in it if possible, since a later call might never be sent.
 */
export function orderNodes(nodes: readonly NodePlace[]): NodeOrder {
  const direct = nodes.filter(({ isDirect }) => isDirect)
  const indirect = nodes.filter(({ isDirect }) => !isDirect)
  const gateway =
    direct.find(({ runsQuorum }) => runsQuorum) ?? direct.find(({ isCephMonitor }) => isCephMonitor) ?? direct[0]
  const hasMonitors = nodes.some(({ isCephMonitor }) => isCephMonitor)

  const findWave = (node: NodePlace): number => {
    if (!node.isDirect && node.runsQuorum) return 2
    if (!node.isDirect) return node.isCephMonitor ? 1 : 0

    const isNeededToTheEnd = node.runsQuorum || (node === gateway && indirect.length > 0)
    return hasMonitors && !node.isCephMonitor && !isNeededToTheEnd ? 0 : 3
  }

  const ownHostLast = nodes.toSorted((a, b) => Number(a.runsQuorum) - Number(b.runsQuorum))
  const waves = [0, 1, 2, 3].map((wave) =>
    ownHostLast.filter((node) => findWave(node) === wave).map(({ name }) => name),
  )
  return {
    waves: waves.filter((wave) => wave.length > 0),
    gateway: gateway?.name,
    indirectNodes: indirect.map(({ name }) => name),
  }
}
