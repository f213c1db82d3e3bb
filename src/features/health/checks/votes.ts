/**
 * Health check: finds a cluster with too few votes to keep quorum when a node fails, by the rule of `node check`. It
 * judges how the cluster is set up, not which nodes are online now. A single node needs no votes.
 *
 * The API does not show corosync's option `two_node`, so a cluster that uses it is reported too.
 */
import { parseQdevice } from '../../../cluster/hosts/quorum.ts'
import { checkVotes } from '../../../cluster/nodes/node-check.ts'
import { type Check, defineFindingKind, finding } from '../check.ts'
import { unknown } from '../unknown.ts'

const tooFew = defineFindingKind({
  id: 'votes-too-few',
  severity: 'warning',
  mayBeIntended: true,
  en: {
    says: 'The cluster has only two nodes and no QDevice, so the failure of one can cost quorum.',
    advice: 'Add a third node or a QDevice. Details: `/pve quorum`',
  },
  es: {
    says: 'El clúster solo tiene dos nodos y ningún QDevice, así que la falla de uno puede costar el quórum.',
    advice: 'Agrega un tercer nodo o un QDevice. Detalles: `/pve quorum`',
  },
})
const disconnected = defineFindingKind({
  id: 'qdevice-disconnected',
  severity: 'warning',
  isPostedElsewhere: true,
  en: { says: 'The QDevice is not connected, so its vote is missing.', advice: 'Details: `/pve quorum`' },
  es: { says: 'El QDevice no está conectado, así que falta su voto.', advice: 'Detalles: `/pve quorum`' },
})

export const votes: Check = {
  id: 'votes',
  title: { en: 'Votes', es: 'Votos' },
  kinds: [tooFew, disconnected],
  async checkCluster({ proxmox, resources, cluster }) {
    if (resources.nodes.length < 2) return []

    const [corosync, device] = await Promise.all([proxmox.corosyncNodes(), proxmox.qdevice()])
    if (corosync.length === 1) return []

    const { verdict, todo } = checkVotes({ corosync, qdevice: parseQdevice(device, corosync.length) })
    if (verdict === 'pass') return []
    if (verdict === 'unknown') return [unknown('no-answer', cluster)]
    return [finding(todo === 'qdevice' ? disconnected : tooFew, cluster, {})]
  },
}
