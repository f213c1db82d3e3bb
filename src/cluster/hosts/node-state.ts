/**
 * Reads whether a node is up and whether its cluster has quorum (a majority of the votes), for jobs that wait for a
 * node to leave or to return.
 *
 * Another member is asked first, because a node that is cut off reports an outdated view. Membership alone is not
 * enough either: a booting node can be in the cluster before its API answers. So `online` needs both.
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
  /** It is up, and its status could be read. */
  online: boolean
  /** Whether that member has quorum. */
  quorate: boolean
  /** The votes that are present. */
  votes: number
  /** The votes of the whole cluster. */
  expected: number
  /** Seconds since it booted, while it is online. */
  uptime?: number
  /** The member that reported the state, if any answered. */
  seenBy?: string
}

/**
 * Asks another member about a node, and the node itself if it is online.
 * @param isAlone there may be no other member to ask, so a failed read is evidence about the node, not an error
 */
export async function readNodeState(proxmox: ProxmoxPort, node: string, { isAlone = false } = {}): Promise<NodeState> {
  let status: ClusterStatus
  try {
    status = await proxmox.clusterStatus({ avoid: [node] })
  } catch (error) {
    // Waiting does not help against a wrong certificate.
    if (!isAlone || isCertificateError(error)) throw error
    const liveness = judgeLiveness({ api: interpretFailure(error) })
    return { liveness, online: false, quorate: false, votes: 0, expected: 1 }
  }

  const quorum = computeQuorum(await readVotersOf(status, proxmox, { avoid: [node] }))
  const isMember = listUpNodes(status.members).includes(node)
  const answer = isMember ? await askNode(proxmox, node) : {}

  const state: NodeState = {
    liveness: judgeLiveness({ online: isMember, api: answer.api }),
    online: answer.uptime !== undefined,
    quorate: hasQuorum(status),
    votes: quorum.present,
    expected: quorum.expected,
  }
  if (answer.uptime !== undefined) state.uptime = answer.uptime

  const answeringMember = status.members.find(({ local }) => local)
  if (answeringMember) state.seenBy = answeringMember.name

  return state
}

/** The node is on, but gives no status: it starts, stops, or its certificate is not accepted. */
export const lacksApi = ({ liveness, online }: NodeState): boolean => isAlive(liveness) && !online
