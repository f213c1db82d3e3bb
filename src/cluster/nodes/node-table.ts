/**
 * Reads and builds the table of a cluster's nodes that `quorum`, `cluster info` and `node list` show: each node's
 * state, votes, load and guests, and a row for the QDevice if there is one.
 */
import type { CommonPlanContext } from '../../core/command.ts'
import { isWorking } from '../../core/evidence/guest-condition.ts'
import { hasStatistics, listAbsentNodes } from '../../core/evidence/node-liveness.ts'
import { readResources } from '../../core/guests/find.ts'
import { defineTexts, type Language } from '../../core/language.ts'
import type { Field, Table } from '../../core/message.ts'
import { describeReason } from '../../core/observed.ts'
import { readPermissions } from '../../core/permissions.ts'
import { type Cell, tableOf } from '../../core/table.ts'
import type { ClusterStatus, Guest, Node } from '../../proxmox/port.ts'
import { describeQdevice } from '../hosts/describe-qdevice.ts'
import { isQdeviceFaulty, type Qdevice, type Voters } from '../hosts/quorum.ts'
import { readSpareNodes, withoutSpares } from '../hosts/spare-nodes.ts'
import { readVotersOf } from '../hosts/voters.ts'
import { nodeRow } from './describe-node.ts'

const texts = defineTexts({
  en: { votes: 'Votes', unread: 'Votes or QDevice unknown', connected: 'connected', notConnected: 'not connected' },
  es: { votes: 'Votos', unread: 'Votos o QDevice desconocidos', connected: 'conectado', notConnected: 'no conectado' },
})

export const nodeTablePermissions = [readPermissions.cluster, readPermissions.nodes, readPermissions.guests]

/** The table, and the readings that it was built from. */
interface NodeTable {
  table: Table
  status: ClusterStatus
  voters: Voters
  nodes: readonly Node[]
  /** The nodes that are powered off on purpose. */
  spares: string[]
}

export async function readNodeTable(context: CommonPlanContext): Promise<NodeTable> {
  const { proxmox, cluster, services, strings, caller, signal } = context
  const statusRequest = proxmox.clusterStatus({ signal })
  const [status, voters, { nodes, guests }, drains, spares] = await Promise.all([
    statusRequest,
    statusRequest.then((reply) => readVotersOf(reply, proxmox, { signal })),
    readResources(proxmox, signal),
    services.drains.list(cluster),
    readSpareNodes({ proxmox, services, cluster, signal }),
  ])
  // Find out which offline nodes are powered on but cut off from the cluster. Spares are off, so they aren't probed.
  const cutOffNodes = await proxmox.cutOffNodes(listAbsentNodes(withoutSpares(nodes, spares)), { signal })

  const { labels, common } = strings
  const countVotes = (node: string): string => {
    // A node that is in no cluster needs no votes.
    if (!status.cluster) return ''
    if (voters.votes.length === 0) return common.unknown
    return String(voters.votes.find(({ name }) => name === node)?.votes ?? 0)
  }
  const rows = nodes.map((node) => [
    ...nodeRow(node, { drains, spares, cutOffNodes }, strings).toSpliced(2, 0, countVotes(node.name)),
    countGuests(node, guests),
  ])
  if (voters.qdevice) rows.push(buildQdeviceRow(voters.qdevice, caller.language))

  const { votes } = texts[caller.language]
  const columns = [labels.node, labels.status, votes, labels.cpu, labels.memory, labels.uptime, labels.guests]
  return { table: tableOf(columns, rows), status, voters, nodes, spares }
}

/** Returns the running and all guests, as in `2 / 3`. Without the node's statistics, only their number is known. */
function countGuests(node: Node, guests: readonly Guest[]): string {
  const nodeGuests = guests.filter((guest) => guest.node === node.name && !guest.template)
  if (!hasStatistics(node)) return String(nodeGuests.length)
  return `${nodeGuests.filter(isWorking).length} / ${nodeGuests.length}`
}

function buildQdeviceRow(qdevice: Qdevice, language: Language): (string | Cell)[] {
  const { connected, notConnected } = texts[language]
  const state: Cell = isQdeviceFaulty(qdevice) ? { text: notConnected, tone: 'bad' } : { text: connected, tone: 'good' }
  return ['QDevice', state, String(qdevice.votes), '', '', '', '']
}

/** Returns short fields that explain missing votes in the table. `quorum` gives full advice instead. */
export function explainVotes({ unread, qdevice }: Voters, language: Language): Field[] {
  const fields: Field[] = []
  if (unread) fields.push({ name: texts[language].unread, value: describeReason(unread, language), tone: 'unknown' })

  const note = describeQdevice(qdevice, language)
  if (note) fields.push({ name: 'QDevice', value: note.summary })
  return fields
}
