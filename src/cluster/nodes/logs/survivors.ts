/**
 * Finds out when and how a node left the cluster, from the logs of the other nodes (the survivors). We need them
 * because a node's own log can end long before the node goes down.
 *
 * When node 3 drops out, corosync on the others logs "A new membership … was formed. Members left: 3". If the node
 * vanished without notice, it adds "Failed to receive the leave message". That distinguishes an orderly shutdown from a
 * sudden loss, but nothing more: a crash, a power cut and a pulled cable all look the same.
 */
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type { ClusterMember } from '../../../proxmox/port.ts'
import { cutText, type LogLine } from './parse-log.ts'
import { type LogQuery, type LogSource, type NodeLog, readNodeLog } from './read-log.ts'
import { type Sign, signs } from './signs.ts'
import type { EvidenceLine } from './verdict.ts'

interface SurvivorLog {
  node: string
  log: NodeLog
}

export interface Departure {
  atSeconds: number
  /** `announced` means that the node's corosync said it was leaving, as it does during a shutdown. */
  manner: 'vanished' | 'announced'
  evidence: EvidenceLine[]
}

/** How many other nodes we query, so that the number of requests doesn't grow with the cluster. */
const maxSurvivors = 2
/** How much of a log message we keep. Its start says what happened, and the rest may be a screenful of registers. */
const maxEvidenceCharacters = 140
/** The longest time that corosync takes to form a new membership after a link goes down. */
const membershipSeconds = 60

/** Reads the corosync log of up to `maxSurvivors` other online nodes. */
export function readSurvivorLogs(
  proxmox: LogSource,
  { node, members }: { node: string; members: readonly ClusterMember[] },
  window: LogQuery,
  options?: CallOptions,
): Promise<SurvivorLog[]> {
  const survivors = members.filter(({ name, online }) => online && name !== node).slice(0, maxSurvivors)
  const query = { ...window, service: 'corosync' }
  return Promise.all(
    survivors.map(async ({ name }) => ({ node: name, log: await readNodeLog(proxmox, name, query, options) })),
  )
}

export const toEvidence = (node: string, { atSeconds, program, text }: LogLine): EvidenceLine => ({
  node,
  atSeconds,
  program,
  text: cutText(text, maxEvidenceCharacters),
})

/**
 * Returns the node's last departure, unless it rejoined afterwards, according to the first survivor that logged one.
 */
export function findDeparture(survivors: readonly SurvivorLog[], nodeId: number): Departure | undefined {
  const departures = survivors.map(({ node, log }) =>
    log.outcome === 'read' ? findDepartureIn(node, log.lines, nodeId) : undefined,
  )
  return departures.find((departure) => departure !== undefined)
}

function findDepartureIn(survivor: string, lines: readonly LogLine[], nodeId: number): Departure | undefined {
  // Each matcher in `signs` that we use here captures corosync node IDs, separated by spaces.
  const mentionsNode = (sign: Sign) => (line: LogLine) => sign(line)?.[1]?.split(' ').includes(String(nodeId)) === true

  const index = lines.findLastIndex(mentionsNode(signs.membersLeft))
  const leftLine = lines[index]
  if (!leftLine) return undefined

  const laterLines = lines.slice(index + 1)
  if (laterLines.some(mentionsNode(signs.membersJoined))) return undefined

  const isNear = ({ atSeconds }: LogLine) => Math.abs(atSeconds - leftLine.atSeconds) <= membershipSeconds
  const linkDown = lines.slice(0, index).filter(isNear).findLast(mentionsNode(signs.linkDown))
  const failedLine = laterLines.filter(isNear).find(mentionsNode(signs.membersFailed))

  const evidence = [linkDown, leftLine, failedLine].flatMap((line) => (line ? toEvidence(survivor, line) : []))
  return { atSeconds: leftLine.atSeconds, manner: failedLine ? 'vanished' : 'announced', evidence }
}
