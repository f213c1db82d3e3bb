/**
 * Finds the nodes that respond and queries each for its own guests, on behalf of `readCluster`.
 *
 * Without quorum, the nodes may be split into partitions that can't see each other, such as pve1 and pve2 on one side
 * and pve3 and pve4 on the other. We then find and query each partition separately. With quorum, we also query the
 * nodes that have left, because a node that is merely cut off keeps running its guests.
 */

import type { ConditionFacts } from '../../core/evidence/guest-condition.ts'
import { hasQuorum, listAbsentNodes, listUpNodes } from '../../core/evidence/node-liveness.ts'
import { bestEffort, isTimeout, type Observed, observe } from '../../core/observed.ts'
import { PveError } from '../../proxmox/errors/errors.ts'
import type { CallOptions } from '../../proxmox/http/call-options.ts'
import type { RequestOptions } from '../../proxmox/http/engine.ts'
import type { ClusterStatus, Guest, Proxmox, Task } from '../../proxmox/port.ts'

export type NodeGuest = Pick<Guest, 'vmid' | 'node' | 'name' | 'status' | 'uptime'> & Pick<ConditionFacts, 'lock'>

/** What one node reports about its guests. */
interface NodeList {
  node: string
  rows: NodeGuest[]
  /** Whether the other nodes can't connect to its API. */
  lacksApi: boolean
  /** Whether a request to it timed out. */
  isLate: boolean
}

export interface NodeReports {
  /** The lists of the nodes that are online in a partition. */
  nodeLists: NodeList[]
  /** The lists of the nodes that have left a cluster with quorum, but still respond. */
  cutOffLists: NodeList[]
  taskList: Observed<readonly Task[]>
}

/** Returns the nodes that are online as seen from this partition. */
export const listPartitionNodes = ({ members }: ClusterStatus): string[] => listUpNodes(members)

/** Returns options that send a request to the node from which we got this partition's status. */
export function routeToPartition({ members }: ClusterStatus, options: CallOptions): CallOptions {
  const local = members.find((member) => member.local)
  return local ? { ...options, prefer: local.name } : options
}

/**
 * Returns the status of the nodes that have quorum. If none has, returns the status of each group of nodes that can see
 * each other, largest first. We find the groups by repeatedly querying a node that we haven't seen yet.
 */
export async function findPartitions(proxmox: Proxmox, options: CallOptions): Promise<ClusterStatus[]> {
  const partitions = [await proxmox.clusterStatus(options)]
  while (!partitions.some(hasQuorum)) {
    const avoid = partitions.flatMap(listPartitionNodes)
    const next = await bestEffort(proxmox.clusterStatus({ ...options, avoid }), 'the other nodes count as unreachable')
    const isNew = next?.cluster !== undefined && listPartitionNodes(next).some((node) => !avoid.includes(node))
    if (!isNew) return partitions.sort((a, b) => listPartitionNodes(b).length - listPartitionNodes(a).length)
    partitions.push(next)
  }
  return partitions.filter(hasQuorum)
}

/**
 * Queries each node for its own guests, and reads the cluster's tasks.
 *
 * @param partitions The result of `findPartitions`.
 */
export async function readNodeReports(
  proxmox: Proxmox,
  partitions: readonly ClusterStatus[],
  { listedGuests, wantedGuests }: { listedGuests: readonly Guest[]; wantedGuests: readonly Guest[] },
  options: CallOptions,
): Promise<NodeReports> {
  const mainPartition = partitions[0]!
  const nodeRequests: Promise<NodeList>[] = []
  for (const partition of partitions) {
    for (const node of listPartitionNodes(partition)) {
      // Without quorum, a node may not know that a guest has moved, so we look for every guest on every node.
      const wanted = hasQuorum(mainPartition) ? wantedGuests.filter((guest) => guest.node === node) : wantedGuests
      nodeRequests.push(readNodeGuests(proxmox, node, wanted, routeToPartition(partition, options)))
    }
  }

  // Request the tasks no earlier than the guests, so that they include the start of every process that we see.
  const [taskList, cutOffLists, ...nodeLists] = await Promise.all([
    observe(proxmox.clusterTasks(routeToPartition(mainPartition, options))),
    readCutOffNodes(proxmox, mainPartition, listedGuests, options),
    ...nodeRequests,
  ])
  return { nodeLists, cutOffLists, taskList }
}

/** Reads the guests of the nodes that have left a cluster with quorum, but that still respond to us directly. */
async function readCutOffNodes(
  proxmox: Proxmox,
  status: ClusterStatus,
  guests: readonly Guest[],
  options: CallOptions,
): Promise<NodeList[]> {
  const absentNodes = listAbsentNodes(status.members).sort()
  if (!hasQuorum(status) || absentNodes.length === 0) return []

  const lists = (await proxmox.cutOffNodes(absentNodes, options)).map((node) => {
    const request: RequestOptions = { ...options, onlyNode: node }
    const hosted = guests.filter((guest) => guest.node === node)
    return readNodeGuests(proxmox, node, hosted, request)
  })
  return Promise.all(lists)
}

/** The HTTP status that pveproxy returns when it can't connect to the node that a request is for. */
const connectionFailedStatus = 595

/** Queries a node for its guests, leaving out those whose status is unknown. Doesn't throw if a request fails. */
async function readNodeGuests(
  proxmox: Proxmox,
  node: string,
  wanted: readonly Guest[],
  options: CallOptions,
): Promise<NodeList> {
  let lacksApi = false
  let isLate = false
  const kinds = new Set(wanted.map(({ kind }) => kind))
  const readList = async (kind: Guest['kind']): Promise<Omit<NodeGuest, 'node'>[]> => {
    try {
      return await proxmox.nodeGuests(node, kind, options)
    } catch (error) {
      isLate ||= isTimeout(error)
      lacksApi ||= error instanceof PveError && error.status === connectionFailedStatus

      // If a gateway doesn't pass this call through, fall back to the cluster-wide list. Otherwise no incident would
      // ever end.
      const isUnsupported = error instanceof PveError && [404, 501].includes(error.status)
      return isUnsupported ? wanted.filter((guest) => guest.node === node && guest.kind === kind) : []
    }
  }

  const lists = await Promise.all([...kinds].map(readList))
  const rows = lists.flat().filter(({ status }) => status !== 'unknown')
  return { node, rows: rows.map((row) => ({ ...row, node })), lacksApi, isLate }
}
