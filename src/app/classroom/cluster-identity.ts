/**
 * Records and arguments call every student's cluster `practice`, and its nodes answer on this machine. The student sees one
 * name, the one in corosync, and the addresses that the nodes have in the simulation.
 */
import { type Message, rewriteParts } from '../../core/message.ts'
import type { StartingState } from '../../features/course/classroom/starting-state.ts'
import { practiceCluster } from '../../features/course/classroom/student.ts'
import { isClustered } from '../../simulator/scenarios.ts'
import type { RunningSim } from '../../simulator/sim.ts'

/** Also renames a cluster that an earlier release has saved. One that the student has created keeps its name. */
export function nameReadyMadeCluster({ cluster }: RunningSim, { scenario }: StartingState): void {
  if (!isClustered(scenario)) return

  for (const { config } of cluster.nodes) {
    if (config.corosync) config.corosync.name = practiceCluster
  }
}

/** A title has the name anywhere, but not in an argument, in quotes, or as a part of another name. */
const nameInTitle = /(?<=^| )practice(?=$|[ :;,?])(?! cluster)/g
/** Other texts may use the English word, so there it must follow "cluster" or be all of the text. */
const nameInText = /^practice$|(?<=(?:[Cc]l[uú]ster|Proxmox) )practice(?![\w-])/g

export function withClusterIdentity(message: Message, { cluster, endpoints }: RunningSim): Message {
  const name = cluster.nodes[0]?.config.corosync?.name ?? practiceCluster
  const addresses = new Map(cluster.nodes.map(({ ip }, index) => [endpoints[index], `${ip}:8006`]))

  const rewrite = (text: string): string =>
    text.replace(nameInText, name).replace(/https:\/\/127\.[\d.]+:\d+/g, (origin) => addresses.get(origin) ?? origin)

  const shown = { ...message, ...rewriteParts(message, rewrite), title: message.title.replace(nameInTitle, name) }
  if (message.abridged) shown.abridged = rewriteParts(message.abridged, rewrite)
  if (message.error) shown.error = { ...message.error, says: rewrite(message.error.says) }
  return shown
}
