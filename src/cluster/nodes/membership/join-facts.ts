import { Refused } from '../../../core/errors.ts'
import type { ProxmoxPort } from '../../../core/ports.ts'
import { quorumOf } from '../../ha/quorum.ts'
import { readVotersOf } from '../../ha/voters.ts'
import { type JoiningHost, maxClockDifferenceSeconds, type TargetCluster } from './join-rules.ts'

interface Options {
  signal?: AbortSignal
  avoid?: readonly string[]
}

/** The state of a host in the cluster, as another member reports it. */
export interface Membership {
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

/**
 * Asks another member, since a disconnected node reports outdated facts about itself. Undefined when no other member
 * answers.
 */
export async function readMembership(
  proxmox: Pick<ProxmoxPort, 'clusterStatus' | 'votes'>,
  host: string,
  o: Options = {},
): Promise<Membership | undefined> {
  const [{ cluster, members }, votes] = await Promise.all([
    proxmox.clusterStatus({ ...o, avoid: [host] }),
    proxmox.votes({ ...o, avoid: [host] }),
  ])
  const by = members.find(({ local }) => local)?.name
  if (!cluster || by === undefined || by === host) return undefined
  return {
    by,
    cluster: cluster.name,
    quorate: cluster.quorate,
    nodes: cluster.nodes,
    listed: votes.some(({ name }) => name === host),
    online: members.some(({ name, online }) => name === host && online),
    votes: votes.find(({ name }) => name === host)?.votes ?? 0,
  }
}

/** Facts about the cluster that a host joins. Throws `Refused` for a host without a cluster. */
export async function readTargetCluster(proxmox: ProxmoxPort, o: Options = {}): Promise<TargetCluster> {
  const status = await proxmox.clusterStatus(o)
  const member = status.members.find(({ local }) => local)?.name ?? ''
  const info = await proxmox.joinInfo(member || undefined, o)
  if (!status.cluster || !info) throw new Refused('no-own-cluster', { node: member })
  const [{ addresses, ...facts }, voters] = await Promise.all([
    readHost(proxmox, member, o),
    readVotersOf(status, proxmox, o),
  ])
  const { present, needed, expected } = quorumOf(voters)
  const hasMajorityAfterJoin = 2 * (present + 1) > expected + 1
  const own = info.members.find(({ name }) => name === member)
  return {
    ...facts,
    name: info.name,
    member,
    quorate: status.cluster.quorate,
    links: (own?.links ?? []).map((address, index) => ({
      ...addresses.find((one) => one.address === address),
      address,
      number: own?.linkNumbers[index] ?? index,
    })),
    usedAddresses: info.members.flatMap(({ name, links }) => links.map((address) => ({ node: name, address }))),
    needsLoweredVotes: present < needed && !hasMajorityAfterJoin,
    members: info.members.map(({ name }) => name),
  }
}

/** Facts about a host that may join. */
export async function readJoiningHost(host: ProxmoxPort): Promise<JoiningHost> {
  const { cluster, members } = await host.clusterStatus()
  const name = members.find(({ local }) => local)?.name ?? members[0]?.name ?? ''
  const [facts, { guests }, hosts] = await Promise.all([readHost(host, name), host.resources(), host.hostsFile(name)])
  return { ...facts, name, ...(cluster ? { cluster: cluster.name } : {}), guests: guests.length, hosts }
}

async function readHost(proxmox: ProxmoxPort, node: string, o: Options = {}) {
  const [version, addresses, users, storages] = await Promise.all([
    proxmox.nodeVersion(node, o),
    proxmox.addresses(node, o),
    proxmox.users(o),
    proxmox.storageConfig(o),
  ])
  return { version, addresses, users, storages: storages.map(({ storage }) => storage) }
}

/**
 * Compares the clocks of the host and a member. The member is read before and after the host, so that slow answers do
 * not count as a difference. Throws `Refused`.
 */
export async function refuseOtherClock(
  host: { name: string; proxmox: Pick<ProxmoxPort, 'nodeTime'> },
  member: { name: string; proxmox: Pick<ProxmoxPort, 'nodeTime'> },
): Promise<void> {
  const before = await member.proxmox.nodeTime(member.name)
  const there = await host.proxmox.nodeTime(host.name)
  const after = await member.proxmox.nodeTime(member.name)
  const seconds = Math.max(before - there, there - after, 0)
  if (seconds > maxClockDifferenceSeconds) {
    throw new Refused('join-clock', { host: host.name, seconds, most: maxClockDifferenceSeconds })
  }
}
