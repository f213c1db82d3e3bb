/**
 * Finds what the other nodes logged when a node left the cluster. A node's own log can end long before the node does,
 * so theirs dates the loss.
 *
 * Corosync, which connects the nodes, logs each new membership with the ids of those that left. It adds "Failed to
 * receive the leave message" if a node vanished without saying so. That tells an orderly shutdown from a sudden loss,
 * but no more: a crash, a power cut and a pulled cable look the same.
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
  /** `announced`: its corosync said that it leaves, as it does in a shutdown. */
  manner: 'vanished' | 'announced'
  evidence: EvidenceLine[]
}

/** Only this many nodes are asked, so that the number of requests does not grow with the cluster. */
const maxSurvivors = 2
/** The beginning of a message tells what happened. The rest can be a dump of registers, which fills a phone's screen. */
const maxEvidenceCharacters = 140
/** Corosync forms the new membership this long after the link went down, at most. */
const membershipSeconds = 60

/** Reads corosync's log on a few of the other nodes that are online. */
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

/** The last time that the node left without joining again, according to the first survivor that saw it. */
export function findDeparture(survivors: readonly SurvivorLog[], nodeId: number): Departure | undefined {
  const departures = survivors.map(({ node, log }) =>
    log.outcome === 'read' ? findDepartureIn(node, log.lines, nodeId) : undefined,
  )
  return departures.find((departure) => departure !== undefined)
}

function findDepartureIn(survivor: string, lines: readonly LogLine[], nodeId: number): Departure | undefined {
  const namesNode = (sign: Sign) => (line: LogLine) => sign(line)?.[1]?.split(' ').includes(String(nodeId)) === true

  const index = lines.findLastIndex(namesNode(signs.membersLeft))
  const leftLine = lines[index]
  if (!leftLine) return undefined

  const laterLines = lines.slice(index + 1)
  if (laterLines.some(namesNode(signs.membersJoined))) return undefined

  const isNear = ({ atSeconds }: LogLine) => Math.abs(atSeconds - leftLine.atSeconds) <= membershipSeconds
  const linkDown = lines.slice(0, index).filter(isNear).findLast(namesNode(signs.linkDown))
  const failedLine = laterLines.filter(isNear).find(namesNode(signs.membersFailed))

  const evidence = [linkDown, leftLine, failedLine].flatMap((line) => (line ? toEvidence(survivor, line) : []))
  return { atSeconds: leftLine.atSeconds, manner: failedLine ? 'vanished' : 'announced', evidence }
}
