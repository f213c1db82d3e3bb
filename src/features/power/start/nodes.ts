/** The first step of a start: powers the nodes on, asks a person for those that it cannot, and waits for quorum. */
import { UserError } from '../../../core/errors.ts'
import { listUpNodes } from '../../../core/evidence/node-liveness.ts'
import { bestEffort } from '../../../core/observed.ts'
import type { ShutdownRecord } from '../shutdown-record.ts'
import { requirePower, type StartContext, updateRecord, waitUntil } from './context.ts'
import { NodeSwitch, type PowerOnResult } from './power-on.ts'
import { type NodeForPerson, PowerRequest } from './power-request.ts'
import { type ClusterReturn, readClusterReturn } from './returned-nodes.ts'

/** Silent nodes are powered on again this often. All other times in this file are counted in such turns. */
const turnMs = 10_000
/** A power device may need this long to boot, since it has only just got power itself. */
const deviceBootMs = 2 * 60_000
const nodeBootMs = 8 * 60_000
export const waitForQuorumMinutes = 30
export const waitForOthersMinutes = 5

/** Round 1 of the step has its result, and round 2 belongs to the request to a person. */
const firstSwitchIteration = 3

type Results = Map<string, PowerOnResult>

/**
 * @returns the nodes that have stayed off although the cluster has quorum
 * @throws UserError `no-quorum-yet`, `on-battery`
 */
export async function bringNodesBack(context: StartContext, record: ShutdownRecord): Promise<string[]> {
  await updateRecord(context, () => ({ phase: 'starting' }))

  const request = new PowerRequest(context)
  const seen = await waitForNodes(context, record, request)
  const missing = listAbsent(seen)
  await updateRecord(context, ({ nodes }) => ({
    nodes: nodes.map((node) =>
      missing.includes(node.name) ? node : { name: node.name, isCephMonitor: node.isCephMonitor },
    ),
  }))
  if (seen.quorum !== 'quorate') {
    throw new UserError('no-quorum-yet', { minutes: waitForQuorumMinutes, nodes: missing.join(', ') || '-' })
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
  const switches = openSwitches(context, record)
  const manualNodes = await context.drills.listManualPowerNodes(context.job.cluster)
  let seen = await readClusterReturn(context.proxmox, record)
  let waitedMs = 0
  let quorateMs = 0

  const isComplete = (): boolean => seen.quorum === 'quorate' && listAbsent(seen).length === 0
  const readAgain = async (): Promise<boolean> => {
    seen = await readClusterReturn(context.proxmox, record)
    return isComplete()
  }

  while (!isComplete()) {
    const limitMs = (seen.quorum === 'quorate' ? waitForOthersMinutes : waitForQuorumMinutes) * 60_000
    if ((seen.quorum === 'quorate' ? quorateMs : waitedMs) >= limitMs) break

    await requirePower(context)
    const results = await powerOnSilentNodes(switches, seen)
    await request.ask(listNodesForPerson(context, results, { waitedMs, manualNodes, seen }))
    await waitUntil(context, readAgain, turnMs)

    waitedMs += turnMs
    // Nodes that are still going down have quorum too.
    const isQuorateAgain = seen.quorum === 'quorate' && seen.nodes.every(({ state }) => state !== 'going-down')
    quorateMs = isQuorateAgain ? quorateMs + turnMs : 0
  }
  return seen
}

function openSwitches(context: StartContext, record: ShutdownRecord): Map<string, NodeSwitch> {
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
async function powerOnSilentNodes(switches: Map<string, NodeSwitch>, seen: ClusterReturn): Promise<Results> {
  for (const { name, state } of seen.nodes) {
    if (state !== 'silent') switches.get(name)!.noteAwake()
  }

  const silent = seen.nodes.filter(({ state }) => state === 'silent')
  const monitors = silent.filter(({ isCephMonitor }) => isCephMonitor)
  const others = silent.filter(({ isCephMonitor }) => !isCephMonitor)

  const results: Results = new Map()
  for (const nodes of [monitors, others]) {
    const answers = await Promise.all(nodes.map(({ name }) => switches.get(name)!.powerOn(seen)))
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
  results: Results,
  { waitedMs, manualNodes, seen }: Situation,
): NodeForPerson[] {
  const states = [...results.values()].map(({ state }) => state)
  const isDeviceBooting = waitedMs < deviceBootMs && states.includes('device-failed')
  const isSenderComing = seen.quorum !== 'no-answer' || states.includes('on-its-way') || isDeviceBooting

  const findReason = (node: string, result: PowerOnResult): string | undefined => {
    if (result.state === 'device-failed')
      return isDeviceBooting ? undefined : translate('deviceFailed', { why: result.why })
    if (result.state === 'by-hand') return translate('cannotSwitch')
    if (result.state === 'needs-sender' && manualNodes.includes(node)) return translate('cannotSwitch')
    if (result.state === 'needs-sender' && !isSenderComing) return translate('noSender')
    return waitedMs < nodeBootMs ? undefined : translate('notBack')
  }

  return [...results].flatMap(([node, result]) => {
    const reason = findReason(node, result)
    return reason === undefined ? [] : [{ node, reason }]
  })
}
