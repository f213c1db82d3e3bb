/**
 * The arithmetic of quorum. Corosync, which connects the nodes of a Proxmox cluster, lets a group of nodes change the
 * configuration or start guests only while it has more than half of all votes.
 *
 * Each node usually has one vote. So three nodes need 2 votes and can lose one node, while two nodes also need 2 and
 * can lose none, unless a QDevice (an outside voter) adds a third.
 *
 * Each node counts the QDevice's vote only if its own service has it, and a node without quorum resets itself. So the
 * sums here are those of the node that has the fewest votes.
 *
 * An admin can lower the expected votes by hand, which the API does not show. So `quorate` is what corosync
 * reports, and the margin is given only if the sums here agree with it.
 */
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import type { Reason } from '../../core/observed.ts'
import type { Votes } from '../../proxmox/replies/cluster.ts'

/** Who votes in a cluster, and how many more nodes it can lose. */
export interface Quorum {
  /** Votes of all nodes in corosync.conf, and of the QDevice. */
  expected: number
  /** Votes of the nodes that are online, and of the QDevice if they have its vote. */
  present: number
  /** Votes that make a majority. */
  needed: number
  quorate: boolean
  /**
   * How many of the online nodes can fail, whichever they are, before the cluster loses quorum. Absent if corosync and
   * this sum disagree (an `expected` set by hand): then only corosync knows.
   */
  margin?: number
  offline: string[]
  /** As in `Voters`. The sums are then a guess, and there is no `margin`. */
  unread?: Reason
  /** The sums assume that these nodes, which could not be asked, have the QDevice's vote. */
  assumedNodes?: string[]
}

/**
 * What a node says of its service corosync-qdevice. It is `unread` if it gave no usable answer this time, and
 * `out-of-reach` if Quorum has no way to ask it, as behind a reverse proxy.
 */
export type QdeviceView = 'connected' | 'disconnected' | 'ended' | 'unread' | 'out-of-reach'

/** An outside vote for clusters with few nodes. */
export interface Qdevice {
  votes: number
  /** At least one node is connected to it. */
  isConnected: boolean
  /** By online node. For any other, `isConnected` counts. */
  views?: Readonly<Record<string, QdeviceView>>
}

export function listNodesWithView(qdevice: Qdevice | undefined, ...wanted: QdeviceView[]): string[] {
  return Object.entries(qdevice?.views ?? {}).flatMap(([node, view]) => (wanted.includes(view) ? node : []))
}

export const listUnaskedNodes = (qdevice: Qdevice | undefined): string[] =>
  listNodesWithView(qdevice, 'unread', 'out-of-reach')

/** Whether some node is known to lack the vote. */
export const isQdeviceFaulty = (qdevice: Qdevice): boolean =>
  !qdevice.isConnected || listNodesWithView(qdevice, 'ended', 'disconnected').length > 0

/** A node that could not be asked is assumed to have the vote, unless the others' answers point to the server. */
function hasQdeviceVote(node: string, qdevice: Qdevice): boolean {
  const view = qdevice.views?.[node]
  if (view === undefined) return qdevice.isConnected
  if (view !== 'unread' && view !== 'out-of-reach') return view === 'connected'
  return qdevice.isConnected || listNodesWithView(qdevice, 'ended').length > 0
}

export interface Voters {
  /** What corosync itself says. */
  quorate: boolean
  members: readonly { name: string; online: boolean }[]
  /** The votes in corosync.conf. If that cannot be read, the list is empty and each member counts one vote. */
  votes: readonly Votes[]
  qdevice?: Qdevice | undefined
  /** Why the votes or the QDevice could not be read. */
  unread?: Reason | undefined
}

/** Sums up the votes. A node of `votes` that is no member counts as offline. */
export function computeQuorum({ quorate, members, votes, qdevice, unread }: Voters): Quorum {
  const nodes = votes.length > 0 ? votes : members.map(({ name }) => ({ name, votes: 1 }))
  const onlineNames = new Set(listUpNodes(members))
  const onlineNodes = nodes.filter(({ name }) => onlineNames.has(name))
  const offline = nodes.filter(({ name }) => !onlineNames.has(name)).map(({ name }) => name)

  const expected = sumVotes(nodes) + (qdevice?.votes ?? 0)
  const needed = Math.floor(expected / 2) + 1
  const holders = onlineNodes.filter(({ name }) => qdevice && hasQdeviceVote(name, qdevice))

  // If the nodes' own votes are too few for the quorum that corosync reports, the node that answered has the vote.
  const restsOnQdevice = quorate && holders.length > 0 && sumVotes(onlineNodes) < needed
  const isCounted = restsOnQdevice || holders.length === onlineNodes.length
  const countVotes = (side: readonly Votes[]): number =>
    sumVotes(side) + (qdevice && isCounted && mayGetQdeviceVote(side.length, nodes.length) ? qdevice.votes : 0)

  const present = countVotes(onlineNodes)
  const quorum: Quorum = { expected, present, needed, quorate, offline }
  if (unread) return { ...quorum, unread }

  const assumedNodes = listUnaskedNodes(qdevice).filter((name) => onlineNames.has(name))
  if (isCounted && assumedNodes.length > 0) quorum.assumedNodes = assumedNodes

  const hasMajority = (side: readonly Votes[]): boolean => countVotes(side) >= needed
  if (hasMajority(onlineNodes) === quorate) quorum.margin = countTolerableFailures(onlineNodes, hasMajority)
  return quorum
}

/** With an even number of nodes the QDevice uses the algorithm ffsplit, which votes for no side with less than half of them. */
const mayGetQdeviceVote = (sideSize: number, nodeCount: number): boolean =>
  nodeCount % 2 === 0 ? 2 * sideSize >= nodeCount : sideSize > 0

/** Assumes the worst case, in which the nodes with the most votes fail first. One node must always remain. */
function countTolerableFailures(
  onlineNodes: readonly Votes[],
  hasMajority: (side: readonly Votes[]) => boolean,
): number {
  const heaviestFirst = onlineNodes.toSorted((a, b) => b.votes - a.votes)

  let failureCount = 0
  while (failureCount + 1 < heaviestFirst.length && hasMajority(heaviestFirst.slice(failureCount + 1)))
    failureCount += 1
  return failureCount
}

/** Whether every node that is online has a majority by its own count. */
export function hasEachNodeMajority(voters: Voters): boolean {
  const { present, needed } = computeQuorum({ ...voters, quorate: false })
  return present >= needed
}

/** Counts the votes after a node has failed. Offline nodes stay offline, and quorum does not come back by a failure. */
export function quorumWithout(node: string, voters: Voters): Quorum {
  const members = voters.members.map(({ name, online }) => ({ name, online: online && name !== node }))
  return computeQuorum({ ...voters, members, quorate: voters.quorate && hasEachNodeMajority({ ...voters, members }) })
}

/** Whether the cluster, with all of its nodes online, keeps quorum when any one of them fails. */
export function survivesOneFailure(voters: Voters): boolean {
  const members = voters.members.map(({ name }) => ({ name, online: true }))
  return members.every(({ name }) => quorumWithout(name, { ...voters, members, quorate: true }).quorate)
}

/** They are in no reply. `pvecm qdevice setup` gives one for an even number of nodes, else one fewer than there are nodes. */
export const countQdeviceVotes = (nodeCount: number): number => (nodeCount % 2 === 0 ? 1 : nodeCount - 1)

export function sumVotes(nodes: readonly { votes: number }[]): number {
  return nodes.reduce((sum, { votes }) => sum + votes, 0)
}
