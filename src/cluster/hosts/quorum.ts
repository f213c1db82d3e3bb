/**
 * The arithmetic of quorum. Corosync, which connects the nodes of a Proxmox cluster, lets a group of nodes change the
 * configuration or start guests only while it has more than half of all votes.
 *
 * Each node usually has one vote. So three nodes need 2 votes and can lose one node, while two nodes also need 2 and
 * can lose none, unless a QDevice (an outside voter) adds a third.
 *
 * An admin can lower the expected votes by hand, which the API does not show. So `quorate` is what corosync
 * reports, and the margin is given only if the sums here agree with it.
 */
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import type { Reason } from '../../core/observed.ts'

/** Who votes in a cluster, and how many more nodes it can lose. */
export interface Quorum {
  /** Votes of all nodes in corosync.conf, and of the QDevice. */
  expected: number
  /** Votes of the nodes that are online, and of the QDevice if it is connected. */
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
}

/** An outside vote for clusters with few nodes. */
export interface Qdevice {
  votes: number
  isConnected: boolean
}

export interface Voters {
  /** What corosync itself says. */
  quorate: boolean
  members: readonly { name: string; online: boolean }[]
  /** The votes in corosync.conf. If that cannot be read, the list is empty and each member counts one vote. */
  votes: readonly NodeVotes[]
  qdevice?: Qdevice | undefined
  /** Why the votes or the QDevice could not be read. */
  unread?: Reason | undefined
}

interface NodeVotes {
  name: string
  votes: number
}

/** Sums up the votes. A node of `votes` that is no member counts as offline. */
export function computeQuorum({ quorate, members, votes, qdevice, unread }: Voters): Quorum {
  const nodes = votes.length > 0 ? votes : members.map(({ name }) => ({ name, votes: 1 }))
  const onlineNames = new Set(listUpNodes(members))
  const onlineNodes = nodes.filter(({ name }) => onlineNames.has(name))
  const offline = nodes.filter(({ name }) => !onlineNames.has(name)).map(({ name }) => name)

  const expected = sumVotes(nodes) + (qdevice?.votes ?? 0)
  const present = sumVotes(onlineNodes) + (qdevice?.isConnected ? qdevice.votes : 0)
  const needed = Math.floor(expected / 2) + 1
  const quorum: Quorum = { expected, present, needed, quorate, offline }
  if (unread) return { ...quorum, unread }

  const hasMajority = present >= needed
  if (hasMajority === quorate) quorum.margin = countTolerableFailures(onlineNodes, present - needed)
  return quorum
}

/** Assumes the worst case, in which the nodes with the most votes fail first. One node must always remain. */
function countTolerableFailures(onlineNodes: readonly NodeVotes[], spareVotes: number): number {
  const failingNodes = onlineNodes.toSorted((a, b) => b.votes - a.votes).slice(0, -1)

  let failureCount = 0
  let lostVotes = 0
  for (const { votes } of failingNodes) {
    lostVotes += votes
    if (lostVotes > spareVotes) break
    failureCount += 1
  }
  return failureCount
}

/** Counts the votes after a node has failed. Offline nodes stay offline, and quorum does not come back by a failure. */
export function quorumWithout(node: string, voters: Voters): Quorum {
  const members = voters.members.map(({ name, online }) => ({ name, online: online && name !== node }))
  const { present, needed } = computeQuorum({ ...voters, members })
  return computeQuorum({ ...voters, members, quorate: voters.quorate && present >= needed })
}

/** Whether the cluster, with all of its nodes online, keeps quorum when any one of them fails. */
export function survivesOneFailure(voters: Voters): boolean {
  const members = voters.members.map(({ name }) => ({ name, online: true }))
  return members.every(({ name }) => quorumWithout(name, { ...voters, members, quorate: true }).quorate)
}

/**
 * Interprets the answer to `GET /cluster/config/qdevice`, which is empty if the cluster has no QDevice. Its votes are in no
 * reply: `pvecm qdevice setup` gives it one for an even number of nodes, else one fewer than there are nodes.
 */
export function parseQdevice({ state }: { state?: string }, nodeCount: number): Qdevice | undefined {
  if (state === undefined) return undefined

  const votes = nodeCount % 2 === 0 ? 1 : nodeCount - 1
  return { votes, isConnected: /^connected/i.test(state) }
}

export function sumVotes(nodes: readonly { votes: number }[]): number {
  return nodes.reduce((sum, { votes }) => sum + votes, 0)
}
