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
  /** As corosync.conf has them. Empty: not readable, then each member counts one vote. */
  votes: readonly { name: string; votes: number }[]
  /** Absent: the cluster has none. */
  qdevice?: Qdevice | undefined
}

/** Sums up the votes. A node of `votes` that is no member counts as offline. */
export function quorumOf({ quorate, members, votes, qdevice }: Voters): Quorum {
  const online = new Set(members.filter((member) => member.online).map(({ name }) => name))
  const voters = votes.length > 0 ? votes : members.map(({ name }) => ({ name, votes: 1 }))
  const here = voters.filter(({ name }) => online.has(name))
  const expected = sum(voters) + (qdevice?.votes ?? 0)
  const present = sum(here) + (qdevice?.isConnected ? qdevice.votes : 0)
  const needed = Math.floor(expected / 2) + 1
  const offline = voters.filter(({ name }) => !online.has(name)).map(({ name }) => name)
  const all = { expected, present, needed, quorate, offline }
  if (present >= needed !== quorate) return all
  let margin = -1
  let left = present
  for (const { votes } of [...here].sort((a, b) => b.votes - a.votes)) {
    if (left < needed) break
    margin += 1
    left -= votes
  }
  return { ...all, margin: Math.max(0, margin) }
}

/** The votes after a node has failed. Nodes that are offline already stay offline, and quorum does not come back by a failure. */
export function quorumWithout(node: string, voters: Voters): Quorum {
  const members = voters.members.map(({ name, online }) => ({ name, online: online && name !== node }))
  const { present, needed } = quorumOf({ ...voters, members })
  return quorumOf({ ...voters, members, quorate: voters.quorate && present >= needed })
}

/** Whether the cluster, with all of its nodes online, keeps quorum when any one of them fails. */
export function survivesOneFailure(voters: Voters): boolean {
  const members = voters.members.map(({ name }) => ({ name, online: true }))
  return members.every(({ name }) => quorumWithout(name, { ...voters, members, quorate: true }).quorate)
}

/**
 * The QDevice as `GET /cluster/config/qdevice` shows it; undefined if the cluster has none. Its votes are in no reply:
 * `pvecm qdevice setup` gives it one for an even number of nodes, else one fewer than there are nodes.
 */
export function qdeviceOf({ state }: { state?: string }, nodes: number): Qdevice | undefined {
  if (state === undefined) return undefined
  return { votes: nodes % 2 === 0 ? 1 : nodes - 1, isConnected: /^connected/i.test(state) }
}

const sum = (voters: readonly { votes: number }[]) => voters.reduce((total, { votes }) => total + votes, 0)
