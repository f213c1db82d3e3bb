/**
 * Reads a node's recent history for the `why NODE` command.
 *
 * For an online node, that is a "verdict": the cause of its last absence from the cluster, according to the logs. An
 * offline node's own log can't be read, so we report how the remaining nodes saw it leave.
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
  /** Whether the absence was in the last day, and so is probably what the user is asking about. */
  isRecent: boolean
}

export type NodeHistory =
  | RejoinedNode
  /** The node is listed as online but doesn't respond. `isLate` is set if the request merely timed out. */
  | { state: 'silent'; isLate?: true | undefined }
  /** The node is offline. `deniedToken` is the ID of our API token if it may not read the other nodes' logs. */
  | { state: 'down'; departure: Departure | undefined; deniedToken: string | undefined }

const recentSeconds = 86_400
/** How far back we search the other nodes' logs for an offline node's departure. */
const departureWithinSeconds = 7 * 86_400
/** Boot times this close together mean the same boot. We compute them from two API responses, so they vary a bit. */
const sameBootSeconds = 30

export async function readNodeHistory(
  proxmox: Proxmox,
  { name: node, status }: Pick<Node, 'name' | 'status'>,
  { services, signal }: { services: Pick<Services, 'incidents' | 'trail'>; signal: AbortSignal },
): Promise<NodeHistory> {
  const { members } = await proxmox.clusterStatus({ signal })
  const sources = { proxmox, members, trail: services.trail, options: { signal, wait: 'routine' } } as const
  if (hasLeftCluster({ status })) return readDeparture(sources, node)

  const [logResult, incidents = []] = await Promise.all([
    readVerdict(sources, node),
    bestEffort(
      services.incidents.list({ cluster: proxmox.cluster, limit: maxIncidents }),
      'The verdict on the last boot stays true.',
    ),
  ])
  if (logResult.outcome === 'no-answer') return { state: 'silent', isLate: logResult.isLate }

  const { bootedAtSeconds, nowSeconds } = logResult.boot
  const uptimeSeconds = nowSeconds - bootedAtSeconds
  const recentSince = nowSeconds - recentSeconds

  // If the node was cut off from the cluster since its last boot, report that instead. Only the verdict stored in an
  // incident knows about an absence without a reboot.
  const storedVerdict = findNewestVerdict(incidents, node)
  const wasCutOffLast =
    storedVerdict?.cause === 'cut-off' &&
    Math.abs(storedVerdict.bootedAtSeconds - bootedAtSeconds) <= sameBootSeconds &&
    storedVerdict.backAtSeconds > Math.max(bootedAtSeconds, recentSince)
  if (wasCutOffLast) return { state: 'back', verdict: storedVerdict, uptimeSeconds, isRecent: true }

  // A new node has no log from before its first boot, so don't treat that alone as a recent failure.
  const { verdict } = logResult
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
