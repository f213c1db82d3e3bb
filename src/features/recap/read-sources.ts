/**
 * Reads everything that a recap ("what happened since…?") is made of: Proxmox's tasks, Quorum's audit trail and
 * incidents, and the times in which Quorum was not watching. The requests grow with the nodes, not with guests or
 * changes.
 *
 * Each source has limits: Proxmox drops old tasks, an offline node gives none, and lists are capped. Whatever may be
 * missing is returned as a `RecapGap`, so that the recap does not take missing data for a quiet night.
 */

import { readSpareNodes } from '../../cluster/hosts/spare-nodes.ts'
import type { AuditRecord } from '../../core/audit.ts'
import { bestEffort } from '../../core/observed.ts'
import { requestEach } from '../../core/parallel.ts'
import type { Services } from '../../core/services.ts'
import { withoutStoppedTasks } from '../../core/work/own-work.ts'
import type { Node, Proxmox, Resources, Task } from '../../proxmox/port.ts'
import { readTasks } from '../../proxmox/tasks/task-history.ts'
import type { Incident } from '../incidents/incidents.ts'
import type { ClusterSignals } from '../watch/signals/signals.ts'
import { type BackupLogs, isEndedBackup, readBackupLogs } from './failed-backups.ts'
import type { RecapGap } from './recap.ts'

export interface Sources {
  cluster: string
  sinceMs: number
  nowMs: number
  /** How far the cluster's clock is ahead of the one that dates the audit trail. */
  clockOffsetMs: number
  /** Its lists are empty if the cluster does not answer. */
  resources: Pick<Resources, 'guests' | 'nodes'>
  /** These lists begin with the oldest, and somewhat before the period. */
  records: AuditRecord[]
  tasks: Task[]
  incidents: Incident[]
  /** The ended backups among `tasks`, without those that Quorum has stopped on request. */
  backups?: Task[]
  backupLogs: BackupLogs
  ownTokens: string[]
  /** The nodes that are off on purpose. */
  spares?: readonly string[]
  /** The ids of the drills that have failed. The job of one that could restore its node ends with a warning only. */
  failedDrills?: readonly string[]
  signals?: ClusterSignals | undefined
  gaps: RecapGap[]
}

export interface RecapContext {
  proxmox: Proxmox
  services: Pick<Services, 'trail' | 'incidents' | 'ownTokens' | 'health' | 'oncall' | 'signals' | 'drills' | 'work'>
  cluster: string
}

/** The cluster as it is now. It has no `resources` if it does not answer. */
export interface ClusterNow {
  nowMs: number
  clockOffsetMs: number
  resources: Resources | undefined
}

/** A smaller difference between the clocks is no more than the time of a request. */
const clockToleranceMs = 5000

/** What began this long before the period is read too, because it may have ended in it. */
const lookBehindMs = 6 * 3600_000
/** More times in which Quorum was not watching do not fit on the card. */
const maxUnwatched = 3
const maxAuditEntries = 20_000
const maxTasksPerNode = 2000
/** The nodes of a large cluster share this many, since time and memory grow with the tasks. */
const maxTasks = 16_000
/** The store of incidents lists no more than this, of all clusters together. */
const maxIncidents = 500
/** Proxmox keeps two files of 50 kB of tasks and drops the older one. With fewer tasks than this, it has dropped none. */
const minKeptTasks = 250

export async function readClusterNow({ proxmox, services }: RecapContext): Promise<ClusterNow> {
  const options = { wait: 'probe' } as const
  const [resources, clusterSeconds] = await Promise.all([
    bestEffort(proxmox.resources(options), 'the recap names the gap'),
    bestEffort(proxmox.nodeTime('localhost', options), 'our own clock will do'),
  ])

  // Proxmox tells whole seconds, and what happened in the current one belongs to the period.
  const nowMs = clusterSeconds === undefined ? services.oncall.now() : clusterSeconds * 1000 + 999
  const offsetMs = nowMs - Date.now()
  return { nowMs, resources, clockOffsetMs: Math.abs(offsetMs) < clockToleranceMs ? 0 : offsetMs }
}

export async function readSources(context: RecapContext, present: ClusterNow, sinceMs: number): Promise<Sources> {
  const { proxmox, services, cluster } = context
  const { nowMs, clockOffsetMs, resources = { guests: [], nodes: [] } } = present

  const [history, trail, incidents, tokens, spares] = await Promise.all([
    readTaskHistory(proxmox, resources.nodes, sinceMs),
    services.trail.since(sinceMs - clockOffsetMs - lookBehindMs, maxAuditEntries),
    services.incidents.list({ limit: maxIncidents }),
    services.ownTokens(cluster),
    readSpareNodes({ proxmox, services, cluster }),
  ])

  const gaps = history.gaps.map(
    (gap): RecapGap =>
      gap.kind === 'nodes' && gap.nodes.every((node) => spares.includes(node)) ? { ...gap, areSpares: true } : gap,
  )
  const unwatched = (await services.health.unwatched(cluster)).filter(({ untilMs }) => untilMs > sinceMs)
  const newestOmitted = unwatched.at(-maxUnwatched - 1)
  if (newestOmitted) gaps.push({ kind: 'oldUnwatched', beforeMs: newestOmitted.untilMs })
  for (const period of unwatched.slice(-maxUnwatched)) gaps.push({ kind: 'unwatched', period })

  if (!present.resources) gaps.push({ kind: 'cluster' })
  if (trail.hasModifiedEntries) gaps.push({ kind: 'modifiedTrail' })

  const trailStartMs = trail.completeSinceMs + clockOffsetMs
  if (trailStartMs > sinceMs) gaps.push({ kind: 'oldTrail', beforeMs: trailStartMs })

  const oldestListed = incidents[maxIncidents - 1]
  const incidentsStartMs = oldestListed ? Date.parse(oldestListed.openedAt) : 0
  if (incidentsStartMs > sinceMs) gaps.push({ kind: 'oldIncidents', beforeMs: incidentsStartMs })

  const hasDrill = trail.records.some(({ path }) => path?.startsWith('drill '))
  const drills = hasDrill ? await services.drills.list(cluster) : []

  return {
    cluster,
    sinceMs,
    nowMs,
    clockOffsetMs,
    resources,
    records: trail.records,
    tasks: history.tasks,
    incidents: incidents.filter((incident) => incident.cluster === cluster).reverse(),
    backups: await withoutStoppedTasks(history.tasks.filter(isEndedBackup), { work: services.work, cluster }),
    backupLogs: history.backupLogs,
    ownTokens: tokens.all,
    failedDrills: drills.filter(({ verdict }) => verdict === 'failed').map(({ id }) => id),
    spares,
    signals: await services.signals?.read(cluster),
    gaps,
  }
}

async function readTaskHistory(
  proxmox: Proxmox,
  nodes: readonly Node[],
  sinceMs: number,
): Promise<Pick<Sources, 'tasks' | 'backupLogs' | 'gaps'>> {
  const since = Math.max(0, Math.floor((sinceMs - lookBehindMs) / 1000))
  const limit = Math.min(maxTasksPerNode, Math.ceil(maxTasks / nodes.length))
  const { tasks: newestFirst, unreadNodes } = await readTasks(proxmox, nodes, { since, limit })
  const tasks = newestFirst.toReversed()

  const [backupLogs, starts] = await Promise.all([
    readBackupLogs(proxmox, tasks, sinceMs),
    requestEach(nodes, async ({ name }) => {
      const nodeTasks = tasks.filter(({ node }) => node === name)
      return { name, startMs: await findHistoryStart(proxmox, nodeTasks, { sinceMs, limit }) }
    }),
  ])

  const gaps: RecapGap[] = []
  if (unreadNodes.length > 0) gaps.push({ kind: 'nodes', nodes: unreadNodes })

  const truncatedNodes = starts.filter(({ startMs }) => startMs > sinceMs)
  if (truncatedNodes.length > 0) {
    const beforeMs = Math.max(...truncatedNodes.map(({ startMs }) => startMs))
    gaps.push({ kind: 'oldTasks', nodes: truncatedNodes.map(({ name }) => name), beforeMs })
  }
  return { tasks, backupLogs, gaps }
}

/** From when on the tasks of one node, oldest first, are known to be all that it has run. */
async function findHistoryStart(
  proxmox: Proxmox,
  tasks: readonly Task[],
  { sinceMs, limit }: { sinceMs: number; limit: number },
): Promise<number> {
  const [oldest] = tasks
  if (!oldest || tasks.length < Math.min(minKeptTasks, limit)) return sinceMs

  const oldestMs = oldest.starttime * 1000
  if (oldestMs <= sinceMs || tasks.length >= limit) return oldestMs

  const filter = { until: Math.floor(sinceMs / 1000), limit: 1 }
  const earlier = await bestEffort(proxmox.tasks(oldest.node, filter, { wait: 'probe' }), 'the recap names the gap', [])
  return earlier.length > 0 ? sinceMs : oldestMs
}
