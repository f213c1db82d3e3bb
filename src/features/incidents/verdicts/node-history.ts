/**
 * Reads what the command `why NODE` says about a node's past.
 *
 * For a node that is back, that is a "verdict": the cause of its last absence, judged from the logs. For an offline
 * node, whose own log cannot be read, it is how the remaining nodes saw it leave.
 */

import { tokenIdOf } from '../../../cluster/access/rights.ts'
import { readVerdict, type VerdictSources } from '../../../cluster/nodes/logs/read-verdict.ts'
import { type Departure, findDeparture, readSurvivorLogs } from '../../../cluster/nodes/logs/survivors.ts'
import { hasRebooted, type LogVerdict } from '../../../cluster/nodes/logs/verdict.ts'
import type { Services } from '../../../core/command.ts'
import { hasLeftCluster } from '../../../core/evidence/node-liveness.ts'
import { bestEffort } from '../../../core/observed.ts'
import type { Node, Proxmox } from '../../../proxmox/port.ts'
import type { Incident, IncidentVerdict } from '../incidents.ts'

const maxIncidents = 50

export interface RejoinedNode {
  state: 'back'
  verdict: LogVerdict
  uptimeSeconds: number
  /** It is probably what the person asks about. */
  isRecent: boolean
}

export type NodeHistory =
  | RejoinedNode
  /** It is listed as online, and does not answer. `isLate`: only the time ran out. */
  | { state: 'silent'; isLate?: true | undefined }
  /** `deniedToken` may not read the logs of the other nodes. */
  | { state: 'down'; departure: Departure | undefined; deniedToken: string | undefined }

const recentSeconds = 86_400
const departureWithinSeconds = 7 * 86_400
/** The time of a boot is computed from two answers, so two readings of it differ a little. */
const sameBootSeconds = 30

export async function readNodeHistory(
  proxmox: Proxmox,
  { name: node, status }: Pick<Node, 'name' | 'status'>,
  { services, signal }: { services: Pick<Services, 'incidents' | 'trail'>; signal: AbortSignal },
): Promise<NodeHistory> {
  const { members } = await proxmox.clusterStatus({ signal })
  const sources = { proxmox, members, trail: services.trail, options: { signal, wait: 'routine' } } as const
  if (hasLeftCluster({ status })) return readDeparture(sources, node)

  const [reading, incidents = []] = await Promise.all([
    readVerdict(sources, node),
    bestEffort(
      services.incidents.list({ cluster: proxmox.cluster, limit: maxIncidents }),
      'The verdict on the last boot stays true.',
    ),
  ])
  if (reading.outcome === 'no-answer') return { state: 'silent', isLate: reading.isLate }

  const { bootedAtSeconds, nowSeconds } = reading.boot
  const uptimeSeconds = nowSeconds - bootedAtSeconds
  const recentSince = nowSeconds - recentSeconds

  // Only an incident knows that the node was away without a reboot.
  const storedVerdict = findNewestVerdict(incidents, node)
  const wasCutOffLast =
    storedVerdict?.cause === 'cut-off' &&
    Math.abs(storedVerdict.bootedAtSeconds - bootedAtSeconds) <= sameBootSeconds &&
    storedVerdict.backAtSeconds > Math.max(bootedAtSeconds, recentSince)
  if (wasCutOffLast) return { state: 'back', verdict: storedVerdict, uptimeSeconds, isRecent: true }

  // The first boot of a new node has no log before it either, and is no failure.
  const { verdict } = reading
  const wasLost = incidents.some(
    (incident) => incident.node === node && Date.parse(incident.lastAt) / 1000 > recentSince,
  )
  const mayBeNew = verdict.cause === 'no-log' && verdict.evidence.length === 0 && !wasLost
  return { state: 'back', verdict, uptimeSeconds, isRecent: bootedAtSeconds > recentSince && !mayBeNew }
}

function findNewestVerdict(incidents: readonly Incident[], node: string): IncidentVerdict | undefined {
  const verdicts = incidents.flatMap((incident) => incident.verdicts ?? []).filter((verdict) => verdict.node === node)
  const absences = verdicts.filter((verdict) => hasRebooted(verdict) || verdict.cause === 'cut-off')
  return absences.toSorted((a, b) => a.backAtSeconds - b.backAtSeconds).at(-1)
}

async function readDeparture({ proxmox, members, options }: VerdictSources, node: string): Promise<NodeHistory> {
  const survivors = await readSurvivorLogs(proxmox, { node, members }, { lastSeconds: departureWithinSeconds }, options)
  const nodeId = members.find(({ name }) => name === node)?.nodeid ?? 0

  const isDenied = survivors.some(({ log }) => log.outcome === 'no-privilege')
  const deniedToken = isDenied ? tokenIdOf(proxmox) : undefined
  return { state: 'down', departure: findDeparture(survivors, nodeId), deniedToken }
}
