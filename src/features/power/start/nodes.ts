/**
 * Brings the nodes back for `cluster start`: powers them on, asks a user to do so where we can't, and waits for quorum.
 *
 * We power a node on through its power device or with Wake-on-LAN, which needs another running node to send the packet.
 * The job waits up to 30 minutes for quorum, without which Proxmox won't start guests, and then up to 5 minutes for the
 * remaining nodes. It continues without any that are still missing, but waits for one that has joined the cluster and
 * is still booting.
 *
 * After a crash the waits start over. Nodes that are back by then are left alone, and the message asking a user for
 * help is edited rather than posted again.
 */
import { waitForBoot } from '../../../cluster/nodes/boot.ts'
import { bootLimitMs } from '../../../core/evidence/node-boot.ts'
import { listUpNodes } from '../../../core/evidence/node-liveness.ts'
import { bestEffort } from '../../../core/observed.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { ShutdownRecord } from '../shutdown-record.ts'
import { requirePower, type StartContext, updateRecord, waitUntil } from './context.ts'
import { NodeSwitch, type PowerOnResult } from './power-on.ts'
import { type NodeForPerson, PowerRequest } from './power-request.ts'
import { type ClusterReturn, readClusterReturn } from './returned-nodes.ts'
import { startError } from './texts.ts'

/** How often we try again to power on the silent nodes. The waits in this file count time in these intervals. */
const retryIntervalMs = 10_000
/** How long a power device may need to boot, since it has only just got power back itself. */
const deviceBootMs = 2 * 60_000
export const waitForQuorumMinutes = 30
export const waitForOthersMinutes = 5

/**
 * The `nodes` step stores each node's power-on request under its own number, starting with this one. Number 1 is the
 * step's result and 2 is the message to the user.
 */
const firstSwitchIteration = 3

type PowerOnResults = Map<string, PowerOnResult>

/**
 * Powers on the nodes and waits for quorum. Returns the nodes that are still missing.
 * @throws UserError `no-quorum-yet` or `on-battery`
 */
export async function bringNodesBack(context: StartContext, record: ShutdownRecord): Promise<string[]> {
  await updateRecord(context, () => ({ phase: 'starting' }))

  const request = new PowerRequest(context)
  const cluster = await waitForNodes(context, record, request)
  const missing = listAbsent(cluster)
  // Remove the shutdown times of the nodes that are back, so that only missing nodes still count as shut down.
  await updateRecord(context, ({ nodes }) => ({
    nodes: nodes.map((node) =>
      missing.includes(node.name) ? node : { name: node.name, isCephMonitor: node.isCephMonitor },
    ),
  }))
  if (cluster.quorum !== 'quorate') {
    throw startError('no-quorum-yet', { minutes: waitForQuorumMinutes, nodes: missing.join(', ') || '-' })
  }

  if (missing.length === 0) await request.withdraw()
  return missing
}

const listAbsent = ({ nodes }: ClusterReturn): string[] =>
  nodes.filter(({ state }) => state !== 'back').map(({ name }) => name)

async function waitForNodes(
  context: StartContext,
  record: ShutdownRecord,
  request: PowerRequest,
): Promise<ClusterReturn> {
  const switches = createSwitches(context, record)
  const manualNodes = await context.powerDevices.listManualPowerNodes(context.job.cluster)
  let cluster = await readClusterReturn(context.proxmox, record)
  let waitedMs = 0
  // How long the cluster has had quorum without a break. Once it has quorum, only this counts towards the limit.
  let quorateMs = 0

  const isComplete = (): boolean => cluster.quorum === 'quorate' && listAbsent(cluster).length === 0
  const readAgain = async (): Promise<boolean> => {
    cluster = await readClusterReturn(context.proxmox, record)
    return isComplete()
  }

  while (!isComplete()) {
    const limitMs = (cluster.quorum === 'quorate' ? waitForOthersMinutes : waitForQuorumMinutes) * 60_000
    if ((cluster.quorum === 'quorate' ? quorateMs : waitedMs) >= limitMs) break

    await requirePower(context)
    const results = await powerOnSilentNodes(switches, cluster)
    await request.ask(listNodesForPerson(context, results, { waitedMs, manualNodes, seen: cluster }))
    await waitUntil(context, readAgain, retryIntervalMs)

    waitedMs += retryIntervalMs
    // Don't count the time while nodes are still shutting down, because they provide quorum too.
    const isQuorateAgain = cluster.quorum === 'quorate' && cluster.nodes.every(({ state }) => state !== 'going-down')
    quorateMs = isQuorateAgain ? quorateMs + retryIntervalMs : 0
  }
  if (cluster.quorum !== 'quorate') return cluster

  await waitForHaServices(context, cluster)
  return isComplete() ? cluster : readClusterReturn(context.proxmox, record)
}

/**
 * Waits until the nodes have booted far enough to run their HA services. We don't wait for their `startall` task, which
 * may need a guest on another node first. We also continue if a boot stalls, because the other nodes' guests must
 * start, and the cluster watcher reports the stall.
 */
async function waitForHaServices(context: StartContext, { nodes }: ClusterReturn): Promise<void> {
  const pollUntil = (read: () => Promise<unknown>, { timeoutMs }: { timeoutMs: number }) =>
    waitUntil(context, async () => (await read()) !== undefined, timeoutMs)
  // `without-api` is a node that has joined the cluster, but whose API doesn't respond yet.
  const voters = nodes.filter(({ state }) => state === 'back' || state === 'without-api')
  await requestEach(voters, ({ name }) => waitForBoot({ proxmox: context.proxmox, pollUntil }, name, 'ha'))
}

function createSwitches(context: StartContext, record: ShutdownRecord): Map<string, NodeSwitch> {
  const entries = record.nodes.map((node, index) => {
    const isAwake = async (): Promise<boolean> => {
      const status = await bestEffort(context.proxmox.clusterStatus(), 'powering on a running node does nothing')
      return listUpNodes(status?.members ?? []).includes(node.name)
    }
    return [node.name, new NodeSwitch(context, node, { iteration: firstSwitchIteration + index, isAwake })] as const
  })
  return new Map(entries)
}

/** Powers on the nodes that don't respond. Ceph monitors go first, because the rest of Ceph needs them. */
async function powerOnSilentNodes(switches: Map<string, NodeSwitch>, cluster: ClusterReturn): Promise<PowerOnResults> {
  for (const { name, state } of cluster.nodes) {
    if (state !== 'silent') switches.get(name)!.noteAwake()
  }

  const silent = cluster.nodes.filter(({ state }) => state === 'silent')
  const monitors = silent.filter(({ isCephMonitor }) => isCephMonitor)
  const others = silent.filter(({ isCephMonitor }) => !isCephMonitor)

  const results: PowerOnResults = new Map()
  for (const nodes of [monitors, others]) {
    const answers = await Promise.all(nodes.map(({ name }) => switches.get(name)!.powerOn(cluster)))
    for (const [index, { name }] of nodes.entries()) results.set(name, answers[index]!)
  }
  return results
}

interface Situation {
  waitedMs: number
  /** The nodes that are known to have neither a power device nor a Wake-on-LAN address. */
  manualNodes: readonly string[]
  seen: ClusterReturn
}

/** Returns the nodes that a user has to power on or check, each with the reason to show. */
function listNodesForPerson(
  { translate }: StartContext,
  results: PowerOnResults,
  { waitedMs, manualNodes, seen: cluster }: Situation,
): NodeForPerson[] {
  const states = [...results.values()].map(({ state }) => state)
  const isDeviceBooting = waitedMs < deviceBootMs && states.includes('device-failed')
  // Wake-on-LAN needs a running node to send the packet, so check whether there is one or will be soon.
  const isSenderComing = cluster.quorum !== 'no-answer' || states.includes('on-its-way') || isDeviceBooting

  const findReason = (node: string, result: PowerOnResult): string | undefined => {
    if (result.state === 'device-failed')
      return isDeviceBooting ? undefined : translate('deviceFailed', { why: result.why })
    if (result.state === 'by-hand') return translate('cannotSwitch')
    if (result.state === 'needs-sender' && manualNodes.includes(node)) return translate('cannotSwitch')
    if (result.state === 'needs-sender' && !isSenderComing) return translate('noSender')
    // The node should be on its way. Only ask for help once it has had enough time to boot.
    return waitedMs < bootLimitMs ? undefined : translate('notBack')
  }

  return [...results].flatMap(([node, result]) => {
    const reason = findReason(node, result)
    return reason === undefined ? [] : [{ node, reason }]
  })
}
