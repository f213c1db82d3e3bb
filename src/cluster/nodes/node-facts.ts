/**
 * Reads the hardware, network, repositories and clocks of the nodes, for the command `node check`.
 *
 * The command is most useful on a cluster with problems, so a failed read about one node only leaves that fact out, and
 * node-check.ts shows it as unknown. Clocks are compared with the median of all nodes, not with Quorum's own, because
 * it is the nodes that must agree with each other.
 */
import { listAbsentNodes, listUpNodes } from '../../core/evidence/node-liveness.ts'
import { markOfflineStorages } from '../../core/guests/find.ts'
import { bestEffort, observe } from '../../core/observed.ts'
import type { ProxmoxPort } from '../../core/ports.ts'
import { omitUndefined } from '../../proxmox/replies/parse.ts'
import { readQdevice } from '../hosts/voters.ts'
import type { ClusterFacts } from './node-check.ts'

/** Storage types that need memory on the node. */
const memoryBoundTypes = new Set(['zfspool', 'zfs', 'rbd', 'cephfs'])

/**
 * Reads what `checkNodes` needs, all requests in parallel. Facts that cannot be read are absent.
 * @param withDiskHealth the node whose disks report their health too, which takes longer
 */
export async function readNodes(
  proxmox: ProxmoxPort,
  withDiskHealth: string | undefined,
  signal: AbortSignal,
): Promise<ClusterFacts> {
  const statusReading = proxmox.clusterStatus({ signal })
  const [{ nodes, guests, storages }, { members }, corosync, device, cutOffNodes] = await Promise.all([
    proxmox.resources({ signal }),
    statusReading,
    orUndefined(proxmox.corosyncNodes({ signal })),
    observe(statusReading.then((status) => readQdevice(status, proxmox, { signal }))),
    statusReading.then((status) => proxmox.cutOffNodes(listAbsentNodes(status.members), { signal })),
  ])

  const onlineNames = listUpNodes(nodes)
  const nodeDetails = await Promise.all(
    onlineNames.map((name) =>
      readNode(proxmox, name, { withDiskHealth: name === withDiskHealth }, deriveSignal(signal)),
    ),
  )

  const currentStorages = markOfflineStorages(storages, nodes)
  const hosts = nodes.map(({ name }) => {
    const runningGuests = guests.filter((guest) => guest.node === name && guest.status === 'running')
    const servedStorages = currentStorages.filter(
      ({ node, status, type }) => node === name && status === 'available' && memoryBoundTypes.has(type),
    )
    return omitUndefined({
      name,
      online: onlineNames.includes(name),
      isCutOff: cutOffNodes.includes(name),
      served: servedStorages.reduce((sum, { total = 0 }) => sum + total, 0),
      promised: runningGuests.reduce((sum, { maxMemory }) => sum + maxMemory, 0),
      address: members.find((member) => member.name === name)?.ip,
      ...nodeDetails[onlineNames.indexOf(name)],
    })
  })

  if (!corosync || corosync.length === 0) return { hosts }
  return { hosts, corosync, qdevice: device.isKnown ? device.value : 'unknown' }
}

async function readNode(
  proxmox: ProxmoxPort,
  node: string,
  { withDiskHealth }: { withDiskHealth: boolean },
  signal: AbortSignal,
) {
  const [status, disks, network, cards, repositories, aptSources, subscription] = await Promise.all([
    orUndefined(proxmox.hostStatus(node, { signal })),
    orUndefined(proxmox.hostDisks(node, withDiskHealth, { signal })),
    orUndefined(proxmox.hostNetwork(node, { signal })),
    orUndefined(proxmox.hostCards(node, { signal })),
    orUndefined(proxmox.repositories(node, { signal })),
    orUndefined(proxmox.aptSources(node, { signal })),
    orUndefined(proxmox.subscription(node, { signal })),
  ])
  return omitUndefined({
    status,
    disks,
    interfaces: network?.interfaces,
    cards,
    repositories,
    aptSources,
    subscription,
  })
}

interface ClockSource {
  node: string
  proxmox: Pick<ProxmoxPort, 'nodeTime'>
}

/** Reads the time of all nodes at the same moment, in seconds. It does so twice, because a slow answer distorts the time. */
export const readClocks = async (sources: readonly ClockSource[], signal: AbortSignal) => [
  await readTimes(sources, signal),
  await readTimes(sources, signal),
]

async function readTimes(sources: readonly ClockSource[], signal: AbortSignal) {
  const times = await Promise.all(
    sources.map(({ node, proxmox }) => orUndefined(proxmox.nodeTime(node, { signal: deriveSignal(signal) }))),
  )
  const entries = sources.flatMap(({ node }, i) => (times[i] === undefined ? [] : [[node, times[i]]]))
  return Object.fromEntries(entries)
}

/**
 * Seconds between each clock and the median clock. Of several measurements the smallest counts, because a slow answer
 * only makes the difference larger.
 */
export function clockOffsets(rounds: readonly Readonly<Record<string, number>>[]): Record<string, number> {
  const smallestOffsets: Record<string, number> = {}
  for (const round of rounds) {
    const sortedTimes = Object.values(round).sort((a, b) => a - b)
    const median = sortedTimes[Math.floor((sortedTimes.length - 1) / 2)] ?? 0

    for (const [node, time] of Object.entries(round)) {
      const offset = time - median
      const earlierOffset = smallestOffsets[node]
      if (earlierOffset === undefined || Math.abs(offset) < Math.abs(earlierOffset)) smallestOffsets[node] = offset
    }
  }
  return smallestOffsets
}

/** Each request gets a signal of its own, because Node.js warns about a signal with too many listeners. */
const deriveSignal = (signal: AbortSignal) => AbortSignal.any([signal])

const orUndefined = <T>(request: Promise<T>): Promise<T | undefined> =>
  bestEffort(request, 'each check shows a missing fact as unknown')
