/**
 * Finds out which nodes have come back from a cluster shutdown.
 *
 * An answer from a node is not enough: a node keeps answering for a while after it was told to shut down, and the power
 * may return in that time. So a node counts as back only if it has booted since its command, or if it still runs five
 * minutes later and so has evidently missed the command.
 */
import { isCertificateError } from '../../../cluster/hosts/node-probe.ts'
import { readBoot } from '../../../cluster/nodes/boot.ts'
import { isUp, listUpNodes } from '../../../core/evidence/node-liveness.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { ClusterStatus, Proxmox } from '../../../proxmox/port.ts'
import type { RecordedNode, ShutdownRecord } from '../shutdown-record.ts'

/** `without-api`: the cluster sees it, so it boots or shuts down. `silent`: nothing is seen of it. */
export type NodeReturn = 'back' | 'going-down' | 'without-api' | 'silent'

export interface ClusterReturn {
  /** `no-answer`: no node answers at all. */
  quorum: 'quorate' | 'not-quorate' | 'no-answer'
  /** In the order of the record. A node that was removed from the cluster is left out. */
  nodes: (RecordedNode & { state: NodeReturn })[]
}

/** A node that still answers this long after its command has never got it. Its last guest gets three minutes to stop. */
const downTimeoutMs = 5 * 60_000

export async function readClusterReturn(proxmox: Proxmox, record: ShutdownRecord): Promise<ClusterReturn> {
  const status = await readBestStatus(proxmox).catch(ignoreSilence)
  if (!status) return { quorum: 'no-answer', nodes: record.nodes.map((node) => ({ ...node, state: 'silent' })) }

  // For a moment after its boot, a member of a cluster answers as if it were alone.
  const isQuorate = status.cluster?.quorate ?? record.nodes.length === 1
  const upNodes = listUpNodes(status.members)
  const members = record.nodes.filter(({ name }) => !isQuorate || status.members.some((member) => member.name === name))

  const nodes = await requestEach(members, async (node) => {
    const state: NodeReturn = upNodes.includes(node.name) ? await readOnlineNode(proxmox, node, record) : 'silent'
    return { ...node, state }
  })
  return { quorum: isQuorate ? 'quorate' : 'not-quorate', nodes }
}

/** The first node to answer may have booted without its cluster network, while the others have quorum. */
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

/** A node with a wrong certificate has answered, and waiting does not fix that. */
function ignoreSilence(error: unknown): undefined {
  if (isCertificateError(error)) throw error
  return undefined
}
