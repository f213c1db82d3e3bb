/**
 * Reads what is needed to let a host join a cluster: the facts of both sides, which join-rules.ts compares, and whether
 * the host is a member yet.
 *
 * Membership is kept by corosync, which connects the nodes over one or more networks ("links") and counts their votes.
 * A join has stages: the host is first `listed` in corosync's configuration, and is a member only once it is online
 * with a vote.
 */
import { UserError } from '../../../core/errors.ts'
import { listUpNodes } from '../../../core/evidence/node-liveness.ts'
import type { ProxmoxPort } from '../../../core/ports.ts'
import { computeQuorum } from '../../hosts/quorum.ts'
import { readVotersOf } from '../../hosts/voters.ts'
import { formatAddress, isNodeName, type NewHost } from './join-address.ts'
import { type JoiningHost, maxClockDifferenceSeconds, type TargetCluster } from './join-rules.ts'

interface Options {
  signal?: AbortSignal
  /** Nodes that the request must not be sent to. */
  avoid?: readonly string[]
}

/** The state of a host in the cluster, as another member reports it. */
export interface NodeMembership {
  /** The member that reports it. */
  by: string
  cluster: string
  quorate: boolean
  /** Number of nodes in the cluster, online or not. */
  nodes: number
  /** Whether it is in corosync's list of nodes. */
  listed: boolean
  online: boolean
  /** 0 when it is not listed. */
  votes: number
}

export function isMember(membership: NodeMembership | undefined): membership is NodeMembership {
  return membership?.online === true && membership.votes > 0
}

/**
 * Asks another member about a host, since a disconnected node reports outdated facts about itself. There is no result if no
 * other member answers.
 */
export async function readMembership(
  proxmox: Pick<ProxmoxPort, 'clusterStatus' | 'votes'>,
  host: string,
  options: Options = {},
): Promise<NodeMembership | undefined> {
  const viaOtherNodes = { ...options, avoid: [host] }
  const [{ cluster, members }, corosyncNodes] = await Promise.all([
    proxmox.clusterStatus(viaOtherNodes),
    proxmox.votes(viaOtherNodes),
  ])

  const answeringNode = members.find(({ local }) => local)?.name
  if (!cluster || answeringNode === undefined || answeringNode === host) return undefined

  const corosyncEntry = corosyncNodes.find(({ name }) => name === host)
  return {
    by: answeringNode,
    cluster: cluster.name,
    quorate: cluster.quorate,
    nodes: cluster.nodes,
    listed: corosyncEntry !== undefined,
    online: listUpNodes(members).includes(host),
    votes: corosyncEntry?.votes ?? 0,
  }
}

/**
 * Reads the facts of the cluster that a host joins.
 * @throws UserError `no-own-cluster` if the node that answers is in no cluster
 */
export async function readTargetCluster(proxmox: ProxmoxPort, options: Options = {}): Promise<TargetCluster> {
  const status = await proxmox.clusterStatus(options)
  const member = status.members.find(({ local }) => local)?.name ?? ''
  const info = await proxmox.joinInfo(member || undefined, options)
  if (!status.cluster || !info) throw new UserError('no-own-cluster', { node: member })

  const [{ addresses, ...facts }, voters] = await Promise.all([
    readHost(proxmox, member, options),
    readVotersOf(status, proxmox, options),
  ])

  const { present, needed, expected } = computeQuorum(voters)
  const hasMajorityAfterJoin = 2 * (present + 1) > expected + 1

  const memberInfo = info.members.find(({ name }) => name === member)
  const memberLinks = (memberInfo?.links ?? []).map((address, index) => ({
    ...addresses.find((candidate) => candidate.address === address),
    address,
    number: memberInfo?.linkNumbers[index] ?? index,
  }))

  return {
    ...facts,
    name: info.name,
    member,
    quorate: status.cluster.quorate,
    links: memberLinks,
    usedAddresses: info.members.flatMap(({ name, links }) => links.map((address) => ({ node: name, address }))),
    needsLoweredVotes: present < needed && !hasMajorityAfterJoin,
    members: info.members.map(({ name }) => name),
  }
}

export async function readJoiningHost(host: ProxmoxPort): Promise<JoiningHost> {
  const { cluster, members } = await host.clusterStatus()
  const name = members.find(({ local }) => local)?.name ?? members[0]?.name ?? ''
  const [facts, { guests }, hostsFile] = await Promise.all([
    readHost(host, name),
    host.resources(),
    host.hostsFile(name),
  ])

  const joiningHost: JoiningHost = { ...facts, name, guests: guests.length, hosts: hostsFile }
  if (cluster) joiningHost.cluster = cluster.name
  return joiningHost
}

async function readHost(proxmox: ProxmoxPort, node: string, options: Options = {}) {
  const [version, addresses, users, storages] = await Promise.all([
    proxmox.nodeVersion(node, options),
    proxmox.addresses(node, options),
    proxmox.users(options),
    proxmox.storageConfig(options),
  ])
  return { version, addresses, users, storages: storages.map(({ storage }) => storage) }
}

/**
 * Compares the clocks of the host and a member. The member is read before and after the host, so that slow answers do
 * not count as a difference.
 * @throws UserError `join-clock`
 */
export async function refuseOtherClock(
  host: { name: string; proxmox: Pick<ProxmoxPort, 'nodeTime'> },
  member: { name: string; proxmox: Pick<ProxmoxPort, 'nodeTime'> },
): Promise<void> {
  const memberTimeBefore = await member.proxmox.nodeTime(member.name)
  const hostTime = await host.proxmox.nodeTime(host.name)
  const memberTimeAfter = await member.proxmox.nodeTime(member.name)

  const seconds = Math.max(memberTimeBefore - hostTime, hostTime - memberTimeAfter, 0)
  if (seconds > maxClockDifferenceSeconds) {
    throw new UserError('join-clock', { host: host.name, seconds, most: maxClockDifferenceSeconds })
  }
}

type StatusReader = Pick<ProxmoxPort, 'clusterStatus'>

/**
 * The node name that the host reports. With the name of a member, it would be taken for that member.
 * @param cluster its `name` in quorum.yaml is shown if the node that answers has left its cluster since the plan
 * @throws UserError `join-bad-name`, `join-name-in-use`, `join-name-reserved`
 */
export async function readNewName(
  host: StatusReader,
  cluster: { name: string; proxmox: StatusReader },
  newHost: Pick<NewHost, 'endpoint' | 'reservedNames'>,
): Promise<string> {
  const address = formatAddress(newHost.endpoint)
  const { members } = await host.clusterStatus()
  const name = (members.find(({ local }) => local) ?? members[0])?.name
  if (name === undefined || !isNodeName(name)) throw new UserError('join-bad-name', { address })

  const isSameName = (other: string): boolean => other.toLowerCase() === name.toLowerCase()
  const status = await cluster.proxmox.clusterStatus()
  const member = status.members.map((node) => node.name).find(isSameName)
  if (member)
    throw new UserError('join-name-in-use', { address, node: member, cluster: status.cluster?.name ?? cluster.name })

  const reserved = newHost.reservedNames.find(isSameName)
  if (reserved) throw new UserError('join-name-reserved', { address, node: reserved })
  return name
}
