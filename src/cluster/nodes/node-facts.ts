import { seenNow } from '../../core/guests/find.ts'
import type { ProxmoxPort } from '../../core/ports.ts'
import { present } from '../../proxmox/replies/parse.ts'
import { parseQdevice } from '../ha/quorum.ts'
import type { ClusterFacts } from './node-check.ts'

/** Storage types that need memory on the node. */
const memoryBound = new Set(['zfspool', 'zfs', 'rbd', 'cephfs'])

/**
 * Reads what `checkNodes` needs, all requests in parallel. Facts that cannot be read are absent.
 * @param withDiskHealth the node whose disks report their health too, which takes longer
 */
export async function readNodes(
  proxmox: ProxmoxPort,
  withDiskHealth: string | undefined,
  signal: AbortSignal,
): Promise<ClusterFacts> {
  const [{ nodes, guests, storages }, { members }, corosync, device] = await Promise.all([
    proxmox.resources({ signal }),
    proxmox.clusterStatus({ signal }),
    orUndefined(proxmox.corosyncNodes({ signal })),
    orUndefined(proxmox.qdevice({ signal })),
  ])
  const online = nodes.filter(({ status }) => status === 'online').map(({ name }) => name)
  const measured = await Promise.all(
    online.map((name) => readNode(proxmox, name, name === withDiskHealth, separate(signal))),
  )
  const seen = seenNow(storages, nodes)
  const hosts = nodes.map(({ name }) => {
    const running = guests.filter((guest) => guest.node === name && guest.status === 'running')
    const served = seen.filter((one) => one.node === name && one.status === 'available' && memoryBound.has(one.type))
    return present({
      name,
      online: online.includes(name),
      served: served.reduce((sum, { total = 0 }) => sum + total, 0),
      promised: running.reduce((sum, { maxMemory }) => sum + maxMemory, 0),
      address: members.find((member) => member.name === name)?.ip,
      ...measured[online.indexOf(name)],
    })
  })
  return corosync && corosync.length > 0
    ? { hosts, corosync, qdevice: parseQdevice(device ?? {}, corosync.length) }
    : { hosts }
}

async function readNode(proxmox: ProxmoxPort, node: string, withDiskHealth: boolean, signal: AbortSignal) {
  const [status, disks, network, cards, repositories, aptSources, subscription] = await Promise.all([
    orUndefined(proxmox.hostStatus(node, { signal })),
    orUndefined(proxmox.hostDisks(node, withDiskHealth, { signal })),
    orUndefined(proxmox.hostNetwork(node, { signal })),
    orUndefined(proxmox.hostCards(node, { signal })),
    orUndefined(proxmox.repositories(node, { signal })),
    orUndefined(proxmox.aptSources(node, { signal })),
    orUndefined(proxmox.subscription(node, { signal })),
  ])
  return present({ status, disks, interfaces: network?.interfaces, cards, repositories, aptSources, subscription })
}

interface Place {
  node: string
  proxmox: Pick<ProxmoxPort, 'nodeTime'>
}

/** Node → its time in seconds. All clocks are read at the same moment, and twice, since a slow answer distorts the time. */
export const readClocks = async (places: readonly Place[], signal: AbortSignal) => [
  await readTimes(places, signal),
  await readTimes(places, signal),
]

async function readTimes(places: readonly Place[], signal: AbortSignal) {
  const times = await Promise.all(
    places.map(({ node, proxmox }) => orUndefined(proxmox.nodeTime(node, { signal: separate(signal) }))),
  )
  return Object.fromEntries(places.flatMap(({ node }, i) => (times[i] === undefined ? [] : [[node, times[i]]])))
}

/**
 * Seconds between each clock and the median clock. Of several measurements the smallest counts, because a slow answer
 * only makes the difference larger.
 */
export function clockOffsets(rounds: readonly Readonly<Record<string, number>>[]): Record<string, number> {
  const smallest: Record<string, number> = {}
  for (const round of rounds) {
    const sorted = Object.values(round).sort((a, b) => a - b)
    const middle = sorted[Math.floor((sorted.length - 1) / 2)] ?? 0
    for (const [node, time] of Object.entries(round)) {
      const before = smallest[node]
      if (before === undefined || Math.abs(time - middle) < Math.abs(before)) smallest[node] = time - middle
    }
  }
  return smallest
}

/** A signal of its own for each request: Node.js warns about a signal with too many listeners. */
const separate = (signal: AbortSignal) => AbortSignal.any([signal])

const orUndefined = <T>(look: Promise<T>): Promise<T | undefined> => look.catch(() => undefined)
