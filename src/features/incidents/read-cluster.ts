import { sidOf } from '../../cluster/guests/ha-state.ts'
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import { PveError } from '../../proxmox/errors.ts'
import type { CallOptions, ClusterStatus, Guest, Proxmox, Task } from '../../proxmox/port.ts'
import type { ObservedGuest } from './affected.ts'
import type { NodeReach } from './incidents.ts'

/** The nodes and guests of a cluster at one moment, with or without quorum. */
export interface ClusterReading {
  isQuorate: boolean
  /** Nodes answer that do not see each other, so the network between them is at fault. */
  isSplit: boolean
  nodes: readonly NodeReach[]
  guests: readonly ObservedGuest[]
}

export interface ReadingOptions {
  /** Whether the state of a guest (`vm:100`) is worth a request to its node. That of the others stays unknown. */
  isWanted(guest: string): boolean
  /** For each request. */
  timeoutMs: number
  signal: AbortSignal
}

type Requests = Pick<Proxmox, 'clusterStatus' | 'resources' | 'clusterTasks' | 'nodeGuests'>

/**
 * Reads which nodes answer and which guests run. `/cluster/resources` goes on showing guests of a failed node as running, even
 * after HA has moved them, so each node is asked for its own guests: two requests per node at most.
 * @throws if no node answers
 */
export async function readCluster(
  proxmox: Requests,
  { isWanted, ...options }: ReadingOptions,
): Promise<ClusterReading> {
  const partitions = await findPartitions(proxmox, options)
  const main = partitions[0]!
  const [resources, tasks] = await Promise.all([
    proxmox.resources(sendTo(main, options)),
    proxmox.clusterTasks(sendTo(main, options)).catch(() => []),
  ])

  const listed = resources.guests.filter(({ template }) => !template)
  const wanted = listed.filter((guest) => isWanted(sidOf(guest)))
  // A node without quorum may not know that a guest has moved, so every node is asked for all guests then.
  const wantedOn = (node: string): Guest[] => wanted.filter((guest) => guest.node === node || !hasQuorum(main))
  const answers = partitions.flatMap((partition) =>
    listOnlineNodes(partition).map((node) => readNodeGuests(proxmox, node, wantedOn(node), sendTo(partition, options))),
  )
  const rows = (await Promise.all(answers)).flat()

  const running = new Map(rows.filter(({ status }) => status !== 'stopped').map((row) => [row.vmid, row]))
  const current = new Map(rows.map((row) => [`${row.node} ${row.vmid}`, row]))
  const reachable = new Set(partitions.flatMap(listOnlineNodes))
  const stops = findRequestedStops(tasks)
  const replacements = findLastSuccesses(tasks.filter(({ type }) => /^(qm|vz)(destroy|create)$/.test(type)))

  const observe = (guest: Guest): ObservedGuest => {
    const row = running.get(guest.vmid) ?? current.get(`${guest.node} ${guest.vmid}`)
    const { node } = row ?? guest
    return {
      guest: sidOf(guest),
      name: row?.name || guest.name,
      node,
      haState: guest.haState,
      running: row && row.status !== 'stopped',
      uptime: row?.uptime,
      listedStatus: guest.status,
      isUnreachable: !reachable.has(node),
      stopRequestedAt: stops.get(guest.vmid),
      replacedAt: replacements.get(guest.vmid),
    }
  }

  const names = main.members.map(({ name }) => name).sort()
  return {
    isQuorate: hasQuorum(main),
    isSplit: partitions.length > 1,
    nodes: names.map((name) => ({ name, answers: reachable.has(name) })),
    guests: listed.map(observe),
  }
}

const hasQuorum = ({ cluster }: ClusterStatus): boolean => cluster?.quorate ?? true

const listOnlineNodes = ({ members }: ClusterStatus): string[] => listUpNodes(members)

function sendTo({ members }: ClusterStatus, options: CallOptions): CallOptions {
  const local = members.find((member) => member.local)
  return local ? { ...options, prefer: local.name } : options
}

/** The status of the nodes that have quorum. If none has, that of each group of nodes that see each other, the largest first. */
async function findPartitions(proxmox: Requests, options: CallOptions): Promise<ClusterStatus[]> {
  const partitions = [await proxmox.clusterStatus(options)]
  while (!partitions.some(hasQuorum)) {
    const avoid = partitions.flatMap(listOnlineNodes)
    const next = await proxmox.clusterStatus({ ...options, avoid }).catch(() => undefined)
    const isNew = next?.cluster !== undefined && listOnlineNodes(next).some((node) => !avoid.includes(node))
    if (!isNew) return partitions.sort((a, b) => listOnlineNodes(b).length - listOnlineNodes(a).length)
    partitions.push(next)
  }
  return partitions.filter(hasQuorum)
}

type NodeGuest = Pick<Guest, 'vmid' | 'node' | 'name' | 'status' | 'uptime'>

/** The guests whose state the node tells. */
async function readNodeGuests(
  proxmox: Requests,
  node: string,
  wanted: readonly Guest[],
  options: CallOptions,
): Promise<NodeGuest[]> {
  const kinds = new Set(wanted.map(({ kind }) => kind))
  const readList = async (kind: Guest['kind']): Promise<Omit<NodeGuest, 'node'>[]> => {
    try {
      return await proxmox.nodeGuests(node, kind, options)
    } catch (error) {
      // Behind a gateway that does not pass this call, no incident would ever end without the cluster's list.
      const isUnsupported = error instanceof PveError && [404, 501].includes(error.status)
      return isUnsupported ? wanted.filter((guest) => guest.node === node && guest.kind === kind) : []
    }
  }

  const lists = await Promise.all([...kinds].map(readList))
  const rows = lists.flat().filter(({ status }) => status !== 'unknown')
  return rows.map((row) => ({ ...row, node }))
}

/** By VMID, in milliseconds: when somebody stopped a guest that has not been started since. */
function findRequestedStops(tasks: readonly Task[]): Map<number, number> {
  const nodeShutdowns = tasks.filter(({ type }) => type === 'stopall')
  const isByNodeShutdown = (task: Task): boolean =>
    nodeShutdowns.some(
      ({ node, starttime, endtime = task.starttime }) =>
        node === task.node && starttime <= task.starttime && task.starttime <= endtime,
    )

  const stops = findLastSuccesses(
    tasks.filter((task) => /^(qm|vz)(stop|shutdown)$/.test(task.type) && !isByNodeShutdown(task)),
  )
  const starts = findLastSuccesses(tasks.filter(({ type }) => /^(qm|vz)start$/.test(type)))
  return new Map([...stops].filter(([vmid, stoppedAt]) => stoppedAt > (starts.get(vmid) ?? 0)))
}

/** By VMID, in milliseconds: the end of the last of these tasks that succeeded. */
function findLastSuccesses(tasks: readonly Task[]): Map<number, number> {
  const ends = new Map<number, number>()
  for (const { id, exit = '', endtime = 0 } of tasks) {
    if (/^(OK|WARNINGS)/.test(exit)) ends.set(Number(id), Math.max(ends.get(Number(id)) ?? 0, endtime * 1000))
  }
  return ends
}
