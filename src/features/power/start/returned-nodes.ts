/**
 * Finds out which nodes have come back from a cluster shutdown.
 *
 * It isn't enough that a node responds. A node keeps responding for a while after it is told to shut down, and the
 * power may return in that time. So a node only counts as back if it has booted since its shutdown command, or if it is
 * still running five minutes later and so must have missed the command.
 */
import { isCertificateError } from '../../../cluster/hosts/node-probe.ts'
import { readBoot } from '../../../cluster/nodes/boot.ts'
import { isUp, listUpNodes } from '../../../core/evidence/node-liveness.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { ClusterStatus, Proxmox } from '../../../proxmox/port.ts'
import type { RecordedNode, ShutdownRecord } from '../shutdown-record.ts'

/**
 * The state of a node. `without-api` means that the cluster sees it but its API doesn't respond, so it is booting or
 * shutting down. `silent` means that there is no sign of it.
 */
export type NodeReturn = 'back' | 'going-down' | 'without-api' | 'silent'

export interface ClusterReturn {
  /** `no-answer` means that no node responds at all. */
  quorum: 'quorate' | 'not-quorate' | 'no-answer'
  /** In the same order as in the shutdown record, without nodes that were removed from the cluster. */
  nodes: (RecordedNode & { state: NodeReturn })[]
}

/** A node that still responds this long after its command never got it. Its last guest only gets 3 minutes to stop. */
const downTimeoutMs = 5 * 60_000

export async function readClusterReturn(proxmox: Proxmox, record: ShutdownRecord): Promise<ClusterReturn> {
  const status = await readBestStatus(proxmox).catch(ignoreSilence)
  if (!status) return { quorum: 'no-answer', nodes: record.nodes.map((node) => ({ ...node, state: 'silent' })) }

  // A cluster member briefly responds like a standalone node after booting, so only trust that if it is one.
  const isQuorate = status.cluster?.quorate ?? record.nodes.length === 1
  const upNodes = listUpNodes(status.members)
  // With quorum, the member list is reliable, so leave out any node that has been removed from the cluster.
  const members = record.nodes.filter(({ name }) => !isQuorate || status.members.some((member) => member.name === name))

  const nodes = await requestEach(members, async (node) => {
    const state: NodeReturn = upNodes.includes(node.name) ? await readOnlineNode(proxmox, node, record) : 'silent'
    return { ...node, state }
  })
  return { quorum: isQuorate ? 'quorate' : 'not-quorate', nodes }
}

/**
 * Returns the cluster status, preferring that of a node with quorum. The first node to respond may have booted without
 * its cluster network, while the others have quorum.
 */
async function readBestStatus(proxmox: Proxmox): Promise<ClusterStatus> {
  const first = await proxmox.clusterStatus()
  if (first.cluster?.quorate !== false) return first

  const seenByFirst = first.members.filter((member) => member.local || isUp(member)).map(({ name }) => name)
  const others = await proxmox.otherStatuses(seenByFirst, { wait: 'routine' })
  return others.find(({ cluster }) => cluster?.quorate) ?? first
}

async function readOnlineNode(proxmox: Proxmox, node: RecordedNode, record: ShutdownRecord): Promise<NodeReturn> {
  const boot = await readBoot(proxmox, node.name).catch(ignoreSilence)
  if (!boot) return 'without-api'
  if (node.commandedAtMs === undefined) return 'back'

  const hasBooted = boot.atSeconds > (node.commandedAtSeconds ?? record.seenAtSeconds)
  const hasMissedCommand = Math.abs(Date.now() - node.commandedAtMs) > downTimeoutMs
  return hasBooted || hasMissedCommand ? 'back' : 'going-down'
}

/**
 * Turns an error into `undefined`. Rethrows certificate errors, because the node did respond and waiting won't help.
 */
function ignoreSilence(error: unknown): undefined {
  if (isCertificateError(error)) throw error
  return undefined
}
