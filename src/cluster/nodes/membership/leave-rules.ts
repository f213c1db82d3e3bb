/**
 * Checks that a node can be removed from its cluster for good. It only reads.
 *
 * The node must be offline, and two members must say so. The remaining nodes must keep quorum, a majority of their
 * votes. And nothing may still depend on the node: guests, rules of high availability (HA), Ceph, or replication jobs
 * that the caller has not agreed to delete. A cluster with a QDevice, an outside voter, is refused.
 */

import { UserError } from '../../../core/errors.ts'
import { requireWholeLists } from '../../../core/evidence/hidden-lists.ts'
import { listUpNodes } from '../../../core/evidence/node-liveness.ts'
import type { ProxmoxPort } from '../../../core/ports.ts'
import { readCeph } from '../../ceph/read.ts'
import { judgeRedundancy } from '../../ceph/redundancy.ts'
import { sumVotes } from '../../hosts/quorum.ts'
import { readQdevice } from '../../hosts/voters.ts'
import { type FailbackPlace, findDisabledFailbacks } from '../maintenance/failback.ts'

/** Facts about a node that can be removed. */
export interface Removal {
  cluster: string
  /** Two members that report it offline. */
  witnesses: [string, string]
  /** Votes that remain, online or not. */
  votes: number
  /** Storages that only this node can use. They stay in the configuration. */
  storages: string[]
  /** Ids of the replication jobs that have it as their target. */
  replicationJobs: string[]
  /** Where its drain has disabled failback. */
  failbacks: FailbackPlace[]
}

type Options = { signal?: AbortSignal }

/**
 * Checks that a node can be removed from its cluster.
 * @throws UserError with the reason if it cannot
 */
export async function checkRemoval(
  proxmox: ProxmoxPort,
  node: string,
  { replication, ...options }: Options & { replication?: 'delete' | undefined } = {},
): Promise<Removal> {
  const { cluster, witnesses, votes } = await checkVotesWithout(proxmox, node, options)
  await refuseIfStillInUse(proxmox, node, options)

  const allReplicationJobs = await proxmox.replicationPlans(options)
  const replicationJobs = allReplicationJobs.filter(({ target }) => target === node).map(({ id }) => id)
  if (replicationJobs.length > 0 && replication !== 'delete') {
    throw new UserError('leave-replication', { node, jobs: replicationJobs.join(', ') })
  }

  const allStorages = await proxmox.storageConfig(options)
  const storages = allStorages
    .filter(({ nodes }) => nodes?.length === 1 && nodes[0] === node)
    .map(({ storage }) => storage)

  const [managed, affinities] = await Promise.all([proxmox.haResources(options), proxmox.haAffinities(options)])
  const failbacks = findDisabledFailbacks({ managed, ...affinities }, node)

  return { cluster, witnesses, votes, storages, replicationJobs, failbacks }
}

/**
 * Checks that a node is offline and that the cluster keeps its quorum when corosync no longer lists it.
 * @throws UserError with the reason otherwise
 */
export async function checkVotesWithout(
  proxmox: ProxmoxPort,
  node: string,
  options: Options,
): Promise<Pick<Removal, 'cluster' | 'witnesses' | 'votes'> & { onlineNodes: string[] }> {
  const { cluster, status, witnesses, onlineNodes } = await confirmOffline(proxmox, node, options)

  const voters = await proxmox.votes({ ...options, avoid: [node] })
  const remainingVoters = voters.filter(({ name }) => name !== node)
  const remainingVotes = sumVotes(remainingVoters)
  const onlineVotes = sumVotes(remainingVoters.filter(({ name }) => onlineNodes.includes(name)))

  // The QDevice is checked first, because with its vote these counts would be wrong.
  const qdevice = await readQdevice(status, proxmox, options)
  if (qdevice) throw new UserError('leave-qdevice', { node })

  const keepsMajority = onlineVotes * 2 > remainingVotes
  if (!keepsMajority)
    throw new UserError('leave-no-majority', { node, cluster, here: onlineVotes, all: remainingVotes })

  return { cluster, witnesses, votes: remainingVotes, onlineNodes }
}

/** A disconnected member reports all others offline, so two members must agree. */
async function confirmOffline(proxmox: ProxmoxPort, node: string, options: Options) {
  const first = await askMember(proxmox, node, { ...options, avoid: [node] })
  const second = await askMember(proxmox, node, { ...options, avoid: [node, first.witness] })

  const { cluster, status, witness, onlineNodes } = first
  if (second.witness === witness) throw new UserError('leave-one-witness', { node, by: witness, cluster })

  const witnesses: [string, string] = [witness, second.witness]
  return { cluster, status, witnesses, onlineNodes }
}

/** @throws UserError unless the member that answers has quorum and sees the node offline */
async function askMember(proxmox: ProxmoxPort, node: string, options: Options & { avoid: string[] }) {
  const status = await proxmox.clusterStatus(options)
  const { cluster, members } = status
  const witness = members.find(({ local }) => local)?.name ?? ''
  if (!cluster) throw new UserError('no-own-cluster', { node: witness })

  const allNodes = members.map(({ name }) => name)
  if (!allNodes.includes(node)) {
    throw new UserError('unknown-node', { given: node, cluster: cluster.name, nodes: allNodes.join(', ') })
  }

  const onlineNodes = listUpNodes(members)
  if (onlineNodes.includes(node)) throw new UserError('leave-online', { node, by: witness, cluster: cluster.name })
  if (!cluster.quorate) throw new UserError('no-quorum', { cluster: cluster.name })

  return { cluster: cluster.name, status, witness, onlineNodes }
}

/** @throws UserError if the node still has guests, is named by an HA rule or group, or belongs to Ceph */
async function refuseIfStillInUse(proxmox: ProxmoxPort, node: string, options: Options): Promise<void> {
  const [{ guests }, { rules = [], groups = [] }, cephNodes] = await Promise.all([
    proxmox.resources(options),
    proxmox.haAffinities(options),
    proxmox.cephNodes(options),
  ])

  const vmids = guests.filter((guest) => guest.node === node).map(({ vmid }) => vmid)
  if (vmids.length > 0) throw new UserError('leave-guests', { node, guests: vmids.join(', ') })
  await requireWholeLists(proxmox, ['guests'], options.signal)

  const namesNode = ({ nodes }: { nodes: { node: string }[] }) => nodes.some((ranked) => ranked.node === node)
  const ruleNames = rules.filter(namesNode).map(({ rule }) => rule)
  const groupNames = groups.filter(namesNode).map(({ group }) => group)
  const haNames = [...ruleNames, ...groupNames]
  const [first] = haNames
  if (first !== undefined) throw new UserError('leave-ha', { node, rules: haNames.join(', '), first })

  if (cephNodes.includes(node)) {
    // The advice to destroy its OSDs is safe only when other nodes have all copies.
    const ceph = await readCeph(proxmox, options)
    const mayLackCopies = ceph.state === 'running' ? judgeRedundancy(ceph.status) !== 'whole' : ceph.state !== 'absent'
    throw new UserError(mayLackCopies ? 'leave-ceph-copies' : 'leave-ceph', { node })
  }
}
