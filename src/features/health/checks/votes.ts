/**
 * Health check that finds a cluster with too few votes to keep quorum when a node fails, using the same rule as the
 * `node check` command. It looks at how the cluster is set up, not at which nodes are online now, and skips single
 * nodes.
 *
 * If the cluster has a QDevice (an external tie-breaker), we instead check that every node is connected to it.
 *
 * The API doesn't show corosync's `two_node` option, so a cluster that uses it is also reported as having too few
 * votes. So is a cluster whose QDevice service hasn't run on any node since Quorum was connected to it.
 */
import { listNodesWithView, type Qdevice } from '../../../cluster/hosts/quorum.ts'
import { searchQdevice } from '../../../cluster/hosts/voters.ts'
import { checkVotes } from '../../../cluster/nodes/node-check.ts'
import { type Check, defineFindingKind, finding, type Result } from '../check.ts'
import { unknown } from '../unknown.ts'

const tooFew = defineFindingKind({
  id: 'votes-too-few',
  severity: 'warning',
  mayBeIntended: true,
  en: {
    says: 'The cluster has only two nodes and no QDevice that votes, so the failure of one can cost quorum.',
    advice:
      'If it has one, start corosync-qdevice on both nodes. Otherwise add one, or a third node. Details: `/pve quorum`',
  },
  es: {
    says: 'El clúster solo tiene dos nodos y ningún QDevice que vote, así que la falla de uno puede costar el quórum.',
    advice:
      'Si ya tiene uno, inicia corosync-qdevice en ambos nodos. Si no, agrega uno o un tercer nodo. Detalles: `/pve quorum`',
  },
})
const disconnected = defineFindingKind({
  id: 'qdevice-disconnected',
  severity: 'warning',
  isPostedElsewhere: true,
  en: { says: 'The QDevice is not connected, so its vote is missing.', advice: 'Details: `/pve quorum`' },
  es: { says: 'El QDevice no está conectado, así que falta su voto.', advice: 'Detalles: `/pve quorum`' },
})
const disconnectedNode = defineFindingKind({
  id: 'qdevice-node-disconnected',
  severity: 'warning',
  isPostedElsewhere: true,
  en: {
    says: '{name} has lost the QDevice: its service corosync-qdevice is not connected.',
    advice: 'Check the network from there to the QDevice host.',
  },
  es: {
    says: '{name} perdió el QDevice: su servicio corosync-qdevice no está conectado.',
    advice: 'Revisa la red de ahí al host del QDevice.',
  },
})
const serviceStopped = defineFindingKind({
  id: 'qdevice-ended',
  severity: 'warning',
  isPostedElsewhere: true,
  en: {
    says: '{name} has lost the QDevice: its service corosync-qdevice is not running.',
    advice: 'On that node: `systemctl enable --now corosync-qdevice`',
  },
  es: {
    says: '{name} perdió el QDevice: su servicio corosync-qdevice no está en ejecución.',
    advice: 'En ese nodo: `systemctl enable --now corosync-qdevice`',
  },
})

export const votes: Check = {
  id: 'votes',
  title: { en: 'Votes', es: 'Votos' },
  kinds: [tooFew, disconnected, disconnectedNode, serviceStopped],
  async checkCluster({ proxmox, resources, cluster }) {
    if (resources.nodes.length < 2) return []

    const [corosync, qdevice] = await Promise.all([
      proxmox.corosyncNodes(),
      searchQdevice(proxmox, resources.nodes.length, {}),
    ])
    if (corosync.length === 1) return []
    if (qdevice) return judgeQdevice(qdevice, cluster)

    const { verdict } = checkVotes({ corosync })
    if (verdict === 'pass') return []
    if (verdict === 'unknown') return [unknown('no-answer', cluster)]
    return [finding(tooFew, cluster, {})]
  },
}

/** Reports the nodes whose QDevice service is stopped, is disconnected or couldn't be queried. */
function judgeQdevice(qdevice: Qdevice, cluster: string): Result[] {
  const results: Result[] = listNodesWithView(qdevice, 'ended').map((name) => finding(serviceStopped, name, { name }))

  const disconnectedNodes = listNodesWithView(qdevice, 'disconnected')
  // If other nodes are connected, report each disconnected node. If none is, report the QDevice itself once, unless
  // stopped services already explain it.
  if (qdevice.isConnected) results.push(...disconnectedNodes.map((name) => finding(disconnectedNode, name, { name })))
  else if (disconnectedNodes.length > 0 || results.length === 0) results.push(finding(disconnected, cluster, {}))

  for (const node of listNodesWithView(qdevice, 'unread')) results.push(unknown('no-answer', node))
  for (const node of listNodesWithView(qdevice, 'out-of-reach')) results.push(unknown('out-of-reach', node))
  return results
}
