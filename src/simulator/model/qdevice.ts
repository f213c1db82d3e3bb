/**
 * The QDevice, an outside voter. Its server, corosync-qnetd, gives the vote to the service corosync-qdevice on each node,
 * and corosync counts only the vote that the node's own service casts (`calculate_quorum` in votequorum.c).
 *
 * So two nodes that see each other can differ: one has 3 of 3 votes, and the one whose service has ended has 2.
 */
import type { Corosync, SimNode } from './model.ts'

/** `pvecm qdevice setup` chooses the algorithm ffsplit for an even number of nodes, and otherwise lms. */
const usesFfsplit = ({ nodes }: Corosync): boolean => nodes.length % 2 === 0

/** What the QDevice adds to the expected votes, whether it works or not. */
export function countQdeviceVotes(corosync: Corosync): number {
  if (!corosync.qdevice) return 0
  return usesFfsplit(corosync) ? 1 : corosync.nodes.length - 1
}

const isConnectedToQdevice = ({ qdevice }: Corosync, node: SimNode): boolean =>
  qdevice?.isConnected === true && (!node.isolated || node.isSplit === true) && node.qdeviceFault === undefined

/** ffsplit votes for no side with less than half of the nodes. `splitNetwork` cuts the node that loses a tie. */
export function hasQdeviceVote(corosync: Corosync, node: SimNode, seenNodeCount: number): boolean {
  const isSideTooSmall = usesFfsplit(corosync) && 2 * seenNodeCount < corosync.nodes.length
  return isConnectedToQdevice(corosync, node) && !node.isolated && !isSideTooSmall
}

/** After the server's host has lost its power, the first try to connect ends at this time. */
const CONNECTING_SECONDS = 40

/** The status of a node's service, as in test/recordings/qdevice/pair.jsonl.gz. */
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

/** Setting up a QDevice is one more change of corosync.conf. */
export const getConfigVersion = ({ version, qdevice }: Corosync): number => (qdevice ? version + 1 : version)

export const QDEVICE_FAULTS = ['qdevice-ended', 'qdevice-disconnected', 'qnetd-ended', 'qdevice-repaired'] as const

/** A repair covers the node's service and the server. @throws RangeError if the node's cluster has no QDevice */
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
