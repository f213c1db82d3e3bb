/**
 * Makes a student's simulated cluster look consistent in chat messages.
 *
 * Internally, every student's cluster is called `practice` and its nodes listen on this machine's loopback address. The
 * student should instead see the cluster's corosync name and the nodes' simulated addresses.
 */
import { withRewordedError } from '../../core/cards/error-card.ts'
import type { Language } from '../../core/language.ts'
import { type Message, rewriteParts } from '../../core/message.ts'
import type { StartingState } from '../../features/course/classroom/starting-state.ts'
import { practiceCluster } from '../../features/course/classroom/student.ts'
import { isClustered } from '../../simulator/scenarios.ts'
import type { RunningSim } from '../../simulator/sim.ts'

/** Sets the corosync name of a prebuilt cluster to `practice`. A cluster that the student created keeps its name. */
export function nameReadyMadeCluster({ cluster }: RunningSim, { scenario }: StartingState): void {
  if (!isClustered(scenario)) return

  for (const { config } of cluster.nodes) {
    if (config.corosync) config.corosync.name = practiceCluster
  }
}

/** Matches `practice` as a separate word in a title, but not in an argument, in quotes or as part of another name. */
const nameInTitle = /(?<=^| )practice(?=$|[ :;,?])(?! cluster)/g
/**
 * Matches `practice` in other text only if it follows "cluster" or "Proxmox" or is the entire text, because it may also
 * be the ordinary English word.
 */
const nameInText = /^practice$|(?<=(?:[Cc]l[uú]ster:?|Proxmox) )practice(?![\w-])/g

const shownNames: Record<Language, string> = { en: practiceCluster, es: 'práctica' }

/** Returns the message with the internal cluster name and loopback URLs replaced by the simulated ones. */
export function withClusterIdentity(message: Message, { cluster, endpoints }: RunningSim, language: Language): Message {
  const corosyncName = cluster.nodes[0]?.config.corosync?.name ?? practiceCluster
  const name = corosyncName === practiceCluster ? shownNames[language] : corosyncName
  const addresses = new Map(cluster.nodes.map(({ ip }, index) => [endpoints[index], `${ip}:8006`]))

  const rewrite = (text: string): string =>
    text.replace(nameInText, name).replace(/https:\/\/127\.[\d.]+:\d+/g, (origin) => addresses.get(origin) ?? origin)

  const { error } = message
  const base = error ? withRewordedError(message, { ...error, says: rewrite(error.says) }) : message
  return { ...base, ...rewriteParts(base, rewrite), title: base.title.replace(nameInTitle, name) }
}
