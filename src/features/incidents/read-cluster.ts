/**
 * Finds out which nodes respond and which guests are really running, even in a cluster that is failing.
 *
 * Proxmox's cluster-wide list, `/cluster/resources`, isn't enough. It keeps showing a failed node's guests as running
 * for a while, and can show a guest as running on its new node before HA has started it there. So we query each node
 * for its own guests, and use the task list to see which starts hang and which stops were requested.
 *
 * `read-partitions.ts` finds and queries the nodes. This file combines what they report with the cluster-wide list.
 */

import { extractResources, type HaSnapshot, sidOf } from '../../cluster/guests/ha-state.ts'
import { isTestCopy } from '../../cluster/guests/test-copy.ts'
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
import { hasQuorum, listAbsentNodes } from '../../core/evidence/node-liveness.ts'
import { hasSucceeded } from '../../core/evidence/task-exit.ts'
import { bestEffort, type Observed, type Reason } from '../../core/observed.ts'
import type { CallOptions } from '../../proxmox/http/call-options.ts'
import type { Wait } from '../../proxmox/http/time-limits.ts'
import type { ClusterStatus, Guest, HaEntry, Proxmox, Resources, Task } from '../../proxmox/port.ts'
import { type ClusterSignals, findVerdict } from '../watch/signals/signals.ts'
import { findDeletedGuests } from '../watch/stop-reasons.ts'
import type { ObservedGuest } from './affected.ts'
import type { NodeReach } from './incidents.ts'
import {
  findPartitions,
  listPartitionNodes,
  type NodeGuest,
  type NodeReports,
  readNodeReports,
  routeToPartition,
} from './read-partitions.ts'

/** The nodes and guests of a cluster at one moment, with or without quorum. */
export interface NodesAndGuests {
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
  checksVisibility?: boolean | undefined
  /** Whether to also read HA's state and rules, if a node is offline and the others have quorum. */
  readsHa?: boolean | undefined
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
  listing?: ReturnType<Proxmox['resources']> | undefined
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
): Promise<NodesAndGuests> {
  // A partition is a group of nodes that can see each other. There is only one unless the network is split.
  const partitions = await findPartitions(proxmox, options)
  const mainPartition = partitions[0]!
  const listOptions = { checksVisibility, readsHa, haEntries, listing }
  const { resources, ha } = await readClusterWideLists(proxmox, mainPartition, listOptions, options)

  // Ask each node for its own guests, and index their answers (rows) and the tasks by guest.
  const listedGuests = resources.guests.filter(({ template }) => !template)
  const wantedGuests = listedGuests.filter((guest) => isWanted(sidOf(guest)))
  const reports = await readNodeReports(proxmox, partitions, { listedGuests, wantedGuests }, options)

  const { nodeLists, cutOffLists, taskList } = reports
  const tasks = taskList.isKnown ? taskList.value : []
  const reachable = new Set(partitions.flatMap(listPartitionNodes))
  const evidence = { ...indexRows(reports, listedGuests), ...indexTasks(tasks), reachable, signals }

  const names = mainPartition.members.map(({ name }) => name).sort()
  const isSplit = partitions.length > 1
  return {
    isQuorate: hasQuorum(mainPartition),
    isSplit,
    nodes: names.map((name) => ({ name, answers: reachable.has(name) })),
    guests: listedGuests.map((guest) => toObservedGuest(guest, evidence)),
    nodesWithoutApi: nodeLists.filter(({ lacksApi }) => lacksApi).map(({ node }) => node),
    cutOffNodes: isSplit ? [...reachable].sort() : cutOffLists.map(({ node }) => node),
    lateNodes: nodeLists.filter(({ isLate }) => isLate).map(({ node }) => node),
    deletedGuests: findDeletedGuests(tasks),
    hiddenGuests: resources.hidden?.find(({ list }) => list === 'guests')?.reason,
    ha,
  }
}

/** Gets the resource list, and HA's state if it is needed, from the partition that has quorum or is the largest. */
async function readClusterWideLists(
  proxmox: Proxmox,
  mainPartition: ClusterStatus,
  listOptions: Pick<ReadingOptions, 'checksVisibility' | 'readsHa' | 'haEntries' | 'listing'>,
  options: CallOptions,
): Promise<{ resources: Resources; ha: HaSnapshot | undefined }> {
  const { checksVisibility, readsHa, haEntries, listing } = listOptions
  const resourceClient = checksVisibility ? withHiddenLists(proxmox, () => {}) : proxmox
  // The caller's `listing` is only reusable if it came from a node with quorum. The `0` means at any time so far.
  const isListedWithQuorum = hasQuorum(mainPartition) && proxmox.nodeReadWithoutQuorum?.(0) === undefined
  const needsHa = readsHa && hasQuorum(mainPartition) && listAbsentNodes(mainPartition.members).length > 0

  const mainOptions = routeToPartition(mainPartition, options)
  const [resources, haConfig] = await Promise.all([
    listing && isListedWithQuorum ? listing : resourceClient.resources(mainOptions),
    needsHa ? bestEffort(readHaConfig(proxmox, haEntries, mainOptions), 'what HA does is then unknown') : undefined,
  ])
  return { resources, ha: haConfig && { ...resources, ...haConfig } }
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

/** The rows of the nodes' own guest lists. */
interface RowIndex {
  /** The rows of the guests that have a process. */
  runningByVmid: Map<number, NodeGuest>
  rowsByPlace: Map<string, NodeGuest>
  cutOffRowsByPlace: Map<string, NodeGuest>
  conditions: Map<NodeGuest, GuestCondition>
}

/** Returns the key of a guest on a certain node. */
const placeKey = ({ node, vmid }: Pick<Guest, 'node' | 'vmid'>): string => `${node} ${vmid}`

function indexRows({ nodeLists, cutOffLists, taskList }: NodeReports, listedGuests: readonly Guest[]): RowIndex {
  const rows = nodeLists.flatMap((list) => list.rows)
  const cutOffRows = cutOffLists.flatMap((list) => list.rows)
  return {
    runningByVmid: new Map(rows.filter(({ status }) => status !== 'stopped').map((row) => [row.vmid, row])),
    rowsByPlace: new Map(rows.map((row) => [placeKey(row), row])),
    cutOffRowsByPlace: new Map(cutOffRows.map((row) => [placeKey(row), row])),
    conditions: judgeRows(rows, listedGuests, taskList),
  }
}

/** What the recent tasks show, by VMID. The times are in milliseconds. */
interface TaskIndex {
  migrating: Set<number>
  stopTimes: Map<number, number>
  /** When a guest with the VMID was last deleted or created. */
  replacementTimes: Map<number, number>
}

function indexTasks(tasks: readonly Task[]): TaskIndex {
  const migrations = tasks.filter(({ type, endtime }) => type === 'qmigrate' && endtime === undefined)
  return {
    migrating: new Set(migrations.map(({ id }) => Number(id))),
    stopTimes: findRequestedStops(tasks),
    replacementTimes: findLastSuccesses(tasks.filter(({ type }) => /^(qm|vz)(destroy|create)$/.test(type))),
  }
}

/** Everything that we know about the guests apart from the cluster-wide list. */
interface GuestEvidence extends RowIndex, TaskIndex {
  /** The nodes that are online in any partition. */
  reachable: ReadonlySet<string>
  signals: ClusterSignals | undefined
}

/** Combines a guest from the cluster-wide list with its node's row and its tasks. */
function toObservedGuest(guest: Guest, evidence: GuestEvidence): ObservedGuest {
  const { vmid } = guest
  // Prefer the node on which the guest has a process over the node on which it is listed.
  const row = evidence.runningByVmid.get(vmid) ?? evidence.rowsByPlace.get(placeKey(guest))
  const { node } = row ?? guest
  const cutOffRow = evidence.cutOffRowsByPlace.get(placeKey({ node, vmid }))

  const processCondition = (row && evidence.conditions.get(row)) ?? 'unknown'
  const processWorks = processCondition === 'works'
  const signal = processWorks ? findVerdict(evidence.signals, sidOf(guest), row?.uptime)?.signal : undefined
  // Only a failing probe (`silent`) makes a guest count as down, because the guest agent can stop on its own.
  const isRunning = processWorks && signal !== 'silent'

  return {
    guest: sidOf(guest),
    name: (row ?? cutOffRow)?.name || guest.name,
    node,
    haState: guest.haState,
    condition: signal ?? processCondition,
    signal,
    running: undecidedConditions.has(processCondition) ? undefined : isRunning,
    isTestCopy: isTestCopy(guest),
    isMigrating: evidence.migrating.has(vmid),
    uptime: row?.uptime,
    listedStatus: guest.status,
    isUnreachable: !evidence.reachable.has(node),
    cutOff: cutOffRow && { state: isWorking(cutOffRow) ? 'running' : 'stopped', uptime: cutOffRow.uptime },
    stopRequestedAt: evidence.stopTimes.get(vmid),
    replacedAt: evidence.replacementTimes.get(vmid),
  }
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
