/**
 * Reads the information needed to add a host to a cluster: the facts about both sides, which join-rules.ts compares,
 * and whether the host is a member yet.
 *
 * A join happens in stages. The host is first `listed` in the corosync configuration, and only becomes a member once it
 * is online and has a vote.
 */
import { UserError } from '../../../core/errors.ts'
import { listUpNodes } from '../../../core/evidence/node-liveness.ts'
import type { ProxmoxPort } from '../../../core/ports.ts'
import { computeQuorum } from '../../hosts/quorum.ts'
import { readVotersOf } from '../../hosts/voters.ts'
import { formatAddress, isNodeName, type NewHost } from './join-address.ts'
import { readJoinInfo } from './join-info.ts'
import { type JoiningHost, maxTicketSkewSeconds, type TargetCluster } from './join-rules.ts'

interface Options {
  signal?: AbortSignal
  /** Nodes to send the request to only as a last resort. */
  avoid?: readonly string[]
}

/** A host's state in the cluster, as reported by another member. */
export interface NodeMembership {
  /** The member that reported it. */
  by: string
  cluster: string
  quorate: boolean
  /** The number of nodes in the cluster, including offline ones. */
  nodes: number
  /** Whether the host is in corosync's node list. */
  listed: boolean
  online: boolean
  /** The host's votes, or 0 if it isn't listed. */
  votes: number
}

export function isMember(membership: NodeMembership | undefined): membership is NodeMembership {
  return membership?.online === true && membership.votes > 0
}

/**
 * Asks another member about the host, because a disconnected node reports stale information about itself. Returns
 * `undefined` if there is no cluster, or if only the host itself responds.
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
 * Reads the facts about the cluster that a host wants to join.
 * @throws UserError `no-own-cluster` if the responding node isn't in a cluster.
 */
export async function readTargetCluster(proxmox: ProxmoxPort, options: Options = {}): Promise<TargetCluster> {
  const status = await proxmox.clusterStatus(options)
  const { name: member = '', ip } = status.members.find(({ local }) => local) ?? {}
  const info = await readJoinInfo(proxmox, member || undefined, options)
  if (!status.cluster || !info) throw new UserError('no-own-cluster', { node: member })

  const [{ addresses, ...facts }, voters] = await Promise.all([
    readHost(proxmox, member, options),
    readVotersOf(status, proxmox, options),
  ])

  const { present, needed, expected } = computeQuorum(voters)
  // The new node adds one vote to both the votes that are present and the expected total.
  const hasMajorityAfterJoin = 2 * (present + 1) > expected + 1

  // Collect the member's corosync links, each with the network (`cidr`) of its address if the node reports one.
  const memberInfo = info.members.find(({ name }) => name === member)
  const memberLinks = (memberInfo?.links ?? []).map((address, index) => ({
    ...addresses.find((candidate) => candidate.address === address),
    address,
    number: memberInfo?.linkNumbers[index] ?? index,
    isNameAddress: address === ip || address === member,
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
  const { name = '', ip } = members.find(({ local }) => local) ?? members[0] ?? {}
  const [facts, { guests }, hostsFile] = await Promise.all([
    readHost(host, name),
    host.resources(),
    host.hostsFile(name),
  ])

  const joiningHost: JoiningHost = { ...facts, name, nameAddress: ip, guests: guests.length, hosts: hostsFile }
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
 * Returns by how many seconds the host's clock differs from a member's, and throws if that is too much. We read the
 * member's clock before and after the host's, so that slow responses aren't mistaken for clock skew.
 * @throws UserError `join-clock`
 */
export async function checkClockSkew(
  host: { name: string; proxmox: Pick<ProxmoxPort, 'nodeTime'> },
  member: { name: string; proxmox: Pick<ProxmoxPort, 'nodeTime'> },
): Promise<number> {
  const memberTimeBefore = await member.proxmox.nodeTime(member.name)
  const hostTime = await host.proxmox.nodeTime(host.name)
  const memberTimeAfter = await member.proxmox.nodeTime(member.name)

  // The skew is how far the host's time lies outside the member's two readings, or 0 if it lies between them.
  const seconds = Math.max(memberTimeBefore - hostTime, hostTime - memberTimeAfter, 0)
  if (seconds > maxTicketSkewSeconds) {
    throw new UserError('join-clock', { host: host.name, seconds, most: maxTicketSkewSeconds })
  }
  return seconds
}

type StatusReader = Pick<ProxmoxPort, 'clusterStatus'>

/**
 * Returns the node name that the host reports. Throws if the name is taken, because the host would then be mistaken for
 * that node.
 * @param cluster Its `name` (from quorum.yaml) is used in the error if the responding node has left the cluster.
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
