import type { ProxmoxPort } from '../../core/ports.ts'
import { CertificateMismatch, CertificateUntrusted } from '../../proxmox/errors.ts'
import { quorumOf } from '../ha/quorum.ts'
import { readVotersOf } from '../ha/voters.ts'

/** The state of a node in its cluster, as another member reports it. */
export interface NodeState {
  /** The member sees it, and its API answers. */
  online: boolean
  /** The member sees it, but its API does not answer: it starts, stops, or its certificate is not accepted. */
  lacksApi: boolean
  /** Whether that member has quorum. */
  quorate: boolean
  /** Votes present, and all votes. */
  votes: number
  expected: number
  /** Seconds since it booted, while it is online. */
  uptime?: number
  /** The member that reported it. Absent when none answers. */
  seenBy?: string
}

/**
 * Asks another member about a node, and the node itself if it is online. If there is no other to ask (`isAlone`), a node
 * that does not answer counts as off; else the call fails.
 */
export async function readNodeState(proxmox: ProxmoxPort, node: string, isAlone = false): Promise<NodeState> {
  const status = await proxmox.clusterStatus({ avoid: [node] }).catch((error: unknown) => {
    const isAnswer = error instanceof CertificateMismatch || error instanceof CertificateUntrusted
    if (isAlone && !isAnswer) return undefined
    throw error
  })
  if (!status) return { online: false, lacksApi: false, quorate: false, votes: 0, expected: 1 }
  const quorum = quorumOf(await readVotersOf(status, proxmox, { avoid: [node] }))
  const isMember = status.members.some((one) => one.name === node && one.online)
  const answer = isMember ? await proxmox.hostStatus(node).catch(() => undefined) : undefined
  const seenBy = status.members.find(({ local }) => local)?.name
  return {
    online: answer !== undefined,
    lacksApi: isMember && answer === undefined,
    quorate: status.cluster?.quorate ?? true,
    votes: quorum.present,
    expected: quorum.expected,
    ...(answer === undefined ? {} : { uptime: answer.uptime }),
    ...(seenBy === undefined ? {} : { seenBy }),
  }
}
