/**
 * Finds out which nodes respond and which guests are really running, even in a cluster that is failing.
 *
 * Proxmox's cluster-wide list, `/cluster/resources`, isn't enough. It keeps showing a failed node's guests as running
 * for a while, and can show a guest as running on its new node before HA has started it there. So we query each node
 * for its own guests, and use the task list to see which starts hang and which stops were requested.
 *
 * Without quorum, the nodes may be split into partitions that can't see each other, such as pve1 and pve2 on one side
 * and pve3 and pve4 on the other. We then find and query each partition separately. With quorum, we also query the
 * nodes that have left, because a node that is merely cut off keeps running its guests.
 */

import { isTestCopy } from '../../cluster/backups/test-copy.ts'
import { extractResources, type HaSnapshot, sidOf } from '../../cluster/guests/ha-state.ts'
import {
  type ConditionFacts,
  type GuestCondition,
  isWorking,
  judgeGuest,
  judgeTraffic,
  markBackups,
  markOpenStarts,
} from '../../core/evidence/guest-condition.ts'
import { withHiddenLists } from '../../core/evidence/hidden-lists.ts'
import { hasQuorum, listAbsentNodes, listUpNodes } from '../../core/evidence/node-liveness.ts'
import { hasSucceeded } from '../../core/evidence/task-exit.ts'
import { bestEffort, isTimeout, type Observed, observe, type Reason } from '../../core/observed.ts'
import { PveError } from '../../proxmox/errors/errors.ts'
import type { CallOptions } from '../../proxmox/http/call-options.ts'
import type { RequestOptions } from '../../proxmox/http/engine.ts'
import type { Wait } from '../../proxmox/http/time-limits.ts'
import type { ClusterStatus, Guest, HaEntry, Proxmox, Resources, Task } from '../../proxmox/port.ts'
import { type ClusterSignals, findVerdict } from '../watch/signals/signals.ts'
import { findDeletedGuests } from '../watch/stop-reasons.ts'
import type { ObservedGuest } from './affected.ts'
import type { NodeReach } from './incidents.ts'

/** The nodes and guests of a cluster at one moment, with or without quorum. */
export interface ClusterReading {
  isQuorate: boolean
  /** Whether there are responding nodes that can't see each other, which points to a network problem. */
  isSplit: boolean
  nodes: readonly NodeReach[]
  guests: readonly ObservedGuest[]
  /**
   * The guests, such as `vm:100`, that a recent task has deleted. Other missing guests may just be hidden from our
   * token.
   */
  deletedGuests?: readonly string[]
  /** Why `guests` may be incomplete, if we checked that. */
  hiddenGuests?: Reason | undefined
  /**
   * The nodes that are powered on but have lost contact with the others. If the rest of the cluster has quorum, `nodes`
   * lists them as not responding.
   */
  cutOffNodes?: readonly string[]
  /** The cluster members whose API the other nodes can't connect to. */
  nodesWithoutApi?: readonly string[]
  /** The cluster members whose guest list didn't arrive in time. */
  lateNodes?: readonly string[]
  /** The nodes that are offline or still booting. Callers fill this in from the watcher, which alone knows them. */
  awaitedBoots?: readonly string[] | undefined
  /** HA's state and rules, if they were requested and could be read. */
  ha?: HaSnapshot | undefined
}

export interface ReadingOptions {
  /**
   * Returns whether a guest, such as `vm:100`, is worth a request to its node. Other guests' states may stay unknown.
   */
  isWanted(guest: string): boolean
  /** Whether to also check that our token may see all guests. */
  checksVisibility?: boolean
  /** Whether to also read HA's state and rules, if a node is offline and the others have quorum. */
  readsHa?: boolean
  /** HA's status, if the caller has just read it. We then don't request it again. */
  haEntries?: HaEntry[] | undefined
  /**
   * The results of network probes and agent checks. If omitted, a guest counts as working once its process has started.
   */
  signals?: ClusterSignals | undefined
  /**
   * A resource list that the caller has already requested, with a client that checks for quorum. We reuse it if any
   * node has quorum.
   */
  listing?: ReturnType<Proxmox['resources']>
  /** Determines the timeout of each request. */
  wait: Wait
  signal: AbortSignal
}

/**
 * Reads the state of all nodes and guests. Sends each node at most two requests for its guests, one for VMs and one for
 * containers. Throws if no node responds.
 */
export async function readCluster(
  proxmox: Proxmox,
  { isWanted, checksVisibility, readsHa, haEntries, signals, listing, ...options }: ReadingOptions,
): Promise<ClusterReading> {
  // First find the partitions, and get the cluster-wide list from the one that has quorum or is the largest.
  const partitions = await findPartitions(proxmox, options)
  const mainPartition = partitions[0]!
  const resourceClient = checksVisibility ? withHiddenLists(proxmox, () => {}) : proxmox
  const isListedWithQuorum = hasQuorum(mainPartition) && proxmox.nodeReadWithoutQuorum?.(0) === undefined
  const mainOptions = routeToPartition(mainPartition, options)
  const needsHa = readsHa && hasQuorum(mainPartition) && listAbsentNodes(mainPartition.members).length > 0
  const [resources, haConfig] = await Promise.all([
    listing && isListedWithQuorum ? listing : resourceClient.resources(mainOptions),
    needsHa ? bestEffort(readHaConfig(proxmox, haEntries, mainOptions), 'what HA does is then unknown') : undefined,
  ])

  const listedGuests = resources.guests.filter(({ template }) => !template)
  const wantedGuests = listedGuests.filter((guest) => isWanted(sidOf(guest)))
  // Then query each node for its own guests. Without quorum, a node may not know that a guest has moved, so we look for
  // every guest on every node.
  const wantedOn = (node: string): Guest[] =>
    wantedGuests.filter((guest) => guest.node === node || !hasQuorum(mainPartition))
  const nodeRequests = partitions.flatMap((partition) =>
    listOnlineNodes(partition).map((node) =>
      readNodeGuests(proxmox, node, wantedOn(node), routeToPartition(partition, options)),
    ),
  )
  // Request the tasks no earlier than the guests, so that they include the start of every process that we see.
  const [taskList, cutOffLists, ...nodeLists] = await Promise.all([
    observe(proxmox.clusterTasks(mainOptions)),
    readCutOffNodes(proxmox, mainPartition, listedGuests, options),
    ...nodeRequests,
  ])
  // Finally, combine the nodes' rows with the cluster-wide list and the tasks.
  const rows = nodeLists.flatMap((list) => list.rows)
  const nodesWithoutApi = nodeLists.filter(({ lacksApi }) => lacksApi).map(({ node }) => node)
  const tasks = taskList.isKnown ? taskList.value : []
  const conditions = judgeRows(rows, listedGuests, taskList)
  const migrations = tasks.filter(({ type, endtime }) => type === 'qmigrate' && endtime === undefined)
  const migrating = new Set(migrations.map(({ id }) => Number(id)))

  const runningByVmid = new Map(rows.filter(({ status }) => status !== 'stopped').map((row) => [row.vmid, row]))
  const rowsByNodeAndVmid = new Map(rows.map((row) => [`${row.node} ${row.vmid}`, row]))
  const cutOffRows = new Map(cutOffLists.flatMap((list) => list.rows).map((row) => [`${row.node} ${row.vmid}`, row]))
  const reachable = new Set(partitions.flatMap(listOnlineNodes))
  const stops = findRequestedStops(tasks)
  const replacements = findLastSuccesses(tasks.filter(({ type }) => /^(qm|vz)(destroy|create)$/.test(type)))

  const toObservedGuest = (guest: Guest): ObservedGuest => {
    // Prefer the node on which the guest has a process over the node on which it is listed.
    const row = runningByVmid.get(guest.vmid) ?? rowsByNodeAndVmid.get(`${guest.node} ${guest.vmid}`)
    const { node } = row ?? guest
    const processCondition = (row && conditions.get(row)) ?? 'unknown'
    const signal = processCondition === 'works' ? findVerdict(signals, sidOf(guest), row?.uptime)?.signal : undefined
    const condition = signal ?? processCondition
    const cutOffRow = cutOffRows.get(`${node} ${guest.vmid}`)
    return {
      guest: sidOf(guest),
      name: (row ?? cutOffRow)?.name || guest.name,
      node,
      haState: guest.haState,
      condition,
      signal,
      // Only a failing probe (`silent`) makes a guest count as down, because the guest agent can stop on its own.
      running: undecidedConditions.has(processCondition)
        ? undefined
        : processCondition === 'works' && condition !== 'silent',
      isTestCopy: isTestCopy(guest),
      isMigrating: migrating.has(guest.vmid),
      uptime: row?.uptime,
      listedStatus: guest.status,
      isUnreachable: !reachable.has(node),
      cutOff: cutOffRow && { state: isWorking(cutOffRow) ? 'running' : 'stopped', uptime: cutOffRow.uptime },
      stopRequestedAt: stops.get(guest.vmid),
      replacedAt: replacements.get(guest.vmid),
    }
  }

  const names = mainPartition.members.map(({ name }) => name).sort()
  return {
    isQuorate: hasQuorum(mainPartition),
    isSplit: partitions.length > 1,
    nodes: names.map((name) => ({ name, answers: reachable.has(name) })),
    guests: listedGuests.map(toObservedGuest),
    nodesWithoutApi,
    cutOffNodes: partitions.length > 1 ? [...reachable].sort() : cutOffLists.map(({ node }) => node),
    lateNodes: nodeLists.filter(({ isLate }) => isLate).map(({ node }) => node),
    deletedGuests: findDeletedGuests(tasks),
    hiddenGuests: resources.hidden?.find(({ list }) => list === 'guests')?.reason,
    ha: haConfig && { ...resources, ...haConfig },
  }
}

/**
 * Reads HA's status list and rules. We skip the manager's own status, because it is large, an alert is waiting, and the
 * status list has everything that the prediction needs.
 */
async function readHaConfig(
  proxmox: Proxmox,
  knownEntries: HaEntry[] | undefined,
  options: CallOptions,
): Promise<Omit<HaSnapshot, keyof Resources>> {
  const [entries, affinities] = await Promise.all([
    knownEntries ?? proxmox.haStatus(options),
    proxmox.haAffinities(options),
  ])
  return { entries, managed: extractResources(entries), ...affinities }
}

/** The conditions in which we can't say whether a guest is working. */
const undecidedConditions: ReadonlySet<GuestCondition> = new Set(['unknown', 'starting', 'busy', 'in-backup'])

/** How much the uptimes in the cluster's and a node's list can differ, since they are rounded at different moments. */
const uptimeToleranceSeconds = 2

/**
 * Determines the condition of each guest that a node reported. A node lists every VM with a process as `running`, while
 * QEMU's own status and the traffic counters are only in the cluster-wide list. So we use that list's entry whenever it
 * describes the same process.
 */
function judgeRows(
  rows: readonly NodeGuest[],
  listed: readonly Guest[],
  tasks: Observed<readonly Task[]>,
): Map<NodeGuest, GuestCondition> {
  const listedByVmid = new Map(listed.map((guest) => [guest.vmid, guest]))
  const facts = rows.map((row): NodeGuest & ConditionFacts & Pick<Guest, 'counters'> => {
    const guest = listedByVmid.get(row.vmid)
    return guest && isWorking(row) && isSameProcess(guest, row)
      ? guest
      : { ...row, wasStopped: guest?.status === 'stopped' }
  })

  const knownTasks = tasks.isKnown ? tasks.value : []
  const conditions = markOpenStarts(markBackups(facts, knownTasks), knownTasks).map((guest): GuestCondition => {
    // Without the tasks, we can't tell whether a guest that shows no traffic is stuck in its start.
    const mayHangInStart = !tasks.isKnown && isWorking(guest) && judgeTraffic(guest) !== 'some'
    return mayHangInStart ? 'unknown' : judgeGuest(guest)
  })
  return new Map(rows.map((row, index) => [row, conditions[index]!]))
}

/**
 * Returns whether both entries describe the same process. The cluster's may be an earlier one, with a longer uptime.
 */
function isSameProcess(listed: Guest, row: NodeGuest): boolean {
  const hasProcess = listed.status !== 'stopped' && listed.status !== 'unknown'
  return hasProcess && listed.node === row.node && listed.uptime <= row.uptime + uptimeToleranceSeconds
}

const listOnlineNodes = ({ members }: ClusterStatus): string[] => listUpNodes(members)

/** Returns options that send a request to the node from which we got this partition's status. */
function routeToPartition({ members }: ClusterStatus, options: CallOptions): CallOptions {
  const local = members.find((member) => member.local)
  return local ? { ...options, prefer: local.name } : options
}

/**
 * Returns the status of the nodes that have quorum. If none has, returns the status of each group of nodes that can see
 * each other, largest first. We find the groups by repeatedly querying a node that we haven't seen yet.
 */
async function findPartitions(proxmox: Proxmox, options: CallOptions): Promise<ClusterStatus[]> {
  const partitions = [await proxmox.clusterStatus(options)]
  while (!partitions.some(hasQuorum)) {
    const avoid = partitions.flatMap(listOnlineNodes)
    const next = await bestEffort(proxmox.clusterStatus({ ...options, avoid }), 'the other nodes count as unreachable')
    const isNew = next?.cluster !== undefined && listOnlineNodes(next).some((node) => !avoid.includes(node))
    if (!isNew) return partitions.sort((a, b) => listOnlineNodes(b).length - listOnlineNodes(a).length)
    partitions.push(next)
  }
  return partitions.filter(hasQuorum)
}

/** Reads the guests of the nodes that have left a cluster with quorum, but that still respond to us directly. */
async function readCutOffNodes(
  proxmox: Proxmox,
  status: ClusterStatus,
  guests: readonly Guest[],
  options: CallOptions,
): Promise<{ node: string; rows: NodeGuest[] }[]> {
  const absentNodes = listAbsentNodes(status.members).sort()
  if (!hasQuorum(status) || absentNodes.length === 0) return []

  const lists = (await proxmox.cutOffNodes(absentNodes, options)).map((node) => {
    const request: RequestOptions = { ...options, onlyNode: node }
    const hosted = guests.filter((guest) => guest.node === node)
    return readNodeGuests(proxmox, node, hosted, request)
  })
  return Promise.all(lists)
}

type NodeGuest = Pick<Guest, 'vmid' | 'node' | 'name' | 'status' | 'uptime'> & Pick<ConditionFacts, 'lock'>

/** The HTTP status that pveproxy returns when it can't connect to the node that a request is for. */
const connectionFailedStatus = 595

/** Queries a node for its guests, leaving out those whose status is unknown. Doesn't throw if a request fails. */
async function readNodeGuests(
  proxmox: Proxmox,
  node: string,
  wanted: readonly Guest[],
  options: CallOptions,
): Promise<{ node: string; rows: NodeGuest[]; lacksApi: boolean; isLate: boolean }> {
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

/** Returns whether a guest's stop task began while its node was stopping all guests, as it does when shutting down. */
export const isByNodeShutdown = (stop: Task, tasks: readonly Task[]): boolean =>
  tasks.some(
    ({ type, node, starttime, endtime = stop.starttime }) =>
      type === 'stopall' && node === stop.node && starttime <= stop.starttime && stop.starttime <= endtime,
  )

/** Returns when a user stopped each guest that hasn't been started since, in milliseconds by VMID. */
function findRequestedStops(tasks: readonly Task[]): Map<number, number> {
  const stops = findLastSuccesses(
    tasks.filter((task) => /^(qm|vz)(stop|shutdown)$/.test(task.type) && !isByNodeShutdown(task, tasks)),
  )
  const starts = findLastSuccesses(tasks.filter(({ type }) => /^(qm|vz)start$/.test(type)))
  return new Map([...stops].filter(([vmid, stoppedAt]) => stoppedAt > (starts.get(vmid) ?? 0)))
}

/** Returns when the last successful one of these tasks ended for each guest, in milliseconds by VMID. */
function findLastSuccesses(tasks: readonly Task[]): Map<number, number> {
  const ends = new Map<number, number>()
  for (const { id, exit, endtime = 0 } of tasks) {
    if (hasSucceeded({ exit })) ends.set(Number(id), Math.max(ends.get(Number(id)) ?? 0, endtime * 1000))
  }
  return ends
}
