/**
 * Does the vote arithmetic for cluster quorum. Corosync, which connects the nodes of a Proxmox cluster, only lets a
 * group of nodes change the configuration or start guests while it has more than half of all votes.
 *
 * Each node usually has one vote. So three nodes need 2 votes and can lose one node, while two nodes also need 2 and
 * can lose none, unless a QDevice (an external voter) adds a third vote.
 *
 * Two things complicate this:
 *
 * - A node only counts the QDevice's vote if its own QDevice service has received it, and a node without quorum resets
 *   itself. So we compute the sums from the view of the node with the fewest votes.
 * - An admin can lower the expected votes by hand, which the API doesn't show. So `quorate` is whatever corosync
 *   reports, and we only return a margin if our own sums agree with it.
 */
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import type { Reason } from '../../core/observed.ts'
import type { Votes } from '../../proxmox/replies/cluster.ts'

/** A cluster's vote counts, and how many more nodes it can lose. */
export interface Quorum {
  /** The votes of all nodes in `corosync.conf`, plus the QDevice's. */
  expected: number
  /** The votes of the online nodes, plus the QDevice's if they have its vote. */
  present: number
  /** The number of votes that make a majority. */
  needed: number
  quorate: boolean
  /**
   * How many online nodes can fail, in the worst case, without the cluster losing quorum. Undefined if our sums
   * disagree with corosync, as when an admin has set the expected votes by hand.
   */
  margin?: number
  offline: string[]
  /** Why the votes or the QDevice couldn't be read. The sums are then a guess, and there is no `margin`. */
  unread?: Reason
  /** The nodes that we couldn't query, but that the sums assume to have the QDevice's vote. */
  assumedNodes?: string[]
}

/**
 * The state of one node's `corosync-qdevice` service:
 *
 * - `connected`, `disconnected`: the service runs, and has or doesn't have the QDevice's vote.
 * - `ended`: the service isn't running.
 * - `unread`: we got no usable response this time.
 * - `out-of-reach`: we have no way to query this node, for example behind a reverse proxy.
 */
export type QdeviceView = 'connected' | 'disconnected' | 'ended' | 'unread' | 'out-of-reach'

/** An external voter for clusters with few nodes. */
export interface Qdevice {
  votes: number
  /** Whether at least one node is connected to the QDevice. */
  isConnected: boolean
  /** Each online node's view, by node name. For a node that isn't listed, `isConnected` applies. */
  views?: Readonly<Record<string, QdeviceView>>
}

export function listNodesWithView(qdevice: Qdevice | undefined, ...wanted: QdeviceView[]): string[] {
  return Object.entries(qdevice?.views ?? {}).flatMap(([node, view]) => (wanted.includes(view) ? node : []))
}

export const listUnaskedNodes = (qdevice: Qdevice | undefined): string[] =>
  listNodesWithView(qdevice, 'unread', 'out-of-reach')

/** Returns whether at least one node is known to be missing the QDevice's vote. */
export const isQdeviceFaulty = (qdevice: Qdevice): boolean =>
  !qdevice.isConnected || listNodesWithView(qdevice, 'ended', 'disconnected').length > 0

/**
 * Returns whether the node has the QDevice's vote. We assume that a node we couldn't query has it, unless the other
 * nodes suggest that the QDevice server is at fault: none is connected, and none has a stopped service.
 */
function hasQdeviceVote(node: string, qdevice: Qdevice): boolean {
  const view = qdevice.views?.[node]
  if (view === undefined) return qdevice.isConnected
  if (view !== 'unread' && view !== 'out-of-reach') return view === 'connected'
  return qdevice.isConnected || listNodesWithView(qdevice, 'ended').length > 0
}

export interface Voters {
  /** Whether corosync itself reports quorum. */
  quorate: boolean
  members: readonly { name: string; online: boolean }[]
  /** The votes from `corosync.conf`. Empty if they couldn't be read, in which case each member has one vote. */
  votes: readonly Votes[]
  qdevice?: Qdevice | undefined
  /** Why the votes or the QDevice couldn't be read. */
  unread?: Reason | undefined
}

/** Computes the vote counts and the margin. A node that is in `votes` but not in `members` counts as offline. */
export function computeQuorum({ quorate, members, votes, qdevice, unread }: Voters): Quorum {
  const nodes = votes.length > 0 ? votes : members.map(({ name }) => ({ name, votes: 1 }))
  const onlineNames = new Set(listUpNodes(members))
  const onlineNodes = nodes.filter(({ name }) => onlineNames.has(name))
  const offline = nodes.filter(({ name }) => !onlineNames.has(name)).map(({ name }) => name)

  const expected = sumVotes(nodes) + (qdevice?.votes ?? 0)
  const needed = Math.floor(expected / 2) + 1
  const nodesWithQdeviceVote = onlineNodes.filter(({ name }) => qdevice && hasQdeviceVote(name, qdevice))

  // Count the QDevice's vote if every online node has it. Also count it if corosync reports a quorum that the nodes'
  // own votes can't explain, since the node that responded must then have it.
  const dependsOnQdevice = quorate && nodesWithQdeviceVote.length > 0 && sumVotes(onlineNodes) < needed
  const countsQdevice = dependsOnQdevice || nodesWithQdeviceVote.length === onlineNodes.length
  // A `side` is a group of nodes that can still reach each other.
  const countVotes = (side: readonly Votes[]): number =>
    sumVotes(side) + (qdevice && countsQdevice && mayGetQdeviceVote(side.length, nodes.length) ? qdevice.votes : 0)

  const present = countVotes(onlineNodes)
  const quorum: Quorum = { expected, present, needed, quorate, offline }
  if (unread) return { ...quorum, unread }

  const assumedNodes = listUnaskedNodes(qdevice).filter((name) => onlineNames.has(name))
  if (countsQdevice && assumedNodes.length > 0) quorum.assumedNodes = assumedNodes

  const hasMajority = (side: readonly Votes[]): boolean => countVotes(side) >= needed
  if (hasMajority(onlineNodes) === quorate) quorum.margin = countTolerableFailures(onlineNodes, hasMajority)
  return quorum
}

/**
 * Returns whether the QDevice would vote for a partition of `sideSize` nodes. With an even number of nodes, it uses the
 * `ffsplit` algorithm, which never votes for a partition with fewer than half of them.
 */
const mayGetQdeviceVote = (sideSize: number, nodeCount: number): boolean =>
  nodeCount % 2 === 0 ? 2 * sideSize >= nodeCount : sideSize > 0

/**
 * Returns how many nodes can fail without losing the majority, assuming that those with the most votes fail first. At
 * least one node must remain.
 */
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

/** Returns whether every online node has a majority by its own count. */
export function hasEachNodeMajority(voters: Voters): boolean {
  // With `quorate: false`, the QDevice's vote is only counted if every online node has it.
  const { present, needed } = computeQuorum({ ...voters, quorate: false })
  return present >= needed
}

/** Computes the votes after `node` has failed. Offline nodes stay offline, and a failure never restores quorum. */
export function quorumWithout(node: string, voters: Voters): Quorum {
  const members = voters.members.map(({ name, online }) => ({ name, online: online && name !== node }))
  return computeQuorum({ ...voters, members, quorate: voters.quorate && hasEachNodeMajority({ ...voters, members }) })
}

/** Returns whether the cluster, starting with all its nodes online, keeps quorum when any one of them fails. */
export function survivesOneFailure(voters: Voters): boolean {
  const members = voters.members.map(({ name }) => ({ name, online: true }))
  return members.every(({ name }) => quorumWithout(name, { ...voters, members, quorate: true }).quorate)
}

/**
 * Returns the QDevice's number of votes, which no API response includes. `pvecm qdevice setup` gives it one vote for an
 * even number of nodes, and otherwise one fewer than there are nodes.
 */
export const countQdeviceVotes = (nodeCount: number): number => (nodeCount % 2 === 0 ? 1 : nodeCount - 1)

export function sumVotes(nodes: readonly { votes: number }[]): number {
  return nodes.reduce((sum, { votes }) => sum + votes, 0)
}
