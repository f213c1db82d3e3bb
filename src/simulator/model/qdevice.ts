/**
 * Simulates a QDevice, an external server that casts an extra vote for quorum, for example so that a two-node cluster
 * can survive the loss of a node.
 *
 * The server (`corosync-qnetd`) grants its vote to the `corosync-qdevice` service on each node, and corosync counts
 * only the vote that the node's own service casts (see `calculate_quorum` in `votequorum.c`). So two nodes that see
 * each other can disagree: one has 3 of 3 votes, while the other, whose service has exited, has 2.
 */
import type { Corosync, SimNode } from './model.ts'

/**
 * `pvecm qdevice setup` chooses the "fifty-fifty split" algorithm for an even number of nodes, and "last man standing"
 * (LMS) otherwise.
 */
const usesFfsplit = ({ nodes }: Corosync): boolean => nodes.length % 2 === 0

/** Returns how many votes the QDevice adds to the expected total, whether or not it is working. */
export function countQdeviceVotes(corosync: Corosync): number {
  if (!corosync.qdevice) return 0
  return usesFfsplit(corosync) ? 1 : corosync.nodes.length - 1
}

const isConnectedToQdevice = ({ qdevice }: Corosync, node: SimNode): boolean =>
  qdevice?.isConnected === true && (!node.isolated || node.isSplit === true) && node.qdeviceFault === undefined

/**
 * Returns whether the node gets the QDevice's vote. With ffsplit, a partition with fewer than half of the nodes never
 * does. Ties aren't decided here, because `splitNetwork` isolates the node that would lose.
 */
export function hasQdeviceVote(corosync: Corosync, node: SimNode, seenNodeCount: number): boolean {
  const isSideTooSmall = usesFfsplit(corosync) && 2 * seenNodeCount < corosync.nodes.length
  return isConnectedToQdevice(corosync, node) && !node.isolated && !isSideTooSmall
}

/** How long the first connection attempt lasts after the server's host has lost power. */
const CONNECTING_SECONDS = 40

/**
 * Returns the status of the node's QDevice service, in the format recorded in `test/recordings/qdevice/pair.jsonl.gz`.
 */
export function describeQdevice(
  corosync: Corosync,
  node: SimNode,
  seenNodeCount: number,
  now: number,
): Record<string, string> {
  const hostCutAt = corosync.qdevice?.hostCutAt
  const isConnecting = hostCutAt !== undefined && now < hostCutAt + CONNECTING_SECONDS
  const failure = isConnecting ? 'Connecting' : 'Connect failed'
  const time = new Date(now * 1000).toISOString().replace(/\..*/, '')
  return {
    State: isConnectedToQdevice(corosync, node) ? 'Connected' : failure,
    'Last poll call': hasQdeviceVote(corosync, node, seenNodeCount) ? `${time} (cast vote)` : time,
    Model: 'Net',
    Algorithm: usesFfsplit(corosync) ? 'Fifty-Fifty split' : 'LMS',
    'Tie-breaker': 'Node with lowest node ID',
    'QNetd host': `${node.ip.replace(/\d+$/, '250')}:5403`,
  }
}

/** Returns the version of `corosync.conf`, counting the QDevice's setup as one more change. */
export const getConfigVersion = ({ version, qdevice }: Corosync): number => (qdevice ? version + 1 : version)

export const QDEVICE_FAULTS = ['qdevice-ended', 'qdevice-disconnected', 'qnetd-ended', 'qdevice-repaired'] as const

/**
 * Applies a fault, or repairs both the node's service and the server.
 *
 * @throws RangeError if the node's cluster has no QDevice
 */
export function changeQdevice(node: SimNode, fault: (typeof QDEVICE_FAULTS)[number]): void {
  const server = node.config.corosync?.qdevice
  if (!server) throw new RangeError(`${node.name} is in no cluster with a QDevice. The scenario "pair" has one.`)

  if (fault === 'qdevice-ended') node.qdeviceFault = 'ended'
  if (fault === 'qdevice-disconnected') node.qdeviceFault = 'disconnected'
  if (fault === 'qnetd-ended') server.isConnected = false
  if (fault === 'qdevice-repaired') {
    delete node.qdeviceFault
    delete server.hostCutAt
    server.isConnected = true
  }
}
