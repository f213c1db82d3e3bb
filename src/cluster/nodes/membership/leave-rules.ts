/**
 * Checks whether a node can be permanently removed from its cluster, as in `cluster remove pve3`. Nothing is changed
 * here. The requirements, in the order in which we check them:
 *
 * 1. Two members must report the node as offline.
 * 2. The cluster must not have a QDevice (an external tie-breaking vote).
 * 3. The remaining nodes must keep quorum.
 * 4. Nothing may still depend on the node: guests, HA rules, Ceph, or replication jobs that the user hasn't agreed to
 *    delete.
 */

import { UserError } from '../../../core/errors.ts'
import { requireWholeLists } from '../../../core/evidence/hidden-lists.ts'
import { listUpNodes } from '../../../core/evidence/node-liveness.ts'
import type { ProxmoxPort } from '../../../core/ports.ts'
import { readCeph } from '../../ceph/read.ts'
import { judgeRedundancy } from '../../ceph/redundancy.ts'
import { formatRankedNodes } from '../../ha/affinity.ts'
import { sumVotes } from '../../hosts/quorum.ts'
import { readQdevice } from '../../hosts/voters.ts'
import { type FailbackPlace, findDisabledFailbacks } from '../maintenance/failback.ts'

/** What we found out about a node that can be removed. */
export interface Removal {
  cluster: string
  /** The two members that reported the node as offline. */
  witnesses: [string, string]
  /** The total votes of the remaining nodes, including offline ones. */
  votes: number
  /** The storages that are restricted to this node. They remain in the configuration after the removal. */
  storages: string[]
  /** The IDs of the replication jobs that target the node. */
  replicationJobs: string[]
  /** Where HA failback is still disabled because of an earlier `node drain` of this node. */
  failbacks: FailbackPlace[]
}

type Options = { signal?: AbortSignal }

/**
 * Runs all checks, and returns the details that are needed to remove the node.
 * @throws UserError with the reason if the node can't be removed.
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
 * Checks that the node is offline, and that the cluster keeps quorum once corosync no longer lists it.
 * @throws UserError with the reason if not.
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

  // Check for a QDevice first, because the counts above don't include its vote.
  const qdevice = await readQdevice(status, proxmox, options)
  if (qdevice) throw new UserError('leave-qdevice', { node })

  const keepsMajority = onlineVotes * 2 > remainingVotes
  if (!keepsMajority)
    throw new UserError('leave-no-majority', { node, cluster, here: onlineVotes, all: remainingVotes })

  return { cluster, witnesses, votes: remainingVotes, onlineNodes }
}

/**
 * Has two different members confirm that the node is offline, since a disconnected member sees all others as offline.
 */
async function confirmOffline(proxmox: ProxmoxPort, node: string, options: Options) {
  const first = await askMember(proxmox, node, { ...options, avoid: [node] })
  const second = await askMember(proxmox, node, { ...options, avoid: [node, first.witness] })

  const { cluster, status, witness, onlineNodes } = first
  // `avoid` is only a preference, so the same member may have responded twice.
  if (second.witness === witness) throw new UserError('leave-one-witness', { node, by: witness, cluster })

  const witnesses: [string, string] = [witness, second.witness]
  return { cluster, status, witnesses, onlineNodes }
}

/** Gets one member's view of the cluster. Throws unless that member has quorum and sees the node as offline. */
async function askMember(proxmox: ProxmoxPort, node: string, options: Options & { avoid: string[] }) {
  const status = await proxmox.clusterStatus(options)
  const { cluster, members } = status
  // `local` marks the member that handled the request.
  const witness = members.find(({ local }) => local)?.name ?? ''
  if (!cluster) throw new UserError('no-own-cluster', { node: witness })

  const allNodes = members.map(({ name }) => name)
  if (!allNodes.includes(node)) {
    throw new UserError('unknown-node', { given: node, cluster: cluster.name, nodes: allNodes.join(', ') })
  }

  const onlineNodes = listUpNodes(members)
  if (onlineNodes.includes(node)) {
    const values = { node, by: witness, cluster: cluster.name }
    // Guests have to leave first, because they can no longer migrate once their node is off.
    const { guests } = await proxmox.resources(options)
    const hasGuests = guests.some((guest) => guest.node === node && !guest.template)
    const needsDrain = hasGuests && onlineNodes.length > 1
    throw new UserError(needsDrain ? 'leave-online-guests' : 'leave-online', values)
  }
  if (!cluster.quorate) throw new UserError('no-quorum', { cluster: cluster.name })

  return { cluster: cluster.name, status, witness, onlineNodes }
}

/** Throws if an HA rule or group lists the node, and suggests the first of them without that node. */
function refuseIfInHaGroup(
  node: string,
  { rules = [], groups = [] }: Awaited<ReturnType<ProxmoxPort['haAffinities']>>,
): void {
  // `ha group set` only changes the nodes of an enabled rule that prefers them, and that Quorum fully understands.
  const lists = [
    ...rules.map(({ rule, nodes, affinity, disabled, unknownKeys }) => {
      return { name: rule, nodes, isEditable: affinity !== 'negative' && !disabled && unknownKeys.length === 0 }
    }),
    ...groups.map(({ group, nodes }) => ({ name: group, nodes, isEditable: true })),
  ].filter(({ nodes }) => nodes.some((ranked) => ranked.node === node))
  const [first] = lists
  if (!first) return

  const others = formatRankedNodes(first.nodes.filter((ranked) => ranked.node !== node))
  const values = { node, rules: lists.map(({ name }) => name).join(', '), first: first.name, others }
  if (others === '') throw new UserError('leave-ha-alone', values)
  throw new UserError(first.isEditable ? 'leave-ha' : 'leave-ha-in-shell', values)
}

/** Throws if the node still has guests, appears in an HA rule or group, or is part of Ceph. */
async function refuseIfStillInUse(proxmox: ProxmoxPort, node: string, options: Options): Promise<void> {
  const [{ guests }, affinities, cephNodes] = await Promise.all([
    proxmox.resources(options),
    proxmox.haAffinities(options),
    proxmox.cephNodes(options),
  ])

  const vmids = guests.filter((guest) => guest.node === node).map(({ vmid }) => vmid)
  if (vmids.length > 0) throw new UserError('leave-guests', { node, guests: vmids.join(', ') })
  // Finding no guests only proves something if our API token is allowed to see all of them.
  await requireWholeLists(proxmox, ['guests'], options.signal)

  refuseIfInHaGroup(node, affinities)

  if (cephNodes.includes(node)) {
    // Only advise destroying the node's OSDs if the other nodes hold a complete set of copies.
    const ceph = await readCeph(proxmox, options)
    const mayLackCopies = ceph.state === 'running' ? judgeRedundancy(ceph.status) !== 'whole' : ceph.state !== 'absent'
    throw new UserError(mayLackCopies ? 'leave-ceph-copies' : 'leave-ceph', { node })
  }
}
