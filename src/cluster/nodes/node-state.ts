import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import type { ProxmoxPort } from '../../core/ports.ts'
import { CertificateMismatch, CertificateUntrusted } from '../../proxmox/errors.ts'
import { computeQuorum } from '../ha/quorum.ts'
import { readVotersOf } from '../ha/voters.ts'

/** The state of a node in its cluster, as another member reports it. */
export interface NodeState {
  /** The member sees it, and its API answers. */
  online: boolean
  /** The member sees it, but its API does not answer: it starts, stops, or its certificate is not accepted. */
  lacksApi: boolean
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
 * @param isAlone there may be no other member to ask, so a node that does not answer counts as off instead of failing the call
 */
export async function readNodeState(proxmox: ProxmoxPort, node: string, { isAlone = false } = {}): Promise<NodeState> {
  const status = await proxmox.clusterStatus({ avoid: [node] }).catch((error: unknown) => {
    // A node that shows a wrong certificate has answered, so it is not off.
    const isCertificateError = error instanceof CertificateMismatch || error instanceof CertificateUntrusted
    if (isAlone && !isCertificateError) return undefined
    throw error
  })
  if (!status) return { online: false, lacksApi: false, quorate: false, votes: 0, expected: 1 }

  const quorum = computeQuorum(await readVotersOf(status, proxmox, { avoid: [node] }))
  const isSeenOnline = listUpNodes(status.members).includes(node)
  const hostStatus = isSeenOnline ? await proxmox.hostStatus(node).catch(() => undefined) : undefined

  const state: NodeState = {
    online: hostStatus !== undefined,
    lacksApi: isSeenOnline && hostStatus === undefined,
    quorate: status.cluster?.quorate ?? true,
    votes: quorum.present,
    expected: quorum.expected,
  }
  if (hostStatus) state.uptime = hostStatus.uptime

  const answeringMember = status.members.find(({ local }) => local)
  if (answeringMember) state.seenBy = answeringMember.name

  return state
}
