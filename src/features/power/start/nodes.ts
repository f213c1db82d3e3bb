/**
 * Brings the nodes back for `cluster start`: powers them on, asks a person for those that it cannot, and waits for
 * quorum.
 *
 * A node is powered on by its power device, or by Wake-on-LAN, for which another node must already run to send the
 * packet. The job waits up to 30 minutes for quorum (the majority of the votes, without which Proxmox starts no guest),
 * and then up to 5 for the remaining nodes. It goes on without those that are still missing, but waits for one that
 * has voted and is booting.
 *
 * After a crash the waits begin again. Nodes that are back by then are left alone, and the request to a person is
 * edited, not posted again.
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

/** Silent nodes are powered on again this often. All other times in this file are counted in these intervals. */
const retryIntervalMs = 10_000
/** A power device may need this long to boot, since it has only just got power itself. */
const deviceBootMs = 2 * 60_000
export const waitForQuorumMinutes = 30
export const waitForOthersMinutes = 5

/** Iteration 1 of the step `nodes` stores its result, and iteration 2 the request to a person. */
const firstSwitchIteration = 3

type PowerOnResults = Map<string, PowerOnResult>

/**
 * @returns the nodes that have stayed off although the cluster has quorum
 * @throws UserError `no-quorum-yet`, `on-battery`
 */
export async function bringNodesBack(context: StartContext, record: ShutdownRecord): Promise<string[]> {
  await updateRecord(context, () => ({ phase: 'starting' }))

  const request = new PowerRequest(context)
  const cluster = await waitForNodes(context, record, request)
  const missing = listAbsent(cluster)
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
    // Nodes that are still going down have quorum too.
    const isQuorateAgain = cluster.quorum === 'quorate' && cluster.nodes.every(({ state }) => state !== 'going-down')
    quorateMs = isQuorateAgain ? quorateMs + retryIntervalMs : 0
  }
  if (cluster.quorum !== 'quorate') return cluster

  await waitForHaServices(context, cluster)
  return isComplete() ? cluster : readClusterReturn(context.proxmox, record)
}

/**
 * The job does not wait for `startall`, which may need a guest of another node first. It also goes on if a boot stalls:
 * the other nodes' guests must start, and the watcher reports the stall.
 */
async function waitForHaServices(context: StartContext, { nodes }: ClusterReturn): Promise<void> {
  const pollUntil = (read: () => Promise<unknown>, { timeoutMs }: { timeoutMs: number }) =>
    waitUntil(context, async () => (await read()) !== undefined, timeoutMs)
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

/** Ceph's monitors come first, because nothing else of Ceph works without them. */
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
  /** These are known to have no Wake-on-LAN address. */
  manualNodes: readonly string[]
  seen: ClusterReturn
}

function listNodesForPerson(
  { translate }: StartContext,
  results: PowerOnResults,
  { waitedMs, manualNodes, seen: cluster }: Situation,
): NodeForPerson[] {
  const states = [...results.values()].map(({ state }) => state)
  const isDeviceBooting = waitedMs < deviceBootMs && states.includes('device-failed')
  const isSenderComing = cluster.quorum !== 'no-answer' || states.includes('on-its-way') || isDeviceBooting

  const findReason = (node: string, result: PowerOnResult): string | undefined => {
    if (result.state === 'device-failed')
      return isDeviceBooting ? undefined : translate('deviceFailed', { why: result.why })
    if (result.state === 'by-hand') return translate('cannotSwitch')
    if (result.state === 'needs-sender' && manualNodes.includes(node)) return translate('cannotSwitch')
    if (result.state === 'needs-sender' && !isSenderComing) return translate('noSender')
    return waitedMs < bootLimitMs ? undefined : translate('notBack')
  }

  return [...results].flatMap(([node, result]) => {
    const reason = findReason(node, result)
    return reason === undefined ? [] : [{ node, reason }]
  })
}
