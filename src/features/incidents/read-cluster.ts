/**
 * Finds out which nodes answer and which guests really run, also in a cluster that is failing.
 *
 * Proxmox's cluster-wide list, `/cluster/resources`, goes on showing the guests of a failed node as running for a
 * while, and can show one as running on its new node before high availability (HA) has started it there. So each node
 * is asked for its own guests, and the task list adds which starts hang and which stops were requested.
 *
 * Without quorum (a majority of votes), the nodes may be split into partitions that do not see each other, such as pve1
 * and pve2 on one side and pve3 and pve4 on the other. Each partition is then found and asked separately.
 * With quorum, the nodes that have left are asked too, since one that is only cut off goes on running its guests.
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
  /** Nodes answer that do not see each other, so the network between them is at fault. */
  isSplit: boolean
  nodes: readonly NodeReach[]
  guests: readonly ObservedGuest[]
  /** The guests (`vm:100`) that a recent task has deleted. Any other that is missing may be hidden from the token. */
  deletedGuests?: readonly string[]
  /** Why `guests` may lack some, if that was checked. */
  hiddenGuests?: Reason | undefined
  /** The nodes that are on, and have lost the others. Beside a cluster with quorum, they do not count as answering. */
  cutOffNodes?: readonly string[]
  /** The members to whose API the other nodes cannot connect. */
  nodesWithoutApi?: readonly string[]
  /** The members whose list of guests did not arrive in time. */
  lateNodes?: readonly string[]
  /** The nodes that are away or still booting. Only the watcher knows them. */
  awaitedBoots?: readonly string[] | undefined
  /** HA's state and rules, if they were asked for and could be read. */
  ha?: HaSnapshot | undefined
}

export interface ReadingOptions {
  /** Whether the state of a guest (`vm:100`) is worth a request to its node. That of the others stays unknown. */
  isWanted(guest: string): boolean
  /** Also asks whether the token may see all guests. */
  checksVisibility?: boolean
  /** Also reads HA's state and rules, if a node is offline and the others have quorum. */
  readsHa?: boolean
  /** HA's status, if the caller has just read it. It is then not requested again. */
  haEntries?: HaEntry[] | undefined
  /** Whether guests answer. Without it, a guest works once its process has started. */
  signals?: ClusterSignals | undefined
  /** The list that the caller has requested with a client that checks the quorum. It is used if any node has quorum. */
  listing?: ReturnType<Proxmox['resources']>
  /** For each request. */
  wait: Wait
  signal: AbortSignal
}

/** Sends at most two requests for guests to each node. Throws if no node answers. */
export async function readCluster(
  proxmox: Proxmox,
  { isWanted, checksVisibility, readsHa, haEntries, signals, listing, ...options }: ReadingOptions,
): Promise<ClusterReading> {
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

  const listed = resources.guests.filter(({ template }) => !template)
  const wanted = listed.filter((guest) => isWanted(sidOf(guest)))
  // A node without quorum may not know that a guest has moved, so every node is asked for all guests then.
  const wantedOn = (node: string): Guest[] => wanted.filter((guest) => guest.node === node || !hasQuorum(mainPartition))
  const nodeRequests = partitions.flatMap((partition) =>
    listOnlineNodes(partition).map((node) =>
      readNodeGuests(proxmox, node, wantedOn(node), routeToPartition(partition, options)),
    ),
  )
  // The tasks are read no earlier than the processes, so that they include the start of each.
  const [taskList, cutOffLists, ...lists] = await Promise.all([
    observe(proxmox.clusterTasks(mainOptions)),
    readCutOffNodes(proxmox, mainPartition, listed, options),
    ...nodeRequests,
  ])
  const rows = lists.flatMap((list) => list.rows)
  const nodesWithoutApi = lists.filter(({ lacksApi }) => lacksApi).map(({ node }) => node)
  const tasks = taskList.isKnown ? taskList.value : []
  const conditions = judgeRows(rows, listed, taskList)
  const migrations = tasks.filter(({ type, endtime }) => type === 'qmigrate' && endtime === undefined)
  const migrating = new Set(migrations.map(({ id }) => Number(id)))

  const runningByVmid = new Map(rows.filter(({ status }) => status !== 'stopped').map((row) => [row.vmid, row]))
  const rowsByNodeAndVmid = new Map(rows.map((row) => [`${row.node} ${row.vmid}`, row]))
  const cutOffRows = new Map(cutOffLists.flatMap((list) => list.rows).map((row) => [`${row.node} ${row.vmid}`, row]))
  const reachable = new Set(partitions.flatMap(listOnlineNodes))
  const stops = findRequestedStops(tasks)
  const replacements = findLastSuccesses(tasks.filter(({ type }) => /^(qm|vz)(destroy|create)$/.test(type)))

  const toObservedGuest = (guest: Guest): ObservedGuest => {
    const row = runningByVmid.get(guest.vmid) ?? rowsByNodeAndVmid.get(`${guest.node} ${guest.vmid}`)
    const { node } = row ?? guest
    const ofProcess = (row && conditions.get(row)) ?? 'unknown'
    const signal = ofProcess === 'works' ? findVerdict(signals, sidOf(guest), row?.uptime)?.signal : undefined
    const condition = signal ?? ofProcess
    const cutOffRow = cutOffRows.get(`${node} ${guest.vmid}`)
    return {
      guest: sidOf(guest),
      name: (row ?? cutOffRow)?.name || guest.name,
      node,
      haState: guest.haState,
      condition,
      signal,
      // An agent can stop on its own, so only a probe shows that a guest is down.
      running: undecidedConditions.has(ofProcess) ? undefined : ofProcess === 'works' && condition !== 'silent',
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
    guests: listed.map(toObservedGuest),
    nodesWithoutApi,
    cutOffNodes: partitions.length > 1 ? [...reachable].sort() : cutOffLists.map(({ node }) => node),
    lateNodes: lists.filter(({ isLate }) => isLate).map(({ node }) => node),
    deletedGuests: findDeletedGuests(tasks),
    hiddenGuests: resources.hidden?.find(({ list }) => list === 'guests')?.reason,
    ha: haConfig && { ...resources, ...haConfig },
  }
}

/**
 * Reads HA's status list and its rules. The manager's own status is not requested, because it is large and an alert is
 * waiting, and the status list has what the prediction needs.
 */
async function readHaConfig(
  proxmox: Proxmox,
  known: HaEntry[] | undefined,
  options: CallOptions,
): Promise<Omit<HaSnapshot, keyof Resources>> {
  const [entries, affinities] = await Promise.all([known ?? proxmox.haStatus(options), proxmox.haAffinities(options)])
  return { entries, managed: extractResources(entries), ...affinities }
}

const undecidedConditions: ReadonlySet<GuestCondition> = new Set(['unknown', 'starting', 'busy', 'in-backup'])

/** The cluster's list and that of a node round an uptime at different moments. */
const uptimeToleranceSeconds = 2

/**
 * A node lists every VM with a process as `running`. QEMU's own status and the traffic counters are only in the
 * cluster's list.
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
    const mayHangInStart = !tasks.isKnown && isWorking(guest) && judgeTraffic(guest) !== 'some'
    return mayHangInStart ? 'unknown' : judgeGuest(guest)
  })
  return new Map(rows.map((row, index) => [row, conditions[index]!]))
}

/** The cluster's list may still describe an earlier process, which had a longer uptime. */
function isSameProcess(listed: Guest, row: NodeGuest): boolean {
  const hasProcess = listed.status !== 'stopped' && listed.status !== 'unknown'
  return hasProcess && listed.node === row.node && listed.uptime <= row.uptime + uptimeToleranceSeconds
}

const listOnlineNodes = ({ members }: ClusterStatus): string[] => listUpNodes(members)

function routeToPartition({ members }: ClusterStatus, options: CallOptions): CallOptions {
  const local = members.find((member) => member.local)
  return local ? { ...options, prefer: local.name } : options
}

/** The status of the nodes that have quorum. If none has, that of each group of nodes that see each other, the largest first. */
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

/** pveproxy's status when it cannot connect to the node that a request is for. */
const connectionFailedStatus = 595

/** The guests whose state the node tells. */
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

      // Behind a gateway that does not pass this call, no incident would ever end without the cluster's list.
      const isUnsupported = error instanceof PveError && [404, 501].includes(error.status)
      return isUnsupported ? wanted.filter((guest) => guest.node === node && guest.kind === kind) : []
    }
  }

  const lists = await Promise.all([...kinds].map(readList))
  const rows = lists.flat().filter(({ status }) => status !== 'unknown')
  return { node, rows: rows.map((row) => ({ ...row, node })), lacksApi, isLate }
}

export const isByNodeShutdown = (stop: Task, tasks: readonly Task[]): boolean =>
  tasks.some(
    ({ type, node, starttime, endtime = stop.starttime }) =>
      type === 'stopall' && node === stop.node && starttime <= stop.starttime && stop.starttime <= endtime,
  )

/** By VMID, in milliseconds: when somebody stopped a guest that has not been started since. */
function findRequestedStops(tasks: readonly Task[]): Map<number, number> {
  const stops = findLastSuccesses(
    tasks.filter((task) => /^(qm|vz)(stop|shutdown)$/.test(task.type) && !isByNodeShutdown(task, tasks)),
  )
  const starts = findLastSuccesses(tasks.filter(({ type }) => /^(qm|vz)start$/.test(type)))
  return new Map([...stops].filter(([vmid, stoppedAt]) => stoppedAt > (starts.get(vmid) ?? 0)))
}

/** By VMID, in milliseconds: the end of the last of these tasks that succeeded. */
function findLastSuccesses(tasks: readonly Task[]): Map<number, number> {
  const ends = new Map<number, number>()
  for (const { id, exit, endtime = 0 } of tasks) {
    if (hasSucceeded({ exit })) ends.set(Number(id), Math.max(ends.get(Number(id)) ?? 0, endtime * 1000))
  }
  return ends
}
