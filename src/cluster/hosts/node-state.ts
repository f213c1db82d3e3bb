/**
 * Reads whether a node is up and whether its cluster has quorum, for jobs that wait for a node to leave or return.
 *
 * We ask another member first, because a node that is cut off reports an outdated view. Membership alone isn't enough
 * either, since a booting node can rejoin the cluster before its API responds. So `online` requires both.
 */
import { hasQuorum, isAlive, judgeLiveness, type Liveness, listUpNodes } from '../../core/evidence/node-liveness.ts'
import type { ProxmoxPort } from '../../core/ports.ts'
import type { ClusterStatus } from '../../proxmox/port.ts'
import { askNode, interpretFailure, isCertificateError } from './node-probe.ts'
import { computeQuorum } from './quorum.ts'
import { readVotersOf } from './voters.ts'

/** The state of a node in its cluster, as another member reports it. */
export interface NodeState {
  liveness: Liveness
  /** Whether the node is a cluster member and its own API returned its status. */
  online: boolean
  /** Whether the reporting member has quorum. */
  quorate: boolean
  /** The number of votes currently present. */
  votes: number
  /** The total number of votes in the cluster. */
  expected: number
  /** Seconds since the node booted. Only set while it's `online`. */
  uptime?: number
  /** The member that reported the state, if any answered. */
  seenBy?: string
}

/**
 * Asks another member about the node, and then the node itself if it's listed as online.
 * @param isAlone set if there may be no other member to ask. A failed request then tells us about the node instead of
 *   throwing.
 */
export async function readNodeState(proxmox: ProxmoxPort, node: string, { isAlone = false } = {}): Promise<NodeState> {
  let status: ClusterStatus
  try {
    status = await proxmox.clusterStatus({ avoid: [node] })
  } catch (error) {
    // Always throw a certificate error, because waiting won't fix it.
    if (!isAlone || isCertificateError(error)) throw error
    const liveness = judgeLiveness({ api: interpretFailure(error) })
    return { liveness, online: false, quorate: false, votes: 0, expected: 1 }
  }

  const quorum = computeQuorum(await readVotersOf(status, proxmox, { avoid: [node] }))
  const isMember = listUpNodes(status.members).includes(node)
  const nodeReply = isMember ? await askNode(proxmox, node) : {}

  const state: NodeState = {
    liveness: judgeLiveness({ online: isMember, api: nodeReply.api }),
    online: nodeReply.uptime !== undefined,
    quorate: hasQuorum(status),
    votes: quorum.present,
    expected: quorum.expected,
  }
  if (nodeReply.uptime !== undefined) state.uptime = nodeReply.uptime

  const answeringMember = status.members.find(({ local }) => local)
  if (answeringMember) state.seenBy = answeringMember.name

  return state
}

/**
 * Returns whether the node is on but returns no status: it's booting or shutting down, or we reject its certificate.
 */
export const lacksApi = ({ liveness, online }: NodeState): boolean => isAlive(liveness) && !online
